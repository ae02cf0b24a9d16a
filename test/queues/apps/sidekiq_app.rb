# Sidekiq: plain and scheduled jobs. Run by itself, it is the producer.

require "sidekiq"

$stdout.sync = true
Redis.silence_deprecations = true
Sidekiq.logger.level = Logger::WARN
Sidekiq.options[:poll_interval_average] = 1

class Work
  include Sidekiq::Worker

  def perform(job)
    $stdout.write("done #{job}\n")
  end
end

if $PROGRAM_NAME == __FILE__
  $stdin.each_line do |line|
    job = line.to_i
    (job % 3).zero? ? Work.perform_in(0.5, job) : Work.perform_async(job)
    puts "added #{job}"
  rescue Redis::BaseError => error
    puts "error: #{error.inspect}", "unsure #{job}"
  end
end

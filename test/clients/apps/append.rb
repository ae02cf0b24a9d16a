# Appends numbers through redis-rb; see ../run.ts.
require "redis"

$stdout.sync = true
prefix, mode, *ports = ARGV
urls = ports.map { |port| "redis://127.0.0.1:#{port}" }
client = mode == "proxy" ? Redis.new(url: urls.first) : Redis.new(cluster: urls)
0.step do |number|
  begin
    client.rpush("#{prefix}:#{number % 16}", number)
    puts "ok #{number}"
  rescue Redis::BaseConnectionError
    sleep 0.05
    retry
  rescue StandardError => error
    puts "error #{error.inspect}"
  end
  sleep 0.02
end

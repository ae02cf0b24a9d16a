# Drives the Ruby example; see ../example-apps.ts.

require "open-uri"
require_relative "../../../docs/examples/get-or-load/redis_cache"

cache = RedisCache.new("localhost", ENV["PROXY_PORT"].to_i, ENV["HOLDFAST_CA"], ENV["HOLDFAST_TOKEN"])
$stdout.sync = true
calls = Queue.new
9.times do
  Thread.new do
    loop do
      call, key = calls.pop
      value = cache.get_or_load(key, [key]) { URI.parse(ENV["ORIGIN"] + key).read[/.+/] }
      print "#{call} #{(value || "none")[0, 20]}\n"
    rescue StandardError => error
      print "#{call} error #{error.inspect}\n"
    end
  end
end
$stdin.each_line { |line| calls << line.split }

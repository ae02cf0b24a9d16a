# Drives the Ruby example; see ../example-apps.ts.

require "open-uri"
require_relative "../../../docs/examples/get-or-load/redis_cache"

ca_file, password = ENV.values_at("HOLDFAST_CA", "HOLDFAST_TOKEN")
cache =
  if ENV["CLIENT"] == "cluster"
    cluster = ["rediss://127.0.0.1:#{ENV["CLUSTER_PORT"]}"]
    RedisCache.new(Redis.new(cluster:, password:, ssl_params: { ca_file: }))
  else
    RedisCache.connect("localhost", ENV["PROXY_PORT"].to_i, ca_file, password)
  end
bounded = ENV.key?("BOUNDED")
$stdout.sync = true
calls = Queue.new
9.times do
  Thread.new do
    loop do
      call, key = calls.pop
      value = cache.get_or_load(key, [key], bounded:) { URI.parse(ENV["ORIGIN"] + key).read[/.+/] }
      print "#{call} #{(value || "none")[0, 20]}\n"
    rescue StandardError => error
      print "#{call} error #{error.inspect}\n"
    end
  end
end
$stdin.each_line { |line| calls << line.split }

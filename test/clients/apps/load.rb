# Drives the Ruby example; see ../example-apps.ts.

require "open-uri"
require_relative "../../../docs/examples/get-or-load/redis_cache"

cache = RedisCache.new("localhost", ENV["PROXY_PORT"].to_i, ENV["HOLDFAST_CA"], ENV["HOLDFAST_TOKEN"])
$stdout.sync = true
$stdin.each_line do |line|
  Thread.new(*line.split) do |call, key|
    value = cache.get_or_load(key, [key]) { URI.parse(ENV["ORIGIN"] + key).read[/.+/] }
    print "#{call} #{(value || "none")[0, 20]}\n"
  rescue StandardError => error
    print "#{call} error #{error.inspect}\n"
  end
end

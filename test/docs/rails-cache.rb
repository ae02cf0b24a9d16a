# Uses Rails' cache store with the configuration in ARGV[0], and prints the results as JSON.
require "logger"
require "active_support"
require "active_support/core_ext"
require "json"

config = Struct.new(:cache_store).new
eval(ARGV[0])
kind, options = config.cache_store
# Rails would report an error as a miss. A busy test machine needs longer timeouts.
strict = { error_handler: ->(exception:, **) { raise exception }, read_timeout: 60, connect_timeout: 60 }
cache = ActiveSupport::Cache.lookup_store(kind, options.merge(strict))

results = {}
results[:fetch] = [cache.fetch("user") { { name: "Ada" } }, cache.fetch("user") { raise "missed" }]
results[:hours] = (cache.redis.ttl("user") / 3600.0).round
results[:add] = %w[user new].map { |key| !!cache.write(key, 1, unless_exist: true) }
cache.write_multi({ "a" => 1, "b" => 2 })
results[:multi] = cache.fetch_multi("a", "b", "c") { 3 }
results[:counter] = [cache.increment("visits", 2), cache.decrement("visits", 5)]
large = Random.new(1).bytes(1_500_000)
cache.write("large", large)
results[:large] = cache.read("large") == large
cache.delete("a")
cache.delete_matched("b*")
results[:deleted] = cache.read_multi("a", "b", "c")
cache.clear
results[:cleared] = !cache.exist?("c")
puts JSON.generate(results)

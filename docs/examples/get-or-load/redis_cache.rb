# Get-or-load with redis-rb. RedisCache.new takes an application's own client, cluster client or
# ConnectionPool.
#
#   cache = RedisCache.connect("cache.internal", 7451, "ca.pem", token)
#   user = cache.get_or_load("user:42", ["org:7"]) { read_user(42) }

require "connection_pool"
require "openssl"
require "redis"

class RedisCache
  TRANSIENT = /\A(CLUSTERDOWN|TRYAGAIN|TIMEOUT|BUSY|INDETERMINATE|NOREPLICAS)/
  DISCONNECTED = [
    Redis::BaseConnectionError, OpenSSL::SSL::SSLError, SystemCallError, ConnectionPool::TimeoutError
  ].freeze
  # A waiting caller occupies a shared connection, which the loading caller may need for its fill.
  WAIT_MS = 50

  def self.connect(host, port, ca_file, token)
    options = { host:, port:, password: token, timeout: 10, ssl: true, ssl_params: { ca_file: } }
    new(ConnectionPool.new(size: 5) { Redis.new(**options) })
  end

  def initialize(redis)
    @redis = redis
  end

  # Returns the cached value, or that of the block: a string, or nil if there is no such row.
  # With `bounded`, a replica in this region may serve a hit.
  def get_or_load(key, tags, bounded: false)
    cached, token = get(key, *("BOUNDED" if bounded))
    return cached unless token

    result = ["FAILED"]
    value = yield
    result = value.nil? ? ["NOTFOUND"] : ["VALUE", value, "EX", 600]
    value
  rescue StandardError
    cached || raise # After a failed early refresh, the cached value is still fresh.
  ensure
    fill(key, token, *result, "TAGS", *tags) if token
  end

  private

  def call(*command) = @redis.with { |redis| redis.call(*command) }

  def get(key, *options)
    deadline = now + 15 # Outlasts the lease of a loader that has crashed.
    while now < deadline
      begin
        status, value, token = call("HOLDFAST.LOAD", key, "WAIT", WAIT_MS, *options)
        return value, token unless status == "LOADING"
      rescue Redis::CommandError, *DISCONNECTED => cause
        raise if cause.is_a?(Redis::CommandError) && !TRANSIENT.match?(cause.message)
      end
      sleep 0.05
    end
    raise Redis::TimeoutError, "timed out waiting for #{key}", cause: cause
  end

  def fill(key, *args)
    call("HOLDFAST.FILL", key, *args)
  rescue Redis::BaseError, *DISCONNECTED => error
    warn "#{key} was not cached: #{error.message}"
  end

  def now = Process.clock_gettime(Process::CLOCK_MONOTONIC)
end

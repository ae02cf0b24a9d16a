# Get-or-load with redis-rb, on the proxy port.
#
#   cache = RedisCache.new("cache.internal", 7451, "ca.pem", token)
#   user = cache.get_or_load("user:42", ["org:7"]) { read_user(42) }

require "openssl"
require "redis"

class RedisCache
  TRANSIENT = /\A(CLUSTERDOWN|TRYAGAIN|TIMEOUT|BUSY|INDETERMINATE|NOREPLICAS)/
  DISCONNECTED = [Redis::BaseConnectionError, OpenSSL::SSL::SSLError, SystemCallError].freeze

  def initialize(host, port, ca_file, token)
    @options = { host:, port:, password: token, timeout: 10, ssl: true, ssl_params: { ca_file: } }
  end

  # Returns the cached value, or that of the block: a string, or nil if there is no such row.
  def get_or_load(key, tags)
    cached, token = get(key)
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

  # WAIT blocks a connection, so each thread has its own. It reconnects after a failure.
  def redis = Thread.current[:"redis_cache_#{object_id}"] ||= Redis.new(**@options)

  def get(key)
    deadline = now + 15 # Outlasts the lease of a loader that has crashed.
    while now < deadline
      begin
        status, value, token = redis.call("HOLDFAST.LOAD", key, "WAIT", 5000)
        return value, token unless status == "LOADING"
      rescue Redis::CommandError, *DISCONNECTED => cause
        raise if cause.is_a?(Redis::CommandError) && !TRANSIENT.match?(cause.message)
      end
      sleep 0.05
    end
    raise Redis::TimeoutError, "timed out waiting for #{key}", cause: cause
  end

  def fill(key, *args)
    redis.call("HOLDFAST.FILL", key, *args)
  rescue Redis::BaseError, *DISCONNECTED => error
    warn "#{key} was not cached: #{error.message}"
  end

  def now = Process.clock_gettime(Process::CLOCK_MONOTONIC)
end

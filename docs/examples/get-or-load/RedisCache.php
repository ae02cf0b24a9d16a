<?php
// Get-or-load with phpredis. For an application's own Redis or RedisCluster client, use
// `new RedisCache(fn () => $redis)`.
//
//   $cache = RedisCache::connect('cache.internal', 7451, 'ca.pem', $token);
//   $user = $cache->getOrLoad('user:42', ['org:7'], fn () => readUser(42));

final class RedisCache
{
    private const PERMANENT = '/^(ERR|WRONGTYPE|WRONGPASS|NOAUTH|NOPERM)/';
    /** Shorter than the read timeout of most clients. */
    private const WAIT_MS = 500;
    private Redis|RedisCluster|null $redis = null;

    /** @param Closure $open returns a client; it is called again after a failure */
    public function __construct(private Closure $open)
    {
    }

    public static function connect(string $host, int $port, string $caFile, string $token): self
    {
        return new self(function () use ($host, $port, $caFile, $token) {
            $redis = new Redis();
            $redis->connect("tls://$host", $port, 2, null, 0, 10, ['stream' => ['cafile' => $caFile]]);
            $redis->auth($token);
            return $redis;
        });
    }

    /**
     * Returns the cached value, or that of $load: a string, or null if there is no such row.
     * With $bounded, a replica in this region may serve a hit.
     */
    public function getOrLoad(string $key, array $tags, callable $load, bool $bounded = false): ?string
    {
        [$status, $value, $token] = $this->get($key, $bounded ? ['BOUNDED'] : []);
        // The token "0" is falsy, but also tells this caller to load.
        if (!is_string($token)) {
            return $status === 'NEGATIVE' ? null : $value;
        }
        $result = ['FAILED'];
        try {
            $value = $load();
            $result = $value === null ? ['NOTFOUND'] : ['VALUE', $value, 'EX', 600];
            return $value;
        } catch (Exception $error) {
            // After a failed early refresh, the cached value is still fresh.
            return $status === 'HIT' ? $value : throw $error;
        } finally {
            // A lost fill would make other callers wait for the lease to expire, so try twice.
            for ($attempt = 0; $attempt < 2; $attempt++) {
                try {
                    $this->call(['HOLDFAST.FILL', $key, $token, ...$result, 'TAGS', ...$tags]);
                    break;
                } catch (RedisException|RedisClusterException $error) {
                    error_log("cannot cache $key: {$error->getMessage()}");
                }
            }
        }
    }

    private function get(string $key, array $options): array
    {
        $deadline = hrtime(true) + 15e9; // Outlasts the lease of a loader that has crashed.
        for ($cause = null; hrtime(true) < $deadline; usleep(50_000)) {
            try {
                $reply = $this->call(['HOLDFAST.LOAD', $key, 'WAIT', self::WAIT_MS, ...$options]);
                if ($reply[0] !== 'LOADING') {
                    return $reply;
                }
            } catch (RedisException|RedisClusterException $cause) {
                if (preg_match(self::PERMANENT, $cause->getMessage())) {
                    throw $cause;
                }
            }
        }
        throw new RedisException("timed out waiting for $key", 0, $cause);
    }

    /** Reconnects after a failure. TLS errors also raise warnings, which @ suppresses. */
    private function call(array $command): array|int
    {
        [$redis, $this->redis] = [$this->redis, null];
        $redis ??= @($this->open)();
        // A cluster client routes by its first argument. Raw commands get no key prefix.
        $route = $redis instanceof RedisCluster ? [$command[1]] : [];
        $command[1] = $redis->_prefix($command[1]);
        $reply = @$redis->rawCommand(...$route, ...$command);
        if ($reply === false) {
            throw new RedisException($redis->getLastError() ?? 'connection lost');
        }
        $this->redis = $redis;
        return $reply;
    }
}

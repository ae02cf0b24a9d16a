<?php
// Get-or-load with phpredis, on the proxy port.
//
//   $cache = new RedisCache('cache.internal', 7451, 'ca.pem', $token);
//   $user = $cache->getOrLoad('user:42', ['org:7'], fn () => readUser(42));

final class RedisCache
{
    private const PERMANENT = '/^(ERR|WRONGTYPE|WRONGPASS|NOAUTH|NOPERM)/';
    private ?Redis $redis = null;

    public function __construct(
        private string $host,
        private int $port,
        private string $caFile,
        private string $password,
    ) {
    }

    /** Returns the cached value, or that of $load: a string, or null if there is no such row. */
    public function getOrLoad(string $key, array $tags, callable $load): ?string
    {
        [$status, $value, $token] = $this->get($key);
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
                } catch (RedisException $error) {
                    error_log("cannot cache $key: {$error->getMessage()}");
                }
            }
        }
    }

    private function get(string $key): array
    {
        $deadline = hrtime(true) + 15e9; // Outlasts the lease of a loader that has crashed.
        for ($cause = null; hrtime(true) < $deadline; usleep(50_000)) {
            try {
                $reply = $this->call(['HOLDFAST.LOAD', $key, 'WAIT', 5000]);
                if ($reply[0] !== 'LOADING') {
                    return $reply;
                }
            } catch (RedisException $cause) {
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
        if ($redis === null) {
            $redis = new Redis();
            $context = ['stream' => ['cafile' => $this->caFile]];
            @$redis->connect("tls://$this->host", $this->port, 2, null, 0, 10, $context);
            @$redis->auth($this->password);
        }
        $reply = @$redis->rawCommand(...$command);
        if ($reply === false) {
            throw new RedisException($redis->getLastError() ?? 'connection lost');
        }
        $this->redis = $redis;
        return $reply;
    }
}

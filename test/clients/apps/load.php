<?php
// Drives the PHP example, one call at a time; see ../example-apps.ts.

require __DIR__ . '/../../../docs/examples/get-or-load/RedisCache.php';

function load(string $key): ?string
{
    $body = @file_get_contents(getenv('ORIGIN') . $key);
    return $body === false ? throw new RuntimeException($http_response_header[0]) : ($body ?: null);
}

[$ca, $token] = [getenv('HOLDFAST_CA'), getenv('HOLDFAST_TOKEN')];
$seeds = ['127.0.0.1:' . getenv('CLUSTER_PORT')];
$cache = getenv('CLIENT') === 'cluster'
    ? new RedisCache(fn () => new RedisCluster(null, $seeds, 10, 10, false, $token, ['cafile' => $ca]))
    : RedisCache::connect('localhost', getenv('PROXY_PORT'), $ca, $token);
while ([$call, $key] = fscanf(STDIN, '%s %s')) {
    try {
        $result = substr($cache->getOrLoad($key, [$key], fn () => load($key), (bool) getenv('BOUNDED')) ?? 'none', 0, 20);
    } catch (Exception $error) {
        $result = "error {$error->getMessage()}";
    }
    echo "$call $result\n";
}

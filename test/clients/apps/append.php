<?php
// Appends numbers through phpredis; see ../run.ts.
[, $prefix, $mode] = $argv;
$ports = array_slice($argv, 3);

function connect(string $mode, array $ports): Redis|RedisCluster
{
    if ($mode === 'cluster') {
        return new RedisCluster(null, array_map(fn ($port) => "127.0.0.1:$port", $ports), 5, 10);
    }
    $client = new Redis();
    $client->connect('127.0.0.1', (int) $ports[0]);
    return $client;
}

for ($number = (int) getenv('FIRST'); ; usleep(20000)) {
    try {
        $client ??= connect($mode, $ports);
        $length = $client->rPush("$prefix:" . $number % 16, $number);
        echo $length === false ? "error {$client->getLastError()}\n" : "ok $number\n";
    } catch (RedisException | RedisClusterException $error) {
        // The extension uses one class for error replies and for lost connections.
        if (!preg_match('/^[A-Z]{3,} |CLUSTERDOWN/', $error->getMessage())) {
            $client = null;
            continue;
        }
        echo "error {$error->getMessage()}\n";
    }
    $number++;
}

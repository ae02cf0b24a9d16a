# Appends numbers through redis-py; see ../run.ts.
import itertools
import sys
import time

import redis

prefix, mode, ports = sys.argv[1], sys.argv[2], [int(port) for port in sys.argv[3:]]


def connect():
    if mode == "proxy":
        return redis.Redis("127.0.0.1", ports[0])
    nodes = [redis.cluster.ClusterNode("127.0.0.1", port) for port in ports]
    return redis.RedisCluster(startup_nodes=nodes)


client = connect()
for number in itertools.count():
    while True:
        try:
            client.rpush(f"{prefix}:{number % 16}", number)
            print("ok", number, flush=True)
        except redis.ConnectionError:
            time.sleep(0.05)
            continue
        except redis.exceptions.RedisClusterException:
            # Version 4.3 can fail to reload its slot map after a lost connection.
            client = connect()
            continue
        except Exception as error:
            print("error", repr(error), flush=True)
        break
    time.sleep(0.02)

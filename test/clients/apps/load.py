"""Drives the Python example for Redis; see ../example-apps.ts."""

import os
import sys
from threading import Thread
from urllib.request import urlopen

import redis
from redis_cache import connect, get_or_load

env = os.environ
address = "localhost", int(env["PROXY_PORT"])
secure = {"password": env["HOLDFAST_TOKEN"], "ssl_ca_certs": env["HOLDFAST_CA"]}
if env.get("CLIENT") == "cluster":
    cache = redis.RedisCluster("127.0.0.1", int(env["CLUSTER_PORT"]), ssl=True, **secure)
elif env.get("CLIENT") == "pooled":
    options = {"host": address[0], "port": address[1], "decode_responses": True, **secure}
    pool = redis.BlockingConnectionPool(2, connection_class=redis.SSLConnection, **options)
    cache = redis.Redis(connection_pool=pool)
else:
    cache = connect(*address, env["HOLDFAST_CA"], env["HOLDFAST_TOKEN"])


def serve(call, key):
    try:
        load = lambda: urlopen(env["ORIGIN"] + key).read() or None
        value = get_or_load(cache, key.encode(), [key], load, bounded="BOUNDED" in env)
        result = "none" if value is None else os.fsdecode(value[:20])
    except Exception as error:
        result = "error " + " ".join(repr(error).split())
    os.write(1, f"{call} {result}\n".encode())


for line in sys.stdin:
    Thread(target=serve, args=line.split(), daemon=True).start()

"""Drives both Python examples; see ../example-apps.ts."""

import os
import sys
from threading import Thread
from urllib.request import urlopen

env = os.environ
if sys.argv[1] == "grpc":
    from grpc_cache import connect, get_or_load

    address = f"ipv4:{env['NODES']}", "localhost"
else:
    from redis_cache import connect, get_or_load

    address = "localhost", int(env["PROXY_PORT"])
cache = connect(*address, env["HOLDFAST_CA"], env["HOLDFAST_TOKEN"])


def serve(call, key):
    try:
        value = get_or_load(cache, key.encode(), [key], lambda: urlopen(env["ORIGIN"] + key).read() or None)
        result = "none" if value is None else value[:20].decode()
    except Exception as error:
        result = "error " + " ".join(repr(error).split())
    os.write(1, f"{call} {result}\n".encode())


for line in sys.stdin:
    Thread(target=serve, args=line.split(), daemon=True).start()

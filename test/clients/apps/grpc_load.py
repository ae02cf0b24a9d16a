"""Drives the Python example for gRPC; see ../example-apps.ts."""

import functools
import json
import os
import sys
from pathlib import Path
from threading import Thread
from urllib.request import urlopen

from grpc_cache import Cache, CacheError

env = os.environ


@functools.cache
def cache_of(namespace, user, node, load_timeout):
    path = Path(env["HOLDFAST_CA"]).with_name(user)
    files = {"token_file": f"{path}.token"}
    if path.with_suffix(".pem").exists():
        files = {"cert_file": f"{path}.pem", "key_file": f"{path}.key"}
    return Cache(f"ipv4:{node}", namespace, ca_file=env["HOLDFAST_CA"],
                 load_timeout=load_timeout / 1000, bounded="BOUNDED" in env, **files)


def text_of(value):
    return "none" if value is None else value[:20].decode()


def run(cache, key, request):
    options = {name: request[name] / 1000 for name in ("ttl", "grace") if name in request}

    def get_or_load(key, inner=None):
        def load():
            return get_or_load(inner) if inner else urlopen(env["ORIGIN"] + key).read() or None

        return cache.get_or_load(key, load, tags=[key], **options)

    match request.get("op"):
        case None:
            return text_of(get_or_load(key, request.get("inner")))
        case "get":
            return text_of(cache.get(key))
        case "getMany":
            return ",".join(map(text_of, cache.get_many(request["list"])))
        case "delete":
            return json.dumps(cache.delete(key))
        case "set":
            cache.set(key, request["value"].encode(), tags=[key], **options)
        case "invalidateKeys":
            cache.invalidate_keys(request["list"])
        case "invalidateTags":
            cache.invalidate_tags(request["list"])
    return "ok"


def serve(call, cache, key, request):
    try:
        result = run(cache, key, request)
    except CacheError as error:
        result = f"error {error.code}"
    except Exception as error:
        result = "error loader " + " ".join(repr(error).split())
    os.write(1, f"{call} {result}\n".encode())


for line in sys.stdin:
    call, key, *rest = line.split(maxsplit=2)
    request = json.loads(rest[0]) if rest else {}
    defaults = {"namespace": "default", "user": "app", "node": env["NODES"], "loadTimeout": 10_000}
    cache = cache_of(*(request.get(name, default) for name, default in defaults.items()))
    Thread(target=serve, args=(call, cache, key, request), daemon=True).start()

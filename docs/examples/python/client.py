"""Writes a value and reads it alone and in a batch. `cache_pb2` is generated from proto/cache/v1/cache.proto."""

import os
import sys

import grpc
from cache.v1 import cache_pb2 as api

key, value = sys.argv[1].encode(), sys.argv[2].encode()
endpoint = os.environ.get("HOLDFAST_ENDPOINTS", "127.0.0.1:7401").split(",")[0]

with grpc.insecure_channel(endpoint) as channel:

    def call(method, request, reply):
        """Any node takes any key, and asks the one that has it."""
        path = f"/cache.v1.CacheService/{method}"
        stub = channel.unary_unary(path, type(request).SerializeToString, reply.FromString)
        return stub(request, timeout=5)

    stored = call(
        "Set",
        api.SetRequest(namespace="default", key=key, value=value, ttl_ms=600_000, tags=["python"]),
        api.SetResponse,
    )
    found = call("Get", api.GetRequest(namespace="default", key=key), api.GetResponse)
    assert found.status == api.GetResponse.HIT and found.version == stored.version
    print(f"{found.value.decode()}, version {found.version}")

    # A batch costs the server far less than one call per key. Each operation can fail on its own.
    keys = [key, b"absent"]
    gets = [api.BatchItem(get=api.GetRequest(namespace="default", key=one)) for one in keys]
    batch = call("Batch", api.BatchRequest(items=gets), api.BatchResponse)
    for one, result in zip(keys, batch.results):
        if result.HasField("error"):
            sys.exit(result.error.message)
        print(f"{one.decode()}: {api.GetResponse.Status.Name(result.get.status)}")

    # Everything with the tag is gone on all nodes when this returns.
    tagged = api.InvalidateRequest(namespace="default", scope=api.InvalidateRequest.TAGS, tags=["python"])
    call("Invalidate", tagged, api.InvalidateResponse)
    gone = call("Get", api.GetRequest(namespace="default", key=key), api.GetResponse)
    assert gone.status == api.GetResponse.MISS

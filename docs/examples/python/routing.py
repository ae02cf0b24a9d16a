"""Reads keys from their primaries, with one Session stream per node. See docs/guides/grpc-routing.md.

A real client keeps its streams open, stays within their windows, and retries.
"""

import binascii
import os
import sys
from collections import defaultdict

import grpc
from cache.v1 import cache_pb2 as api


def slot_of(key: bytes) -> int:
    tag, closed, _ = key.partition(b"{")[2].partition(b"}")
    return binascii.crc_hqx(tag if tag and closed else key, 0) % 16384


keys = [argument.encode() for argument in sys.argv[1:]]
endpoint = os.environ.get("HOLDFAST_ENDPOINTS", "127.0.0.1:7401").split(",")[0]

with grpc.insecure_channel(endpoint) as channel:
    get_topology = channel.unary_unary(
        "/cache.v1.TopologyService/GetTopology",
        api.GetTopologyRequest.SerializeToString,
        api.GetTopologyResponse.FromString,
    )
    topology = get_topology(api.GetTopologyRequest(), timeout=5)

namespace = next(one for one in topology.namespaces if one.name == "default")
slots = [namespace.home_slot if namespace.HasField("home_slot") else slot_of(key) for key in keys]
requests = defaultdict(api.SessionRequest)
for tag, (key, slot) in enumerate(zip(keys, slots)):
    shard = next(one for one in topology.shards if one.slots.lo <= slot <= one.slots.hi)
    address, epoch = (shard.primary_address, shard.epoch) if shard.primary_address else (endpoint, 0)
    get = api.GetRequest(namespace=namespace.name, key=key, epoch=epoch)
    requests[address].operations.add(tag=tag, deadline_ms=5000, get=get)

results = {}
for address, request in requests.items():
    with grpc.insecure_channel(address) as channel:
        session = channel.stream_stream(
            "/cache.v1.CacheService/Session",
            api.SessionRequest.SerializeToString,
            api.SessionResponse.FromString,
        )
        # Once the client has finished sending, the node responds to everything and ends the stream.
        for response in session(iter([request]), timeout=10):
            results.update((result.tag, result) for result in response.results)

for tag, (key, slot) in enumerate(zip(keys, slots)):
    result = results[tag]
    status = result.error.code or api.GetResponse.Status.Name(result.get.status)
    print(f"{key.decode()} in slot {slot}: {status}")

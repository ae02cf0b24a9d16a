"""Get-or-load over gRPC. The package `cache.v1` is generated from proto/cache/v1/cache.proto.

    cache = connect("dns:///cache.internal:7401", "cache.internal", "ca.pem", token)
    user = get_or_load(cache, b"user:42", ["org:7"], lambda: read_user(42))
"""

import logging
import time
from pathlib import Path

import grpc
from cache.v1 import cache_pb2 as api
from cache.v1.cache_pb2_grpc import CacheServiceStub


def connect(target, server_name, ca_file, token):
    """Returns a thread-safe stub that balances over healthy nodes, reconnects and retries."""
    credentials = grpc.composite_channel_credentials(
        grpc.ssl_channel_credentials(Path(ca_file).read_bytes()),
        grpc.access_token_call_credentials(token.strip()),
    )
    options = [
        ("grpc.service_config", Path(__file__).with_name("service-config.json").read_text()),
        ("grpc.default_authority", server_name),
        ("grpc.max_reconnect_backoff_ms", 2000),
        # A frozen node fails no health check. Only unanswered pings take it out of use.
        ("grpc.keepalive_time_ms", 10_000),
        ("grpc.keepalive_timeout_ms", 2000),
        ("grpc.http2.ping_timeout_ms", 2000),
        ("grpc.http2.max_pings_without_data", 0),
        ("grpc.max_receive_message_length", 16 << 20),
    ]
    return CacheServiceStub(grpc.secure_channel(target, credentials, options))


def get_or_load(cache, key, tags, load, bounded=False):
    """Returns the cached value, or that of `load`: bytes, or None if there is no such row.

    With `bounded`, a replica in this region may serve a hit.
    """
    item = {"namespace": "default", "key": key}
    request = api.GetRequest(lease=api.GetRequest.IF_MISS, wait_ms=5000, **item)
    if bounded:
        request.read_mode = api.BOUNDED
    found = _get(cache, request)
    if not found.HasField("lease"):
        if found.status == api.GetResponse.MISS:
            return load()
        return None if found.status == api.GetResponse.NEGATIVE else found.value
    result = {"failed": True}
    try:
        value = load()
        result = {"not_found": True} if value is None else {"value": value, "ttl_ms": 600_000}
        return value
    except Exception:
        if found.status != api.GetResponse.HIT:
            raise
        return found.value  # An early refresh has failed, but the cached value is still fresh.
    finally:
        # If the result is rejected, end the lease so that other callers need not wait.
        for fields in ({"tags": tags, **result}, {"failed": True, "unused": True}):
            try:
                cache.Fill(api.FillRequest(token=found.lease.token, **item, **fields), timeout=5)
                break
            except grpc.RpcError as error:
                logging.warning("cannot cache %r: %s", key, error.details())


def _get(cache, request):
    deadline = time.monotonic() + 15  # Outlasts the lease of a loader that has crashed.
    while True:
        found = cache.Get(request, timeout=deadline - time.monotonic())
        if found.status != api.GetResponse.LOADING:
            return found
        time.sleep(0.02)

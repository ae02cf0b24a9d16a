"""Get-or-load with redis-py. An application's own Redis or RedisCluster client works too.

    cache = connect("cache.internal", 7451, "ca.pem", token)
    user = get_or_load(cache, "user:42", ["org:7"], lambda: read_user(42))
"""

import logging
import time

import redis
from redis.exceptions import ClusterDownError, RedisClusterException, TryAgainError

TRANSIENT_TYPES = (redis.ConnectionError, redis.TimeoutError, ClusterDownError, TryAgainError)
TRANSIENT_PREFIXES = ("CLUSTERDOWN", "TRYAGAIN", "TIMEOUT", "BUSY", "INDETERMINATE", "NOREPLICAS")
# A waiting caller occupies a pooled connection, which the loading caller may need for its fill.
WAIT_MS = 50


def connect(host, port, ca_file, token):
    """Returns a thread-safe client, whose pool replaces broken connections."""
    tls = {"ssl": True, "ssl_ca_certs": ca_file, "ssl_check_hostname": True}
    return redis.Redis(host, port, password=token, socket_timeout=10, **tls)


def get_or_load(cache, key, tags, load, bounded=False):
    """Returns the cached value, or that of `load`, which returns None if there is no such row.

    Values are bytes, or strings for a client with decode_responses. With `bounded`, a replica in
    this region may serve a hit.
    """
    command = ["HOLDFAST.LOAD", key, "WAIT", WAIT_MS, *(["BOUNDED"] if bounded else [])]
    # The timeout outlasts the lease of a loader that has crashed.
    _, cached, token = _call(cache, command, timeout=15)
    if token is None:
        return cached
    result = ["FAILED"]
    try:
        value = load()
        result = ["NOTFOUND"] if value is None else ["VALUE", value, "EX", 600]
        return value
    except Exception:
        if cached is None:
            raise
        return cached  # An early refresh has failed, but the cached value is still fresh.
    finally:
        # A lost fill would make other callers wait for the lease to expire, so it is retried too.
        try:
            _call(cache, ["HOLDFAST.FILL", key, token, *result, "TAGS", *tags], timeout=2)
        except (redis.RedisError, RedisClusterException, TimeoutError) as error:
            logging.warning("cannot cache %r: %s", key, error)


def _call(cache, command, timeout):
    """Repeats a command after transient errors, and while another caller loads the key."""
    deadline = time.monotonic() + timeout
    cause = None
    while time.monotonic() < deadline:
        try:
            reply = cache.execute_command(*command)
            if isinstance(reply, int) or reply[0] not in (b"LOADING", "LOADING"):
                return reply
        except redis.AuthenticationError:
            raise
        except redis.RedisError as error:
            if not (isinstance(error, TRANSIENT_TYPES) or str(error).startswith(TRANSIENT_PREFIXES)):
                raise
            cause = error
        time.sleep(0.05)
    raise TimeoutError(f"timed out waiting for {command[1]!r}") from cause

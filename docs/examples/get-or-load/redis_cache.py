"""Get-or-load with redis-py, on the proxy port.

    cache = connect("cache.internal", 7451, "ca.pem", token)
    user = get_or_load(cache, "user:42", ["org:7"], lambda: read_user(42))
"""

import logging
import time

import redis
from redis.exceptions import ClusterDownError, TryAgainError

TRANSIENT_TYPES = (redis.ConnectionError, redis.TimeoutError, ClusterDownError, TryAgainError)
TRANSIENT_PREFIXES = ("CLUSTERDOWN", "TRYAGAIN", "TIMEOUT", "BUSY", "INDETERMINATE", "NOREPLICAS")


def connect(host, port, ca_file, token):
    """Returns a thread-safe client, whose pool replaces broken connections."""
    tls = {"ssl": True, "ssl_ca_certs": ca_file, "ssl_check_hostname": True}
    return redis.Redis(host, port, password=token, socket_timeout=10, **tls)


def get_or_load(cache, key, tags, load):
    """Returns the cached value, or that of `load`: bytes, or None if there is no such row."""
    cached, token = _get(cache, key)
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
        # A lost fill would make other callers wait for the lease to expire, so try twice.
        for _ in range(2):
            try:
                cache.execute_command("HOLDFAST.FILL", key, token, *result, "TAGS", *tags)
                break
            except redis.RedisError as error:
                logging.warning("cannot cache %r: %s", key, error)


def _get(cache, key):
    deadline = time.monotonic() + 15  # Outlasts the lease of a loader that has crashed.
    cause = None
    while time.monotonic() < deadline:
        try:
            status, value, token = cache.execute_command("HOLDFAST.LOAD", key, "WAIT", 5000)
            if status != b"LOADING":
                return value, token
        except redis.AuthenticationError:
            raise
        except redis.RedisError as error:
            if not (isinstance(error, TRANSIENT_TYPES) or str(error).startswith(TRANSIENT_PREFIXES)):
                raise
            cause = error
        time.sleep(0.05)
    raise TimeoutError(f"timed out waiting for {key!r}") from cause

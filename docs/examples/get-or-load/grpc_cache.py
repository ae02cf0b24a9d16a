"""A Holdfast client in one file. `cache.v1` is generated from proto/cache/v1/cache.proto.

    users = Cache("dns:///cache.internal:7401", "users", ca_file="ca.pem", token_file="app.token")
    user = users.get_or_load("42", lambda: read_user(42), ttl=600, grace=60, tags=["org:7"])
    users.invalidate_tags(["org:7"])

Keys are str or bytes, values are bytes, and durations are seconds. A `ttl` or `grace` of None means
the namespace's default. Threads may share a client; a process must not use it before forking.
"""

import contextlib
import contextvars
import itertools
import json
import logging
import math
import os
import random
import ssl
import threading
import time
import uuid
import weakref
from pathlib import Path

import grpc
from cache.v1 import cache_pb2 as api
from cache.v1.cache_pb2_grpc import CacheServiceStub

CALL_TIMEOUT = 5  # Includes retries, and outlasts a failover.
ATTEMPT_TIMEOUT = 2  # Leaves time to try another node.
SILENCE = 0.8  # If no node serves anything for this long, get_or_load bypasses the cache.
UNCACHED_LOADS = 32  # Concurrent loads without a lease.
BATCH_SIZE = 1024
# Calling the loader would hide these errors, or exceed the origin's limit.
FATAL = {"INVALID_ARGUMENT", "KEY_TOO_LARGE", "UNKNOWN_NAMESPACE", "UNAUTHENTICATED",
         "PERMISSION_DENIED", "ORIGIN_BUSY", "LOAD_TIMEOUT"}
CHANNEL_OPTIONS = {
    "grpc.service_config": json.dumps({
        "loadBalancingConfig": [{"round_robin": {}}],
        "healthCheckConfig": {"serviceName": "cache.v1.CacheService"},
    }),
    "grpc.max_reconnect_backoff_ms": 1000,
    # A frozen node fails no health check. Only unanswered pings take it out of use.
    "grpc.keepalive_time_ms": 10_000,
    "grpc.keepalive_timeout_ms": 2000,
    "grpc.http2.ping_timeout_ms": 2000,
    "grpc.http2.max_pings_without_data": 0,
    "grpc.max_receive_message_length": -1,
}

log = logging.getLogger("holdfast")
_has_permit = contextvars.ContextVar("has_permit", default=False)


class CacheError(Exception):
    """A failed call. If `indeterminate` is set, a write may have been applied."""

    def __init__(self, code, message, indeterminate=False):
        super().__init__(code, message)
        self.code, self.indeterminate = code, indeterminate


class Cache:
    """The client of one namespace. Without any credential file, it uses plaintext.

    `load_timeout` is how long a load keeps its lease. With `bounded`, replicas may serve hits.
    """

    def __init__(self, target, namespace, *, server_name=None, ca_file=None, token_file=None,
                 cert_file=None, key_file=None, load_timeout=10, bounded=False):
        self._namespace, self._load_timeout = namespace, load_timeout
        self._read_mode = api.BOUNDED if bounded else api.LINEARIZABLE
        self._nodes = _Nodes(target, server_name, (ca_file, cert_file, key_file, token_file))
        self._lock = threading.Lock()
        self._id, self._numbers, self._writes = uuid.uuid4().hex, itertools.count(1), set()
        self._permits = threading.Semaphore(UNCACHED_LOADS)
        self._loads = weakref.WeakValueDictionary()
        self._is_down = False

    def close(self):
        self._nodes.close()

    def get(self, key):
        """Returns the value, or None on a miss."""
        return _value_of(self._nodes.call("Get", self._get_request(key)))

    def get_many(self, keys):
        """Returns a value or None for each key."""
        values = []
        for batch in _batches(keys):
            items = [api.BatchItem(get=self._get_request(key)) for key in batch]
            results = self._nodes.call("Batch", api.BatchRequest(items=items)).results
            for key, result in zip(batch, results):
                values.append(self.get(key) if result.HasField("error") else _value_of(result.get))
        return values

    def set(self, key, value, *, ttl=None, grace=None, tags=()):
        fields = {"ttl_ms": _ms(ttl), "grace_ms": _ms(grace), "tags": _list(tags)}
        self._write("Set", api.SetRequest(value=value, **self._item(key), **fields))

    def delete(self, key):
        """Returns whether the item existed."""
        return self._write("Delete", api.DeleteRequest(**self._item(key))).existed

    def invalidate_keys(self, keys):
        """After an error, old values may still be served: repeat the call until it succeeds."""
        for batch in _batches(keys):
            self._invalidate(scope=api.InvalidateRequest.KEYS, keys=map(_bytes, batch))

    def invalidate_tags(self, tags):
        """After an error, old values may still be served: repeat the call until it succeeds."""
        for batch in _batches(tags):
            self._invalidate(scope=api.InvalidateRequest.TAGS, tags=batch)

    def get_or_load(self, key, load, *, ttl=None, grace=None, tags=()):
        """Returns the cached value, or that of `load()`: bytes, or None if there is no such row.

        For `grace` after expiry, one caller reloads while the others get the stale value.
        """
        fill = api.FillRequest(grace_ms=_ms(grace), tags=_list(tags), **self._item(key))
        arrived_at = time.monotonic()
        with self._lock:
            shared = self._loads.setdefault(fill.key, _SharedLoad())
        found = self._claim(key)
        if found is None or (found.status == found.MISS and not found.HasField("lease")):
            return self._load_uncached(shared, arrived_at, load)
        if not found.HasField("lease"):
            return _value_of(found)
        fill.token, fill.failed = found.lease.token, True
        try:
            valid_until, _, error = shared.outcome
            if error and arrived_at < valid_until:
                fill.unused = True
                raise error
            value = shared.run(load)
            if value is None:
                fill.not_found = True
            else:
                fill.MergeFrom(api.FillRequest(value=value, ttl_ms=_ms(ttl)))
            return value
        except Exception:
            if _value_of(found) is None:
                raise
            log.warning("cannot refresh a value in %s", self._namespace, exc_info=True)
            return found.value
        finally:
            _in_background(self._fill, fill).join(SILENCE)

    def _claim(self, key):
        """Returns a response with the value or the lease, or None if the cache is unavailable."""
        if self._is_down:
            return None
        try:
            try:
                return self._await_lease(key)
            except CacheError as error:
                if error.code != "PERMISSION_DENIED":
                    raise
                # The reader role gets no lease, but may read cached values.
                return self._nodes.call("Get", self._get_request(key), has_fallback=True)
        except CacheError as error:
            if error.code in FATAL:
                raise
            with self._lock:
                # One unavailable node or shard is no reason to bypass the others.
                if self._nodes.is_silent() and not self._is_down:
                    log.warning("loading %s without the cache: %s", self._namespace, error)
                    self._is_down = True
                    _in_background(self._await_recovery)
            return None

    def _await_lease(self, key):
        # The wait outlasts the lease of a loader that has crashed.
        deadline = time.monotonic() + 1.5 * self._load_timeout
        request = self._get_request(key, lease=api.GetRequest.IF_MISS_OR_STALE, accept_stale=True)
        request.lease_ms = _ms(self._load_timeout)
        while True:
            # Only a request that does not wait can tell a dead cache from a slow load.
            request.wait_ms = 0
            found = self._nodes.call("Get", request, has_fallback=True)
            if found.status != found.LOADING:
                return found
            wait = min(deadline - time.monotonic(), CALL_TIMEOUT)
            if wait <= 0:
                code = "ORIGIN_BUSY" if found.origin_busy else "LOAD_TIMEOUT"
                raise CacheError(code, "timed out waiting for other callers' loads")
            request.wait_ms = _ms(wait)
            with contextlib.suppress(grpc.RpcError):
                found = self._nodes.attempt("Get", request, wait + SILENCE)
            if found.status != found.LOADING:
                return found
            _pause()

    def _await_recovery(self):
        while self._nodes.is_silent() and not self._nodes.is_closed:
            with contextlib.suppress(CacheError):
                self._nodes.call("Get", self._get_request(uuid.uuid4().hex), has_fallback=True)
            _pause()
        self._is_down = False

    def _fill(self, request):
        try:
            self._write("Fill", request)
        except CacheError as error:
            log.warning("cannot cache a value in %s: %s", self._namespace, error)
            # Other callers would wait for the lease of a rejected value until it expires.
            release = {"token": request.token, "failed": True, "unused": True}
            with contextlib.suppress(CacheError):
                self._write("Fill", api.FillRequest(**self._item(request.key), **release))

    def _load_uncached(self, shared, arrived_at, load):
        """Loads without a lease, and so without storing. Callers of one key share a load."""
        if _has_permit.get():
            return load()  # A nested load would wait for the permit of its own caller.
        with _acquired(shared.turn, 2 * self._load_timeout, "LOAD_TIMEOUT"):
            valid_until, value, error = shared.outcome
            if arrived_at < valid_until:
                if error:
                    raise error
                return value
            with _acquired(self._permits, self._load_timeout, "ORIGIN_BUSY"):
                before = _has_permit.set(True)
                try:
                    return shared.run(load)
                finally:
                    _has_permit.reset(before)

    def _write(self, method, request):
        """Adds a request identity, so that retries apply the write at most once."""
        request.client_id = f"{self._id}.{os.getpid()}"
        with self._lock:
            request.request_seq = next(self._numbers)
            self._writes.add(request.request_seq)
            request.acked_up_to = min(self._writes) - 1
        try:
            return self._nodes.call(method, request)
        finally:
            with self._lock:
                self._writes.remove(request.request_seq)

    def _invalidate(self, **fields):
        self._nodes.call("Invalidate", api.InvalidateRequest(namespace=self._namespace, **fields))

    def _get_request(self, key, **fields):
        return api.GetRequest(read_mode=self._read_mode, **self._item(key), **fields)

    def _item(self, key):
        return {"namespace": self._namespace, "key": _bytes(key)}


class _SharedLoad:
    """The last load of a key that has callers. Its outcome is valid for those before a time."""

    def __init__(self):
        self.turn, self.outcome = threading.Lock(), (-math.inf, None, None)

    def run(self, load):
        began_at = time.monotonic()
        try:
            value = load()
        except Exception as error:
            self.outcome = time.monotonic(), None, error
            raise
        # A later caller may know of an invalidation that this value predates.
        self.outcome = began_at, value, None
        return value


class _Nodes:
    """Sends calls to healthy nodes, retries them, and reconnects when a credential file changes."""

    def __init__(self, target, server_name, paths):
        self._target, self._paths = target, paths
        self._options = list(CHANNEL_OPTIONS.items())
        if not server_name and "," in target:
            server_name = "localhost"  # Every certificate of `holdfast cert node` has this name.
        if server_name:
            self._options.append(("grpc.default_authority", server_name))
        self._lock = threading.Lock()
        self._channel = self._stub = self._files = None
        self._files = self._read_files()
        self._read_at = self._served_at = -math.inf
        self.is_closed = False

    def close(self):
        with self._lock:
            self.is_closed = True
            if self._channel:
                self._channel.close()

    def is_silent(self):
        return time.monotonic() - self._served_at >= SILENCE

    def call(self, method, request, has_fallback=False):
        """With `has_fallback`, retries end early if no other call is served either."""
        started_at = time.monotonic()
        cause, indeterminate = None, False
        while True:
            files, timeout = self._files, ATTEMPT_TIMEOUT
            if has_fallback:
                timeout = max(started_at, self._served_at) + SILENCE - time.monotonic()
            try:
                return self.attempt(method, request, timeout, is_retry=cause is not None)
            except grpc.RpcError as failure:
                error = self._error_of(failure)
            if error.code == "UNAUTHENTICATED":
                self._current_stub(max_age=0)
                error.retryable = self._files != files
            indeterminate |= error.outcome != error.REFUSED
            # A retry that times out does not make the origin less busy, and names no cause.
            if cause is None or not error.retryable or error.code == "ORIGIN_BUSY":
                cause = error
            delay, elapsed = error.retry_after_ms / 1000, time.monotonic() - started_at
            is_down = error.unavailable or (elapsed >= SILENCE and self.is_silent())
            is_futile = not error.retryable or error.shed or (has_fallback and is_down)
            if is_futile or elapsed + delay >= CALL_TIMEOUT:
                raise CacheError(cause.code, cause.message, indeterminate)
            _pause(delay)

    def attempt(self, method, request, timeout, is_retry=False):
        # The channel reconnects promptly only while a call waits for it.
        response = getattr(self._current_stub(), method)(request, timeout, wait_for_ready=is_retry)
        self._served_at = time.monotonic()
        return response

    def _error_of(self, failure):
        encoded = dict(failure.trailing_metadata() or ()).get("holdfast-error-bin")
        if encoded is None:
            retryable = failure.code() != grpc.StatusCode.RESOURCE_EXHAUSTED
            return api.Error(code="UNREACHABLE", message=failure.details(), retryable=retryable)
        error = api.Error.FromString(encoded)
        if not error.retryable or error.code in ("OVERLOADED", "ORIGIN_BUSY"):
            self._served_at = time.monotonic()
        return error

    def _current_stub(self, max_age=1):
        with self._lock:
            if time.monotonic() - self._read_at >= max_age and not self.is_closed:
                self._read_at, before = time.monotonic(), self._files
                # A file may be missing or incomplete while it is replaced.
                with contextlib.suppress(OSError, ValueError):
                    self._files = self._read_files()
                if self._stub is None or self._files != before:
                    # The old channel closes when its last call has ended.
                    self._channel = self._connect(*self._files)
                    self._stub = CacheServiceStub(self._channel)
            if self.is_closed:
                raise CacheError("INVALID_ARGUMENT", "the client is closed")
            return self._stub

    def _read_files(self):
        files = [Path(path).read_bytes() if path else None for path in self._paths]
        ca_file, cert_file, key_file, token_file = self._paths
        if token_file and not files[-1].strip():
            raise ValueError(f"{token_file} is empty")
        if files != self._files:
            validator = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            if ca_file:
                validator.load_verify_locations(ca_file)
            if cert_file or key_file:
                validator.load_cert_chain(cert_file, key_file)
        return files

    def _connect(self, ca, cert, key, token):
        if not any(self._paths):
            return grpc.insecure_channel(self._target, self._options)
        credentials = grpc.ssl_channel_credentials(ca, key, cert)
        if token:
            bearer = grpc.access_token_call_credentials(token.decode().strip())
            credentials = grpc.composite_channel_credentials(credentials, bearer)
        return grpc.secure_channel(self._target, credentials, self._options)


@contextlib.contextmanager
def _acquired(lock, timeout, code):
    if not lock.acquire(timeout=timeout):
        raise CacheError(code, "timed out waiting for other loads without the cache")
    try:
        yield
    finally:
        lock.release()


def _value_of(found):
    return found.value if found.status in (found.HIT, found.STALE) else None


def _bytes(key):
    return key.encode() if isinstance(key, str) else key


def _ms(seconds):
    return None if seconds is None else math.ceil(seconds * 1000)


def _list(items):
    if isinstance(items, (str, bytes)):
        raise TypeError("expected a list, not a single string")
    return list(items)


def _batches(items):
    items = _list(items)
    return [items[at:at + BATCH_SIZE] for at in range(0, len(items), BATCH_SIZE)]


def _pause(at_least=0):
    time.sleep(at_least + random.uniform(0.02, 0.1))


def _in_background(function, *args):
    thread = threading.Thread(target=function, args=args, daemon=True)
    thread.start()
    return thread

"""The Python client."""

import contextlib
import logging
import math
import threading
import time
from collections.abc import Iterator

import starling
from starling._placement import Ring

from chaos.drivers.driver import (ATOMIC_ITEMS_SUFFIX, REQUEST_BYTES_MAX, TIMEOUT, Failure, Fields, PlainDriver,
                                  Reading, Retry, Target, Write, atomic_result)


def connect(target: Target, *addresses: str, zone: str | None = None) -> starling.Client:
    return starling.Client(addresses or target.addresses(), login=target.login or False, timeout=TIMEOUT, zone=zone)


def ring_of(target: Target) -> Ring:
    with connect(target) as client:
        return Ring().updated(client.call("cluster.ring"))


class RetryLog(logging.Handler):
    """Collects the library's retries for the calling thread. No other thread polls a driver's client."""

    def __init__(self) -> None:
        super().__init__()
        self.caller = threading.local()
        logging.getLogger("starling").setLevel(logging.DEBUG)
        logging.getLogger("starling").addHandler(self)

    def emit(self, record: logging.LogRecord) -> None:
        if (error := getattr(record, "error", None)) and hasattr(self.caller, "retries"):
            self.caller.retries.append(Retry(getattr(record, "method"), time.monotonic(),
                                             isinstance(error, starling.InDoubt), f"{error.name} {error.message}"))


RETRY_LOG = RetryLog()


def write_options(options: Write) -> Fields:
    return {"w": options.quorum or None, "sloppy": options.sloppy}


class Python(PlainDriver):
    name = "python"

    def __init__(self, target: Target):
        super().__init__(target)
        self.bucket = connect(target, zone=next(target.zones)).bucket(self.bucket_name)

    @contextlib.contextmanager
    def calling(self) -> Iterator[starling.Bucket]:
        """Yields the bucket, notes the retries of the calls on it, and translates their errors."""
        RETRY_LOG.caller.retries = self.retries
        try:
            yield self.bucket
        except starling.Error as error:
            raise Failure(error.name, error.message, isinstance(error, starling.InDoubt)) from error

    def place_of(self, key: str) -> tuple[starling.Bucket | starling.Collection, str]:
        """Returns the bucket and the key; for COLLECTION/SORT_KEY, the collection and the sort key."""
        name, is_item, sort_key = key.partition("/")
        if is_item:
            return self.bucket.collection(name), sort_key
        return self.bucket, key

    def content(self, value: bytes | starling.Large) -> bytes:
        if not isinstance(value, starling.Large):
            return value
        with self.calling() as bucket, bucket.open(value) as file:
            return file.read()

    def get(self, key: str, quorum: str) -> Reading:
        keys, key = self.place_of(key)
        with self.calling():
            values, context = keys.read(key, r=quorum or None)
        return Reading(list(map(self.content, values)), context)

    def put(self, key: str, value: bytes, context: bytes, options: Write) -> bool:
        given: Fields = {"replace": True} if options.replace else {"seen": context}
        if options.ttl_ms:
            given["ttl"] = options.ttl_ms / 1000
        keys, key = self.place_of(key)
        with self.calling() as bucket:
            if len(value) > REQUEST_BYTES_MAX:
                return bool(bucket.upload(key, value, **given).stand_ins)
            return bool(keys.put(key, value, **given, **write_options(options)).stand_ins)

    def delete(self, key: str, context: bytes, options: Write) -> bool:
        keys, key = self.place_of(key)
        with self.calling():
            return bool(keys.delete(key, seen=context, **write_options(options)).stand_ins)

    def touch(self, key: str, ttl_ms: int) -> bool:
        with self.calling() as bucket:
            return bucket.touch(key, ttl_ms / 1000 or math.inf)

    def atomic(self, action: str, key: str, request: Fields) -> Fields:
        options: Fields = {"ttl": request["ttl_ms"] / 1000} if "ttl_ms" in request else {}
        if "if_version" in request:
            options |= {"if_version": request["if_version"]} if request["if_version"] else {"if_absent": True}
        operands = [request[name] for name in ("value", "addend") if name in request]
        keys, key = self.place_of(key)
        with self.calling():
            answer = getattr(keys, f"atomic_{action}")(key, *operands, **options)
        return atomic_result(action, {name: getattr(answer, name, None)
                                      for name in ("applied", "found", "value", "version")})


class PythonAtomicItems(Python):
    @property
    def bucket_name(self) -> str:
        return self.target.bucket + ATOMIC_ITEMS_SUFFIX

"""The Python client."""

import contextlib
from collections.abc import Iterator

import starling
from starling._placement import Ring

from chaos.drivers.driver import (REQUEST_BYTES_MAX, TIMEOUT, Failure, Fields, PlainDriver, Reading, Target,
                                  atomic_result)


def connect(target: Target, *addresses: str, zone: str | None = None) -> starling.Client:
    return starling.Client(addresses or target.addresses(), login=target.login or False, timeout=TIMEOUT, zone=zone)


def ring_of(target: Target) -> Ring:
    with connect(target) as client:
        return Ring().updated(client.call("cluster.ring"))


@contextlib.contextmanager
def failures() -> Iterator[None]:
    try:
        yield
    except starling.Error as error:
        raise Failure(error.name, error.message, isinstance(error, starling.InDoubt)) from error


class Python(PlainDriver):
    name = "python"

    def __init__(self, target: Target):
        super().__init__(target)
        self.bucket = connect(target, zone=next(target.zones)).bucket(target.bucket)

    @failures()
    def content(self, value: bytes | starling.Large) -> bytes:
        if not isinstance(value, starling.Large):
            return value
        with self.bucket.open(value) as file:
            return file.read()

    @failures()
    def get(self, key: str) -> Reading:
        values, context = self.bucket.read(key)
        return Reading(list(map(self.content, values)), context)

    @failures()
    def put(self, key: str, value: bytes, context: bytes, ttl_ms: int = 0, replace: bool = False) -> None:
        options: Fields = {"replace": True} if replace else {"seen": context}
        if ttl_ms:
            options["ttl"] = ttl_ms / 1000
        if len(value) > REQUEST_BYTES_MAX:
            self.bucket.upload(key, value, **options)
        else:
            self.bucket.put(key, value, **options)

    @failures()
    def delete(self, key: str, context: bytes) -> None:
        self.bucket.delete(key, seen=context)

    @failures()
    def atomic(self, action: str, key: str, request: Fields) -> Fields:
        options: Fields = {"ttl": request["ttl_ms"] / 1000} if "ttl_ms" in request else {}
        if "if_version" in request:
            options |= {"if_version": request["if_version"]} if request["if_version"] else {"if_absent": True}
        operands = [request[name] for name in ("value", "addend") if name in request]
        answer = getattr(self.bucket, f"atomic_{action}")(key, *operands, **options)
        return atomic_result(action, {name: getattr(answer, name, None)
                                      for name in ("applied", "found", "value", "version")})

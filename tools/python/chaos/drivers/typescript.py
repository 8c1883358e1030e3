"""The TypeScript package."""

from typing import Any

from chaos.drivers.driver import (REQUEST_BYTES_MAX, TIMEOUT, TRANSFER_TIMEOUT, Failure, Fields, PlainDriver, Reading,
                                  Retry, Target, Write, atomic_result)
from lab.typescript import Bridge, Thrown


def is_transfer(method: str, url: str) -> bool:
    """Returns whether a request only prepares or carries a large value, and is no attempt of its put or get."""
    is_commit = method == "POST" and "/v2/uploads/" in url
    return "/v2/large/" in url or "/v2/uploads" in url and not is_commit


class TypeScript(PlainDriver):
    name = "typescript"
    listener = "http"

    def __init__(self, target: Target):
        super().__init__(target)
        self.bridge = Bridge(map(str, target.endpoints("http")), target.bucket, login=target.login or False,
                             timeout=1000 * TIMEOUT, zone=next(target.zones) or "")

    @classmethod
    def obstacle(cls, target: Target) -> str | None:
        """Returns what this client lacks, if anything."""
        try:
            cls(target).get("probe", "")
        except OSError:
            return "Node.js, and either tools/setup or starling-kv in NODE_PATH"
        except Failure as failure:
            if failure.name == "UNSUPPORTED":
                return "newer nodes"
        return None

    def call(self, op: str, key: str, *arguments: object, **options: object) -> Any:
        """Runs an operation of the history on KEY or COLLECTION/SORT_KEY, and notes its retries."""
        collection, _, key = key.rpartition("/")
        try:
            return self.bridge.call("read" if op == "get" else op, key, *arguments, collection=collection, **options)
        except Thrown as error:
            raise Failure(error.code, error.message, error.in_doubt) from error
        finally:
            self.retries += [Retry(op, retry["at"], retry["error"]["inDoubt"], str(Thrown(retry["error"])))
                             for retry in self.bridge.retries if not is_transfer(retry["method"], retry["url"])]

    def get(self, key: str, quorum: str) -> Reading:
        reading = self.call("get", key, r=quorum or None)
        return Reading(reading["values"], reading["context"].encode())

    def put(self, key: str, value: bytes, context: bytes, options: Write) -> bool:
        timeout = TRANSFER_TIMEOUT if len(value) > REQUEST_BYTES_MAX else TIMEOUT
        written = self.call("put", key, value, context=None if options.replace else context.decode(),
                            ttl=options.ttl_ms or None, w=options.quorum or None, sloppy=options.sloppy,
                            timeout=1000 * timeout)
        return bool(written["fallbackNodes"])

    def delete(self, key: str, context: bytes, options: Write) -> bool:
        written = self.call("delete", key, context=context.decode(), w=options.quorum or None, sloppy=options.sloppy)
        return bool(written["fallbackNodes"])

    def touch(self, key: str, ttl_ms: int) -> bool:
        return self.call("touch", key, ttl_ms or "Infinity")

    def atomic(self, action: str, key: str, request: Fields) -> Fields:
        operands = [request["value"].encode()] if action == "put" else [request["addend"]] if action == "add" else []
        answer = self.call(f"atomic.{action}", key, *operands, ttl=request.get("ttl_ms"),
                           ifVersion=request.get("if_version"))
        return atomic_result(action, {**answer, "found": "value" in answer})

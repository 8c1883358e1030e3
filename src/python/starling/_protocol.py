"""Encodes requests and decodes responses (docs/protocol.md)."""

from __future__ import annotations

import enum
import math
import os
from typing import Any, Callable, Dict, List, Mapping, NamedTuple, Optional, Tuple, TypeVar, Union

import msgpack  # type: ignore[import]

from ._arguments import to_bytes
from ._errors import malformed
from ._placement import atomic_token_of, token_of
from ._values import Atomic, BucketSize, BucketSizes, Counter, Large, Reading, Written, found_of
from ._xxh3 import xxh3_64

Level = Union[int, str]
T = TypeVar("T")

HELLO = 0  # the msgid of hello; requests begin at 1
PING = 0xFFFFFFFF  # the msgid of every ping; requests end below it
REQUEST_BYTES_MAX = 9 * 1024 * 1024
_RESPONSE_BYTES_MAX = 1024 * 1024 * 1024
_UNIQUE_ID = 0xABC << 52  # the prefix of request ids that are sent with one context and one value only


class Options(NamedTuple):
    """The options of a bucket or a call."""

    bucket: bytes = b""
    r: Optional[Level] = None
    w: Optional[Level] = None
    timeout: Optional[float] = None  # seconds for the whole call
    sloppy: bool = False
    ttl: Optional[int] = None  # milliseconds; 0: never
    replace: Optional[bool] = None

    @property
    def feature(self) -> str:
        return "kv.touch" if self.ttl or self.replace else ""


class Retry(enum.Enum):
    """Whether a request may be sent again."""

    ALWAYS = enum.auto()  # idempotent
    BY_REQUEST_ID = enum.auto()  # a write: replicas recognize a retry by its id
    NEVER = enum.auto()  # sent at most once


class SessionId(str):
    """The request id of an atomic write in a session."""


RequestId = Union[int, SessionId]


class SentId(int):
    """The request id of a write in doubt. It lets a repeated call report its age."""

    first_sent = 0.0
    session_id = ""  # the text that this number stands for


def sent_id(request_id: RequestId, first_sent: float) -> int:
    """Returns the id that InDoubt reports.

    For a session it is the number to which nodes hash the text, so it finds the receipt even as a bare int.
    """
    if isinstance(request_id, SessionId):
        sent = SentId(_number_of(request_id))
        sent.session_id = request_id
    elif isinstance(request_id, int) and not isinstance(request_id, SentId):
        sent = SentId(request_id)
    else:
        return request_id
    sent.first_sent = first_sent
    return sent


def _number_of(text: str) -> int:
    """Hashes a textual request id as src/base/request_name.hpp does."""
    number = xxh3_64(text.encode())
    return number ^ (2**64 - 1) if number == 0 or number >> 52 == _UNIQUE_ID >> 52 else number


class Request(NamedTuple):
    """A method and its parameters, encoded once for all attempts."""

    method: str
    params: bytes
    retry: Retry = Retry.ALWAYS
    token: Optional[int] = None  # the hash of its key
    prefers_seed: bool = False  # the result may depend on the node, so a configured one is asked if possible
    request_id: RequestId = 0
    context: bytes = b""
    fallback_params: bytes = b""  # replace `params` after an attempt found too few replicas
    feature: str = ""  # the node must list it in hello, since older releases ignore unknown options
    may_apply_late: bool = False  # a delayed attempt could meet the condition that its retry has failed
    ignores_zone: bool = False  # the clients of all zones ask the same replica
    waits: bool = False  # the node may stay silent until the call's deadline; its result is None then

    def message(self, msgid: int) -> bytes:
        return b"\x94\x00" + pack(msgid) + pack(self.method) + self.params

    def with_retry_age(self, seconds: float) -> Request:
        *items, options = msgpack.unpackb(self.params, raw=False)
        return self._replace(params=_params(*items, **options, retry_age_ms=max(round(seconds * 1000), 0)))


def pack(value: object) -> bytes:
    packed = msgpack.packb(value, use_bin_type=True)
    assert isinstance(packed, bytes)
    return packed


def new_request_id() -> int:
    return _UNIQUE_ID | int.from_bytes(os.urandom(8), "big") >> 12


def reusable_request_id(request_id: int) -> int:
    """Removes the prefix of new_request_id() from an id that is about to be sent with another context."""
    is_unique = isinstance(request_id, int) and request_id >> 52 == _UNIQUE_ID >> 52
    return request_id - _UNIQUE_ID if is_unique else request_id


def node_timeout_ms(attempt_timeout: float) -> int:
    """Returns a little less than the client waits, so that the node's more precise error arrives first."""
    return min(max(round(attempt_timeout * 900), 1), 60_000)


def _params(*items: object, **options: object) -> bytes:
    """Encodes positional parameters and the options that are set."""
    return pack([*items, {name: value for name, value in options.items() if value is not None and value != b""}])


def hello(client: str, token: str = "") -> Request:
    return Request("hello", _params(errors=b"map", client=client.encode(), token=token.encode()))


def ping() -> Request:
    return Request("ping", pack([]))


def read(method: str, key: bytes, options: Options, node_ms: int, large: bool = False,
         other_kind: bool = False, for_write: object = None) -> Request:
    """Builds a read. With `large` the node returns handles of large values instead of an error."""
    params = _params(key, bucket=options.bucket, r=options.r, large=large or None, other_kind=other_kind or None,
                     for_write=for_write, timeout_ms=node_ms)
    return Request(method, params, token=token_of(options.bucket, key))


def read_part(handle: bytes, offset: int, length: int, node_ms: int) -> Request:
    return Request("kv.read", _params(handle, offset, length, timeout_ms=node_ms))


def upload(method: str, *items: bytes, **options: object) -> Request:
    """Builds any request of an upload except the commit. All are idempotent."""
    return Request(method, _params(*items, **options))


def _value_options(options: Options, context: bytes) -> Dict[str, object]:
    """Returns the options of writes that store a value. A context overrides a default of replace=True."""
    return {"ttl_ms": options.ttl, "replace": None if context and options.replace else options.replace}


def commit(token: bytes, context: bytes, options: Options, node_ms: int, request_id: int) -> Request:
    params = _params(token, context=context, w=options.w, sloppy=options.sloppy or None, timeout_ms=node_ms,
                     request_id=request_id, **_value_options(options, context))
    return Request("kv.upload_commit", params, Retry.BY_REQUEST_ID, None, False, request_id, context,
                   feature=options.feature)


def write(method: str, key: bytes, value: Optional[bytes], context: bytes, options: Options, node_ms: int,
          request_id: int) -> Request:
    params = _params(key, *(() if value is None else (value,)), bucket=options.bucket, context=context, w=options.w,
                     sloppy=options.sloppy or None, timeout_ms=node_ms, request_id=request_id,
                     **({} if value is None else _value_options(options, context)))
    return Request(method, params, Retry.BY_REQUEST_ID, token_of(options.bucket, key), False, request_id, context,
                   feature="" if value is None else options.feature)


def touch(key: bytes, options: Options, node_ms: int, request_id: int) -> Request:
    params = _params(key, options.ttl, bucket=options.bucket, w=options.w, timeout_ms=node_ms, request_id=request_id)
    return Request("kv.touch", params, Retry.BY_REQUEST_ID, token_of(options.bucket, key), False, request_id)


def atomic(method: str, key: bytes, options: Options, node_ms: int, request_id: RequestId, *items: object,
           **others: object) -> Request:
    """Builds an operation on an atomic key. Only writes have a request id."""
    sent = isinstance(request_id, SentId) and request_id.session_id or request_id
    params = _params(key, *items, bucket=options.bucket, timeout_ms=node_ms, request_id=sent or None, **others)
    return Request(method, params, Retry.BY_REQUEST_ID if request_id else Retry.ALWAYS,
                   atomic_token_of(options.bucket, key), False, request_id,
                   may_apply_late=not others.get("if_version"), ignores_zone=True)


def watch(key: bytes, token: int, version: Optional[int], options: Options, seconds: float) -> Request:
    """Builds a read that waits for another version. Without a version it is a poll, which older nodes serve too."""
    method, items = ("atomic.get", ()) if version is None else ("atomic.watch", (version,))
    params = _params(key, *items, bucket=options.bucket, timeout_ms=math.ceil(seconds * 1000))
    return Request(method, params, token=token, ignores_zone=True, waits=True)


def scan(prefix: bytes, cursor: bytes, limit: int, keys_only: bool, options: Options, node_ms: int,
         atomic_keys: bool = False) -> Request:
    params = _params(bucket=options.bucket, prefix=prefix, cursor=cursor, limit=limit,
                     r=None if atomic_keys else options.r, keys_only=keys_only or None, timeout_ms=node_ms)
    return Request("atomic.scan" if atomic_keys else "kv.scan", params)


def buckets(node_ms: int) -> Request:
    return Request("bucket.list", _params(timeout_ms=node_ms))


def ring() -> Request:
    return Request("cluster.ring", _params(), ignores_zone=True)


_READ_ONLY = {"ping", "hello", "cluster.members", "cluster.ring", "cluster.status", "cluster.plan", "node.info",
              "node.stats", "repair.status", "kv.get", "kv.exists", "kv.mget", "kv.scan", "kv.scan_all", "kv.read",
              "kv.upload_find", "user.list", "bucket.list", "atomic.get", "atomic.scan", "atomic.scan_all",
              "atomic.watch"}


def raw(method: str, params: Tuple[Any, ...]) -> Request:
    return Request(method, pack(list(params)), Retry.ALWAYS if method in _READ_ONLY else Retry.NEVER,
                   prefers_seed=True)


class Response(NamedTuple):
    msgid: int
    error: object  # None if there is a result
    result: Any


class ProtocolError(ValueError):
    """The peer does not speak MessagePack-RPC."""


class Responses:
    """Splits the byte stream of a connection into responses."""

    def __init__(self) -> None:
        self._unpacker = msgpack.Unpacker(raw=False, strict_map_key=False, unicode_errors="backslashreplace",
                                          max_buffer_size=_RESPONSE_BYTES_MAX)
        self._is_new = True

    def feed(self, data: bytes) -> List[Response]:
        """Returns the responses that `data` completes. Raises ProtocolError."""
        if self._is_new and data.startswith(b"HTTP/"):
            raise ProtocolError("it speaks HTTP; use the address of listen.client, whose port is 4701 by default")
        self._is_new = False
        try:
            self._unpacker.feed(data)
            messages = list(self._unpacker)
        except (ValueError, TypeError, msgpack.UnpackException):
            raise ProtocolError("its response is not MessagePack") from None
        responses = []
        for message in messages:
            if not isinstance(message, list) or not message:
                raise ProtocolError("its response is not MessagePack-RPC")
            if message[0] == 2:
                continue  # a notification
            if len(message) != 4 or message[0] != 1 or not isinstance(message[1], int):
                raise ProtocolError("its message is not a MessagePack-RPC response")
            responses.append(Response(*message[1:]))
        return responses


def checked(decode: Callable[[Any], T]) -> Callable[[Any], T]:
    """Wraps a decoder so that a result of the wrong shape raises MALFORMED."""

    def decode_checked(result: Any) -> T:
        try:
            return decode(result)
        except (KeyError, TypeError, ValueError, AttributeError, IndexError):
            raise malformed() from None

    return decode_checked


def _value_of(value: Any, context: bytes) -> Any:
    if isinstance(value, dict):
        return Large(int(value["size"]), to_bytes(value["read"]), context)
    return to_bytes(value)


def _ttl_of(result: Mapping[str, Any]) -> Optional[float]:
    return int(result["ttl_ms"]) / 1000 if result.get("ttl_ms") else None


@checked
def reading_of(result: Dict[str, Any]) -> Reading:
    context = to_bytes(result["context"])
    reading = Reading(tuple(_value_of(value, context) for value in [*result["values"], *result.get("large", ())]),
                      context)
    reading.ttl = _ttl_of(result)
    reading.other_kind = "other_kind" in result
    return reading


@checked
def atomic_of(result: Dict[str, Any]) -> Atomic:
    value = result.get("value")
    state = Atomic(None if value is None else to_bytes(value), int(result.get("version", 0)), _ttl_of(result),
                   result.get("applied"))
    state.other_kind = "other_kind" in result
    return state


@checked
def counter_of(result: Dict[str, Any]) -> Counter:
    return Counter(int(result["value"]), int(result["version"]), _ttl_of(result))


@checked
def touched_of(result: Dict[str, Any]) -> bool:
    return bool(result["found"])


@checked
def written_of(result: Dict[str, Any]) -> Written:
    return Written(int(result["siblings"]), to_bytes(result.get("context", b"")), tuple(result.get("stand_ins", ())),
                   "other_kind" in result)


@checked
def bool_of(result: Any) -> bool:
    if not isinstance(result, bool):
        raise ValueError
    return result


@checked
def buckets_of(result: Dict[str, Any]) -> BucketSizes:
    sizes = BucketSizes((to_bytes(item["name"]), BucketSize(int(item["keys"]), int(item["bytes"])))
                        for item in result["buckets"])
    sizes.warning = str(result.get("warning", ""))
    return sizes


class Item(NamedTuple):
    """A key from a scan. `found` is None in a scan of keys only."""

    key: bytes
    found: Any


class Page(NamedTuple):
    items: List[Item]
    cursor: bytes  # for the next page; empty after the last


@checked
def page_of(result: Dict[str, Any]) -> Page:
    def item_of(item: Mapping[str, Any]) -> Item:
        key = to_bytes(item["key"])
        if "version" in item:
            return Item(key, atomic_of(item))
        return Item(key, found_of(reading_of({"values": (), "context": b"", **item})))

    return Page([item_of(item) for item in result["items"]], to_bytes(result["cursor"]))

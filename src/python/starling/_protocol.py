"""Encodes requests and decodes responses (docs/reference/protocol.md)."""

from __future__ import annotations

import enum
import os
from typing import Any, Callable, Dict, List, Mapping, NamedTuple, Optional, Tuple, TypeVar, Union

import msgpack  # type: ignore[import]

from ._arguments import to_bytes
from ._errors import malformed
from ._placement import atomic_token_of, collection_token_of, token_of
from ._table import FEATURES, METHODS
from ._values import Atomic, BucketSize, BucketSizes, Counter, Found, Large, Reading, Value, Written, found_of
from ._xxh3 import xxh3_64

Level = Union[int, str]
T = TypeVar("T")

HELLO = 0  # the msgid of hello; requests begin at 1
PING = 0xFFFFFFFF  # the msgid of every ping; requests end below it
COLLECTIONS = "item.query"  # the feature in hello
ATOMIC_ITEMS = FEATURES["collection"]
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
    collection: bytes = b""


class Retry(enum.Enum):
    """Whether a request may be sent again."""

    ALWAYS = enum.auto()  # idempotent
    BY_REQUEST_ID = enum.auto()  # a write: replicas recognize a retry by its id
    NEVER = enum.auto()  # sent at most once


_RETRIES = {"reads": Retry.ALWAYS, "idempotent": Retry.ALWAYS, "by_request_id": Retry.BY_REQUEST_ID,
            "once": Retry.NEVER}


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
    target: str = "member"  # the nodes to ask, as in the method table
    request_id: RequestId = 0
    context: bytes = b""
    features: Tuple[str, ...] = ()  # the node must list them in hello, since older releases ignore unknown options
    ignores_zone: bool = False  # the clients of all zones ask the same replica
    fallback_params: bytes = b""  # replace `params` after an attempt found too few replicas
    waits: bool = False  # the node may stay silent until the call's deadline; its result is None then
    renews_lease: bool = False  # it goes before the other calls that wait for a node
    retries_refusals: bool = False  # despite Retry.NEVER, an attempt that had no effect may be repeated

    @property
    def prefers_seed(self) -> bool:
        """Whether the result may depend on the node, so that a configured one is asked if possible."""
        return self.target in ("cluster", "node")

    @property
    def is_scan(self) -> bool:
        return ".scan" in self.method or self.method == "item.collections"

    @property
    def is_throttled(self) -> bool:
        """Whether the node's window and the retry budget apply. Watches and administration are exempt."""
        return (self.token is not None or self.is_scan) and not self.waits

    def message(self, msgid: int) -> bytes:
        return b"\x94" + pack((0, msgid, self.method))[1:] + self.params  # 0x94 begins an array of four

    def with_retry_age(self, seconds: float, features: Tuple[str, ...]) -> Request:
        """Adds the age if a node with these features takes it. Every node does for atomic keys."""
        if self.target != "proposer" and FEATURES["retry_age_ms"] not in features:
            return self
        *params, options = msgpack.unpackb(self.params, raw=False)
        return self._replace(params=pack([*params, {**options, "retry_age_ms": max(round(seconds * 1000), 0)}]))


Builder = Callable[..., Request]


def pack(value: object) -> bytes:
    packed: bytes = msgpack.Packer().pack(value)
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


def request(name: str, defaults: Options, node_ms: Optional[int], /, *params: Any, **own: Any) -> Request:
    return builder(name, defaults, node_ms, **own)(*params)


def builder(name: str, defaults: Options, node_ms: Optional[int], /, **own: Any) -> Builder:
    """Returns a function from parameters to a request, with its `own` options and the `defaults` that it takes."""
    method, bucket = METHODS[name], defaults.bucket
    assert own.keys() <= method.options.keys(), f"{name} lacks one of the options {list(own)}"
    request_id, context = own.get("request_id", 0), own.get("context", b"")
    # The conformance suite fixes this order. A context overrides a default of replace=True.
    offered = {"bucket": bucket, "context": None, "prefix": None, "cursor": None, "limit": None, "r": defaults.r,
               "w": defaults.w, "sloppy": defaults.sloppy or None, "large": None, "keys_only": None,
               "timeout_ms": node_ms, "request_id": None, "ttl_ms": defaults.ttl,
               "replace": None if context and defaults.replace else defaults.replace,
               "collection": defaults.collection, **own}
    options: Dict[str, Any] = {}
    is_item = name.startswith("item.")
    features: Tuple[str, ...] = (COLLECTIONS,) if is_item else ()
    for option, value in offered.items():
        if value is not None and value != b"" and option in method.options:
            options[option] = value
            if option in FEATURES and value:
                features += (FEATURES[option],)
    retry, target, collection = _RETRIES[method.effect], method.target, defaults.collection
    is_atomic = target == "proposer"
    if is_atomic and isinstance(request_id, SentId) and request_id.session_id:
        options["request_id"] = request_id.session_id
    renews_lease = is_atomic and bool(options.get("if_version") and options.get("ttl_ms"))

    def build(*params: Any) -> Request:
        token = None
        if is_atomic:
            token = collection_token_of(bucket, collection) if collection else atomic_token_of(bucket, params[0])
        elif target == "replica":
            token = (collection_token_of if is_item else token_of)(bucket, params[0])
        return Request(name, pack((*params, options)), retry, token, target, request_id, context, features,
                       ignores_zone=is_atomic, renews_lease=renews_lease)

    return build


def raw(name: str, params: Tuple[Any, ...] = ()) -> Request:
    """Builds a request with exactly these parameters, for a configured node. Only a known read is retried."""
    reads = name in METHODS and METHODS[name].effect == "reads"
    return Request(name, pack(list(params)), Retry.ALWAYS if reads else Retry.NEVER, target="node")


def hello(client: str, token: str = "") -> Request:
    return request("hello", Options(), None, errors=b"map", client=client.encode(), token=token.encode(), types=True)


def ring() -> Request:
    """Builds the client's own request for the ring, which any connected node may answer."""
    return Request("cluster.ring", pack([{}]), ignores_zone=True)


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
            responses.append(Response(message[1], message[2], message[3]))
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
    reading.version = result.get("item_version")
    reading.other_kind = "other_kind" in result
    return reading


@checked
def found_in(result: Dict[str, Any]) -> Optional[Found]:
    """Returns found_of(reading_of(result)), and skips the Reading for the usual result, one small value."""
    values, context = result["values"], result["context"]
    if len(values) != 1 or "large" in result or type(values[0]) is not bytes or type(context) is not bytes:
        return found_of(reading_of(result))
    value = Value(values[0], context)
    value.version, value.ttl = result.get("item_version"), _ttl_of(result)
    return value


@checked
def atomic_of(result: Dict[str, Any]) -> Atomic:
    value = result.get("value")
    state = Atomic(None if value is None else to_bytes(value), int(result.get("version", 0)), _ttl_of(result),
                   result.get("applied"))
    state.type = to_bytes(result.get("type", "string")).decode()
    state.other_kind = "other_kind" in result
    return state


@checked
def counter_of(result: Dict[str, Any]) -> Counter:
    return Counter(int(result["value"]), int(result["version"]), _ttl_of(result))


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
    collection: bytes = b""


class Page(NamedTuple):
    items: List[Item]
    cursor: bytes  # for the next page; empty after the last


def item_of(item: Mapping[str, Any]) -> Item:
    key = to_bytes(item["key"])
    if "version" in item:
        return Item(key, atomic_of(item))
    return Item(key, found_in({"values": (), "context": b"", **item}), to_bytes(item.get("collection", "")))


@checked
def page_of(result: Dict[str, Any]) -> Page:
    return Page([item_of(item) for item in result["items"]], to_bytes(result["cursor"]))

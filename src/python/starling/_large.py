"""Uploads and downloads of values of any size, as generators without I/O."""

from __future__ import annotations

import zlib
from contextlib import suppress
from typing import Any, Callable, List, NamedTuple, Optional, Union

from . import _protocol as protocol
from ._arguments import check_function, check_token, to_bytes
from ._call import Call
from ._errors import Error, Refused, malformed
from ._operations import Operations, Steps, Text
from ._values import Large, MaybeSeen, Replace, Value, Written, context_of

MEBIBYTE = 1 << 20
SMALL_MAX = 8 * MEBIBYTE  # the largest value that a single put takes
TRANSFER_TIMEOUT = 30.0  # seconds without progress
_KEY_BYTES_MAX = 4096
_WRITE_BYTES_MAX = 2 * MEBIBYTE  # of one request, which the node holds in memory
_READ_WINDOW_MAX = 4
_ATTEMPTS = 3  # that fit into the timeout


class Reached(NamedTuple):
    """The progress of an upload. Any process can resume it with upload(go_on=token)."""

    stored: int  # bytes, from the start of the value
    token: bytes


Progress = Callable[[Reached], Any]


def _other_source() -> Refused:
    return Refused("INVALID", "the upload was begun with other bytes than the source has: begin a new one")


def _transfer_call(ops: Operations, method: str, *params: object, **options: object) -> Call:
    timeout = ops.options.timeout or TRANSFER_TIMEOUT
    attempt = timeout / _ATTEMPTS
    request = protocol.request(method, ops.options, protocol.node_timeout_ms(attempt), *params, **options)
    return Call(request, timeout, attempt)


class Upload:
    """Sends a value in pieces. Readers see it only after commit()."""

    def __init__(self, operations: Operations, key: Text, seen: MaybeSeen, progress: Optional[Progress]) -> None:
        self._ops = operations
        self._key = to_bytes(key)
        if seen is Replace.CURRENT and operations.options.replace:
            seen = None
        self._context = None if seen is Replace.CURRENT else context_of(seen)
        check_function("progress", progress, optional=True)
        self._progress = progress
        self._buffer = bytearray()
        self._piece = self._write_bytes = MEBIBYTE
        self._checksum: Optional[int] = 0  # the CRC-32 of the bytes before the buffer, if they were all seen
        self._unchecked = 0  # stored bytes that the source has yet to match
        self._expected = 0  # the CRC-32 of all stored bytes
        self.reached = Reached(0, b"")

    def _request(self, method: str, *params: object, **options: object) -> Steps[Any]:
        calls = [_transfer_call(self._ops, method, *params, **options)]
        yield calls
        [call] = calls
        if call.elapsed < 1:
            self._write_bytes = min(self._write_bytes * 2, self._piece * 2, _WRITE_BYTES_MAX)
        elif call.elapsed > 2:
            self._write_bytes = self._piece  # a slow network
        return call.outcome()

    def begin(self, token: bytes) -> Steps[int]:
        """Reads the context to replace. Returns the number of bytes that a resumed upload skips."""
        token = check_token("go_on", token)
        if self._context is None:
            self._context = (yield from self._ops.read(self._key, for_write=True)).context
        if not token:
            return 0
        found = yield from self._request("kv.upload_find", token)
        self._advance(found)
        if found.get("key", self._key) != self._key:
            raise Refused("INVALID", "go_on belongs to the upload of another key")
        if "checksum" not in found or found["checksum_offset"] > self.reached.stored:  # from an older release
            self._checksum = None
            return self.reached.stored
        # The checksum covers the bytes before the token. The nodes compare later ones as they are sent again.
        self._unchecked, self._expected = found["checksum_offset"], found["checksum"]
        self.reached = Reached(self._unchecked, token)
        return 0

    def _check_stored(self, piece: bytes) -> bytes:
        """Compares the start of the source with the stored bytes. Returns the part of the piece after them."""
        stored = piece[:self._unchecked]
        self._checksum = zlib.crc32(stored, self._checksum or 0)
        self._unchecked -= len(stored)
        if not self._unchecked and self._checksum != self._expected:
            raise _other_source()
        return piece[len(stored):]

    def _advance(self, result: Any) -> None:
        try:
            self.reached = Reached(int(result["offset"]), to_bytes(result["upload"]))
            self._piece = int(result.get("piece") or self._piece)
        except (KeyError, TypeError, ValueError, AttributeError):
            raise malformed() from None

    def write(self, piece: bytes) -> Steps[None]:
        self._buffer += self._check_stored(piece) if self._unchecked else piece
        if self.reached.token or len(self._buffer) > SMALL_MAX:
            yield from self._send(self._write_bytes)

    def _send(self, minimum: int) -> Steps[None]:
        """Sends from the buffer while it holds at least `minimum` bytes."""
        if not self.reached.token:
            self._advance((yield from self._request("kv.upload_begin", self._key)))
        while len(self._buffer) >= minimum and self._buffer:
            count = min(self._write_bytes, len(self._buffer))
            if count > self._piece:
                count -= count % self._piece
            piece, token = bytes(self._buffer[:count]), self.reached.token
            if self._checksum is not None:
                self._checksum = zlib.crc32(piece, self._checksum)
            self._advance((yield from self._request("kv.upload_write", token, piece, checksum=self._checksum)))
            del self._buffer[:count]
            if self._progress:
                self._progress(self.reached)

    def commit(self) -> Steps[Written]:
        assert self._context is not None
        if self._unchecked:
            raise _other_source()
        if not self.reached.token:
            return (yield from self._ops.put(self._key, bytes(self._buffer), self._context))
        yield from self._send(1)
        return protocol.written_of((yield from self._request(
            "kv.upload_commit", self.reached.token, context=self._context, request_id=protocol.new_request_id())))

    def abort(self) -> Steps[None]:
        """Discards the stored pieces. If that fails, the upload expires by itself."""
        if self.reached.token:
            with suppress(Error):
                yield from self._request("kv.upload_abort", self.reached.token)


class Download:
    """Reads ranges of a large or small value."""

    def __init__(self, operations: Operations, value: Union[Value, Large]) -> None:
        self._ops = operations
        self._value = value
        self._window = 1
        self._next = 0  # the offset of the next sequential read
        self.size = value.size if isinstance(value, Large) else len(value)
        self.context = value.context

    def read(self, offset: int, length: int) -> Steps[bytes]:
        """Returns up to `length` bytes; none only at the end of the value."""
        if not isinstance(self._value, Large):
            return bytes(self._value[offset:offset + length])
        self._window = min(self._window * 2, _READ_WINDOW_MAX) if offset == self._next else 1
        end = min(offset + length, self.size)
        calls: List[Call] = []
        lengths: List[int] = []
        while offset < end and len(calls) < self._window:
            count = min(end - offset, MEBIBYTE - offset % MEBIBYTE)
            calls.append(_transfer_call(self._ops, "kv.read", self._value.handle, offset, count, r=None))
            lengths.append(count)
            offset += count
        if calls:
            yield calls
        self._next = offset
        parts = [call.outcome() for call in calls]
        if [len(part) for part in parts] != lengths:
            raise malformed()
        return b"".join(parts)


def open_value(operations: Operations, key: Union[Text, Value, Large]) -> Steps[Download]:
    """Opens a Large or a key. A Value is a key like any other bytes, unless it is too long to be one."""
    if isinstance(key, Large) or isinstance(key, Value) and len(key) > _KEY_BYTES_MAX:
        return Download(operations, key)
    found = yield from operations.get_existing(key)
    if isinstance(found, (Value, Large)):
        return Download(operations, found)
    raise Refused("TOO_MANY_SIBLINGS", f"the key has {len(found)} siblings: get() returns them all")

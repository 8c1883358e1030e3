"""File objects for reading values. A read that raises or is cancelled leaves the position unchanged."""

from __future__ import annotations

import io
import operator
import os
from typing import TYPE_CHECKING, Any, Awaitable, Callable, Optional

from ._large import MEBIBYTE, Download
from ._operations import Steps


class _Raw(io.RawIOBase):
    def __init__(self, run: Callable[[Steps[bytes]], bytes], value: Download) -> None:
        self._run = run
        self.value = value
        self._position = 0
        self._buffer, self._buffer_offset = b"", 0  # read ahead

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def tell(self) -> int:
        return self._position

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        self._position = _seek_target(offset, whence, self._position, self.value.size)
        return self._position

    def readinto(self, target: Any) -> int:
        view = memoryview(target).cast("B")
        begin = self._position - self._buffer_offset
        if not 0 <= begin < len(self._buffer):
            data = self._run(self.value.read(self._position, 4 * MEBIBYTE))
            self._buffer, self._buffer_offset, begin = data, self._position, 0
        piece = self._buffer[begin:begin + len(view)]
        view[:len(piece)] = piece
        self._position += len(piece)
        return len(piece)

    def readall(self) -> bytes:
        pieces = []
        while piece := self.read(4 * MEBIBYTE):
            pieces.append(piece)
        return b"".join(pieces)


def _rewinding(read: Callable[..., Any]) -> Any:
    """Wraps a method of BufferedReader, which drops the bytes it has collected when an exception passes through."""

    def method(self: io.BufferedReader, *arguments: Any) -> Any:
        position = self.tell()
        try:
            return read(self, *arguments)
        except BaseException:
            self.seek(0, os.SEEK_END)  # discards the buffer
            self.seek(position)
            raise

    return method


class File(io.BufferedReader):
    """A value as a seekable binary file."""

    def __init__(self, run: Callable[[Steps[bytes]], bytes], value: Download) -> None:
        super().__init__(_Raw(run, value), MEBIBYTE)
        self.size = value.size
        self.context = value.context  #: for a write that replaces this value

    if not TYPE_CHECKING:  # type checkers keep the inherited signatures
        peek = _rewinding(io.BufferedReader.peek)
        read = _rewinding(io.BufferedReader.read)
        read1 = _rewinding(io.BufferedReader.read1)
        readinto = _rewinding(io.BufferedReader.readinto)
        readinto1 = _rewinding(io.BufferedReader.readinto1)
        readline = _rewinding(io.BufferedReader.readline)
        readlines = _rewinding(io.BufferedReader.readlines)

    def __len__(self) -> int:
        return self.size


class AsyncFile:
    """A value to read with `await file.read()` or `async for piece in file`."""

    def __init__(self, run: Callable[[Steps[bytes]], Awaitable[bytes]], value: Download) -> None:
        self._run = run
        self._value = value
        self._position = 0
        self._buffer, self._buffer_offset = bytearray(), 0  # lets a cancelled read continue where it was
        self.size = value.size
        self.context = value.context  #: for a write that replaces this value

    def tell(self) -> int:
        return self._position

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        self._position = _seek_target(offset, whence, self._position, self.size)
        return self._position

    async def read(self, size: Optional[int] = -1) -> bytes:
        """Returns `size` bytes, fewer only at the end. Without a size, returns the rest of the value."""
        limit = self.size if size is None or operator.index(size) < 0 else size
        while True:
            start = self._position
            length = max(min(limit, self.size - start), 0)
            if self._buffer_offset != start:
                self._buffer, self._buffer_offset = bytearray(), start
            buffer, filled = self._buffer, len(self._buffer)
            if filled >= length:
                break
            piece = await self._run(self._value.read(start + filled, length - filled))
            buffer[filled:filled + len(piece)] = piece
        try:
            self._position, self._buffer = start + length, bytearray()
            return bytes(memoryview(buffer)[:length])
        except BaseException:
            self._position = start
            raise

    def __aiter__(self) -> AsyncFile:
        return self

    async def __anext__(self) -> bytes:
        if self._position >= self.size:
            raise StopAsyncIteration
        return await self.read(4 * MEBIBYTE)


def _seek_target(offset: int, whence: int, position: int, size: int) -> int:
    target = operator.index(offset) + {os.SEEK_SET: 0, os.SEEK_CUR: position, os.SEEK_END: size}[whence]
    if target < 0:
        raise ValueError(f"negative seek position {target}")
    return target

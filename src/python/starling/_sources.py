"""Feeds an upload from its source, in pieces of bytes."""

from __future__ import annotations

import asyncio
import inspect
import io
from typing import AbstractSet, Any, AsyncIterable, AsyncIterator, Callable, Iterable, Iterator, Mapping, Union, cast

from ._arguments import BINARY, TEXT, to_bytes, wrong_type
from ._large import MEBIBYTE, Upload
from ._operations import Steps
from ._values import Siblings, Written

Source = Union[bytes, bytearray, memoryview, Iterable[bytes], Any]
AsyncSource = Union[Source, AsyncIterable[bytes]]


def upload_from(source: Source, upload: Upload, token: bytes, run: Callable[[Steps[Any]], Any]) -> Written:
    """Sends the source and commits it, resuming at `token` if there is one. Aborts if the source raises."""
    _check_source(source, allow_async=False)
    pieces = pieces_of(source, run(upload.begin(token)), bool(token))
    while True:
        try:
            piece = next(pieces, None)
        except Exception:
            run(upload.abort())
            raise
        if piece is None:
            return cast(Written, run(upload.commit()))
        run(upload.write(piece))


async def async_upload_from(source: AsyncSource, upload: Upload, token: bytes,
                            run: Callable[[Steps[Any]], Any]) -> Written:
    _check_source(source, allow_async=True)
    pieces = async_pieces_of(source, await run(upload.begin(token)), bool(token))
    while True:
        try:
            piece = await pieces.__anext__()
        except StopAsyncIteration:
            break
        except Exception:
            await asyncio.shield(run(upload.abort()))
            raise
        await run(upload.write(piece))
    return cast(Written, await run(upload.commit()))


def _check_source(source: object, allow_async: bool) -> None:
    if isinstance(source, io.TextIOBase):
        raise TypeError('source is a text file: open it with mode "rb"')
    if _has_async_read(source):
        valid = allow_async
    else:
        valid = _is_file(source) or isinstance(source, Iterable) or allow_async and isinstance(source, AsyncIterable)
    if not valid or isinstance(source, (Mapping, AbstractSet, Siblings)):
        raise wrong_type("source", "bytes, a binary file or an iterable of bytes", source)


def _is_file(source: object) -> bool:
    return hasattr(source, "read")


def _has_async_read(source: object) -> bool:
    return inspect.iscoroutinefunction(getattr(source, "read", None))


def _binary(piece: object) -> bytes:
    if not isinstance(piece, BINARY):
        raise wrong_type("the result of source.read()", "bytes", piece)
    return bytes(piece)


def pieces_of(source: Any, skip: int, resumed: bool = False) -> Iterator[bytes]:
    """Yields the bytes of the source after the first `skip`. If `resumed`, a file counts from its start."""
    if isinstance(source, TEXT):
        source = [source]
    elif _is_file(source):
        file = source
        if (skip or resumed) and hasattr(file, "seek") and getattr(file, "seekable", lambda: True)():
            file.seek(skip)
            skip = 0
        source = iter(lambda: _binary(file.read(MEBIBYTE)), b"")
    for piece in map(to_bytes, source):
        yield piece[skip:]
        skip = max(skip - len(piece), 0)


async def async_pieces_of(source: Any, skip: int, resumed: bool = False) -> AsyncIterator[bytes]:
    """Yields the bytes of the source after the first `skip`. Reads blocking files in a thread."""
    if _has_async_read(source) or isinstance(source, AsyncIterable):
        async for text in source if isinstance(source, AsyncIterable) else _read_async(source):
            data = to_bytes(text)
            yield data[skip:]
            skip = max(skip - len(data), 0)
        return
    pieces = pieces_of(source, skip, resumed)
    while True:
        piece = await asyncio.to_thread(lambda: next(pieces, None)) if _is_file(source) else next(pieces, None)
        if piece is None:
            return
        yield piece


async def _read_async(file: Any) -> AsyncIterator[bytes]:
    while piece := _binary(await file.read(MEBIBYTE)):
        yield piece

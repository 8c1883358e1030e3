"""The client for asyncio: the same calls as the plain one, to be awaited."""

from __future__ import annotations

import asyncio
from typing import (Any, AsyncIterable, Dict, Generic, Iterable, Mapping, Optional, Tuple, Type, TypeVar, Union, cast,
                    overload)

from . import _atomic as atomic
from ._arguments import Ttl, to_bytes
from ._files import AsyncFile
from ._large import TRANSFER_TIMEOUT, Progress, Upload, open_value
from ._lock import LEASE, AsyncLock
from ._login import LoginOption, login_source
from ._operations import (ATTEMPT_TIMEOUT, TIMEOUT, Change, K, Merge, Operations, Scan, SeenAll, Steps, Text,
                          atomic_pair_of, key_of, pair_of)
from ._protocol import Level, Options
from ._router import Addresses, Cluster
from ._sessions import LoopSession, Sessions
from ._sources import Source, async_pieces_of, check_source
from ._values import Atomic, BucketSizes, Counter, Found, Large, MaybeSeen, Replace, Reading, Value, Written
from ._watch import AsyncWatch

T = TypeVar("T")


class AsyncBucket:
    """The keys of a bucket. docs/python.md explains each call and option."""

    def __init__(self, sessions: Sessions[LoopSession], operations: Operations) -> None:
        self._sessions = sessions
        self._ops = operations

    async def _run(self, steps: Steps[T]) -> T:
        try:
            while True:
                step = next(steps)
                if isinstance(step, float):
                    await asyncio.sleep(step)
                    continue
                self._sessions.check_open()
                unfinished = step
                while unfinished:
                    await self._sessions.current().run(unfinished)
                    unfinished = self._sessions.restart_unfinished(step)
        except StopIteration as end:
            return cast(T, end.value)

    def bucket(self, name: Text = b"", *, r: Optional[Level] = None, w: Optional[Level] = None,
               timeout: Optional[float] = None, sloppy: Optional[bool] = None, ttl: Optional[Ttl] = None,
               replace: Optional[bool] = None) -> AsyncBucket:
        """Returns a separate key space, or the default one, with default options for its calls."""
        options = self._ops.with_options(bucket=to_bytes(name, "name"), r=r, w=w, timeout=timeout, sloppy=sloppy,
                                         ttl=ttl, replace=replace)
        return AsyncBucket(self._sessions, options)

    @overload
    async def get(self, key: Text, default: None = None, *, r: Optional[Level] = None,
                  timeout: Optional[float] = None) -> Optional[Found]: ...

    @overload
    async def get(self, key: Text, default: T, *, r: Optional[Level] = None,
                  timeout: Optional[float] = None) -> Union[Found, T]: ...

    async def get(self, key: Text, default: Any = None, *, r: Optional[Level] = None,
                  timeout: Optional[float] = None) -> Any:
        """Returns the value, the Siblings, or `default` if the key is missing."""
        return await self._run(self._ops.with_options(r=r, timeout=timeout).get(key, default))

    async def read(self, key: Text, *, r: Optional[Level] = None, timeout: Optional[float] = None) -> Reading:
        """Returns all values and the context, which a missing key has too."""
        return await self._run(self._ops.with_options(r=r, timeout=timeout).read(key))

    async def exists(self, key: Text, *, r: Optional[Level] = None, timeout: Optional[float] = None) -> bool:
        return await self._run(self._ops.with_options(r=r, timeout=timeout).exists(key))

    async def put(self, key: Text, value: Text, *, seen: MaybeSeen = Replace.CURRENT, request_id: int = 0,
                  w: Optional[Level] = None, timeout: Optional[float] = None, sloppy: Optional[bool] = None,
                  ttl: Optional[Ttl] = None, replace: Optional[bool] = None) -> Written:
        """Replaces the current values, or only those that `seen` covers. With seen=None it replaces nothing."""
        ops = self._ops.for_write(seen, w=w, timeout=timeout, sloppy=sloppy, ttl=ttl, replace=replace)
        return await self._run(ops.put(key, value, seen, request_id))

    async def upload(self, key: Text, source: Union[Source, AsyncIterable[bytes]], *, seen: MaybeSeen = Replace.CURRENT,
                     go_on: bytes = b"", progress: Optional[Progress] = None, w: Optional[Level] = None,
                     timeout: float = TRANSFER_TIMEOUT, ttl: Optional[Ttl] = None,
                     replace: Optional[bool] = None) -> Written:
        """Stores a value of any size atomically, from a binary file or an iterable of bytes.

        `timeout` limits the time without progress. `progress` receives each Reached; `go_on` resumes from its token.
        """
        check_source(source, allow_async=True)
        upload = Upload(self._ops.for_write(seen, w=w, timeout=timeout, ttl=ttl, replace=replace), key, seen, progress)
        pieces = async_pieces_of(source, await self._run(upload.begin(go_on)), bool(go_on))
        while True:
            try:
                piece = await pieces.__anext__()
            except StopAsyncIteration:
                break
            except Exception:
                await asyncio.shield(self._run(upload.abort()))
                raise
            await self._run(upload.write(piece))
        return await self._run(upload.commit())

    async def open(self, key: Union[Text, Value, Large], *, r: Optional[Level] = None,
                   timeout: float = TRANSFER_TIMEOUT) -> AsyncFile:
        """Opens the value of a key, or a Large, for reading. Raises KeyError if the key is missing."""
        ops = self._ops.with_options(r=r, timeout=timeout)
        return AsyncFile(self._run, await self._run(open_value(ops, key)))

    async def delete(self, key: Text, *, seen: MaybeSeen = Replace.CURRENT, w: Optional[Level] = None,
                     timeout: Optional[float] = None, sloppy: Optional[bool] = None) -> Written:
        """Deletes the current values, or only those that `seen` covers. A concurrent write survives."""
        return await self._run(self._ops.with_options(w=w, timeout=timeout, sloppy=sloppy).delete(key, seen))

    async def touch(self, key: Text, ttl: Ttl, *, w: Optional[Level] = None, timeout: Optional[float] = None) -> bool:
        """Sets the time to live of a key; math.inf makes it permanent. Returns False if the key is missing."""
        return await self._run(self._ops.with_options(w=w, timeout=timeout).touch(key, ttl))

    async def update(self, key: Text, change: Change, merge: Optional[Merge] = None, *, r: Optional[Level] = None,
                     w: Optional[Level] = None, timeout: Optional[float] = None, ttl: Optional[Ttl] = None) -> Value:
        """Writes change(value), or change(None) for a missing key. Not atomic: `merge` combines concurrent results."""
        return await self._run(self._ops.with_options(r=r, w=w, timeout=timeout, ttl=ttl).update(key, change, merge))

    async def mget(self, keys: Iterable[K], *, r: Optional[Level] = None,
                   timeout: Optional[float] = None) -> Dict[K, Optional[Found]]:
        return await self._run(self._ops.with_options(r=r, timeout=timeout).mget(keys))

    async def mput(self, values: Mapping[K, Text], *, seen: SeenAll[K] = Replace.CURRENT, w: Optional[Level] = None,
                   timeout: Optional[float] = None, sloppy: Optional[bool] = None, ttl: Optional[Ttl] = None,
                   replace: Optional[bool] = None) -> Dict[K, Written]:
        """Puts many keys independently. `seen` is the result of mget(), or None."""
        ops = self._ops.for_write(seen, w=w, timeout=timeout, sloppy=sloppy, ttl=ttl, replace=replace)
        return await self._run(ops.mput(values, seen))

    async def mdelete(self, keys: Iterable[K], *, w: Optional[Level] = None, timeout: Optional[float] = None,
                      sloppy: Optional[bool] = None) -> Dict[K, Written]:
        return await self._run(self._ops.with_options(w=w, timeout=timeout, sloppy=sloppy).mdelete(keys))

    def keys(self, prefix: Text = b"", *, cursor: bytes = b"", r: Optional[Level] = None,
             timeout: Optional[float] = None) -> AsyncScanIterator[bytes]:
        return AsyncScanIterator(self, Scan(self._ops.with_options(r=r, timeout=timeout), prefix, cursor, key_of))

    def items(self, prefix: Text = b"", *, cursor: bytes = b"", r: Optional[Level] = None,
              timeout: Optional[float] = None) -> AsyncScanIterator[Tuple[bytes, Found]]:
        return AsyncScanIterator(self, Scan(self._ops.with_options(r=r, timeout=timeout), prefix, cursor, pair_of))

    async def atomic_get(self, key: Text, *, timeout: Optional[float] = None) -> Atomic:
        """Reads an atomic key. Atomic keys are linearizable, and separate from the bucket's other keys."""
        return await self._run(atomic.get(self._ops.with_options(timeout=timeout), key))

    async def atomic_put(self, key: Text, value: Text, *, if_version: Optional[int] = None, if_absent: bool = False,
                         ttl: Optional[Ttl] = None, keep_ttl: bool = False, request_id: int = 0,
                         timeout: Optional[float] = None) -> Atomic:
        """Writes if the condition holds. Otherwise the result is false, and has the present value and version."""
        ops = self._ops.with_options(ttl=ttl, timeout=timeout)
        return await self._run(atomic.put(ops, key, value, if_version, if_absent, keep_ttl, request_id))

    async def atomic_delete(self, key: Text, *, if_version: Optional[int] = None, request_id: int = 0,
                            timeout: Optional[float] = None) -> Atomic:
        """Deletes the key. The result is false if it is absent or has another version."""
        return await self._run(atomic.delete(self._ops.with_options(timeout=timeout), key, if_version, request_id))

    async def atomic_add(self, key: Text, amount: int = 1, *, ttl: Optional[Ttl] = None, request_id: int = 0,
                         timeout: Optional[float] = None) -> Counter:
        """Adds to a counter, which starts at 0. `ttl` applies only if this call creates the key."""
        return await self._run(atomic.add(self._ops.with_options(ttl=ttl, timeout=timeout), key, amount, request_id))

    def atomic_scan(self, prefix: Text = b"", *, cursor: bytes = b"",
                    timeout: Optional[float] = None) -> AsyncScanIterator[Tuple[bytes, Atomic]]:
        return AsyncScanIterator(self, Scan(self._ops.with_options(timeout=timeout), prefix, cursor, atomic_pair_of))

    def atomic_watch(self, key: Text, *, version: Optional[int] = None, wait: Optional[float] = None) -> AsyncWatch:
        """Yields the key's state unless it has `version`, then each new one. Ends after `wait` seconds without one."""
        return AsyncWatch(self._run, self._ops, key, version, wait)

    def lock(self, name: Text, *, ttl: Ttl = LEASE, wait: Optional[float] = None, min_hold: Ttl = 0) -> AsyncLock:
        """Returns a lock on the atomic key `name`, not yet acquired. `wait` limits the seconds to wait for it.

        Once acquired, it stays taken for `min_hold`, even if its holder releases it or dies.
        """
        return AsyncLock(self._run, self._ops.with_options(ttl=ttl), name, wait, min_hold)


class AsyncScanIterator(Generic[T]):
    """Iterates in hash order. After an exception it continues with the same item."""

    def __init__(self, bucket: AsyncBucket, scan: Scan[T]) -> None:
        self._bucket = bucket
        self._scan = scan

    @property
    def cursor(self) -> Optional[bytes]:
        """Returns where a later scan can resume, possibly repeating some items. None at the end."""
        return self._scan.cursor

    def __aiter__(self) -> AsyncScanIterator[T]:
        return self

    async def __anext__(self) -> T:
        if not await self._bucket._run(self._scan.fill()):
            raise StopAsyncIteration
        return self._scan.items.pop()


class AsyncClient(AsyncBucket):
    """A client of a cluster, and its default bucket. Tasks, event loops and forks may share it."""

    def __init__(self, *nodes: Addresses, timeout: float = TIMEOUT, attempt_timeout: float = ATTEMPT_TIMEOUT,
                 name: str = "starling-python", login: LoginOption = None, zone: Optional[str] = None) -> None:
        """Takes HOST:PORT addresses, singly or as a list; the default is 127.0.0.1:4701. Connects on first use.

        `attempt_timeout` is how long a call waits for one node before it tries another. `login` is the path of a login
        file or a Login; the default is the path in STARLING_LOGIN, and False means none. Calls prefer the nodes of
        `zone`; the default is STARLING_ZONE, and "" means none.
        """
        super().__init__(Sessions(Cluster(nodes, name, login_source(login), zone), LoopSession),
                         Operations(Options(), attempt_timeout).with_options(timeout=timeout))

    async def buckets(self, *, timeout: Optional[float] = None) -> BucketSizes:
        """Returns the sizes of the buckets that have data or defaults, and that the user may read."""
        return await self._run(self._ops.with_options(timeout=timeout).buckets())

    async def call(self, method: str, *params: Any, timeout: Optional[float] = None) -> Any:
        """Calls any method of the client protocol, on a configured node if one is reachable."""
        return await self._run(self._ops.with_options(timeout=timeout).call(method, params))

    async def close(self) -> None:
        self._sessions.close()

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, kind: Optional[Type[BaseException]], error: Optional[BaseException],
                        trace: object) -> None:
        await self.close()

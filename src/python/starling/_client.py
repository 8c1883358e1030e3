"""The plain client: each call blocks until it has an outcome. tools/generate derives _async_client.py from it."""

from __future__ import annotations

import time
from typing import (Any, Dict, Generic, Iterable, Iterator, Mapping, Optional, Tuple, Type, TypeVar, Union, cast,
                    overload)

from . import _atomic as atomic
from . import _items as items
from ._arguments import Duration, Ttl, check_options, check_timeout, to_bytes
from ._feed import Feed
from ._files import File
from ._item_watch import Follower, ItemWatch, current_position
from ._large import TRANSFER_TIMEOUT, Progress, Upload, open_value
from ._lock import LEASE, Lock
from ._login import LoginOption, login_source
from ._mirror import LOAD_TIMEOUT, Mirror
from ._operations import (ATTEMPT_TIMEOUT, TIMEOUT, Change, K, Merge, Operations, Scan, SeenAll, Steps, Text,
                          key_of, pair_of)
from ._protocol import Level, Options
from ._router import Addresses, Cluster
from ._sessions import Sessions, ThreadSession
from ._sources import Source, upload_from
from ._values import Atomic, BucketSizes, Counter, Found, Large, MaybeSeen, Page, Replace, Reading, Value, Written
from ._watch import Watch

T = TypeVar("T")


class _Keys:
    """The calls that plain keys and the items of a collection share."""

    def __init__(self, sessions: Sessions[ThreadSession], operations: Operations) -> None:
        self._sessions = sessions
        self._ops = operations

    def _run(self, steps: Steps[T]) -> T:
        try:
            while True:
                step = next(steps)
                if isinstance(step, float):
                    time.sleep(step)
                    continue
                self._sessions.check_open()
                unfinished = step
                while unfinished:
                    self._sessions.current().run(unfinished)
                    unfinished = self._sessions.restart_unfinished(step)
        except StopIteration as end:
            return cast(T, end.value)

    # Blocking only, since operators cannot be awaited.

    def __getitem__(self, key: Text) -> Found:
        return self._run(self._ops.get_existing(key))

    def __setitem__(self, key: Text, value: Text) -> None:
        self.put(key, value)

    def __delitem__(self, key: Text) -> None:
        self._run(self._ops.delete(key, Replace.CURRENT, must_exist=True))

    def __contains__(self, key: Text) -> bool:
        return self.exists(key)

    # Both clients.

    @overload
    def get(self, key: Text, default: None = None, *, r: Optional[Level] = None,
            timeout: Optional[Duration] = None) -> Optional[Found]: ...

    @overload
    def get(self, key: Text, default: T, *, r: Optional[Level] = None,
            timeout: Optional[Duration] = None) -> Union[Found, T]: ...

    def get(self, key: Text, default: Any = None, *, r: Optional[Level] = None,
            timeout: Optional[Duration] = None) -> Any:
        """Returns the value, the Siblings, or `default` if the key is missing."""
        return self._run(self._ops.with_options(r=r, timeout=timeout).get(key, default))

    def read(self, key: Text, *, r: Optional[Level] = None, timeout: Optional[Duration] = None) -> Reading:
        """Returns all values and the context, which a missing key has too."""
        return self._run(self._ops.with_options(r=r, timeout=timeout).read(key))

    def exists(self, key: Text, *, r: Optional[Level] = None, timeout: Optional[Duration] = None) -> bool:
        """Returns whether the key has a value. The value of a plain key is not fetched."""
        return self._run(self._ops.with_options(r=r, timeout=timeout).exists(key))

    def put(self, key: Text, value: Text, *, seen: MaybeSeen = Replace.CURRENT, request_id: int = 0,
            w: Optional[Level] = None, timeout: Optional[Duration] = None, sloppy: Optional[bool] = None,
            ttl: Optional[Ttl] = None, replace: Optional[bool] = None) -> Written:
        """Replaces the current values, or only those that `seen` covers. With seen=None it replaces nothing."""
        ops = self._ops.for_write(seen, w=w, timeout=timeout, sloppy=sloppy, ttl=ttl, replace=replace)
        return self._run(ops.put(key, value, seen, request_id))

    def delete(self, key: Text, *, seen: MaybeSeen = Replace.CURRENT, request_id: int = 0, w: Optional[Level] = None,
               timeout: Optional[Duration] = None, sloppy: Optional[bool] = None) -> Written:
        """Deletes the current values, or only those that `seen` covers. A concurrent write survives."""
        return self._run(self._ops.with_options(w=w, timeout=timeout, sloppy=sloppy).delete(key, seen, request_id))

    def touch(self, key: Text, ttl: Ttl, *, request_id: int = 0, w: Optional[Level] = None,
              timeout: Optional[Duration] = None) -> bool:
        """Sets the time to live of a key; math.inf makes it permanent. Returns False if the key is missing."""
        return self._run(self._ops.with_options(w=w, timeout=timeout).touch(key, ttl, request_id))

    def update(self, key: Text, change: Change, merge: Optional[Merge] = None, *, r: Optional[Level] = None,
               w: Optional[Level] = None, timeout: Optional[Duration] = None, ttl: Optional[Ttl] = None) -> Value:
        """Writes change(value), or change(None) for a missing key. Not atomic: `merge` combines concurrent results."""
        return self._run(self._ops.with_options(r=r, w=w, timeout=timeout, ttl=ttl).update(key, change, merge))

    def mget(self, keys: Iterable[K], *, r: Optional[Level] = None,
             timeout: Optional[Duration] = None) -> Dict[K, Optional[Found]]:
        """Returns what get() would for each key. Raises BatchFailed if some fail."""
        return self._run(self._ops.with_options(r=r, timeout=timeout).mget(keys))

    def mput(self, values: Mapping[K, Text], *, seen: SeenAll[K] = Replace.CURRENT, w: Optional[Level] = None,
             timeout: Optional[Duration] = None, sloppy: Optional[bool] = None, ttl: Optional[Ttl] = None,
             replace: Optional[bool] = None) -> Dict[K, Written]:
        """Puts many keys independently. `seen` is the result of mget(), or None."""
        ops = self._ops.for_write(seen, w=w, timeout=timeout, sloppy=sloppy, ttl=ttl, replace=replace)
        return self._run(ops.mput(values, seen))

    def mdelete(self, keys: Iterable[K], *, w: Optional[Level] = None, timeout: Optional[Duration] = None,
                sloppy: Optional[bool] = None) -> Dict[K, Written]:
        """Deletes many keys independently. Raises BatchFailed if some fail."""
        return self._run(self._ops.with_options(w=w, timeout=timeout, sloppy=sloppy).mdelete(keys))

    def atomic_get(self, key: Text, *, timeout: Optional[Duration] = None) -> Atomic:
        """Reads an atomic key, which is separate from the bucket's other keys, or an atomic item of a collection."""
        return self._run(atomic.get(self._ops.with_options(timeout=timeout), key))

    def atomic_put(self, key: Text, value: Text, *, if_version: Optional[int] = None, if_absent: bool = False,
                   ttl: Optional[Ttl] = None, keep_ttl: bool = False, request_id: int = 0,
                   timeout: Optional[Duration] = None) -> Atomic:
        """Writes if the condition holds. Otherwise the result is false, and has the present value and version."""
        ops = self._ops.with_options(ttl=ttl, timeout=timeout)
        steps = atomic.put(ops, key, value, request_id, if_version=if_version, if_absent=if_absent, keep_ttl=keep_ttl)
        return self._run(steps)

    def atomic_delete(self, key: Text, *, if_version: Optional[int] = None, request_id: int = 0,
                      timeout: Optional[Duration] = None) -> Atomic:
        """Deletes the key. The result is false if it is absent or has another version."""
        return self._run(atomic.delete(self._ops.with_options(timeout=timeout), key, request_id, if_version=if_version))

    def atomic_add(self, key: Text, amount: int = 1, *, ttl: Optional[Ttl] = None, request_id: int = 0,
                   timeout: Optional[Duration] = None) -> Counter:
        """Adds to a counter, which starts at 0. `ttl` applies only if this call creates the key."""
        return self._run(atomic.add(self._ops.with_options(ttl=ttl, timeout=timeout), key, amount, request_id))

    def atomic_watch(self, key: Text, *, version: Optional[int] = None, wait: Optional[Duration] = None) -> Watch:
        """Yields the key's state unless it has `version`, then each new one. Ends after `wait` seconds without one."""
        return Watch(self._run, self._ops, key, version, wait)


class Bucket(_Keys):
    """The keys of a bucket, like a dict of bytes. docs/develop/python.md is the guide."""

    # Blocking only.

    def __iter__(self) -> Iterator[bytes]:
        return self.keys()

    # Both clients.

    def bucket(self, name: Text = b"", *, r: Optional[Level] = None, w: Optional[Level] = None,
               timeout: Optional[Duration] = None, sloppy: Optional[bool] = None, ttl: Optional[Ttl] = None,
               replace: Optional[bool] = None) -> Bucket:
        """Returns a separate key space, or the default one, with default options for its calls."""
        options = self._ops.with_options(bucket=to_bytes(name, "name"), r=r, w=w, timeout=timeout, sloppy=sloppy,
                                         ttl=ttl, replace=replace)
        return Bucket(self._sessions, options)

    def collection(self, name: Text) -> Collection:
        """Returns a sorted collection of this bucket, with the bucket's options. It need not be created."""
        return Collection(self._sessions, items.operations(self._ops, name))

    def upload(self, key: Text, source: Source, *, seen: MaybeSeen = Replace.CURRENT, go_on: bytes = b"",
               progress: Optional[Progress] = None, w: Optional[Level] = None, timeout: Duration = TRANSFER_TIMEOUT,
               ttl: Optional[Ttl] = None, replace: Optional[bool] = None) -> Written:
        """Stores a value of any size atomically, from a binary file or an iterable of bytes.

        `timeout` limits the time without progress. `progress` receives each Reached; `go_on` resumes from its token.
        """
        upload = Upload(self._ops.for_write(seen, w=w, timeout=timeout, ttl=ttl, replace=replace), key, seen, progress)
        return upload_from(source, upload, go_on, self._run)

    def open(self, key: Union[Text, Value, Large], *, r: Optional[Level] = None,
             timeout: Duration = TRANSFER_TIMEOUT) -> File:
        """Opens the value of a key, or a Large, for reading. Raises KeyError if the key is missing."""
        ops = self._ops.with_options(r=r, timeout=timeout)
        return File(self._run, self._run(open_value(ops, key)))

    def keys(self, prefix: Text = b"", *, cursor: bytes = b"", r: Optional[Level] = None,
             timeout: Optional[Duration] = None) -> ScanIterator[bytes]:
        """Iterates over the plain keys with a prefix, in hash order. `cursor` resumes an earlier scan.

        atomic_scan() and collection_scan() list the rest of the bucket.
        """
        ops = self._ops.with_options(r=r, timeout=timeout)
        return ScanIterator(self, Scan(ops, prefix, cursor, key_of, keys_only=True))

    def items(self, prefix: Text = b"", *, cursor: bytes = b"", r: Optional[Level] = None,
              timeout: Optional[Duration] = None) -> ScanIterator[Tuple[bytes, Found]]:
        """Like keys(), but yields each key with its value or Siblings."""
        return ScanIterator(self, Scan(self._ops.with_options(r=r, timeout=timeout), prefix, cursor, pair_of))

    def collections(self, *, cursor: bytes = b"", r: Optional[Level] = None,
                    timeout: Optional[Duration] = None) -> ScanIterator[bytes]:
        """Yields the names of the bucket's collections, the shorter ones first, without reading all their items."""
        ops = self._ops.with_options(r=r, timeout=timeout)
        return ScanIterator(self, Scan(ops, b"", cursor, key_of, "item.collections"))

    def collection_scan(self, *, keys_only: bool = False, cursor: bytes = b"", r: Optional[Level] = None,
                        timeout: Optional[Duration] = None) -> ScanIterator[Tuple[bytes, bytes, Any]]:
        """Yields the collection, sort key and value of every item of the bucket, in hash order."""
        ops = self._ops.with_options(r=r, timeout=timeout)
        options = check_options("item.scan", {"keys_only": keys_only})
        return ScanIterator(self, Scan(ops, b"", cursor, items.triple_of, "item.scan", **options))

    def atomic_scan(self, prefix: Text = b"", *, cursor: bytes = b"",
                    timeout: Optional[Duration] = None) -> ScanIterator[Tuple[bytes, Atomic]]:
        """Like items(), but for atomic keys."""
        ops = self._ops.with_options(timeout=timeout)
        return ScanIterator(self, Scan(ops, prefix, cursor, pair_of, "atomic.scan", r=None))

    def lock(self, name: Text, *, ttl: Ttl = LEASE, wait: Optional[Duration] = None, min_hold: Ttl = 0) -> Lock:
        """Returns a lock on the atomic key `name`, not yet acquired. `wait` limits the seconds to wait for it.

        Once acquired, it stays taken for `min_hold`, even if its holder releases it or dies.
        """
        return Lock(self._run, self._ops.with_options(ttl=ttl), name, wait, min_hold)


class Collection(_Keys):
    """Items in the order of their sort keys. docs/develop/collections.md is the guide.

    A range holds the sort keys that have `prefix`, from `start` up to but excluding `end`, also with `reverse`.
    """

    # Blocking only.

    def __iter__(self) -> Iterator[bytes]:
        return (key for key, _ in self.query(keys_only=True))

    # Both clients.

    def query(self, prefix: Text = b"", *, start: Optional[Text] = None, end: Optional[Text] = None,
              reverse: bool = False, limit: Optional[int] = None, keys_only: bool = False, cursor: bytes = b"",
              r: Optional[Level] = None, timeout: Optional[Duration] = None) -> ScanIterator[Tuple[bytes, Any]]:
        """Yields up to `limit` sort keys of a range, each with its value or Siblings; with None if `keys_only`."""
        ops = self._ops.with_options(r=r, timeout=timeout)
        selection = items.select(prefix, start, end, reverse=reverse, keys_only=keys_only)
        scan = Scan(ops, cursor=cursor, convert=pair_of, method="item.query", limit=limit, **selection)
        return ScanIterator(self, scan)

    def page(self, prefix: Text = b"", *, start: Optional[Text] = None, end: Optional[Text] = None,
             reverse: bool = False, limit: int = 100, keys_only: bool = False, cursor: Optional[bytes] = None,
             r: Optional[Level] = None, timeout: Optional[Duration] = None) -> Page:
        """Like query(), but makes one request, for at most 1,000 items. Without a cursor it returns the first page."""
        selection = items.select(prefix, start, end, reverse=reverse, keys_only=keys_only)
        return self._run(items.page(self._ops.with_options(r=r, timeout=timeout), selection, limit, cursor))

    def count(self, prefix: Text = b"", *, start: Optional[Text] = None, end: Optional[Text] = None,
              r: Optional[Level] = None, timeout: Optional[Duration] = None) -> int:
        """Counts the items of a range, by visiting them. `timeout` applies to each request."""
        return self._run(items.count(self._ops.with_options(r=r, timeout=timeout), items.select(prefix, start, end)))

    def delete_range(self, prefix: Text = b"", *, start: Optional[Text] = None, end: Optional[Text] = None,
                     r: Optional[Level] = None, w: Optional[Level] = None, timeout: Optional[Duration] = None) -> int:
        """Deletes the items of a range one by one, and returns their number. After InDoubt some may be left."""
        selection = items.select(prefix, start, end)
        if not any(selection.values()):
            raise ValueError("delete_range() needs a prefix, start or end; clear() deletes all items")
        return self._run(items.delete_range(self._ops.with_options(r=r, w=w, timeout=timeout), selection))

    def clear(self, *, r: Optional[Level] = None, w: Optional[Level] = None, timeout: Optional[Duration] = None) -> int:
        """Like delete_range(), but for all items."""
        return self._run(items.delete_range(self._ops.with_options(r=r, w=w, timeout=timeout), {}))

    def watch(self, prefix: Text = b"", *, start: Optional[Text] = None, end: Optional[Text] = None,
              position: Optional[bytes] = None, keys_only: bool = False, wait: Optional[Duration] = None,
              r: Optional[Level] = None) -> ItemWatch:
        """Yields the items of a range that change after `position`, at least once. Without one, all items come first.

        Ends after `wait` seconds without a change. Raises Refused, named POSITION_EXPIRED, if it must start again.
        """
        selection = items.select(prefix, start, end, keys_only=keys_only)
        return ItemWatch(self._run, self._ops.with_options(r=r), selection, position, wait)

    def follow(self, prefix: Text = b"", *, start: Optional[Text] = None, end: Optional[Text] = None,
               position: Optional[bytes] = None, keys_only: bool = False, wait: Optional[Duration] = None,
               r: Optional[Level] = None) -> Follower:
        """Like watch(), but also yields Marker.CAUGHT_UP, and Marker.RESTART when it starts again."""
        selection = items.select(prefix, start, end, keys_only=keys_only)
        return Follower(self._run, self._ops.with_options(r=r), selection, position, wait)

    def mirror(self, prefix: Text = b"", *, start: Optional[Text] = None, end: Optional[Text] = None,
               r: Optional[Level] = None, timeout: Duration = LOAD_TIMEOUT) -> Mirror:
        """Returns a dict of a range that stays up to date, for a with statement. That waits `timeout` for the items."""
        return Mirror(self.follow(prefix, start=start, end=end, r=r), check_timeout("timeout", timeout))

    def position(self, prefix: Text = b"", *, start: Optional[Text] = None, end: Optional[Text] = None,
                 r: Optional[Level] = None, timeout: Optional[Duration] = None) -> bytes:
        """Returns the position from which a watch of the same range yields the changes after this call."""
        ops = self._ops.with_options(r=r, timeout=timeout)
        return self._run(current_position(ops, items.select(prefix, start, end)))


class ScanIterator(Generic[T]):
    """Iterates over a scan or query. After an exception it continues with the same item."""

    def __init__(self, keys: _Keys, scan: Scan[T]) -> None:
        self._keys = keys
        self._scan = scan

    @property
    def cursor(self) -> Optional[bytes]:
        """Returns where a later scan can resume, possibly repeating some items. None at the end."""
        return self._scan.cursor

    def __iter__(self) -> ScanIterator[T]:
        return self

    def __next__(self) -> T:
        if not self._keys._run(self._scan.fill()):
            raise StopIteration
        return self._scan.items.pop()


class Client(Bucket):
    """A client of a cluster, and its default bucket. Threads, signal handlers and forks may share it."""

    def __init__(self, *nodes: Addresses, timeout: Duration = TIMEOUT, attempt_timeout: Duration = ATTEMPT_TIMEOUT,
                 name: str = "starling-python", login: LoginOption = None, zone: Optional[str] = None) -> None:
        """Takes HOST[:PORT] addresses, singly, with commas or as a list; by default 127.0.0.1:4701.

        Connects on first use.
        `attempt_timeout` is how long a call waits for one node before it tries another. `login` is the path or content
        of a login file, or a Login; the default is STARLING_LOGIN, and False means none. Calls prefer the nodes of
        `zone`; the default is STARLING_ZONE, and "" means none.
        """
        attempt_timeout = check_timeout("attempt_timeout", attempt_timeout)
        super().__init__(Sessions(Cluster(nodes, name, login_source(login), zone), ThreadSession),
                         Operations(Options(), attempt_timeout).with_options(timeout=timeout))

    def buckets(self, *, timeout: Optional[Duration] = None) -> BucketSizes:
        """Returns the sizes of the buckets that have data or defaults, and that the user may read."""
        return self._run(self._ops.with_options(timeout=timeout).buckets())

    def feed(self, *, position: Optional[bytes] = None, from_now: bool = False, bucket: Optional[Text] = None,
             consumer: Optional[Text] = None, keys_only: bool = False, limit: int = 1000,
             wait: Optional[Duration] = None, worker: Optional[int] = None,
             workers: Optional[int] = None) -> Feed:
        """Yields batches of the keys and items that change after `position`, in one bucket or by default in all.

        Without a position, all existing keys come first, unless `from_now`. Ends after `wait` seconds without a change;
        with 0, once it has caught up. Raises Refused, named POSITION_EXPIRED, if it must start again. With
        `workers`, it reads only the part of the partitions that belongs to `worker`, which counts from 0.
        """
        return Feed(self._run, self._ops, position, wait, from_now=from_now, bucket=bucket, consumer=consumer,
                    keys_only=keys_only, limit=limit, worker=worker, workers=workers)

    def call(self, method: str, *params: Any, timeout: Optional[Duration] = None) -> Any:
        """Calls any method of the client protocol, on a configured node if one is reachable."""
        return self._run(self._ops.with_options(timeout=timeout).call(method, params))

    def close(self) -> None:
        """Closes the connections of the client and its buckets."""
        self._sessions.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, kind: Optional[Type[BaseException]], error: Optional[BaseException], trace: object) -> None:
        self.close()

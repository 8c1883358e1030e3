"""Reads the change feed. docs/develop/feed.md is the guide."""

from __future__ import annotations

import math
import time
from typing import Any, Dict, List, NamedTuple, Optional, Tuple

from . import _protocol as protocol
from ._arguments import Duration, check_options, check_token, check_wait, to_bytes
from ._errors import Refused
from ._long_poll import Awaiting, Blocking, Events, Run, poll_until
from ._operations import TIMEOUT, Operations, Steps
from ._values import found_of

_ROUND_MIN, _ROUND_MAX = 0.001, 30.0  # seconds of one request


class FeedChange(NamedTuple):
    """The present state of a key or item that has changed."""

    bucket: bytes
    collection: bytes  #: empty unless it is an item
    key: bytes  #: or the item's sort key
    atomic: bool
    value: Any  #: as get() returns it, or atomic_get() for an atomic key; None if it is deleted, or with keys_only
    deleted: bool  #: or expired

    @property
    def id(self) -> Tuple[bytes, bytes, bytes, bool]:
        """Returns the fields that tell this key from all others."""
        return self.bucket, self.collection, self.key, self.atomic

    @property
    def expired(self) -> bool:
        """Returns whether it is deleted because its time to live has ended, where the cluster still knows that."""
        return isinstance(self, _Expiry)


class _Expiry(FeedChange):
    """A further field would break the programs that unpack a change."""

    __slots__ = ()


class FeedBatch(NamedTuple):
    """Some changes, or none."""

    changes: List[FeedChange]
    position: bytes  #: save it after handling the changes, and before taking the next batch
    more: bool  #: if False, the batches so far have every write that was done before this request


def _change_of(change: Dict[str, Any]) -> FeedChange:
    collection, is_atomic = to_bytes(change.get("collection", b"")), bool(change.get("atomic"))
    value: Any
    if is_atomic and not collection and change["values"]:
        value = protocol.atomic_of({**change, "value": change["values"][0]})
    else:
        value = found_of(protocol.reading_of({**change, "item_version": change.get("version")}))
    kind = _Expiry if change.get("expired") else FeedChange
    return kind(to_bytes(change["bucket"]), collection, to_bytes(change["key"]), is_atomic, value,
                bool(change.get("deleted")))


@protocol.checked
def _batch_of(result: Dict[str, Any]) -> FeedBatch:
    changes = [_change_of(change) for change in result["changes"]]
    return FeedBatch(changes, to_bytes(result["position"]), bool(result["more"]))


class _Batches(Events[FeedBatch]):
    def __init__(self, run: Run, operations: Operations, position: Optional[bytes], wait: Optional[Duration],
                 **options: Any) -> None:
        super().__init__(run)
        self._ops = operations
        self._wait = check_wait("wait", wait)
        # A request omits empty bytes, but the default bucket is not the same as all buckets.
        self._options = {name: "" if value == b"" else value
                         for name, value in check_options("feed.read", options).items()}
        self._position = check_token("position", position)
        self._token = b""  # stands for the position at the node that has answered last
        self._idle_until: Optional[float] = None  # set while the batches have no changes
        self._has_ended = False

    def _fetch(self) -> Steps[None]:
        if self._has_ended:
            self._has_ended, self._idle_until = False, None  # a further loop waits anew
            return
        deadline = self._idle_until or time.monotonic() + self._wait
        batch = (yield from poll_until(self._read, deadline, _ROUND_MAX)) or (yield from self._read(_ROUND_MIN))
        self._idle_until = None if batch.changes else deadline
        self._has_ended = not batch.more and (self._wait <= 0 or not batch.changes and time.monotonic() >= deadline)
        self._events, self._position = [batch], batch.position

    def _read(self, seconds: float) -> Steps[FeedBatch]:
        token, self._token = self._token, b""
        options = dict(self._options)
        if self._position:
            options.update({"token" if token else "position": token or self._position, "from_now": None})
        request = self._ops.build("feed.read", math.ceil(seconds * 1000), **options)
        result = yield from self._ops.wait(request, seconds + (self._ops.options.timeout or TIMEOUT))
        if result is None:
            raise Refused("TIMED_OUT", "no node has answered the feed in time")
        batch = _batch_of(result)
        self._token = to_bytes(result.get("token", b""))
        if not (token and result.get("appends")):
            return batch
        if not self._token:  # that node does not know the token
            return (yield from self._read(seconds))
        return batch._replace(position=(self._position or b"") + batch.position)


class Feed(_Batches, Blocking[FeedBatch]):
    """Iterates over the batches of the feed, through any outage. After an exception it continues where it was."""


class AsyncFeed(_Batches, Awaiting[FeedBatch]):
    """Feed for asyncio. Each task needs its own."""

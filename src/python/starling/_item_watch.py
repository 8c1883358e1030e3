"""Waits for the changes of a range of items."""

from __future__ import annotations

import math
import random
import time
from typing import Any, Callable, Dict, List, Optional, Tuple

from . import _protocol as protocol
from ._arguments import Duration, check_token, check_wait, to_bytes
from ._errors import Error, Refused, is_outage
from ._items import Selection
from ._operations import TIMEOUT, Operations, Steps
from ._values import ItemChange
from ._watch import pause

_ROUND_MIN, _ROUND_MAX = 20.0, 30.0  # seconds of one request; watches that began together drift apart
_PAUSE = 0.25


@protocol.checked
def _reply_of(result: Dict[str, Any]) -> Tuple[List[ItemChange], bytes]:
    changes = [ItemChange(*protocol.item_of(item)[:2], bool(item.get("deleted"))) for item in result["items"]]
    return changes, to_bytes(result["position"])


def current_position(ops: Operations, selection: Selection) -> Steps[bytes]:
    return _reply_of((yield from ops.request("item.watch", from_now=True, **selection)))[1]


class _ItemWatchSteps:
    def __init__(self, run: Callable[[Steps[Any]], Any], operations: Operations, selection: Selection,
                 position: Optional[bytes], wait: Optional[Duration]) -> None:
        self._run = run
        self._ops = operations
        self._selection = selection
        self._wait = check_wait("wait", wait)
        self._changes: List[ItemChange] = []  # the rest of the last reply, reversed
        self._before = self._after = check_token("position", position)  # the positions around that reply

    @property
    def position(self) -> bytes:
        """Returns where a later watch can resume. It covers only yielded items, so save it after processing one."""
        return self._before if self._changes else self._after

    def _fill(self) -> Steps[bool]:
        """Waits for changes. Returns False only if a node confirms that `wait` has passed without one."""
        deadline = time.monotonic() + self._wait
        while not self._changes:
            left = deadline - time.monotonic()
            seconds = min(max(left, 0.001), random.SystemRandom().uniform(_ROUND_MIN, _ROUND_MAX))
            try:
                if (yield from self._poll(seconds)) and seconds >= left:
                    return False
            except Error as error:
                if left <= 0 or not is_outage(error):
                    raise
                yield pause(_PAUSE, deadline)
        return True

    def _poll(self, seconds: float) -> Steps[bool]:
        """Runs one request. Returns whether the node has found no change in the whole range."""
        request = self._ops.build("item.watch", math.ceil(seconds * 1000), position=self._after, **self._selection)
        result = yield from self._ops.wait(request, seconds + (self._ops.options.timeout or TIMEOUT))
        if result is None:
            raise Refused("TIMED_OUT", "no node has answered the watch in time")
        changes, position = _reply_of(result)
        self._before, self._changes, self._after = self._after, changes[::-1], position
        return not changes and not result.get("more")


class ItemWatch(_ItemWatchSteps):
    """Iterates over the changes of a range, through any outage. After an exception it continues where it was."""

    def __iter__(self) -> ItemWatch:
        return self

    def __next__(self) -> ItemChange:
        if not self._run(self._fill()):
            raise StopIteration
        return self._changes.pop()


class AsyncItemWatch(_ItemWatchSteps):
    """ItemWatch for asyncio. Each task needs its own."""

    def __aiter__(self) -> AsyncItemWatch:
        return self

    async def __anext__(self) -> ItemChange:
        if not await self._run(self._fill()):
            raise StopAsyncIteration
        return self._changes.pop()

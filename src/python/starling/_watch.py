"""Waits for the changes of an atomic key."""

from __future__ import annotations

import math
import random
import time
from typing import Any, Callable, List, Optional

from . import _atomic as atomic
from . import _protocol as protocol
from ._arguments import Duration, check_integer, check_wait, to_bytes
from ._errors import Error, is_outage
from ._operations import Operations, Steps, Text
from ._values import Atomic

_NO_VERSION = 2**53 - 1  # differs from the version of every key, so a node answers at once
_ROUND_MIN, _ROUND_MAX = 45.0, 60.0  # seconds of one request; watches that began together drift apart
_PAUSE_MIN, _PAUSE_MAX = 0.01, 0.25
_RANDOM = random.SystemRandom()


def pause(longest: float, deadline: float) -> float:
    """Returns seconds to sleep, with jitter, that end by the deadline."""
    return max(min(longest * _RANDOM.uniform(0.5, 1.0), deadline - time.monotonic()), 0.0)


def next_state(ops: Operations, key: bytes, version: int, deadline: float, may_poll: bool = False,
               ) -> Steps[Optional[Atomic]]:
    """Returns the key's state once it has another version, or None at the deadline. Outlasts outages.

    With `may_poll` it reads repeatedly if the cluster cannot watch.
    """
    polls, longest = False, _PAUSE_MIN
    round_seconds = _RANDOM.uniform(_ROUND_MIN, _ROUND_MAX)
    while (left := deadline - time.monotonic()) > 0:
        seconds = min(left, round_seconds)
        method, params = ("atomic.get", ()) if polls else ("atomic.watch", (version,))
        request = protocol.request(method, ops.options, math.ceil(seconds * 1000), key, *params)
        try:
            result = yield from ops.wait(request, seconds)
            if result is not None and (state := protocol.atomic_of(result)).version != version:
                return state
            if not polls:
                continue
        except Error as error:
            if error.name == "UNSUPPORTED" and may_poll and not polls:
                polls = True
            elif not is_outage(error):
                raise
        yield pause(longest, deadline)
        longest = min(longest * 2, _PAUSE_MAX)
    return None


class _WatchSteps:
    def __init__(self, run: Callable[[Steps[Any]], Any], operations: Operations, key: Text, version: Optional[int],
                 wait: Optional[Duration]) -> None:
        self._run = run
        self._ops = operations
        self._key = to_bytes(key)
        self._version = _NO_VERSION if version is None else check_integer("version", version)
        self._wait = check_wait("wait", wait)
        self._states: List[Atomic] = []  # at most one, until the caller takes it
        if self._version < 0:
            raise ValueError("version must not be negative; 0 stands for an absent key")

    def _fill(self) -> Steps[bool]:
        """Waits for the next state. Returns False only if a read confirms that `wait` has passed without a change."""
        if not self._states:
            state = yield from next_state(self._ops, self._key, self._version, time.monotonic() + self._wait)
            if state is None:
                state = yield from atomic.get(self._ops, self._key)
            if state.version != self._version:
                self._states, self._version = [state], state.version
        return bool(self._states)


class Watch(_WatchSteps):
    """Iterates over the states of an atomic key. After an exception it continues from the last state."""

    def __iter__(self) -> Watch:
        return self

    def __next__(self) -> Atomic:
        if not self._run(self._fill()):
            raise StopIteration
        return self._states.pop()


class AsyncWatch(_WatchSteps):
    """Watch for asyncio. Each task needs its own."""

    def __aiter__(self) -> AsyncWatch:
        return self

    async def __anext__(self) -> Atomic:
        if not await self._run(self._fill()):
            raise StopAsyncIteration
        return self._states.pop()

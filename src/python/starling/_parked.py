"""Keeps waiting calls away from the dispatcher's ticks, whose cost grows with the calls that they visit."""

from __future__ import annotations

import heapq
import random
from typing import Dict, List, Tuple

from ._call import Call
from ._node import Node

_SPREAD_FIRST = 0.25
_SPREAD_PER_CALL = 0.0005  # the longest spread is 5 s for 10,000 calls


class Parked:
    """Moves calls out of `active`, and back when they need attention."""

    def __init__(self, active: Dict[int, Call]) -> None:
        self._active = active
        self._calls: Dict[int, Tuple[float, Call]] = {}  # by msgid, with the time to wake it
        self._alarms: List[Tuple[float, int]] = []  # a heap; the entries of calls that woke early stay until due

    @property
    def next_alarm(self) -> float:
        """Returns a time before which no call wakes by itself; 0 if none is parked."""
        return self._alarms[0][0] if self._calls and self._alarms else 0.0

    def park(self, msgid: int, until: float) -> None:
        self._calls[msgid] = until, self._active.pop(msgid)
        heapq.heappush(self._alarms, (until, msgid))

    def postpone(self, msgid: int, earliest: float) -> None:
        """Parks a call until its next attempt. The more calls wait, the wider their attempts are spread."""
        call = self._active[msgid]
        call.spread = min(max(2 * call.spread, _SPREAD_FIRST), len(self._calls) * _SPREAD_PER_CALL)
        self.park(msgid, min(earliest + random.SystemRandom().uniform(0, call.spread), call.deadline))

    def wake(self, msgid: int, node: Node) -> None:
        """Wakes the call if it waits at this node."""
        if msgid in self._calls and self._calls[msgid][1].node is node:
            self._active[msgid] = self._calls.pop(msgid)[1]

    def wake_all(self, node: Node) -> None:
        for msgid in list(self._calls):
            self.wake(msgid, node)

    def wake_due(self, now: float) -> None:
        while self._alarms and self._alarms[0][0] <= now:
            until, msgid = heapq.heappop(self._alarms)
            if msgid in self._calls and self._calls[msgid][0] == until:
                self._active[msgid] = self._calls.pop(msgid)[1]

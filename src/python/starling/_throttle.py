"""Keeps a client from adding to an overload (docs/internals/overload.md). The C++ library does the same."""

from __future__ import annotations

from collections import deque
from typing import Deque, Set

_LIMIT_MIN = 8.0
_LIMIT_INITIAL = 128.0  # twice what a node takes from one connection
_TOKENS_MAX = 100.0
_TOKENS_PER_SECOND = 10.0


class NodeWindow:
    """Limits the attempts in flight at a node, so that a burst waits in the client with its whole timeout.

    The limit grows while the node answers quickly, and is halved when it refuses attempts as overloaded.
    """

    def __init__(self) -> None:
        self.in_flight: Set[int] = set()  # msgids
        self.waiting: Deque[int] = deque()  # those of calls that may still wait for space
        self.late: Deque[int] = deque()  # those of reads that get a place only if no other call wants it
        self._limit = _LIMIT_INITIAL
        self._latency = 0.0  # a decaying maximum
        self._lowered = float("-inf")

    @property
    def has_space(self) -> bool:
        return len(self.in_flight) < self._limit

    def on_overloaded(self, attempt_started: float, now: float) -> None:
        """Halves the limit. The refusals of attempts that were in flight together count once."""
        self._note_latency(now - attempt_started)
        if attempt_started > self._lowered:
            self._limit, self._lowered = max(_LIMIT_MIN, min(self._limit, len(self.in_flight)) / 2), now

    def on_success(self, attempt_started: float, attempt_timeout: float, now: float) -> None:
        self._note_latency(now - attempt_started)
        is_quick = now - attempt_started < attempt_timeout / 4
        if not is_quick and self._limit > _LIMIT_INITIAL:
            self._limit -= 0.5
        elif 2 * len(self.in_flight) >= self._limit:
            self._limit += 1 if is_quick and attempt_started > self._lowered + 1 else 1 / self._limit

    def time_needed(self, timeout: float) -> float:
        """Returns how much of its timeout a call must have left for an attempt."""
        return min(max(2 * self._latency, timeout / 10), timeout / 2)

    def _note_latency(self, latency: float) -> None:
        decayed = self._latency * 31 / 32
        self._latency = latency if latency > decayed else decayed


class RetryBudget:
    """Bounds the retries that fail: to a burst of 100, then ten a second and a tenth of the successful calls.

    A retry that succeeds returns its token, so a failover is not held back.
    """

    def __init__(self) -> None:
        self._tokens = _TOKENS_MAX
        self._refilled = 0.0

    def take(self, now: float) -> bool:
        self._add(_TOKENS_PER_SECOND * max(now - self._refilled, 0.0))
        self._refilled = now
        if self._tokens < 1:
            return False
        self._tokens -= 1
        return True

    def on_success(self, took_token: bool) -> None:
        if self._tokens < _TOKENS_MAX:
            self._add(1.1 if took_token else 0.1)

    def _add(self, tokens: float) -> None:
        self._tokens = min(self._tokens + tokens, _TOKENS_MAX)

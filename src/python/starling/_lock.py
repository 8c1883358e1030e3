"""A lock with a lease: an atomic key that holds its owner's random id, and expires."""

from __future__ import annotations

import math
import os
import random
import time
from typing import Any, Awaitable, Callable, NamedTuple, Optional

from . import _atomic as atomic
from ._arguments import to_bytes
from ._errors import Error, InDoubt, LockError
from ._operations import Operations, Steps, Text
from ._values import Atomic

LEASE = 30.0
_POLL_MIN, _POLL_MAX = 0.01, 0.25


class _Lease(NamedTuple):
    owner: bytes
    token: int  # the version at acquisition
    version: int
    ends: float  # on the monotonic clock, counted from before the request


class _LockSteps:
    def __init__(self, operations: Operations, name: Text, wait: Optional[float]) -> None:
        if not operations.options.ttl:
            raise ValueError("a lock needs a finite ttl, or a crashed holder would keep it forever")
        self._ops = operations
        self._ttl = operations.options.ttl / 1000
        self._name = to_bytes(name, "name")
        self._wait = math.inf if wait is None else wait
        self._lease: Optional[_Lease] = None

    @property
    def token(self) -> int:
        """Returns the fencing token, which is higher than that of every earlier holder."""
        return self._held().token

    @property
    def time_left(self) -> float:
        """Returns the seconds for which the lease certainly lasts; 0 if the lock is not held."""
        return max(self._lease.ends - time.monotonic(), 0.0) if self._lease else 0.0

    def _held(self) -> _Lease:
        if self._lease is None:
            raise LockError("LOCK_LOST", f"the lock {self._name!r} is not held: acquire it first")
        return self._lease

    def _acquire(self) -> Steps[bool]:
        owner, pause, deadline = os.urandom(16).hex().encode(), _POLL_MIN, time.monotonic() + self._wait
        version = 0
        while True:
            began = time.monotonic()
            try:
                state = yield from atomic.put(self._ops, self._name, owner, if_version=version)
            except InDoubt:
                state = yield from atomic.get(self._ops, self._name)
            if state.applied and time.monotonic() < began + self._ttl:
                self._lease = _Lease(owner, state.version, state.version, began + self._ttl)
                return True
            was_ours, version = version != 0, state.version if state.value == owner else 0
            if version and not was_ours:
                continue  # ours, but little of its lease may be left: renew it
            if (left := deadline - time.monotonic()) <= 0:
                return False
            yield min(pause * random.SystemRandom().uniform(0.5, 1.0), left)
            pause = min(pause * 2, _POLL_MAX)

    def _enter(self) -> Steps[None]:
        if not (yield from self._acquire()):
            raise LockError("LOCK_BUSY", f"the lock {self._name!r} was not free within {self._wait} s", retryable=True)

    def _as_owner(self, lease: _Lease, write: Callable[[int], Steps[Atomic]]) -> Steps[Atomic]:
        """Runs write(version) on our own lease. A renewal that was in doubt may have changed its version."""
        version = lease.version
        while not (state := (yield from write(version))).applied:
            state = yield from atomic.get(self._ops, self._name)
            if state.value != lease.owner:
                raise LockError("LOCK_LOST", f"the lease of the lock {self._name!r} has ended, so another holder may "
                                "have run meanwhile: use a longer ttl, or call renew() sooner")
            version = state.version
        return state

    def _renew(self) -> Steps[None]:
        lease, began = self._held(), time.monotonic()
        state = yield from self._as_owner(lease, lambda v: atomic.put(self._ops, self._name, lease.owner, v))
        self._lease = lease._replace(version=state.version, ends=began + self._ttl)

    def _release(self) -> Steps[None]:
        lease, self._lease = self._held(), None
        yield from self._as_owner(lease, lambda version: atomic.delete(self._ops, self._name, version))

    def _exit(self, block_raised: bool) -> Steps[None]:
        """Releases the lock. A failed release is harmless if the block ended within the lease, which then expires."""
        if self._lease is None:
            return
        in_time = self.time_left > 0
        try:
            yield from self._release()
        except Error:
            if not in_time and not block_raised:
                raise


class Lock(_LockSteps):
    """One holder's handle of a lock. It is not reentrant, and each thread needs its own."""

    def __init__(self, run: Callable[[Steps[Any]], Any], operations: Operations, name: Text,
                 wait: Optional[float]) -> None:
        super().__init__(operations, name, wait)
        self._run = run

    def acquire(self) -> bool:
        """Returns False if the lock was not free within `wait`."""
        return bool(self._run(self._acquire()))

    def renew(self) -> None:
        """Restarts the lease. Raises LockError if it has ended."""
        self._run(self._renew())

    def release(self) -> None:
        """Frees the lock. Raises LockError if the lease has ended."""
        self._run(self._release())

    def __enter__(self) -> Lock:
        self._run(self._enter())
        return self

    def __exit__(self, kind: object, error: object, trace: object) -> None:
        self._run(self._exit(kind is not None))


class AsyncLock(_LockSteps):
    """Lock for asyncio. Each task needs its own."""

    def __init__(self, run: Callable[[Steps[Any]], Awaitable[Any]], operations: Operations, name: Text,
                 wait: Optional[float]) -> None:
        super().__init__(operations, name, wait)
        self._run = run

    async def acquire(self) -> bool:
        return bool(await self._run(self._acquire()))

    async def renew(self) -> None:
        await self._run(self._renew())

    async def release(self) -> None:
        await self._run(self._release())

    async def __aenter__(self) -> AsyncLock:
        await self._run(self._enter())
        return self

    async def __aexit__(self, kind: object, error: object, trace: object) -> None:
        await self._run(self._exit(kind is not None))

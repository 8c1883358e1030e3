"""The handles of a lock with a lease."""

from __future__ import annotations

import asyncio
import math
from contextlib import suppress
from typing import Any, Callable, NoReturn, Optional

from ._arguments import Duration, Ttl, check_wait, to_bytes
from ._claim import Claim
from ._errors import Error, LockError
from ._operations import Operations, Steps, Text

LEASE = 30.0


class _LockSteps:
    def __init__(self, run: Callable[[Steps[Any]], Any], operations: Operations, name: Text, wait: Optional[Duration],
                 min_hold: Ttl = 0) -> None:
        if not operations.options.ttl:
            raise ValueError("a lock needs a finite ttl, or a crashed holder would keep it forever")
        self._run = run
        self._ops = operations
        self._ttl = operations.options.ttl / 1000
        self._name = to_bytes(name, "name")
        self._wait = check_wait("wait", wait)
        self._min_hold = check_wait("min_hold", min_hold)
        if not 0 <= self._min_hold < math.inf:
            raise ValueError("min_hold must be a finite number of seconds, 0 or more")
        self._claim: Optional[Claim] = None  # the last one that got the lock

    @property
    def token(self) -> int:
        """Returns the fencing token, which is higher than that of every earlier holder."""
        return self._held().token

    @property
    def time_left(self) -> float:
        """Returns the seconds for which the lease certainly lasts; 0 if the lock is not held."""
        return self._claim.time_left if self._claim else 0.0

    def _held(self) -> Claim:
        if self._claim is None or self._claim.released:
            raise LockError("LOCK_LOST", f"the lock {self._name!r} is not held: acquire it first")
        return self._claim

    def _new_claim(self) -> Claim:
        return Claim(self._ops, self._name, self._ttl, self._min_hold)

    def _acquire(self, claim: Claim) -> Steps[bool]:
        if (yield from claim.acquire(self._wait)):
            self._claim = claim
            return True
        yield from claim.withdraw()
        return False

    def _fail_busy(self) -> NoReturn:
        raise LockError("LOCK_BUSY", f"the lock {self._name!r} was not free within {self._wait:g} s", retryable=True)

    def _wait_lost(self, timeout: Optional[Duration]) -> Steps[bool]:
        return (self._claim or self._held()).wait_lost(check_wait("timeout", timeout))

    def _exit(self, block_raised: bool) -> Steps[None]:
        """Releases the lock. A failed release is harmless if the block ended within the lease, which then expires."""
        if self._claim is None or self._claim.released:
            return
        in_time = self.time_left > 0
        try:
            yield from self._claim.release()
        except Error:
            if not in_time and not block_raised:
                raise


class Lock(_LockSteps):
    """One holder's handle of a lock. It is not reentrant, and each thread needs its own, except for wait_lost()."""

    def acquire(self) -> bool:
        """Waits in the lock's queue. Returns False if its turn did not come within `wait`."""
        claim = self._new_claim()
        try:
            return bool(self._run(self._acquire(claim)))
        except BaseException:
            with suppress(ValueError):  # the client is closed
                self._run(claim.withdraw())
            raise

    def renew(self) -> None:
        """Restarts the lease. Raises LockError if it has ended."""
        self._run(self._held().renew())

    def release(self) -> None:
        """Frees the lock, or lets it expire when `min_hold` ends. Raises LockError if the lease has ended."""
        self._run(self._held().release())

    def wait_lost(self, timeout: Optional[Duration] = None) -> bool:
        """Returns True as soon as the lease has run out or was taken away; False after `timeout` or a release."""
        return bool(self._run(self._wait_lost(timeout)))

    def __enter__(self) -> Lock:
        return self if self.acquire() else self._fail_busy()

    def __exit__(self, kind: object, error: object, trace: object) -> None:
        self._run(self._exit(kind is not None))


class AsyncLock(_LockSteps):
    """Lock for asyncio. Each task needs its own, except for wait_lost()."""

    async def acquire(self) -> bool:
        claim = self._new_claim()
        try:
            return bool(await self._run(self._acquire(claim)))
        except GeneratorExit:
            raise  # a coroutine that is being closed cannot await
        except BaseException:
            with suppress(ValueError):  # the client is closed
                await asyncio.shield(self._run(claim.withdraw()))
            raise

    async def renew(self) -> None:
        await self._run(self._held().renew())

    async def release(self) -> None:
        await self._run(self._held().release())

    async def wait_lost(self, timeout: Optional[Duration] = None) -> bool:
        return bool(await self._run(self._wait_lost(timeout)))

    async def __aenter__(self) -> AsyncLock:
        return self if await self.acquire() else self._fail_busy()

    async def __aexit__(self, kind: object, error: object, trace: object) -> None:
        await self._run(self._exit(kind is not None))

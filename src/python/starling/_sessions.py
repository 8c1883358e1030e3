"""Shares connections between threads or tasks, and survives exceptions, signal handlers and forks.

A session is a set of connections that its callers poll while they wait; nothing runs between calls. A session is never
repaired. If an exception interrupts its update, its poller is suspended or the process forks, it is retired, and each
caller moves its unfinished calls to a new one. There is no mutex that could stay locked: shared state changes by single
operations on lists and dicts, which are atomic.
"""

from __future__ import annotations

import asyncio
import functools
import os
import selectors
import socket
import threading
import time
from contextlib import suppress
from typing import Any, Callable, Dict, Generic, List, Optional, TypeVar

from ._call import Call
from ._dispatcher import TICK
from ._errors import Refused
from ._router import Cluster
from ._sockets import Sockets

_WATCHDOG = 0.25  # seconds between checks that a session with waiters is being polled
_STALLED_CHECKS = 4  # in a row without a poll, after which the polling thread counts as suspended


class _Waiter:
    """A thread or task that waits for its calls."""

    def __init__(self, calls: List[Call], wake: Callable[[], None]) -> None:
        self.thread = threading.get_ident()
        self.wake = wake
        self.remaining = len(calls)
        for call in calls:
            call.on_done = self._on_done

    def _on_done(self, _: Call) -> None:
        self.remaining -= 1
        if not self.remaining:
            self.wake()


class Session:
    def __init__(self, cluster: Cluster) -> None:
        self._pid = os.getpid()
        self._sockets = Sockets(cluster)
        self._waiters: Dict[_Waiter, None] = {}  # in order of arrival

    @property
    def usable(self) -> bool:
        return not self._sockets.retired and self._pid == os.getpid()

    def accepts_caller(self) -> bool:
        """Returns whether the running thread or task may use this session."""
        raise NotImplementedError

    def retire(self) -> None:
        """Stops the session. If it has waiters, the last one to leave closes the sockets."""
        self._sockets.retired = True
        if not self._waiters or self._pid != os.getpid():
            self._close()

    def _close(self) -> None:
        self._sockets.close()


class ThreadSession(Session):
    """Leader/followers: one waiting thread or greenlet polls for all, and hands over when its own calls are done."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self._roles: Dict[str, _Waiter] = {}  # setdefault() elects the leader and records it in one step
        receiver, sender = self._wakeup = socket.socketpair()
        sender.setblocking(False)
        receiver.setblocking(False)
        self._sockets.selector.register(receiver, selectors.EVENT_READ, lambda: _try_io(receiver.recv, 4096))

    def accepts_caller(self) -> bool:
        """Refuses a signal handler or finalizer that has interrupted the leader."""
        leader = self._roles.get("leader")
        return leader is None or leader.thread != threading.get_ident()

    def run(self, calls: List[Call]) -> None:
        """Returns when all calls are done or the session is retired."""
        waiter = _Waiter(calls, lambda: None)
        try:
            self._waiters[waiter] = None
            self._sockets.inbox.extend(calls)
            self._wait(waiter)
            self._leave(waiter)  # not in a finally clause, where an exception would cut it short
        except BaseException:
            _cancel(calls)
            self._leave(waiter)
            raise

    def _wait(self, waiter: _Waiter) -> None:
        sockets, semaphore, stalled_checks = self._sockets, None, 0
        while waiter.remaining and self.usable:
            if self._roles.setdefault("leader", waiter) is waiter:
                sockets.poll(sockets.poll_interval)
                continue
            if not semaphore:  # only a follower needs one
                semaphore = threading.Lock()
                semaphore.acquire()
                waiter.wake = functools.partial(_release, semaphore)
                continue  # an earlier wake() was lost
            if sockets.inbox:
                _try_io(self._wakeup[1].send, b"!")
            polls = sockets.polls
            woken = semaphore.acquire(timeout=_WATCHDOG)
            stalled_checks = 0 if woken or sockets.polls != polls else stalled_checks + 1
            if stalled_checks == _STALLED_CHECKS:
                self.retire()

    def _leave(self, waiter: _Waiter) -> None:
        """Removes the waiter and wakes the next leader. Safe to repeat."""
        self._waiters.pop(waiter, None)
        if self._roles.get("leader") is waiter:
            del self._roles["leader"]
        if not self._roles:
            for successor in list(self._waiters)[:1]:
                successor.wake()
        if not self.usable:
            self.retire()

    def _close(self) -> None:
        super()._close()
        for end in self._wakeup:
            end.close()


class LoopSession(Session):
    """Serves the tasks of one event loop. The loop watches the session's selector while any of them waits."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        self._loop = asyncio.get_running_loop()
        self._timers: Dict[str, asyncio.TimerHandle] = {}
        # On Windows and under gevent the selector has no descriptor, and a timer polls it instead.
        self._descriptor: Optional[int] = getattr(self._sockets.selector, "fileno", lambda: None)()

    @property
    def usable(self) -> bool:
        return super().usable and not self._loop.is_closed()

    def accepts_caller(self) -> bool:
        return self._loop is asyncio.get_running_loop()

    async def run(self, calls: List[Call]) -> None:
        """Returns when all calls are done or the session is retired."""
        woken = self._loop.create_future()
        waiter = _Waiter(calls, lambda: None if woken.done() else woken.set_result(None))
        try:
            self._enter(waiter, calls)
            await woken
            self._leave(waiter)  # not in a finally clause, where an exception would cut it short
        except BaseException:
            _cancel(calls)
            self._leave(waiter)
            raise

    def _enter(self, waiter: _Waiter, calls: List[Call]) -> None:
        is_first = not self._waiters
        self._waiters[waiter] = None
        if is_first and self._descriptor is not None and self.usable:
            self._loop.add_reader(self._descriptor, self._poll)
        self._sockets.inbox.extend(calls)
        if is_first:
            self._poll()
        elif len(self._sockets.inbox) == len(calls):
            self._loop.call_soon(self._poll)  # sends the calls of one loop iteration together

    def _ensure_timer(self, name: str, delay: float) -> None:
        timer, now = self._timers.get(name), self._loop.time()
        if not timer or not now < timer.when() <= now + delay:
            self._timers[name] = self._loop.call_later(delay, self._on_timer, name)
            if timer:
                timer.cancel()

    def _on_timer(self, name: str) -> None:
        self._timers.pop(name, None)
        self._poll()

    def _poll(self) -> None:
        if not self._waiters:
            return
        self._ensure_timer("watchdog", _WATCHDOG)  # each timer restores the other if an exception ends its callback
        if self.usable:
            self._sockets.poll(0)
        self._ensure_timer("tick", 0.001 if self._descriptor is None else self._sockets.poll_interval or TICK)
        if not self.usable:
            for waiter in self._waiters:
                waiter.wake()

    def _leave(self, waiter: _Waiter) -> None:
        """Removes the waiter. Safe to repeat."""
        is_last = len(self._waiters) == 1 and waiter in self._waiters
        if is_last and self._descriptor is not None and self._pid == os.getpid():
            self._loop.remove_reader(self._descriptor)
        self._waiters.pop(waiter, None)
        if not self.usable:
            self.retire()


S = TypeVar("S", bound=Session)


class Sessions(Generic[S]):
    """The sessions of a client: usually one, and one more for each further event loop or nested call."""

    def __init__(self, cluster: Cluster, create: Callable[[Cluster], S]) -> None:
        self._cluster = cluster
        self._create = create
        self._sessions: List[S] = []
        self._closed = False

    def check_open(self) -> None:
        if self._closed:
            raise ValueError("the client is closed")

    def current(self) -> S:
        """Returns the first session that accepts the caller, so that threads that each add one end up sharing."""
        while True:
            for session in self._sessions.copy():
                if not session.usable:
                    session.retire()
                    with suppress(ValueError):  # another thread has removed it
                        self._sessions.remove(session)
                elif session.accepts_caller():
                    if self._closed:
                        self.close()
                    return session
            self._sessions.append(self._create(self._cluster))

    def restart_unfinished(self, calls: List[Call]) -> List[Call]:
        """Replaces the calls that a retired session left unfinished with copies, and returns those to run again."""
        restarted = []
        for index, call in enumerate(calls):
            if not call.done:
                copy = calls[index] = call.restarted()
                if self._closed:
                    copy.finish(time.monotonic(), error=Refused("CONNECTION_LOST", "the client was closed"))
                else:
                    restarted.append(copy)
        return restarted

    def close(self) -> None:
        self._closed = True
        for session in self._sessions.copy():
            session.retire()


def _cancel(calls: List[Call]) -> None:
    for call in calls:
        call.cancelled = True


def _release(semaphore: threading.Lock) -> None:
    with suppress(RuntimeError):  # already released
        semaphore.release()


def _try_io(operation: Callable[[Any], object], argument: object) -> None:
    with suppress(BlockingIOError):
        operation(argument)

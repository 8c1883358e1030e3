"""Sends calls to nodes, matches responses, retries and enforces deadlines.

The dispatcher does no I/O and has no clock: its driver reports events with their time, and applies the effects.
"""

from __future__ import annotations

import logging
import random
from typing import Dict, List, NamedTuple, Optional, Union

from . import _protocol as protocol
from ._call import Call
from ._errors import ERROR_KINDS, Error, InDoubt, Refused, Unauthenticated, decode_error
from ._node import Node, State
from ._parked import Parked
from ._protocol import Request, Response, Retry
from ._router import Cluster, Router
from ._throttle import RetryBudget

TICK = 0.02  # the longest interval between calls of tick() while a call is active
_IDLE_TICK = 0.2  # while all calls are parked
_CONNECT_TIMEOUT = 2.0
_PING_AFTER = 1.0  # seconds of silence from a node at which calls wait
_HEAD_START = 0.1  # of a connection attempt, before the next node is dialed too
_RING_WAIT = 0.2  # for the first ring, without which a client cannot find its zone
_LOCKED_OUT_BACKOFF = 0.25  # the longest pause between dials while the login works nowhere
_RING_REFRESH, _RING_REFRESH_SOON = 30.0, 1.0
_RING_MAY_HAVE_CHANGED = ("CONNECTION_LOST", "UNAVAILABLE", "NOT_READY", "TIMED_OUT")
_TIMED_WRITE_BYTES_MAX = 64 * 1024  # the latency of a larger write says little about the node


class Open(NamedTuple):
    """Asks the driver to connect, and to report connected() or disconnected()."""

    node: Node


class Send(NamedTuple):
    node: Node
    data: bytes


class Close(NamedTuple):
    """Asks the driver to close the connection without a report."""

    node: Node


Effect = Union[Open, Send, Close]


class Dispatcher:
    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._router = Router(cluster)
        self._calls: Dict[int, Call] = {}
        self._parked = Parked(self._calls)
        self._retries = RetryBudget()
        self._last_msgid = 0
        self._refreshing = False
        self._ring_requested = 0.0
        self._effects: List[Effect] = []

    def take_effects(self) -> List[Effect]:
        """Returns the pending effects, to be applied in order."""
        effects, self._effects = self._effects, []
        return effects

    def tick_interval(self, now: float) -> float:
        """Returns how long the next tick() may be delayed."""
        return TICK if self._calls else min(max(self._parked.next_alarm - now, TICK), _IDLE_TICK)

    def start(self, call: Call, now: float) -> None:
        call.started = call.started or now
        call.deadline = call.started + call.timeout
        if len(call.request.params) > protocol.REQUEST_BYTES_MAX:
            megabytes = protocol.REQUEST_BYTES_MAX >> 20
            return call.finish(now, error=Refused("INVALID", f"a request has at most {megabytes} MiB: use upload()"))
        if call.in_doubt and call.request.retry is Retry.NEVER:
            return call.finish(now, error=call.in_doubt)
        self._advance(self._enter(call), call, now)
        self._refresh_ring_if_due(now)

    # Events from the driver.

    def resolving(self, node: Node, now: float) -> None:
        """Postpones the connect timeout while the node's name is being resolved."""
        node.problem = "its name is still being looked up"
        node.connect_deadline = now + _CONNECT_TIMEOUT

    def connected(self, node: Node, now: float, token: str = "") -> None:
        """Sends hello. With a token, the driver must have verified the node's certificate."""
        node.connect_deadline = now + _CONNECT_TIMEOUT
        self._effects.append(Send(node, protocol.hello(self._cluster.client_name, token).message(protocol.HELLO)))

    def received(self, node: Node, data: bytes, now: float) -> None:
        try:
            responses = node.responses.feed(data)
        except protocol.ProtocolError as fault:
            return self._disconnect(node, str(fault), now)
        node.last_received = now
        if not responses:
            node.last_progress = now
        rejection = None
        for response in responses:
            error = None if response.error is None else decode_error(response.error)
            if isinstance(error, Unauthenticated):
                rejection = rejection or error
            if response.msgid != protocol.HELLO:
                self._on_response(node, response, error, now)
            elif not rejection:
                self._on_hello(node, response.result, error, now)
        if rejection and node.state is not State.CLOSED:
            self._disconnect(node, rejection.message, now, rejected=True)

    def disconnected(self, node: Node, problem: str, now: float, rejected: bool = False) -> None:
        """Fails the attempts in flight on a connection that broke or could not be opened."""
        if node.watched_until:
            self._parked.wake_all(node)
        node.close(problem, now, rejected)
        self._cluster.unresponsive.add(node.address)
        self._router.connections_changed()
        self._refresh_ring_soon(now)
        for msgid, call in list(self._calls.items()):
            if call.node is node:
                self._attempt_failed(msgid, call, call.unanswered("CONNECTION_LOST", f"lost {node}: {problem}"), now)
        self._advance_waiting(now)

    def tick(self, now: float) -> None:
        """Applies timeouts, to cancelled calls too: their attempts still reveal a frozen node."""
        for node in list(self._router.nodes.values()):
            if node.state is State.CONNECTING and now >= node.connect_deadline:
                self._disconnect(node, "no response to hello", now)
            elif now < node.watched_until:
                self._check_alive(node, now)
        self._parked.wake_due(now)
        for msgid, call in list(self._calls.items()):
            if call.request.waits:
                if call.node and now >= call.deadline:
                    self._calls.pop(msgid).finish(now)
            elif call.node:
                silence = now - max(call.attempt_started, call.node.last_progress)
                if now >= call.deadline or silence >= call.attempt_timeout:
                    self._attempt_timed_out(msgid, call, call.node, now)
        self._advance_waiting(now)
        self._refresh_ring_if_due(now)

    # Attempts.

    def _enter(self, call: Call) -> int:
        """Gives the call a new msgid."""
        self._last_msgid = self._last_msgid % (protocol.PING - 1) + 1
        self._calls[self._last_msgid] = call
        return self._last_msgid

    def _advance_waiting(self, now: float) -> None:
        for msgid, call in list(self._calls.items()):
            if call.node is None and msgid in self._calls:
                self._advance(msgid, call, now)

    def _advance(self, msgid: int, call: Call, now: float) -> None:
        """Drops, expires or sends a call that has no attempt in flight."""
        if call.cancelled:
            del self._calls[msgid]
        elif now >= call.deadline or not self._router.is_connected and self._is_rejected_everywhere(call):
            self._calls.pop(msgid).finish(now, error=self._final_error(call))
        elif now >= call.retry_at and (node := self._choose(call, now)):
            if call.request.features and not set(call.request.features).issubset(node.features):
                call.node = node
                return self._attempt_failed(msgid, call, _too_old(node, call.request), now)
            if call.request.is_throttled and not self._admit(msgid, call, node, now):
                return None
            if failure := call.error or call.in_doubt:
                _log_retry(call.request.method, node, failure)
            call.node, call.attempt_started = node, now
            if call.request.retry is Retry.BY_REQUEST_ID and len(call.request.params) <= _TIMED_WRITE_BYTES_MAX:
                node.write_latency.begin(msgid, now)
            self._effects.append(Send(node, node.clock(now) + call.message(msgid, now)))
            if call.request.waits:
                node.watched_until, node.ping_timeout = max(node.watched_until, call.deadline), call.attempt_timeout
                self._parked.park(msgid, call.deadline)
        elif call.request.waits:
            self._parked.postpone(msgid, max(now, call.retry_at))

    def _admit(self, msgid: int, call: Call, node: Node, now: float) -> bool:
        """Returns whether the call may go to the node now. Otherwise the call waits, or has ended."""
        window = node.window
        if window.has_space and not call.is_held and not call.error:  # the usual first attempt
            window.in_flight.add(msgid)
            return True
        latest = call.latest_start(node)
        last = call.deadline - call.timeout / 10 if call.is_read else latest
        is_late = call.is_held and now >= (latest if window.waiting else last)
        call.is_held = False
        if not is_late and window.has_space and (not call.is_budgeted or self._retries.take(now)):
            window.in_flight.add(msgid)
            return True
        if now >= last:
            words = f"{node} is overloaded, and this call has waited in vain for its turn"
            self._calls.pop(msgid).finish(now, error=call.error or Refused("OVERLOADED", words))
        elif is_late or (now >= latest and not window.has_space):
            call.is_held, call.retry_at = True, last
            window.late.append(msgid)
        elif not window.has_space:
            call.is_held, call.retry_at = True, latest
            window.waiting.insert(0 if call.in_doubt or call.request.renews_lease else len(window.waiting), msgid)
        return False

    def _leave_window(self, msgid: int, node: Node, now: float) -> None:
        """Gives the place of an attempt that has ended to the calls that wait."""
        window = node.window
        window.in_flight.discard(msgid)
        while window.late and window.late[0] not in self._calls:
            window.late.popleft()
        while (window.waiting or window.late) and window.has_space:
            call = self._calls.get(waiting := (window.waiting or window.late).popleft())
            if call and call.is_held:
                call.retry_at = now
                self._advance(waiting, call, now)

    def _choose(self, call: Call, now: float) -> Optional[Node]:
        """Returns the best connected node that the call has tried least, and dials a better one if there is any."""
        replicas = self._router.replicas(call.request, now)
        if replicas and replicas[0].usable and not call.tried:
            return replicas[0]
        waits_for_zone = self._cluster.prefers_zone(call.request) and now < call.started + call.timeout / 2
        if waits_for_zone and self._awaits_first_ring(now):
            return None
        better_is_connecting = False
        for node in sorted(self._router.candidates(call.request, replicas, len(call.tried)), key=call.tried.count):
            if node.usable:
                should_wait = node in call.tried or call.request.prefers_seed or waits_for_zone
                return None if better_is_connecting and should_wait else node
            if not better_is_connecting:
                self._dial_if_due(node, now)
                better_is_connecting = now < node.head_start_until
        return None

    def _on_response(self, node: Node, response: Response, error: Optional[Error], now: float) -> None:
        self._parked.wake(response.msgid, node)
        call = self._calls.get(response.msgid)
        if call is None or call.node is not node:
            return  # the attempt has timed out
        if error:
            return self._attempt_failed(response.msgid, call, error, now)
        node.write_latency.end(response.msgid, now)
        node.window.on_success(call.attempt_started, call.attempt_timeout, now)
        self._retries.on_success(call.is_budgeted)
        self._leave_window(response.msgid, node, now)
        self._calls.pop(response.msgid).finish(now, response.result)

    def _attempt_timed_out(self, msgid: int, call: Call, node: Node, now: float) -> None:
        is_silent = node.last_received <= call.attempt_started
        self._attempt_failed(msgid, call, call.unanswered("TIMED_OUT", f"{node} did not answer in time"), now)
        # Only the answer to the last attempt ends a write: after an earlier "not applied", a retry could still apply.
        if call.request.retry is Retry.BY_REQUEST_ID and msgid in self._calls:
            self._enter(self._calls.pop(msgid))
        if is_silent:
            self._disconnect(node, "the node has stopped answering", now)

    def _attempt_failed(self, msgid: int, call: Call, error: Error, now: float) -> None:
        assert call.node
        if isinstance(error, InDoubt):
            call.in_doubt = error  # before `node` is cleared: Call.restarted() must see one of the two
        call.node.write_latency.end(msgid, now)
        needed = 0.0
        if error.name == "OVERLOADED" and msgid in call.node.window.in_flight:
            call.node.window.on_overloaded(call.attempt_started, now)
            call.node.last_progress = now  # it has yet to read the calls behind this one
            needed = 2 * (now - call.attempt_started)  # for as long a wait at the node, and then for the work
            if call.is_read:
                needed = min(needed, call.timeout / 10)
        self._leave_window(msgid, call.node, now)
        call.tried.append(call.node)
        if call.request.is_scan:
            call.node.scan_failed_at = now
        call.node, call.error, call.retry_at = None, error, now + _backoff(error, len(call.tried))
        if error.name in _RING_MAY_HAVE_CHANGED:
            self._refresh_ring_soon(now)
        if error.name in ("UNAVAILABLE", "TIMED_OUT") and call.request.fallback_params:
            call.request = call.request._replace(params=call.request.fallback_params)
        may_repeat = call.request.retry is not Retry.NEVER or call.request.retries_refusals and not call.in_doubt
        if not _is_worth_retrying(error) or not may_repeat or call.retry_at + needed >= call.deadline:
            self._calls.pop(msgid).finish(now, error=error)
        elif call.request.waits:
            self._parked.postpone(msgid, call.retry_at)

    def _is_rejected_everywhere(self, call: Call) -> bool:
        """Returns whether every node has failed a dial since the call began, some because of the login.

        One rejection proves nothing: that node may not have heard of a new user yet.
        """
        return self._is_locked_out() and all(node.dial_failed_at > call.started
                                             for node in self._router.candidates(call.request, []))

    def _final_error(self, call: Call) -> Error:
        problems = ", ".join(f"{node} ({node.problem or 'no answer yet'})" for node in self._router.nodes.values())
        if self._is_locked_out():
            login = self._cluster.login
            note = f"; {login.problem}" if login and login.problem else ""
            return Unauthenticated("UNAUTHENTICATED", f"cannot log in to any node: {problems}{note}")
        if call.error and (call.error.name != "CONNECTION_LOST" or self._router.is_connected):
            return call.error
        for node in self._router.nodes.values():
            if node.busy and node.problem:
                return Refused(node.busy, f"cannot log in to any node: {problems}")
        return Refused("CONNECTION_LOST", f"no node can be reached: {problems}")

    # Connections.

    def _is_locked_out(self) -> bool:
        return not self._router.is_connected and any(node.rejected for node in self._router.nodes.values())

    def _check_alive(self, node: Node, now: float) -> None:
        """Pings a silent node, and disconnects it if it is frozen. Waiting calls reveal nothing about their node."""
        if node.last_received < node.pinged_at:
            if now >= max(node.pinged_at, node.last_progress) + node.ping_timeout:
                self._disconnect(node, "the node has stopped answering", now)
        elif now >= node.last_received + _PING_AFTER:
            node.pinged_at = now
            self._effects.append(Send(node, protocol.raw("ping").message(protocol.PING)))

    def _dial_if_due(self, node: Node, now: float) -> None:
        if node.state is not State.CLOSED:
            return
        if now >= node.reconnect_at or now >= node.closed_at + _LOCKED_OUT_BACKOFF and self._is_locked_out():
            node.state, node.dialed_at, node.connect_deadline = State.CONNECTING, now, now + _CONNECT_TIMEOUT
            if node.address not in self._cluster.unresponsive:
                node.head_start_until = now + _HEAD_START
            self._cluster.unresponsive.add(node.address)
            self._effects.append(Open(node))

    def _on_hello(self, node: Node, result: object, error: Optional[Error], now: float) -> None:
        if error:
            self._disconnect(node, error.message, now)
            node.busy = error.name if error.name in ("OVERLOADED", "NOT_READY") else ""
            return None
        if not isinstance(result, dict) or "node" not in result:
            return self._disconnect(node, "its response to hello is not that of a Starling node", now)
        node.cluster_id = str(result.get("cluster_id") or "")
        if not self._router.admit(node):
            return self._disconnect(node, "it now belongs to another cluster", now)
        node.state, node.id, node.problem, node.failures = State.USABLE, str(result["node"]), "", 0
        node.rejected, node.features = False, tuple(result.get("features") or ())
        self._cluster.unresponsive.discard(node.address)
        self._router.connections_changed()
        self._refresh_ring_if_due(now)
        self._advance_waiting(now)

    def _disconnect(self, node: Node, problem: str, now: float, rejected: bool = False) -> None:
        self._effects.append(Close(node))
        self.disconnected(node, problem, now, rejected)

    # The ring.

    def _awaits_first_ring(self, now: float) -> bool:
        return self._refreshing and not self._cluster.ring.known and now < self._ring_requested + _RING_WAIT

    def _refresh_ring_soon(self, now: float) -> None:
        self._cluster.refresh_at = min(self._cluster.refresh_at, now + _RING_REFRESH_SOON)

    def _refresh_ring_if_due(self, now: float) -> None:
        if now < self._cluster.refresh_at or self._refreshing or not self._router.is_connected:
            return
        self._refreshing, self._ring_requested = True, now
        self._cluster.refresh_at = now + _RING_REFRESH_SOON
        call = Call(protocol.ring(), timeout=5.0, attempt_timeout=1.5)
        call.on_done = self._on_ring
        self.start(call, now)

    def _on_ring(self, call: Call) -> None:
        self._refreshing = False
        try:
            ring = self._cluster.ring = protocol.checked(self._cluster.ring.updated)(call.outcome())
        except Error:
            return
        if ring.known:
            self._cluster.refresh_at = call.started + _RING_REFRESH
            self._cluster.check_zone()
            self._advance_waiting(call.started + call.elapsed)


def _too_old(node: Node, request: Request) -> Refused:
    fault = ("has no collections" if protocol.COLLECTIONS in request.features
             else "has no atomic items" if protocol.ATOMIC_ITEMS in request.features
             else "would ignore an option of this call, such as ttl or replace")
    return Refused("UNSUPPORTED", f"{node} runs a release that {fault}: "
                                  "upgrade all nodes, then run 'kvcli cluster upgrade finish'")


def _log_retry(method: str, node: Node, error: Error) -> None:
    outcome = "is in doubt" if isinstance(error, InDoubt) else "was refused"
    logging.getLogger("starling").debug("retrying %s at %s; the previous attempt %s: %s %s", method, node, outcome,
                                        error.name, error.message, extra={"method": method, "error": error})


def _backoff(error: Error, attempts: int) -> float:
    """Returns an exponential delay, or the one asked for, with jitter; none after the first lost connection."""
    if error.name == "CONNECTION_LOST" and attempts <= 1:
        return 0.0
    least = max(min(0.005 * (1 << min(attempts, 5)), 0.125), error.retry_after)
    return least * random.SystemRandom().uniform(1.0, 2.0)


def _is_worth_retrying(error: Error) -> bool:
    if isinstance(error, Unauthenticated):
        return True  # on a new connection, for which the login file is read again
    kind = ERROR_KINDS.get(error.name)
    return kind is not None and (kind.retryable or kind.elsewhere or kind.may_have_happened)

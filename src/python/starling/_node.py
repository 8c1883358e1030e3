"""The client's state for one node, without the socket: connection state, backoff and write latency."""

from __future__ import annotations

import enum
from typing import Dict, List, Tuple

from ._arguments import wrong_type
from ._protocol import Responses, pack
from ._throttle import NodeWindow

Address = Tuple[str, int]

_BACKOFF_MIN, _BACKOFF_MAX = 0.05, 2.0
_CLOCK_PERIOD = 0.1
_LATENCY_LIFETIME = 10.0  # seconds after which a slow node is tried again


class State(enum.Enum):
    CLOSED = enum.auto()
    CONNECTING = enum.auto()  # until the response to hello: a frozen process accepts connections too
    USABLE = enum.auto()


class WriteLatency:
    """A moving average of the recent writes that one node coordinated."""

    def __init__(self) -> None:
        self._in_flight: Dict[int, float] = {}  # start times by msgid, oldest first
        self._average = 0.0
        self._expires = 0.0

    def begin(self, msgid: int, now: float) -> None:
        self._in_flight[msgid] = now

    def end(self, msgid: int, now: float) -> None:
        if msgid in self._in_flight:
            sample = now - self._in_flight.pop(msgid)
            self._average = (self._average + sample) / 2 if now < self._expires else sample
            self._expires = now + _LATENCY_LIFETIME

    def estimate(self, now: float) -> float:
        """Returns seconds, 0 if unknown. A write in flight counts with its age, so a stall shows before it ends."""
        average = self._average if now < self._expires else 0.0
        return max(average, now - next(iter(self._in_flight.values()))) if self._in_flight else average


class Node:
    def __init__(self, address: Address, is_seed: bool) -> None:
        self.address = address
        self.is_seed = is_seed  # configured by the user, not learned from the ring
        self.state = State.CLOSED
        self.id = ""  # from its response to hello
        self.cluster_id = ""  # from its response to hello
        self.features: Tuple[str, ...] = ()  # from its response to hello
        self.problem = ""  # why it is not connected
        self.rejected = False  # the problem is the login, or the node's certificate
        self.busy = ""  # OVERLOADED or NOT_READY, if it has refused hello with that
        self.failures = 0
        self.dialed_at = 0.0
        self.closed_at = 0.0
        self.dial_failed_at = 0.0
        self.scan_failed_at = 0.0
        self.reconnect_at = 0.0
        self.connect_deadline = 0.0
        self.head_start_until = 0.0  # no alternative to this node is dialed earlier
        self.last_received = 0.0
        self.last_progress = 0.0  # of a message that takes several reads or writes
        self.watched_until = 0.0  # the latest deadline of the calls that were sent to wait here
        self.next_clock = 0.0
        self.pinged_at = 0.0
        self.ping_timeout = 0.0
        self.write_latency = WriteLatency()
        self.window = NodeWindow()
        self.responses = Responses()

    @property
    def usable(self) -> bool:
        return self.state is State.USABLE

    def __str__(self) -> str:
        host, port = self.address
        return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"

    def clock(self, now: float) -> bytes:
        """Returns the notification that dates the next request, if one is due. It exposes late attempts."""
        if now < self.next_clock or "clock" not in self.features:
            return b""
        self.next_clock = now + _CLOCK_PERIOD
        return pack([2, "clock", [round((now - self.dialed_at) * 1000)]])

    def close(self, problem: str, now: float, rejected: bool = False) -> None:
        if self.state is State.CONNECTING:
            self.dial_failed_at = self.dialed_at if rejected else now  # the login may have changed since the dial
        self.state, self.closed_at = State.CLOSED, now
        self.problem, self.rejected, self.busy = problem, rejected, ""
        self.head_start_until = self.watched_until = self.next_clock = 0.0
        self.reconnect_at = now + min(_BACKOFF_MIN * 2 ** min(self.failures, 6), _BACKOFF_MAX)
        self.failures += 1
        self.responses = Responses()


def parse_address(text: object) -> Address:
    """Parses "db-1:4701", "127.0.0.1" or "[::1]:4701". The default port is 4701."""
    if not isinstance(text, str):
        raise wrong_type("a node address", 'a str such as "127.0.0.1:4701"', text)
    host, colon, port = text.rpartition(":")
    if not colon or text.endswith("]"):
        host, port = text, "4701"
    host = host[1:-1] if host.startswith("[") and host.endswith("]") else host
    if not host or ":" in host and not text.startswith("[") or not (port.isascii() and port.isdigit()) \
            or not 0 < int(port) < 65536:
        raise ValueError(f"{text!r} is not a node address: use HOST:PORT, as in 127.0.0.1:4701")
    return host, int(port)


def parse_addresses(text: object) -> List[Address]:
    """Parses one address, or several that are separated by commas."""
    items = [item.strip() for item in text.split(",") if item.strip()] if isinstance(text, str) else []
    return [parse_address(item) for item in items] or [parse_address(text)]

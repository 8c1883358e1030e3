"""Drives a Dispatcher with non-blocking sockets."""

from __future__ import annotations

import _thread
import collections
import os
import selectors
import socket
import time
from typing import Any, Deque, Dict, List, Optional

from ._call import Call
from ._dispatcher import TICK, Close, Dispatcher, Open
from ._errors import describe
from ._login import Credentials
from ._node import Node, State
from ._router import Cluster
from ._tls import Tls, TlsError, Untrusted, WrongName

_READ_BYTES = 1 << 18


class _Connection:
    def __init__(self, node: Node, credentials: Optional[Credentials], names: List[str]) -> None:
        self.node = node
        self.credentials = credentials  # None for a plain connection
        self.names = names  # that the node's certificate may have; one handshake verifies only the first
        self.tls: Optional[Tls] = None
        self.socket: Optional[socket.socket] = None  # None while the name is being resolved
        self.addresses: Optional[List[Any]] = None  # results of getaddrinfo() that are still to be tried
        self.problem = ""
        self.established = False  # as far as TCP goes
        self.output = bytearray()  # for the socket
        self.blocked = False  # the socket's send buffer is full

    def queue(self, data: bytes) -> None:
        (self.tls.plaintext if self.tls else self.output).extend(data)

    def resolve(self) -> None:
        try:
            self.addresses = socket.getaddrinfo(*self.node.address, type=socket.SOCK_STREAM)
        except (OSError, UnicodeError) as error:
            self.problem = f"its name cannot be looked up: {describe(error) if isinstance(error, OSError) else error}"
            self.addresses = []


class Sockets:
    """Any thread may append to `inbox` and set `retired`. One thread at a time may call poll()."""

    def __init__(self, cluster: Cluster) -> None:
        self.inbox: Deque[Call] = collections.deque()
        self.retired = False  # nothing more is sent
        self.polls = 0
        self.selector = selectors.DefaultSelector()
        self._cluster = cluster
        self._dispatcher = Dispatcher(cluster)
        self._connections: Dict[Node, _Connection] = {}
        self._resolving = False  # the name of some node may still be unknown
        self._updating = False
        self._tick_at = 0.0

    @property
    def poll_interval(self) -> float:
        """Returns how long the next poll() may be delayed while no socket is ready."""
        if self.inbox:
            return 0.0
        if self._resolving:
            return 0.001
        return self._dispatcher.tick_interval(time.monotonic())

    def poll(self, timeout: float) -> None:
        """Waits for the sockets, handles their events and starts the calls in the inbox.

        An exception during the wait is harmless. One during the update may leave any state behind, such as half a
        message, so the next poll() retires the sockets.
        """
        if self._updating:
            self.retired = True
            return
        events = self.selector.select(timeout)
        self._updating = True
        now = time.monotonic()
        for key, ready in events:
            if not isinstance(key.data, _Connection):
                key.data()
            elif not key.data.established:
                self._finish_connect(key.data, now)
            elif ready & selectors.EVENT_READ:
                self._read(key.data, now)
        if self._resolving:
            self._connect_resolved(now)
        if now >= self._tick_at:
            began = time.monotonic()
            self._dispatcher.tick(now)
            # A tick visits every call. With thousands waiting, ticks must leave most of the time to the responses.
            self._tick_at = now + min(TICK / 4 + 10 * (time.monotonic() - began), 10 * TICK)
        while self.inbox:
            self._dispatcher.start(self.inbox.popleft(), time.monotonic())
        self._apply_effects(now)
        if (sent := time.monotonic()) > now + 10 * TICK:  # the nodes' time to answer begins when the requests leave
            for connection in self._connections.values():
                connection.node.last_progress = sent
        self.polls += 1
        self._updating = False

    def close(self) -> None:
        """Closes the descriptors without unregistering them: after a fork the parent shares the selector."""
        self.selector.close()
        for connection in self._connections.values():
            if connection.socket:
                connection.socket.close()

    def _connect_resolved(self, now: float) -> None:
        self._resolving = False
        for connection in list(self._connections.values()):
            if connection.socket is None:
                self._dispatcher.resolving(connection.node, now)
                if connection.addresses is None:
                    self._resolving = True
                else:
                    connection.node.problem = ""
                    self._connect(connection, now)

    def _apply_effects(self, now: float) -> None:
        while effects := self._dispatcher.take_effects():
            for effect in effects:
                if isinstance(effect, Open):
                    self._open(effect.node, now)
                elif effect.node not in self._connections:
                    continue
                elif isinstance(effect, Close):
                    self._close_socket(self._connections.pop(effect.node))
                else:
                    self._connections[effect.node].queue(effect.data)
        for connection in self._connections.values():
            if connection.tls:
                connection.output += connection.tls.encrypt()
            if connection.output and not self.retired:
                self._write(connection, now)

    def _open(self, node: Node, now: float) -> None:
        if not self._cluster.login:
            return self._dial(_Connection(node, None, []), now)
        credentials = self._cluster.login.current()
        # An operator's certificate may name only the configured hosts, not the addresses that members advertise.
        addresses = [node.address] if node.is_seed else [node.address, *self._cluster.seeds]
        self._dial(_Connection(node, credentials, credentials.trust.names([host for host, _ in addresses])), now)

    def _dial(self, connection: _Connection, now: float) -> None:
        self._connections[connection.node] = connection
        host = connection.node.address[0]
        if not host.replace(".", "").isdigit() and ":" not in host:
            try:
                _thread.start_new_thread(connection.resolve, ())  # Thread.start() takes locks
                self._resolving = True
                return
            except RuntimeError:
                pass  # an atexit handler cannot start threads
        connection.resolve()
        self._connect(connection, now)

    def _connect(self, connection: _Connection, now: float) -> None:
        """Starts connecting to the next address of the node, or reports the failure of the last."""
        while connection.addresses:
            self._close_socket(connection)
            family, _, _, _, address = connection.addresses.pop(0)
            try:
                connection.socket = socket.socket(family, socket.SOCK_STREAM)
                connection.socket.setblocking(False)
                connection.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.selector.register(connection.socket, selectors.EVENT_WRITE, connection)
                return connection.socket.connect(address)
            except BlockingIOError:
                return
            except OSError as error:
                connection.problem = describe(error)
        self._fail(connection, connection.problem, now)

    def _finish_connect(self, connection: _Connection, now: float) -> None:
        assert connection.socket
        if code := connection.socket.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
            connection.problem = os.strerror(code)
            return self._connect(connection, now)
        connection.established = True
        self.selector.modify(connection.socket, selectors.EVENT_READ, connection)
        if not connection.credentials:
            return self._dispatcher.connected(connection.node, now)
        try:
            connection.tls = Tls(connection.credentials.trust, connection.names[0])
        except TlsError as error:
            self._tls_failed(connection, error, now)

    def _read(self, connection: _Connection, now: float) -> None:
        assert connection.socket
        try:
            data = connection.socket.recv(_READ_BYTES)
        except BlockingIOError:
            return
        except OSError as error:
            return self._fail(connection, describe(error), now)
        if not data:
            phase = " during the TLS handshake" if connection.tls and not connection.tls.established else ""
            return self._fail(connection, f"the node closed the connection{phase}", now)
        if connection.tls:
            return self._decrypt(connection, data, now)
        self._dispatcher.received(connection.node, data, now)

    def _decrypt(self, connection: _Connection, data: bytes, now: float) -> None:
        assert connection.tls and connection.credentials
        tls, was_established = connection.tls, connection.tls.established
        try:
            plaintext = tls.decrypt(data)
        except TlsError as error:
            return self._tls_failed(connection, error, now)
        if tls.established and not was_established:
            self._dispatcher.connected(connection.node, now, connection.credentials.login.token)
        if tls.established:
            self._dispatcher.received(connection.node, plaintext, now)  # part of a record is progress too
        if tls.ended and connection.node.state is not State.CLOSED:
            self._fail(connection, "the node closed the connection", now)

    def _tls_failed(self, connection: _Connection, error: TlsError, now: float) -> None:
        if isinstance(error, WrongName) and len(connection.names) > 1:
            self._close_socket(connection)
            return self._dial(_Connection(connection.node, connection.credentials, connection.names[1:]), now)
        self._fail(connection, str(error), now, rejected=isinstance(error, Untrusted))

    def _write(self, connection: _Connection, now: float) -> None:
        assert connection.socket
        try:
            del connection.output[:connection.socket.send(connection.output)]
            if connection.blocked:
                connection.node.last_progress = now
        except BlockingIOError:
            pass
        except OSError as error:
            connection.problem = describe(error)
            connection.output.clear()  # the next read fails too, and reports it
        if connection.blocked != bool(connection.output):
            connection.blocked = not connection.blocked
            events = selectors.EVENT_READ | (selectors.EVENT_WRITE if connection.blocked else 0)
            self.selector.modify(connection.socket, events, connection)

    def _close_socket(self, connection: _Connection) -> None:
        if connection.socket:
            if connection.socket in self.selector.get_map():
                self.selector.unregister(connection.socket)
            connection.socket.close()
            connection.socket = None

    def _fail(self, connection: _Connection, problem: str, now: float, rejected: bool = False) -> None:
        self._close_socket(self._connections.pop(connection.node))
        self._dispatcher.disconnected(connection.node, problem, now, rejected)

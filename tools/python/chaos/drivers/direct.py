"""The base of the drivers that send each request once, to a node of their choice."""

import abc
import contextlib
import random
import time
from collections.abc import Iterator
from typing import Any

from chaos.drivers.driver import Driver, Failure, Target
from lab.network import Endpoint
from lab.security import Login

REQUESTS_PER_CONNECTION = 40
IDLE_MAX = 0.5  # seconds; an idle connection may have been closed by a fault that is over


class DirectDriver(Driver):
    def __init__(self, target: Target):
        super().__init__(target)
        self.connection: Any = None
        self.requests_left = 0
        self.last_used = 0.0

    @abc.abstractmethod
    def connect(self, endpoint: Endpoint, login: Login | None) -> Any:
        """Returns an established connection that has a method `close`."""

    @contextlib.contextmanager
    def connected(self, *transport_errors: type[Exception]) -> Iterator[Any]:
        """Yields the connection for one request. Moves to a random node now and then, and after a transport error."""
        sending = False
        try:
            if not self.requests_left or time.monotonic() - self.last_used > IDLE_MAX:
                if self.connection:
                    self.connection.close()
                endpoint = random.choice(self.target.endpoints(self.listener))
                self.node = endpoint.node
                self.connection = self.connect(endpoint, Login(self.target.login) if self.target.login else None)
                self.requests_left = REQUESTS_PER_CONNECTION
            self.requests_left -= 1
            sending = True
            yield self.connection
        except transport_errors as error:
            self.requests_left = 0
            raise Failure("CONNECTION_LOST", error, in_doubt=sending) from error
        finally:
            self.last_used = time.monotonic()

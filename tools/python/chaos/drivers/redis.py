"""The Redis port, through redis-py."""

import contextlib
import importlib
from collections.abc import Iterator
from typing import Any

from chaos.drivers.direct import DirectDriver
from chaos.drivers.driver import TIMEOUT, Failure, Fields, Target
from lab.network import Endpoint
from lab.security import Login


def set_options(request: Fields) -> list[object]:
    options: list[object] = ["NX"] if "if_version" in request else []
    for option, field in (("IFEQ", "if_value"), ("PX", "ttl_ms")):
        options += [option, request[field]] if field in request else []
    return options


class Redis(DirectDriver):
    name = listener = "redis"
    has_versions = False

    def __init__(self, target: Target):
        super().__init__(target)
        self.library = importlib.import_module("redis")  # optional

    @property
    def bucket_name(self) -> str:
        return "redis0"

    def connect(self, endpoint: Endpoint, login: Login | None) -> Any:
        security = {"ssl": True, "ssl_ca_data": login.ca, "password": login.token} if login else {}
        return self.library.Redis(endpoint.host, endpoint.port, socket_timeout=TIMEOUT, retry=None, **security,
                                  single_connection_client=True, decode_responses=True, encoding_errors="replace")

    @contextlib.contextmanager
    def client(self) -> Iterator[Any]:
        """Yields a connected client, and translates its errors."""
        with self.connected(self.library.RedisError, OSError) as client:
            try:
                yield client
            except self.library.ResponseError as error:
                name, _, message = str(error).partition(" ")
                if not name.isupper():  # redis-py has removed the prefix ERR
                    name, message = "INVALID", str(error)
                raise Failure(name, message, name == "IN_DOUBT") from error

    def call(self, *words: object) -> Any:
        with self.client() as client:
            return client.execute_command(*words)

    def atomic(self, action: str, key: str, request: Fields) -> Fields:
        if action == "get":
            value = self.call("GET", key)
            return {"found": False} if value is None else {"found": True, "value": value}
        if action == "add":
            return {"value": self.call("INCRBY", key, request["addend"])}
        if action == "delete":
            return {"applied": bool(self.call("DELIFEQ", key, request["if_value"]))}
        return {"applied": bool(self.call("SET", key, request["value"], *set_options(request)))}


class RedisTransactions(Redis):
    """Runs each write as a transaction of several commands, whose intermediate states no client may see.

    It bypasses redis-py's pipelines, which report a lost connection like a changed key.
    """

    name = "redis-multi"

    def send(self, client: Any, *words: object) -> Any:
        client.connection.send_command(*words)
        return client.connection.read_response()

    def transact(self, client: Any, *commands: tuple[object, ...]) -> Any:
        """Returns the commands' replies, or None if a watched key has changed."""
        for command in [("MULTI",), *commands]:
            self.send(client, *command)
        replies = self.send(client, "EXEC")
        for reply in replies or ():
            if isinstance(reply, Exception):
                raise reply
        return replies

    def write(self, client: Any, action: str, key: str, request: Fields) -> Fields:
        if action == "add":
            before, after = self.transact(client, ("INCRBY", key, request["addend"] + 1), ("DECR", key))
            assert after == before - 1, f"within one transaction, {key} was {before} and after DECR {after}"
            return {"value": after}
        if "if_version" in request:
            stored, value = self.transact(client, ("SET", key, request["value"], *set_options(request)), ("GET", key))
            return {"applied": bool(stored), "found": value is not None, "value": value}
        if "if_value" in request:
            # The expected value is unique and was read earlier. So if the key still has it, it had it at WATCH.
            self.send(client, "WATCH", key)
            if self.send(client, "GET", key) != request["if_value"]:
                self.send(client, "UNWATCH")
                return {"applied": False}
        last = ("DEL", key) if action == "delete" else ("SET", key, request["value"])
        return {"applied": self.transact(client, ("SET", key, "intermediate"), last) is not None}

    def atomic(self, action: str, key: str, request: Fields) -> Fields:
        if action == "get":
            return super().atomic(action, key, request)
        try:
            with self.client() as client:
                return self.write(client, action, key, request)
        except Failure:
            self.requests_left = 0  # the connection may be left within WATCH or MULTI
            raise

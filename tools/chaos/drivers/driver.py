"""The interface between the workloads and the real clients."""

import abc
import base64
import itertools
import pathlib
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any, NamedTuple

TIMEOUT = 5  # seconds for a request
TRANSFER_TIMEOUT = 30  # for a large value
REQUEST_BYTES_MAX = 8 << 20

Fields = dict[str, Any]


class Endpoint(NamedTuple):
    host: str
    port: int
    node: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


@dataclass
class Target:
    """A cluster as its clients see it."""

    endpoints: Callable[[str], list[Endpoint]]  # the current ones of a listener: client, http or redis
    bucket: str
    login: pathlib.Path | None
    prefix: str = ""  # of every key
    zones: Iterator[str | None] = itertools.repeat(None)  # each new client of a library takes the next
    calm: threading.Event = field(default_factory=threading.Event)  # set while it is certain that no fault is active

    def addresses(self) -> list[str]:
        return list(map(str, self.endpoints("client")))


class Failure(Exception):
    def __init__(self, name: str, message: object, in_doubt: bool):
        super().__init__(f"{name} {message}")
        self.name = name
        self.in_doubt = in_doubt


class Reading(NamedTuple):
    values: list[bytes]
    context: bytes


class Driver(abc.ABC):
    """One thread's client. Every call raises Failure unless it is done."""

    name: str
    listener = "client"
    weight = 1.0  # scales its request rate
    has_versions = True

    def __init__(self, target: Target):
        self.target = target
        self.node: int | None = None  # took the last request; None for a library, which routes and retries by itself

    @abc.abstractmethod
    def atomic(self, action: str, key: str, request: Fields) -> Fields:
        """Runs get, put, delete or add. The request and the result have the fields of the history."""


class PlainDriver(Driver):
    @abc.abstractmethod
    def get(self, key: str) -> Reading: ...

    @abc.abstractmethod
    def put(self, key: str, value: bytes, context: bytes, ttl_ms: int = 0, replace: bool = False) -> None: ...

    @abc.abstractmethod
    def delete(self, key: str, context: bytes) -> None: ...


def atomic_result(action: str, answer: Fields) -> Fields:
    """Keeps the fields that the protocol defines for this answer; clients fill the others with defaults."""
    state = ["found", "value", "version"]
    names = {"get": state, "put": ["applied", *(["version"] if answer.get("applied") else state)],
             "delete": ["applied"], "add": ["value", "version"]}[action]
    return {name: value.decode(errors="replace") if isinstance(value, bytes) else value
            for name in names if (value := answer.get(name)) is not None}


def bytes_of_json(value: Any) -> bytes:
    return value.encode() if isinstance(value, str) else base64.b64decode(value["base64"])

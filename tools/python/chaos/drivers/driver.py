"""The interface between the workloads and the real clients."""

import abc
import base64
import itertools
import pathlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any, NamedTuple

from chaos.drivers.placement import Placement
from lab.network import Endpoint

TIMEOUT = 5  # seconds for a request
TRANSFER_TIMEOUT = 30  # for a large value
REQUEST_BYTES_MAX = 8 << 20
ATOMIC_ITEMS_SUFFIX = "-items"  # of the bucket with atomic items, after the name of the main one

Fields = dict[str, Any]


@dataclass
class Target:
    """A cluster as its clients see it."""

    endpoints: Callable[[str], list[Endpoint]]  # the current ones of a listener: client, http or redis
    bucket: str
    login: pathlib.Path | None
    prefix: str = ""  # of every key
    zones: Iterator[str | None] = itertools.repeat(None)  # each new client of a library takes the next
    placement: Placement | None = None  # None while the ring may change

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


class Retry(NamedTuple):
    """A failed attempt that a library has repeated."""

    method: str
    at: float  # time.monotonic(), no later than the start of the next attempt
    in_doubt: bool
    error: str


class Write(NamedTuple):
    """The options of a plain write, named as in the history."""

    quorum: str = ""  # one or all; by default a majority
    sloppy: bool = False
    ttl_ms: int = 0
    replace: bool = False


class Driver(abc.ABC):
    """One thread's client. Every call raises Failure unless it is done."""

    name: str
    listener = "client"
    weight = 1.0  # scales its request rate
    has_versions = True

    def __init__(self, target: Target):
        self.target = target
        self.node: int | None = None  # took the last request; None for a library, which routes and retries by itself
        self.retries: list[Retry] = []

    @property
    def bucket_name(self) -> str:
        return self.target.bucket

    @abc.abstractmethod
    def atomic(self, action: str, key: str, request: Fields) -> Fields:
        """Runs get, put, delete or add. The request and the result have the fields of the history."""


class PlainDriver(Driver):
    @abc.abstractmethod
    def get(self, key: str, quorum: str) -> Reading: ...

    @abc.abstractmethod
    def put(self, key: str, value: bytes, context: bytes, options: Write) -> bool:
        """Returns whether fallback nodes stood in for replicas."""

    @abc.abstractmethod
    def delete(self, key: str, context: bytes, options: Write) -> bool:
        """Returns whether fallback nodes stood in for replicas."""

    @abc.abstractmethod
    def touch(self, key: str, ttl_ms: int) -> bool:
        """Returns whether the key was found. A TTL of 0 never ends."""


def atomic_result(action: str, answer: Fields) -> Fields:
    """Keeps the fields that the protocol defines for this answer; clients fill the others with defaults."""
    state = ["found", "value", "version"]
    names = {"get": state, "put": ["applied", *(["version"] if answer.get("applied") else state)],
             "delete": ["applied"], "add": ["value", "version"]}[action]
    return {name: value.decode(errors="replace") if isinstance(value, bytes) else value
            for name in names if (value := answer.get(name)) is not None}


def bytes_of_json(value: Any) -> bytes:
    return value.encode() if isinstance(value, str) else base64.b64decode(value["base64"])

"""One client's operations, each recorded in the history."""

import contextlib
import itertools
import random
from collections.abc import Iterator
from typing import Any, NamedTuple

from chaos.drivers.driver import Driver, Failure, Fields, PlainDriver
from chaos.trial.history import History
from chaos.workloads import values

# No fault explains these answers to a valid request.
NEVER_EXPECTED = ("INVALID", "MALFORMED", "BAD_CONTEXT", "DENIED", "WRONG_CLUSTER", "NOT_FOUND")
NO_RETRY_WITHIN = 0.1  # seconds, unless a connection breaks


class Seen(NamedTuple):
    names: tuple[str, ...] = ()
    context: bytes = b""


class Session:
    def __init__(self, number: int, workload: str, driver: Driver, history: History, seed: int):
        self.number = number
        self.workload = workload
        self.driver = driver
        self.history = history
        self.chance = random.Random(f"{seed} {number}")
        self.names = (f"c{number}-{count}" for count in itertools.count(1))
        self.sent = self.done = 0

    @property
    def plain(self) -> PlainDriver:
        assert isinstance(self.driver, PlainDriver), f"{self.driver.name} has only atomic keys"
        return self.driver

    @contextlib.contextmanager
    def recorded(self, op: str, key: str, **fields: Any) -> Iterator[Fields]:
        """Times the block and absorbs its Failure. The block adds its results to the yielded fields."""
        attempt: Fields = {"began": self.history.now(), "outcome": "in_doubt"}
        self.sent += 1
        try:
            yield fields
            attempt["outcome"] = "done"
            self.done += 1
        except Failure as failure:
            in_doubt = failure.in_doubt and not op.endswith("get")
            attempt |= {"outcome": "in_doubt" if in_doubt else "refused", "error": str(failure)}
            if failure.name in NEVER_EXPECTED:
                self.history.problem(f"a valid {op} through {self.driver.name} got {failure.name}\n{key}: {failure}")
        finally:
            attempt["ended"] = self.history.now()
            if self.driver.node is not None:
                attempt["node"] = self.driver.node
            elif not op.endswith("get"):
                slow = attempt["ended"] - attempt["began"] > NO_RETRY_WITHIN
                fields["retried"] = slow or not self.driver.target.calm.is_set()
            self.history.write("op", op=op, client=self.number, key=key, **fields, attempts=[attempt],
                               workload=self.workload, via=self.driver.name)

    def get(self, key: str) -> Seen | None:
        with self.recorded("get", key) as record:
            reading = self.plain.get(key)
            record["values"] = tuple(values.name_of(key, value) for value in reading.values)
        return Seen(record["values"], reading.context) if "values" in record else None

    def put(self, key: str, seen: Seen = Seen(), size: int = 100, **options: Any) -> None:
        name = next(self.names)
        value = values.encode(key, name, size)
        with self.recorded("put", key, value=name, covers=seen.names, **options):
            self.plain.put(key, value, seen.context, **options)

    def delete(self, key: str, seen: Seen) -> None:
        with self.recorded("delete", key, covers=seen.names):
            self.plain.delete(key, seen.context)

    def atomic(self, action: str, key: str, **request: Any) -> Fields | None:
        if action == "put":
            request["value"] = values.encode(key, next(self.names)).decode()
        with self.recorded(f"atomic.{action}", key, **request) as record:
            record["result"] = self.driver.atomic(action, key, request)
        return record.get("result")

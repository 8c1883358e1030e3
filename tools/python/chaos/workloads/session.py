"""One client's operations, each recorded in the history."""

import contextlib
import itertools
import random
from collections.abc import Iterator
from typing import Any, NamedTuple

from chaos.drivers.driver import Driver, Failure, Fields, PlainDriver, Write
from chaos.drivers.placement import Placement
from chaos.history import History
from chaos.workloads import values

# No fault explains these answers to a valid request.
NEVER_EXPECTED = ("INVALID", "MALFORMED", "BAD_CONTEXT", "DENIED", "WRONG_CLUSTER", "NOT_FOUND")


def given(fields: Fields) -> Fields:
    return {name: value for name, value in fields.items() if value}


def failed_outcome(op: str, in_doubt: bool) -> str:
    return "in_doubt" if in_doubt and not op.endswith("get") else "refused"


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
        self.single_copies: list[str] = []  # the keys of its writes with w=one
        self.watches: dict[str, Any] = {}  # a ranges.Watch for each collection

    @property
    def plain(self) -> PlainDriver:
        assert isinstance(self.driver, PlainDriver), f"{self.driver.name} has only atomic keys"
        return self.driver

    def attempts(self, op: str, began: float, last: Fields) -> list[Fields]:
        """Returns the attempts that the driver's library has repeated, and the last one."""
        methods = (op, f"kv.{op}", f"item.{op}", "kv.upload_commit")  # not the pieces of a large value, or the ring
        attempts: list[Fields] = []
        for retry in self.driver.retries:
            if retry.method in methods:
                ended = max(began, self.history.time_of(retry.at))
                attempts.append({"began": began, "ended": ended, "error": retry.error,
                                 "outcome": failed_outcome(op, retry.in_doubt)})
                began = ended
        node = {} if self.driver.node is None else {"node": self.driver.node}
        return [{**attempt, **node} for attempt in (*attempts, {"began": began, "ended": self.history.now(), **last})]

    def nodes(self, placement: Placement, op: str, key: str, sloppy: bool) -> Fields:
        if self.workload == "large":  # each chunk has replicas of its own
            return {}
        replicas = placement.replicas(self.driver.bucket_name, key, op.startswith("atomic."))
        others = sorted(set(placement.numbers.values()) - set(replicas))
        return {"replicas": replicas, **({"fallbacks": others} if sloppy else {})}

    @contextlib.contextmanager
    def recorded(self, op: str, key: str, **fields: Any) -> Iterator[Fields]:
        """Times the block and absorbs its Failure. The block adds its results to the yielded fields."""
        began, placement = self.history.now(), self.driver.target.placement
        last = {"outcome": "in_doubt"}
        self.driver.retries.clear()
        self.sent += 1
        try:
            yield fields
            last = {"outcome": "done"}
            self.done += 1
        except Failure as failure:
            last = {"outcome": failed_outcome(op, failure.in_doubt), "error": str(failure)}
            if failure.name in NEVER_EXPECTED:
                self.history.problem(f"a valid {op} through {self.driver.name} got {failure.name}\n{key}: {failure}")
        finally:
            if fields.get("quorum") == "one" and op != "get":
                self.single_copies.append(key)  # before the end is timed: see Load.replicate
            attempts = self.attempts(op, began, last)
            if placement and placement is self.driver.target.placement:
                fields |= self.nodes(placement, op, key, "sloppy" in fields)
            self.history.write("op", op=op, client=self.number, key=key, **fields, attempts=attempts,
                               workload=self.workload, via=self.driver.name)

    def get(self, key: str, quorum: str = "") -> Seen | None:
        with self.recorded("get", key, **given({"quorum": quorum})) as record:
            reading = self.plain.get(key, quorum)
            record["values"] = tuple(values.name_of(key, value) for value in reading.values)
        return Seen(record["values"], reading.context) if "values" in record else None

    def put(self, key: str, seen: Seen = Seen(), options: Write = Write(), size: int = 100) -> None:
        name = next(self.names)
        value = values.encode(key, name, size)
        with self.recorded("put", key, value=name, covers=seen.names, **given(options._asdict())) as record:
            record |= given({"stood_in": self.plain.put(key, value, seen.context, options)})

    def delete(self, key: str, seen: Seen, options: Write = Write()) -> None:
        with self.recorded("delete", key, covers=seen.names, **given(options._asdict())) as record:
            record |= given({"stood_in": self.plain.delete(key, seen.context, options)})

    def touch(self, key: str, ttl_ms: int) -> None:
        with self.recorded("touch", key, ttl_ms=ttl_ms) as record:
            record["found"] = self.plain.touch(key, ttl_ms)

    def atomic(self, action: str, key: str, **request: Any) -> Fields | None:
        if action == "put":
            request["value"] = values.encode(key, next(self.names)).decode()
        with self.recorded(f"atomic.{action}", key, **request) as record:
            record["result"] = self.driver.atomic(action, key, request)
        return record.get("result")

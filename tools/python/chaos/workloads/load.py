"""Runs the workloads in threads, at the planned rate."""

import functools
import importlib.util
import itertools
import random
import threading
import time
import traceback
from collections.abc import Callable

import starling

from chaos.drivers.driver import ATOMIC_ITEMS_SUFFIX, Driver, Target
from chaos.drivers.http import Http
from chaos.drivers.kvcli import Kvcli
from chaos.drivers.python import Python, PythonAtomicItems, connect
from chaos.drivers.redis import Redis, RedisTransactions
from chaos.drivers.typescript import TypeScript
from chaos.history import History
from chaos.plan import Plan
from chaos.workloads.session import Session
from chaos.workloads.steps import ATOMIC_ITEMS, COLLECTIONS, DATA_MODEL, WORKLOADS

DRIVERS: dict[str, type[Driver]] = {"python": Python, "http": Http, "kvcli": Kvcli, "redis": Redis,
                                    "redis-multi": RedisTransactions, "python-items": PythonAtomicItems,
                                    "typescript": TypeScript}
LARGE_WRITES = 3  # per client and run: replaced values occupy the disks for hours


class Keys:
    """A sliding window. Clients contend for a few keys and then leave them alone, so no later write hides a loss."""

    def __init__(self, prefix: str, workload: str):
        self.prefix = prefix + workload
        self.workload = WORKLOADS[workload]
        self.steps = itertools.count()
        self.used: set[str] = set()

    def draw(self, chance: random.Random) -> str:
        first = next(self.steps) // self.workload.steps_per_key
        key = self.prefix + self.workload.key_suffix.format(first + chance.randrange(self.workload.active_keys))
        self.used.add(key)
        return key


def usable_features(target: Target) -> set[str]:
    with connect(target) as client:
        features = set(client.call("hello", {"errors": "map"}, timeout=20)["features"])
        bucket = client.bucket(target.bucket)
        probes: dict[str, Callable[[str], object]] = {
            DATA_MODEL: bucket.atomic_get, COLLECTIONS: bucket.collection("probe").read,
            ATOMIC_ITEMS: client.bucket(target.bucket + ATOMIC_ITEMS_SUFFIX).collection("probe").atomic_get}
        for feature, probe in probes.items():
            try:
                probe("probe")
            except starling.Error as error:
                if not error.retryable:  # it waits for the end of an upgrade
                    features.discard(feature)
    return features


class Load:
    def __init__(self, plan: Plan, target: Target, history: History):
        self.plan = plan
        self.target = target
        self.history = history
        self.keys: dict[str, Keys] = {}  # of the started workloads
        self.sessions: list[Session] = []
        self.threads: dict[Session, threading.Thread] = {}
        self.stopping = threading.Event()
        self.total_weight = 0.0
        self.replicated_until = 0.0  # every earlier acknowledged write is on at least two disks

    def session(self, workload: str, client: str) -> Session:
        driver = DRIVERS[client](self.target)
        self.sessions.append(Session(len(self.sessions), workload, driver, self.history, self.plan.seed))
        return self.sessions[-1]

    def client_obstacle(self, client: str) -> str | None:
        listener = DRIVERS[client].listener
        if not self.target.endpoints(listener):
            return f"the address of a node's listen.{listener}"
        if client == "typescript":
            return TypeScript.obstacle(self.target)
        return "python3-redis" if listener == "redis" and not importlib.util.find_spec("redis") else None

    def start_possible(self) -> dict[str, str]:
        """Starts the workloads that have become possible. Returns what the other workloads and clients need."""
        features = usable_features(self.target)
        lacking = {}
        obstacle_of = functools.cache(self.client_obstacle)
        for name in self.plan.workloads:
            workload = WORKLOADS[name]
            if workload.feature and workload.feature not in features:
                lacking[f"workload {name}"] = "newer nodes, or 'kvcli cluster upgrade finish'"
                if workload.feature == ATOMIC_ITEMS and self.plan.attach:
                    lacking[f"workload {name}"] = f"atomic items in bucket {self.target.bucket}{ATOMIC_ITEMS_SUFFIX}"
                continue
            obstacles = {client: obstacle_of(client) for client in workload.clients}
            lacking |= {f"client {client}": needed for client, needed in obstacles.items() if needed}
            if name not in self.keys and (clients := [client for client in workload.clients if not obstacles[client]]):
                self.start(name, clients)
        return lacking

    def start(self, workload: str, clients: list[str]) -> None:
        self.keys[workload] = Keys(self.target.prefix, workload)
        if workload != "large":
            self.total_weight += sum(DRIVERS[client].weight for client in clients)
        for client in clients:
            session = self.session(workload, client)
            self.threads[session] = threading.Thread(target=self.work, args=[session], daemon=True)
            self.threads[session].start()

    def step(self, session: Session) -> None:
        WORKLOADS[session.workload].step(session, self.keys[session.workload].draw(session.chance))

    def work(self, session: Session) -> None:
        try:
            (self.step_rarely if session.workload == "large" else self.step_at_rate)(session)
        except Exception:
            self.history.problem(f"the {session.driver.name} client failed\n{traceback.format_exc()}")

    def step_rarely(self, session: Session) -> None:
        count = min(LARGE_WRITES, 1 + int(self.plan.seconds / 100))
        for _ in range(count):
            is_last = self.stopping.wait(session.chance.uniform(0.1, 1) * self.plan.seconds / count)
            self.step(session)
            if is_last:
                return

    def step_at_rate(self, session: Session) -> None:
        due = time.monotonic()
        while not self.stopping.wait(due - time.monotonic()):
            before = session.sent
            self.step(session)
            rate = self.plan.rate * session.driver.weight / self.total_weight
            due = max(due + (session.sent - before) * session.chance.expovariate(rate), time.monotonic() - 0.2)

    def replicate(self) -> None:
        """Advances `replicated_until`: read repair copies the writes that only one replica has acknowledged."""
        began = self.history.now()
        keys = {session.single_copies.pop() for session in list(self.sessions) for _ in list(session.single_copies)}
        if keys:
            session = self.session("repair", "python")
            session.single_copies = [key for key in sorted(keys) if not session.get(key, "all")]
            if session.single_copies:
                return
        self.replicated_until = began

    def close(self) -> None:
        self.stopping.set()
        deadline = time.monotonic() + 120
        for session, thread in self.threads.items():
            thread.join(deadline - time.monotonic())
            if thread.is_alive():
                self.history.problem(f"a call of the {session.driver.name} client outlasted its timeout")
            elif session.sent >= 10 and not session.done:
                self.history.problem(f"no {session.workload} request through {session.driver.name} succeeded")

"""All stores run at once, and take turns at each load: the speed of a shared machine changes within minutes."""

import argparse
import contextlib
import functools
import os
import pathlib
import shutil
import signal
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

from chaos.programs import program
from comparison import debian, redis_benchmark, table
from comparison.counters import Background, Device, descendants, resident_bytes, watch_background
from comparison.etcd import Etcd
from comparison.loads import ATOMIC, ATOMIC_PUT, CAS, LOADS, LONE_ATOMIC_PUT, PUT, VALUES, Load, select
from comparison.measure import fill, measure
from comparison.outage import longest_pause
from comparison.redis import Redis
from comparison.starling import AtomicStarling, Starling
from comparison.store import Store
from comparison.watch import watch_delays

Start = Callable[[pathlib.Path], Store]
AT_REST = 0.06  # fraction of total CPU time
CACHE_FOR_A_KEY = 512  # bytes for the entry, garbage awaiting compaction, and the digest


def say(words: str) -> None:
    print(f"compare: {words}", file=sys.stderr, flush=True)


def starts(arguments: argparse.Namespace) -> dict[str, Start]:
    """Returns a starter for each selected store. Missing prerequisites fail here, before any measurement."""
    keys = arguments.keys
    chosen: dict[str, Start] = {}

    def with_engine(title: str, engine: str) -> Start:
        if arguments.atomic:
            return lambda directory: AtomicStarling(title, directory, keys, engine)
        return lambda directory: Starling(title, directory, keys, storage__engine=engine)

    if arguments.atomic and any(load.is_redis() for load in select(ATOMIC, arguments.only)):
        redis_benchmark.path()
    if "log" in arguments.stores:
        chosen["log"] = with_engine("Starling, log", "log")
    if "tls" in arguments.stores:
        chosen["tls"] = lambda directory: Starling("Starling, TLS", directory, keys, secured=True,
                                                   storage__engine="log")
    if "before-sync" in arguments.stores:
        chosen["before-sync"] = lambda directory: Starling("Starling, before sync", directory, keys,
                                                           storage__engine="log", storage__send_before_sync="true")
    if "large-cache" in arguments.stores:
        cache = f"{max(256, keys * CACHE_FOR_A_KEY >> 20)}MiB"
        chosen["large-cache"] = lambda directory: Starling("Starling, large cache", directory, keys,
                                                           storage__engine="log", storage__cache=cache)
    if "small-cache" in arguments.stores:
        chosen["small-cache"] = lambda directory: Starling("Starling, small cache", directory, keys,
                                                           storage__engine="log", storage__cache="256MiB")
    if "sqlite" in arguments.stores:
        chosen["sqlite"] = with_engine("Starling, SQLite", "sqlite")
    if "redis" in arguments.stores:
        redis = debian.program("redis-server", "redis-server")
        chosen["redis"] = lambda directory: Redis(directory, redis)
    if "etcd" in arguments.stores:
        etcd = debian.program("etcd", "etcd-server")
        chosen["etcd"] = lambda directory: Etcd(directory, etcd)
    if {"redis", "etcd"} & chosen.keys():
        program("otherbench")
    if arguments.against:
        before = str(arguments.against.resolve())
        chosen["against"] = lambda directory: Starling(table.BEFORE, directory, keys, program=before)
    return chosen


class Comparison:
    def __init__(self, arguments: argparse.Namespace, directory: pathlib.Path):
        self.arguments = arguments
        self.directory = directory
        self.device = Device(directory)
        loads = ATOMIC if arguments.atomic else LOADS + ([] if arguments.no_values else VALUES)
        self.loads = select(loads, arguments.only)
        self.main_loads = [load for load in self.loads if load not in VALUES]
        self.stores: dict[str, table.Results] = {}
        self.backgrounds: list[Background] = []
        self.running: list[Store] = []
        self.complete = True

    def synced_append(self) -> float:
        """Returns the median time of a synced append, in milliseconds."""
        times = []
        with open(self.directory / "append", "wb", buffering=0) as file:
            for _ in range(200):
                begun = time.monotonic()
                file.write(bytes(4096))
                os.fdatasync(file.fileno())
                times.append(time.monotonic() - begun)
        return statistics.median(times) * 1000

    @contextlib.contextmanager
    def or_without(self, store: Store | None) -> Iterator[None]:
        """Drops a store that fails, and continues with the others."""
        try:
            yield
        except (AssertionError, OSError, RuntimeError) as failure:
            say(str(failure))
            self.complete = False
            self.running = [other for other in self.running if other is not store]

    def in_turn(self, act: Callable[[Store], object], load: Load = PUT) -> None:
        for store in self.running:
            if store.supports(load) and load.value_bytes <= store.value_bytes_max:
                with self.or_without(store):
                    act(store)

    def start(self, start: Start) -> None:
        with self.or_without(None):
            store = start(pathlib.Path(tempfile.mkdtemp(dir=self.directory)))
            self.running.append(store)
            self.stores[store.title] = table.Results(store.copies, store.threads)

    def measure_all(self) -> None:
        filled = 0
        for load in self.loads:
            if load.value_bytes != filled:
                say(f"writing {load.keys(self.arguments.keys):,} values of {load.value_bytes:,} bytes")
                self.in_turn(functools.partial(fill, load=load, keys=self.arguments.keys), load)
                filled = load.value_bytes
            for _ in range(self.arguments.rounds):
                self.in_turn(functools.partial(self.measure, load=load), load)
            if load == LOADS[-1]:
                self.in_turn(self.measure_memory)
        self.in_turn(self.measure_outage)

    def measure_atomic(self) -> None:
        """Runs all loads in each round, because they are compared with each other."""
        self.in_turn(self.fill_for_atomic)
        for _ in range(self.arguments.rounds):
            for load in self.loads:
                self.in_turn(functools.partial(self.measure, load=load), load)
            self.in_turn(self.measure_watch)
        self.in_turn(self.measure_memory)
        self.in_turn(self.measure_outage, CAS)

    def fill_for_atomic(self, store: Store) -> None:
        loads = [CAS, *(load for load in self.loads if load.flags)] if isinstance(store, AtomicStarling) else []
        for load in [PUT, *loads]:
            fill(store, load, self.arguments.keys)

    def wait_for_rest(self) -> Background:
        """Waits a bounded time for the previous store's background work to end."""
        for _ in range(round(4 * self.arguments.time)):
            background = watch_background(self.device, 0.5)
            if background.busy < AT_REST:
                break
        self.backgrounds.append(background)
        return background

    def measure(self, store: Store, load: Load) -> None:
        results = self.stores[store.title]
        rates = {name: results.median(name, "rate") or 0 for name in results.loads}
        background = self.wait_for_rest()
        if load.is_redis():
            figures = redis_benchmark.measure(store, load, self.arguments.keys, self.arguments.time, rates)
        else:
            figures = measure(store, load, self.arguments.keys, self.arguments.time, self.device, background, rates)
        results.loads.setdefault(load.name, []).append(figures)
        say(f"{store.title}, {load.name}: {figures.cpu:.1f} µs, {figures.rate:,.0f}/s, p99 {figures.p99:.1f} ms")

    def measure_watch(self, store: Store) -> None:
        if isinstance(store, AtomicStarling):
            self.wait_for_rest()
            self.stores[store.title].watch_delays += watch_delays(store.cluster.members, self.arguments.time)

    def measure_memory(self, store: Store) -> None:
        self.stores[store.title].resident = resident_bytes(store.processes()) / (1 << 20)

    def measure_outage(self, store: Store) -> None:
        if self.arguments.only:
            return
        pause = longest_pause(store)
        self.stores[store.title].pause = pause
        say(f"{store.title}: writes stopped for {pause:.2f} s")

    def report(self, synced: float) -> None:
        names = [load.name for load in self.loads]
        if self.main_loads:
            print("\n".join(table.short(self.stores, names[:len(self.main_loads)], clusters=True)), end="\n\n")
        if len(self.loads) > len(self.main_loads):
            print("\n".join(table.short(self.stores, names[len(self.main_loads):], clusters=False)), end="\n\n")
        print("\n".join(table.whole(self.stores, names)), end="\n\n")
        staged = [load.name for load in self.main_loads if not load.is_redis()]
        for title, results in self.stores.items():
            if staged and results.threads and results.loads:
                print("\n".join(table.stages(title, results, staged)), end="\n\n")
                if self.arguments.atomic and {CAS.name, ATOMIC_PUT.name, LONE_ATOMIC_PUT.name} & results.loads.keys():
                    print("\n".join(table.ratios(title, self.stores)), end="\n\n")
        rounds = max(len(figures) for results in self.stores.values() for figures in results.loads.values())
        print(f"{self.arguments.keys:,} keys, values of 100 bytes where nothing else is said, medians of "
              f"{rounds} for each load. On {table.machine(synced)}. {table.others(self.backgrounds)}.")


def end_processes() -> None:
    """Kills the servers and load generators that this process started."""
    for process in descendants(os.getpid()):
        try:
            os.kill(process, signal.SIGKILL)
        except ProcessLookupError:
            continue
    try:
        while True:
            os.waitpid(-1, 0)
    except ChildProcessError:
        return


def interrupted(*_: object) -> None:
    raise KeyboardInterrupt


def run(arguments: argparse.Namespace) -> int:
    """Runs the comparison and returns the exit status."""
    signal.signal(signal.SIGTERM, interrupted)
    os.environ.pop("STARLING_LOGIN", None)  # it belongs to another cluster
    directory = pathlib.Path(tempfile.mkdtemp(prefix="starling-compare-", dir=arguments.dir))
    try:
        comparison = Comparison(arguments, directory)
        synced = comparison.synced_append()
        stores = starts(arguments)
        try:
            for start in stores.values():
                comparison.start(start)
            if arguments.atomic:
                comparison.measure_atomic()
            else:
                comparison.measure_all()
        finally:  # report partial results after Ctrl-C
            if any(results.loads for results in comparison.stores.values()):
                comparison.report(synced)
        return 0 if comparison.complete else 1
    except KeyboardInterrupt:
        return 130
    except (AssertionError, OSError) as failure:
        say(str(failure))
        return 1
    finally:
        for number in (signal.SIGINT, signal.SIGTERM):  # do not interrupt the cleanup
            signal.signal(number, signal.SIG_IGN)
        end_processes()
        shutil.rmtree(directory, ignore_errors=True)

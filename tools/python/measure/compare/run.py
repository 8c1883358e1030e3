"""All stores run at once, and take turns at each load: the speed of a shared machine changes within minutes."""

import argparse
import contextlib
import functools
import itertools
import os
import pathlib
import statistics
import tempfile
import time
from collections.abc import Callable, Iterator

from lab.counters import Background, Device, resident_bytes
from lab.nodes import RpcError
from lab.programs import has_flag, program
from measure.compare import cold, cold_tables, docs, redis_benchmark, redis_port, report, sorted_collections
from measure.compare.counts import mode as counts
from measure.compare.loads import ATOMIC, CAS, LOADS, PUT, VALUES, Load, select
from measure.compare.outage import longest_pause
from measure.compare.report import say
from measure.compare.stores import debian, valkey
from measure.compare.stores.etcd import Etcd
from measure.compare.stores.redis import Redis
from measure.compare.stores.starling import Starling
from measure.compare.stores.store import Store
from measure.compare.turn import fill, measure, wait_for_rest
from measure.compare.watch import watch_delays
from measure.runner import workspace

Start = Callable[[pathlib.Path], Store]
MODES = {"cold": (cold_tables.BLOCKS, cold.measure), "redis-port": (redis_port.BLOCKS, redis_port.measure),
         "collections": (sorted_collections.BLOCKS, sorted_collections.measure),
         "counts": (counts.BLOCKS, counts.measure)}
CACHE_FOR_A_KEY = 512  # bytes for the entry, garbage awaiting compaction, and the digest


def synced_append(directory: pathlib.Path) -> float:
    """Returns the median time of a synced append, in milliseconds."""
    times = []
    with open(directory / "append", "wb", buffering=0) as file:
        for _ in range(200):
            begun = time.monotonic()
            file.write(bytes(4096))
            os.fdatasync(file.fileno())
            times.append(time.monotonic() - begun)
    return statistics.median(times) * 1000


def starter(name: str, arguments: argparse.Namespace) -> Start:
    """Returns a store's starter. Missing prerequisites fail here, before any measurement."""
    if name in ("redis", "valkey", "etcd"):
        program("otherbench")
        if name == "valkey":
            if not (path := valkey.find_server()):
                raise AssertionError("there is no valkey-server: 'tools/setup deep' installs it with micromamba, "
                                     "and --stores leaves it out")
            return functools.partial(valkey.Valkey, path=path)
        if name == "redis":
            return functools.partial(Redis, path=debian.program("redis-server", "redis-server"))
        return functools.partial(Etcd, path=debian.program("etcd", "etcd-server"))
    if name == "against":
        settings = {"program": str(arguments.against.resolve())}
        atomic = arguments.write_docs and has_flag(settings["program"], "listen.redis")
    else:
        settings = {"storage.engine": "log"} | {
            "sqlite": {"storage.engine": "sqlite"},
            "before-sync": {"storage.send_before_sync": "true"},
            "large-cache": {"storage.cache": f"{max(256, arguments.keys * CACHE_FOR_A_KEY >> 20)}MiB"},
            "small-cache": {"storage.cache": "256MiB"},
        }.get(name, {})
        atomic = name in ("log", "sqlite") and (arguments.atomic or arguments.write_docs)
    return lambda directory: Starling(directory, arguments.keys, bool(atomic), name == "tls", **settings)


def series_of(arguments: argparse.Namespace) -> list[list[Load]]:
    """Groups the selected loads. A series has one value size, and each of its rounds runs all its loads."""
    if arguments.write_docs:
        groups = docs.SERIES
    else:
        groups = [ATOMIC] if arguments.atomic else [LOADS] if arguments.no_values else [LOADS, VALUES]
    selected = select(list(itertools.chain(*groups)), arguments.only)
    groups = [[load for load in group if load in selected] for group in groups]
    return [list(loads) for group in groups for _, loads in itertools.groupby(group, lambda load: load.value_bytes)]


class Comparison:
    def __init__(self, arguments: argparse.Namespace, directory: pathlib.Path):
        self.arguments = arguments
        self.directory = directory
        self.device = Device(directory)
        self.series = series_of(arguments)
        self.loads = list(itertools.chain(*self.series))
        self.results: report.Stores = {}
        self.backgrounds: list[Background] = []
        self.running: dict[str, Store] = {}
        self.filled: set[object] = set()  # stores, each with a kind of key
        self.complete = True
        self.synced = synced_append(directory)

    @contextlib.contextmanager
    def or_without(self, name: str) -> Iterator[None]:
        """Drops a store that fails, and continues with the others."""
        try:
            yield
        except (AssertionError, OSError, RpcError) as failure:
            say(f"{report.TITLES[name]}: {failure}")
            self.complete = False
            self.running.pop(name, None)

    def in_turn(self, act: Callable[[str, Load], object], load: Load) -> None:
        """Acts on each store that runs the load."""
        for name, store in list(self.running.items()):
            wanted = not self.arguments.write_docs or load in docs.LOADS_OF[name]
            if wanted and store.supports(load) and load.value_bytes <= store.value_bytes_max:
                with self.or_without(name):
                    act(name, load)

    def start(self) -> None:
        names = [*self.arguments.stores, *(["against"] if self.arguments.against else [])]
        starters = {name: starter(name, self.arguments) for name in report.TITLES if name in names}
        if any(load.is_redis() for load in self.loads):
            redis_benchmark.path()
        for name, start in starters.items():
            with self.or_without(name):
                store = self.running[name] = start(pathlib.Path(tempfile.mkdtemp(dir=self.directory)))
                self.results[name] = report.Results(store.copies, store.threads)

    def measure_all(self) -> None:
        for loads in self.series:
            say(f"writing the keys, with values of {loads[0].value_bytes:,} bytes")
            for load in sorted(loads, key=lambda load: -load.keys(self.arguments.keys)):
                self.in_turn(self.fill, load)
            for _ in range(self.arguments.rounds):
                for load in loads:
                    self.in_turn(self.measure, load)
            if loads is self.series[0]:  # later series add keys, and not to every store
                self.in_turn(self.measure_memory, PUT)
            if self.arguments.atomic or loads[0] in docs.ATOMIC:
                self.in_turn(self.measure_watch, CAS)
        if not self.arguments.only:
            self.in_turn(self.measure_outage, CAS if self.arguments.atomic or self.arguments.write_docs else PUT)

    def fill(self, name: str, load: Load) -> None:
        """Writes the load's keys, unless an earlier load has the same. redis-benchmark writes its own."""
        store = self.running[name]
        atomic = isinstance(store, Starling) and load.workload.startswith("atomic-")
        keys = (name, atomic, load.flags, load.value_bytes)
        if not load.is_redis() and keys not in self.filled:
            self.filled.add(keys)
            fill(store, "atomic-load" if atomic else "load", load, self.arguments.keys)

    def wait_for_rest(self) -> Background:
        background = wait_for_rest(self.device, self.arguments.time)
        self.backgrounds.append(background)
        return background

    def measure(self, name: str, load: Load) -> None:
        store, results = self.running[name], self.results[name]
        rates = {earlier.name: results.median(earlier, "rate") or 0 for earlier in results.loads}
        background = self.wait_for_rest()
        if load.is_redis():
            figures = redis_benchmark.measure(store, load, self.arguments.keys, self.arguments.time, rates)
        else:
            figures = measure(store, load, self.arguments.keys, self.arguments.time, self.device, background, rates)
        results.loads.setdefault(load, []).append(figures)
        turn = f"{report.TITLES[name]}, {load.name}"
        for warning in figures.warnings:
            print(f"compare: {turn}: {warning}", flush=True)
        say(f"{turn}: {figures.cpu:.1f} µs, {figures.rate:,.0f}/s, p99 {figures.p99:.1f} ms")

    def measure_watch(self, name: str, _: Load) -> None:
        if isinstance(store := self.running[name], Starling):
            self.wait_for_rest()
            seconds = self.arguments.time * self.arguments.rounds
            self.results[name].watch_delays = watch_delays(store.cluster.members, seconds)

    def measure_memory(self, name: str, _: Load) -> None:
        self.results[name].resident = resident_bytes(self.running[name].processes()) / (1 << 20)

    def measure_outage(self, name: str, _: Load) -> None:
        pause = self.results[name].pause = longest_pause(self.running[name])
        say(f"{report.TITLES[name]}: writes stopped for {pause:.2f} s")

    def has_figures(self) -> bool:
        return any(results.loads for results in self.results.values())

    def conditions(self) -> str:
        rounds = max(len(figures) for results in self.results.values() for figures in results.loads.values())
        return (f"{self.arguments.keys:,} keys, values of 100 bytes where nothing else is said, medians of "
                f"{rounds} for each load. On {report.machine(self.synced)}.")

    def print_report(self) -> None:
        print(report.all_tables(self.results, self.loads), end="\n\n")
        print(f"{self.conditions()} {report.others(self.backgrounds)}.")


def run_separate(arguments: argparse.Namespace, directory: pathlib.Path) -> None:
    """Runs one of the MODES. Each has blocks of its own in the manual."""
    names, measure_blocks = MODES[arguments.mode]
    heading = f"{arguments.mode}-run"
    pages = docs.Pages(arguments, [heading, *names]) if arguments.write_docs else None
    conditions = f"medians of {arguments.rounds} for each load. On {report.machine(synced_append(directory))}."
    texts = measure_blocks(arguments, directory)
    print(*texts.values(), f"Figures are {conditions}", sep="\n\n")
    if pages:
        pages.write(texts | {heading: pages.describe_run(conditions)})


def run_side_by_side(arguments: argparse.Namespace, directory: pathlib.Path) -> int:
    comparison = Comparison(arguments, directory)
    pages = docs.Pages(arguments, docs.blocks({}, "")) if arguments.write_docs else None
    try:
        comparison.start()
        if comparison.complete or not pages:
            comparison.measure_all()
    finally:  # report partial results after Ctrl-C
        if comparison.has_figures():
            comparison.print_report()
    if pages:
        if not comparison.complete or not comparison.has_figures():
            raise AssertionError("the run is incomplete, so the pages are unchanged")
        pages.write(docs.blocks(comparison.results, pages.describe_run(comparison.conditions()), pages.older))
    return 0 if comparison.complete else 1


def run(arguments: argparse.Namespace) -> int:
    """Runs the comparison and returns the exit status."""
    with workspace("compare", arguments.dir) as directory:
        try:
            if not arguments.mode:
                return run_side_by_side(arguments, directory)
            run_separate(arguments, directory)
            return 0
        except KeyboardInterrupt:
            return 130
        except (AssertionError, OSError, RpcError) as failure:
            say(str(failure))
            return 1

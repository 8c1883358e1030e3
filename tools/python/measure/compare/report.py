"""The tables, in Markdown. Each figure of a load is the median of all rounds."""

import os
import pathlib
import platform
import statistics
import sys
from dataclasses import dataclass, field

from lab.counters import Background
from measure.compare.loads import ADD, ATOMIC_PUT, CAS, GET, LONE_ATOMIC_PUT, LONE_PUT, PUT, REDIS_PAIRS, VALUES, Load
from measure.compare.turn import Figures
from measure.tables import markdown, number, ratio

TITLES = {"log": "Starling, log", "tls": "Starling, TLS", "before-sync": "Starling, before sync",
          "large-cache": "Starling, large cache", "small-cache": "Starling, small cache", "sqlite": "Starling, SQLite",
          "redis": "Redis Cluster", "valkey": "Valkey, 3 copies", "etcd": "etcd", "against": "Starling before"}
BUSY = 0.9  # above this share of a core, the load generator is the bottleneck


@dataclass
class Results:
    """One store's measurements."""

    copies: str = "–"
    threads: dict[str, str] = field(default_factory=dict)
    loads: dict[Load, list[Figures]] = field(default_factory=dict)
    resident: float | None = None  # MiB
    pause: float | None = None  # seconds
    watch_delays: list[float] = field(default_factory=list)  # milliseconds

    def median(self, load: Load, figure: str) -> float | None:
        values = [getattr(figures, figure) for figures in self.loads.get(load, [])]
        return statistics.median(values) if values and None not in values else None

    def watch_delay(self) -> str:
        """Formats the p50 and the p99."""
        delays = sorted(self.watch_delays)
        return ", ".join(number(delays[int(len(delays) * share)], " ms") for share in (0.5, 0.99)) if delays else "–"


Stores = dict[str, Results]  # by the keys of TITLES


def say(words: str) -> None:
    print(f"compare: {words}", file=sys.stderr, flush=True)


def short(stores: Stores, loads: list[Load], clusters: bool = False) -> str:
    """Returns the summary table, with a column per store."""
    def cell(results: Results, load: Load) -> str:
        cpu, p99 = results.median(load, "cpu"), results.median(load, "p99")
        return "–" if cpu is None else f"{number(cpu)} µs, {number(p99)} ms"

    columns = stores.values()
    rows = [[load.name, *(cell(results, load) for results in columns)] for load in loads]
    if clusters and loads:
        if any(results.watch_delays for results in columns):
            rows.append(["from acknowledgement to watcher, p50 and p99", *map(Results.watch_delay, columns)])
        rows += [["copies of a write", *(results.copies for results in columns)],
                 ["memory of all servers", *(number(results.resident, " MiB") for results in columns)],
                 ["writes stop when a server is killed", *(number(results.pause, " s") for results in columns)]]
    return markdown(["CPU for an operation, p99", *(TITLES[name] for name in stores)], rows)


def whole(stores: Stores, loads: list[Load], details: bool = False) -> str:
    """Returns the full table, with a row per load and store."""
    columns = ["", "store", "CPU, µs", "operations/s", "p50, ms", "p99, ms"]
    if details:
        columns += ["p99.9, ms", "p99 / p50", "written for one, kB"]

    def row(load: Load, name: str) -> list[str]:
        cpu, rate, p50, p99, p999, written, share = (stores[name].median(load, each) for each in Figures._fields[:7])
        if load.workload == "get":
            written = None  # caused by earlier writes
        return [load.name, TITLES[name], number(cpu), number(rate, " (1)" if (share or 0) > BUSY else ""),
                *map(number, (p50, p99, p999, ratio(p99, p50), written and written / 1000))][:len(columns)]

    text = markdown(columns, (row(load, name) for load in loads for name in stores if load in stores[name].loads))
    if "(1)" in text:
        text += "\n\n(1) The program that loads took a whole processor: the servers could do more."
    return text


def stages(name: str, results: Results) -> str:
    """Returns the table of CPU per thread, in microseconds per operation."""
    def time_of(load: Load, part: str) -> float:
        return statistics.median(figures.threads.get(part, 0) for figures in results.loads[load])

    loads = [load for load in results.loads if load not in VALUES and not load.is_redis()]
    parts = {f"{thread}, {where}": f"{label}, {where}" for thread, label in results.threads.items()
             for where in ("program", "kernel")}
    used = [part for part in parts if any(time_of(load, part) for load in loads)]
    return markdown([TITLES[name], *(parts[part] for part in used)],
                    ([load.name, *(number(time_of(load, part)) for part in used)] for load in loads if used))


def ratios(name: str, stores: Stores) -> str:
    """Returns the table of one store's figures, each divided by the figure that it is judged against."""
    pairs = [("cpu", ATOMIC_PUT, name, PUT), ("p50", LONE_ATOMIC_PUT, name, LONE_PUT),
             ("cpu", CAS, "etcd", CAS), ("cpu", CAS, name, PUT), ("rate", ADD, name, PUT),
             ("cpu", PUT, "against", PUT), ("cpu", GET, "against", GET),
             *(("cpu", redis, name, native) for redis, native in REDIS_PAIRS)]
    rows = []
    for figure, load, other, baseline in pairs:
        if found := ratio(stores[name].median(load, figure), stores.get(other, Results()).median(baseline, figure)):
            rows.append([load.name, baseline.name if other == name else TITLES[other], figure, number(found)])
    return markdown([TITLES[name], "against", "figure", "ratio"], rows)


def all_tables(stores: Stores, loads: list[Load]) -> str:
    """Returns all tables that have rows."""
    tables = [short(stores, [load for load in loads if load not in VALUES], clusters=True),
              short(stores, [load for load in loads if load in VALUES]), whole(stores, loads, details=True)]
    for name, results in stores.items():
        tables.append(stages(name, results))
        if results.threads and {CAS, ATOMIC_PUT, LONE_ATOMIC_PUT} & results.loads.keys():
            tables.append(ratios(name, stores))
    return "\n\n".join(filter(None, tables))


def machine(synced: float) -> str:
    """Describes the machine."""
    names = [line.split(":", 1)[1].strip() for line in pathlib.Path("/proc/cpuinfo").read_text().splitlines()
             if line.startswith("model name")]
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / (1 << 30)
    return (f"{os.cpu_count()} processors ({names[0] if names else platform.machine()}), {memory:.0f} GiB, "
            f"Linux {platform.release()}; a synced append of 4 KiB takes {synced:.2f} ms")


def others(backgrounds: list[Background]) -> str:
    """Describes the background load during the run."""
    return (f"Before each turn the machine was {statistics.median(b.busy for b in backgrounds):.0%} busy "
            f"with other things (at most {max(b.busy for b in backgrounds):.0%}), and wrote "
            f"{statistics.median(b.written for b in backgrounds) / 1e6:.1f} MB/s, which is subtracted")

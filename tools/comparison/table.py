"""The tables, in Markdown. Each figure of a load is the median of all rounds."""

import os
import pathlib
import platform
import statistics
from collections.abc import Callable, Iterable

from comparison.counters import Background
from comparison.etcd import Etcd
from comparison.loads import ADD, ATOMIC_PUT, CAS, GET, LONE_ATOMIC_PUT, LONE_PUT, PUT, REDIS_PAIRS
from comparison.measure import Figures

BEFORE = "Starling before"  # the title of an older build
BUSY = 0.9  # above this share of a core, the load generator is the bottleneck


class Results:
    """One store's measurements."""

    def __init__(self, copies: str, threads: dict[str, str]):
        self.copies = copies
        self.threads = threads
        self.loads: dict[str, list[Figures]] = {}
        self.resident: float | None = None  # MiB
        self.pause: float | None = None  # seconds
        self.watch_delays: list[float] = []  # milliseconds

    def median(self, load: str, figure: str) -> float | None:
        values = [getattr(figures, figure) for figures in self.loads.get(load, [])]
        return statistics.median(values) if values and None not in values else None


def number(value: float | None) -> str:
    """Formats to three significant digits."""
    if value is None:
        return "–"
    if value >= 100:
        return f"{value:,.0f}"
    return f"{value:.1f}" if value >= 10 else f"{value:.2f}"


def row(cells: Iterable[str]) -> str:
    return "| " + " | ".join(cells) + " |"


def short(stores: dict[str, Results], loads: list[str], clusters: bool) -> list[str]:
    """Returns the summary table, with a column per store."""
    def cell(results: Results, load: str) -> str:
        if results.median(load, "cpu") is None:
            return "–"
        return f"{number(results.median(load, 'cpu'))} µs, {number(results.median(load, 'p99'))} ms"

    def watch_cell(results: Results) -> str:
        delays = sorted(results.watch_delays)
        return ", ".join(f"{number(delays[int(len(delays) * share)])} ms" for share in (0.5, 0.99)) if delays else "–"

    def line(name: str, tell: Callable[[Results], str]) -> str:
        return row([name, *(tell(results) for results in stores.values())])

    lines = [row(["CPU for an operation, p99", *stores]), "|---" * (len(stores) + 1) + "|"]
    lines += [row([load, *(cell(results, load) for results in stores.values())]) for load in loads]
    if any(results.watch_delays for results in stores.values()):
        lines.append(line("from acknowledgement to watcher, p50 and p99", watch_cell))
    if clusters:
        lines += [line("copies of a write", lambda results: results.copies),
                  line("memory of all servers", lambda results: f"{number(results.resident)} MiB"),
                  line("writes stop when a server is killed",
                       lambda results: f"{number(results.pause)} s" if results.pause else "–")]
    return lines


def whole(stores: dict[str, Results], loads: list[str]) -> list[str]:
    """Returns the full table, with a row per load and store."""
    lines = [row(["", "store", "CPU, µs", "operations/s", "p50, ms", "p99, ms", "p99.9, ms", "p99 / p50",
                  "written for one, kB"]), "|---" * 9 + "|"]
    for load in loads:
        for title, results in stores.items():
            if load not in results.loads:
                continue
            cpu, rate, p50, p99, p999, written, share = (
                results.median(load, figure) for figure in Figures._fields[:-1])
            limit = " (1)" if (share or 0) > BUSY else ""
            if load.startswith("read"):
                written = None  # caused by earlier writes
            lines.append(row([load, title, number(cpu), number(rate) + limit, number(p50), number(p99), number(p999),
                              number((p99 or 0) / (p50 or 1)), number(written and written / 1000)]))
    if any("(1)" in line for line in lines):
        lines += ["", "(1) The program that loads took a whole processor: the servers could do more."]
    return lines


def stages(title: str, results: Results, loads: list[str]) -> list[str]:
    """Returns the table of CPU per thread, in microseconds per operation."""
    def time_of(load: str, part: str) -> float:
        return statistics.median(figures.threads.get(part, 0) for figures in results.loads[load])

    loads = [load for load in loads if load in results.loads]
    parts = {f"{thread}, {where}": f"{name}, {where}" for thread, name in results.threads.items()
             for where in ("program", "kernel")}
    used = [part for part in parts if any(time_of(load, part) for load in loads)]
    lines = [row([title, *(parts[part] for part in used)]), "|---" * (len(used) + 1) + "|"]
    return lines + [row([load, *(number(time_of(load, part)) for part in used)]) for load in loads]


def ratios(title: str, stores: dict[str, Results]) -> list[str]:
    """Returns the table of one store's figures, each divided by the figure that it is judged against."""
    pairs = [("cpu", ATOMIC_PUT, title, PUT), ("p50", LONE_ATOMIC_PUT, title, LONE_PUT),
             ("cpu", CAS, Etcd.title, CAS), ("cpu", CAS, title, PUT), ("rate", ADD, title, PUT),
             ("cpu", PUT, BEFORE, PUT), ("cpu", GET, BEFORE, GET),
             *(("cpu", redis, title, native) for redis, native in REDIS_PAIRS)]
    lines = [row([title, "against", "figure", "ratio"]), "|---" * 4 + "|"]
    for figure, load, other, baseline in pairs:
        ours = stores[title].median(load.name, figure)
        theirs = stores[other].median(baseline.name, figure) if other in stores else None
        if ours and theirs:
            lines.append(row([load.name, baseline.name if other == title else other, figure, number(ours / theirs)]))
    return lines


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

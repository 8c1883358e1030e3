"""Runs one load against one store, and reads the counters of the kernel beside it."""

import collections
import json
import subprocess
import time
from typing import NamedTuple

from lab.counters import TICKS, Background, Device, thread_ticks, watch_background
from measure import meters
from measure.compare.loads import Load
from measure.compare.stores.store import Store
from measure.load import SHARE_OF_HIGHEST, Times

AT_REST = 0.06  # fraction of total CPU time
EVERY = 0.5  # seconds between the load generator's reports


class Figures(NamedTuple):
    cpu: float  # microseconds for an operation, of all servers
    rate: float  # operations a second
    p50: float  # milliseconds
    p99: float
    p999: float | None
    written: float | None  # device bytes per operation, unless other writers dominate
    bench_share: float | None  # the load generator's share of one core
    threads: dict[str, float]  # microseconds for an operation, by the name of the thread
    warnings: tuple[str, ...] = ()  # failed requests, and the load generator's messages


class Mark(NamedTuple):
    at: float
    cpu: float
    written: int | None
    threads: collections.Counter[str]


class Turn:
    """Measures from a run's first report to its last, which excludes warm-up."""

    def __init__(self, store: Store, device: Device):
        self.store = store
        self.device = device
        self.cpu = meters.cpu_seconds(store)
        self.marks: list[Mark] = []
        self.times = Times()
        self.words: list[str] = []

    def hear(self, line: str) -> None:
        if not line.startswith("{"):
            self.words.append(line.strip())
            return
        self.marks.append(Mark(time.monotonic(), self.cpu.total(), self.device.written_bytes(),
                               thread_ticks(self.store.processes())))
        if len(self.marks) > 1:
            report = json.loads(line)
            for duration, count in report["reads"] + report["writes"]:
                self.times[duration] += count

    def figures(self, background: Background, bench_cpu: float) -> Figures:
        done = self.times.total()
        if len(self.marks) < 2 or not done:
            raise AssertionError("no request was done: " + " ".join(self.words))
        first, last = self.marks[0], self.marks[-1]
        seconds = last.at - first.at
        written = None
        if first.written is not None and last.written is not None:
            total, others = last.written - first.written, background.written * seconds
            written = (total - others) / done if total >= 2 * others else None
        p50, p99, p999 = (self.times.percentile(share) for share in (0.5, 0.99, 0.999))
        return Figures((last.cpu - first.cpu) * 1e6 / done, done / seconds, p50, p99, p999, written,
                       bench_cpu * done / seconds / 1e6,
                       {name: (ticks - first.threads[name]) * 1e6 / TICKS / done
                        for name, ticks in last.threads.items()}, tuple(self.words))


def wait_for_rest(device: Device, seconds: float) -> Background:
    """Waits for the previous turn's background work to end, for a time in proportion to a turn's `seconds`."""
    for _ in range(round(4 * seconds)):
        background = watch_background(device, min(0.5, seconds / 4))
        if background.busy < AT_REST:
            break
    return background


def fill(store: Store, workload: str, load: Load, keys: int, pipeline: int = 16) -> None:
    """Writes all keys that the load needs."""
    words = [*store.bench(workload, load._replace(paced_by="")), "--keys", str(load.keys(keys)),
             "--value-size", str(load.value_bytes), "--connections", "16"]
    if load.value_bytes <= 1000:
        words += ["--pipeline", str(pipeline)]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(f"the keys could not be written: {done.stdout} {done.stderr}")


def measure(store: Store, load: Load, keys: int, seconds: float, device: Device, background: Background,
            rates: dict[str, float]) -> Figures:
    """Measures one load. `rates` holds the throughput of earlier loads."""
    words = [*store.bench(load.workload, load), "--keys", str(load.keys(keys)),
             "--value-size", str(load.value_bytes), "--connections", str(load.connections),
             "--pipeline", str(load.pipeline), "--time", f"{round((seconds + EVERY) * 1000) + 50}ms",
             "--every", f"{round(EVERY * 1000)}ms"]
    if load.paced_by:
        words += ["--rate", str(round(SHARE_OF_HIGHEST * rates[load.paced_by]))]
    turn = Turn(store, device)
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as bench:
        assert bench.stdout and bench.stderr
        for line in bench.stderr:
            turn.hear(line)
        report = json.loads(bench.stdout.read() or "{}")  # short enough to wait in its pipe
    if bench.returncode and not report:
        raise AssertionError(f"{load.name}: the load generator failed: " + " ".join(turn.words))
    if failed := sum(report.get("errors", {}).values()):
        turn.words.append(f"{failed} failed: {report['errors']}")
    return turn.figures(background, report.get("bench_cpu_us_per_operation", 0))

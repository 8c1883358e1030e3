"""Measures three nodes whose data does not fit in memory, at one size and at ten times that."""

import argparse
import contextlib
import functools
import itertools
import json
import os
import pathlib
import shutil
import signal
import subprocess
import time
from collections.abc import Collection, Iterator
from typing import Any

from lab import page_cache
from lab.cluster import Cluster
from lab.counters import Device
from lab.nodes import wait_until
from lab.programs import execute, has_flag, program
from measure import meters
from measure.compare.cold_tables import DEEP_GET, GET, OVERWRITE, READERS, VALUE_BYTES, Samples, blocks
from measure.compare.loads import Load
from measure.compare.report import say
from measure.load import KVBENCH, bench, run_bench

HOT_KEYS = 100  # they fit in page_cache.SPARED_BYTES
RETURNED_BYTES_PER_SECOND = 200e6  # of freed memory, from a virtual machine to its host
PROBE_RATE = 200
PROBE = ("--rate", PROBE_RATE, "--connections", 6, "--pipeline", 8)
Report = dict[str, Any]  # of kvbench


class ColdRun:
    """One cluster with one amount of data."""

    def __init__(self, arguments: argparse.Namespace, directory: pathlib.Path, keys: int):
        self.directory = directory
        self.device = Device(directory.parent)
        self.rounds = range(arguments.rounds)
        self.seconds = arguments.time
        self.turn = ("--time", f"{self.seconds * 1000:.0f}ms")
        self.seeds = itertools.count(1)  # a repeated seed would find its keys in the cache
        self.keys = keys
        self.samples = Samples(keys)
        self.cluster = Cluster(directory, keys, storage__engine="log", storage__cache=f"{self.samples.cache_mib}MiB")
        self.cluster.call("cluster.finish_upgrade")

    def close(self) -> None:
        self.cluster.close()
        shutil.rmtree(self.directory)

    def rest(self) -> None:
        meters.await_idle(self.cluster, self.seconds / 2)

    def checked(self, report: Report) -> Report:
        if report["missing"] or not report["done"]:
            raise AssertionError(f"kvbench has missed keys or completed nothing: {report}")
        self.samples.failed += sum(report["errors"].values())
        return report

    def bench(self, workload: str, *words: object) -> Report:
        return self.report_of(self.launch(self.keys, workload, "--closed", "--value-size", VALUE_BYTES, *words))

    def launch(self, keys: int, workload: str, *words: object, **options: object) -> subprocess.Popen[str]:
        return bench(self.cluster, keys, "--workload", workload, "--seed", next(self.seeds), *words, **options)

    def report_of(self, process: subprocess.Popen[str]) -> Report:
        if not (output := process.communicate()[0]):
            raise AssertionError(f"kvbench has exited with status {process.returncode} and no report")
        return self.checked(json.loads(output))

    @contextlib.contextmanager
    def beside_gets(self) -> Iterator[Report]:
        """Runs gets during the block, and then fills in their report."""
        report: Report = {}
        with (open(self.directory / "progress", "wb") as progress,
              self.launch(self.keys, "get", "--closed", "--time", "24h", "--every", "100ms", stderr=progress) as gets):
            try:
                wait_until(lambda: os.path.getsize(progress.name), "kvbench sends gets", every=0.02)
                yield report
            finally:
                gets.send_signal(signal.SIGINT)
            report.update(self.report_of(gets))

    @contextlib.contextmanager
    def bulk(self, name: str, share: float = 1) -> Iterator[None]:
        """Measures cold work that concerns one copy of this share of the data."""
        with page_cache.emptied(self.directory):
            read, cpu, begun = meters.bytes_read(self.cluster), meters.cpu_seconds(self.cluster), time.monotonic()
            yield
            seconds = time.monotonic() - begun
            self.samples.add(name, seconds=seconds, cpu=cpu.total() * 1e6 / (share * self.keys),
                             read=read.total() / (share * self.samples.data_bytes))
        say(f"{self.keys:,} keys, {name}: {seconds:.1f} s")

    def load(self, *words: object) -> None:
        with self.bulk("load"):
            self.bench("load", "--pipeline", 4, "--timeout", "60s", *words)
        self.rest()
        self.samples.add("node", disk=sum(page_cache.log_files(self.cluster.members[0].directory).values()))

    def request_costs(self, name: str, load: Load) -> None:
        sent, reads = meters.peer_bytes(self.cluster), self.device.reads() or 0
        report = self.bench(load.workload, *load.flags, *self.turn, "--connections", load.connections,
                            "--pipeline", load.pipeline, *meters.cpu_flags(self.cluster))
        self.samples.add(name, rate=report["per_second"], cpu=report["cpu_us_per_operation"],
                         reads=((self.device.reads() or 0) - reads) / report["done"],
                         sent=sent.total() / report["done"])

    @contextlib.contextmanager
    def cooled(self, spared: Collection[pathlib.Path] = ()) -> Iterator[None]:
        """Empties a full page cache, and waits: a virtual disk can pause while the host takes that memory back."""
        with page_cache.emptied(self.directory, spared):
            time.sleep(len(self.cluster.members) * self.samples.data_bytes / RETURNED_BYTES_PER_SECOND)
            yield

    def warm_and_cold(self, *loads: Load) -> None:
        page_cache.fill(self.directory)
        for load in loads:
            self.request_costs(f"warm {load.name}", load)
        with self.cooled():
            for load in loads:
                self.request_costs(f"cold {load.name}", load)

    def probe(self, name: str) -> None:
        """Measures the latency of requests that need no disk read."""
        reads = self.launch(HOT_KEYS, "get", "--bucket", "hot", *PROBE, *self.turn)
        writes = self.launch(round(PROBE_RATE * self.seconds), "load", "--bucket", f"new{next(self.seeds)}", *PROBE)
        for kind, process in (("read", reads), ("write", writes)):
            times = self.report_of(process)["times"][kind]["service"]
            self.samples.add(f"{kind} {name}", p50=times["p50_us"] / 1000, p99=times["p99_us"] / 1000)

    def latencies(self, hot_files: list[pathlib.Path]) -> None:
        """Uses cached gets as the baseline, because they compete for the processors too."""
        page_cache.fill(self.directory)
        with self.beside_gets():
            self.probe("beside warm")
        with self.cooled(hot_files), self.beside_gets():
            self.probe("beside cold")

    def copies(self) -> None:
        for command in ("backup", "export"):
            (output := self.directory / "output").mkdir()
            with self.bulk(command):
                execute(program("kvcli"), "--node", self.cluster.addresses(), command, output / command)
            shutil.rmtree(output)

    def restarts(self) -> None:
        node = self.cluster.members[-1]
        node.kill()
        with self.bulk("trees"):
            self.samples.add("crash", seconds=meters.seconds_of(lambda: node.start("ready:")))
            self.cluster.wait_until_alike()  # a comparison needs the Merkle trees
        node.stop()
        # An index can grow into partly used huge pages and freed memory, which would hide its size.
        node.launch(MALLOC_CONF="thp:never,dirty_decay_ms:0")
        node.wait_for("ready:")
        self.samples.add("node", memory=node.resident_bytes())
        node.stop()
        with self.bulk("start"):
            node.start("ready:")

    def joins(self) -> None:
        """Joins twice, because the kernel cannot tell the transfer's reads from those of gets."""
        with self.bulk("join", share=3 / 4):
            self.cluster.join()
            self.cluster.wait_until_settled()
        self.rest()
        with page_cache.emptied(self.directory):
            for _ in self.rounds:
                self.request_costs("before join", GET)
            with self.beside_gets() as report:
                self.cluster.join()
                self.cluster.wait_until_settled()
        self.samples.add("during join", rate=report["per_second"], seconds=report["seconds"])

    def measure_all(self) -> None:
        run_bench(self.cluster, HOT_KEYS, "load", "--bucket", "hot")
        hot_files = list(page_cache.log_files(self.directory))
        self.load()
        self.copies()
        for _ in self.rounds:
            self.warm_and_cold(GET, DEEP_GET)
            for readers in (1, READERS):
                self.samples.add(f"disk {readers}",
                                 rate=page_cache.random_reads(self.directory, readers, self.seconds / 2))
            self.latencies(hot_files)
        for _ in self.rounds:  # last, because compaction moves the hot keys
            self.warm_and_cold(OVERWRITE)
        self.rest()
        self.restarts()
        self.joins()
        self.samples.add("node", peak=max(node.peak_bytes() for node in self.cluster.members))


def measure(arguments: argparse.Namespace, directory: pathlib.Path) -> dict[str, str]:
    """Returns the blocks of the manual by name."""
    if Device(directory).reads() is None:
        raise AssertionError(f"the kernel counts no disk reads for {arguments.dir}: "
                             "give --dir a directory on a block device, with ext4 or XFS for example")
    if not shutil.which("fio"):
        raise AssertionError("--cold measures the disk with fio; on Debian, 'apt install fio' brings it")
    program("kvcli")
    start = functools.partial(ColdRun, arguments, directory / "cluster")
    with contextlib.closing(start(arguments.keys // 10)) as documents:
        if has_flag(KVBENCH, "--values"):
            documents.load("--values", "json")
    with contextlib.closing(start(arguments.keys // 10)) as small:
        small.measure_all()
    with contextlib.closing(start(arguments.keys)) as large:
        large.measure_all()
    return blocks(small.samples, large.samples, documents.samples)

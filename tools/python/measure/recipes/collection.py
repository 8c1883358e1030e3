"""Takes one large collection through an outage, a join, a backup and a mass delete, and prints time and memory."""

import argparse
import contextlib
import os
import subprocess
import time
from collections.abc import Iterator

from lab.cluster import Cluster
from lab.counters import peak_bytes, reset_peak
from lab.nodes import Node
from lab.programs import program
from measure import tables
from measure.load import run_bench


class Steps:
    def __init__(self, cluster: Cluster):
        self.cluster = cluster
        self.kvcli_kib = 0

    @contextlib.contextmanager
    def step(self, name: str) -> Iterator[None]:
        for process in self.cluster.processes():
            reset_peak(process)
        self.kvcli_kib, begun = 0, time.monotonic()
        yield
        peak = max(map(peak_bytes, self.cluster.processes()))
        print(tables.row(name, f"{time.monotonic() - begun:.1f}", peak >> 20, self.kvcli_kib >> 10 or ""), flush=True)

    def kvcli(self, *words: object) -> None:
        command = [program("kvcli"), "--node", self.cluster.addresses(), *map(str, words)]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
            _, status, usage = os.wait4(process.pid, 0)
        self.kvcli_kib = usage.ru_maxrss
        if status != 0:
            raise AssertionError(f"kvcli {words[0]} has failed")


def total(node: Node, method: str, collection: bytes, enough: float = float("inf"), **options: object) -> int:
    """Follows the cursors of a count or a range delete."""
    items, cursor = 0, b""
    while items < enough:
        part = node.call(method, collection, {"cursor": cursor, **options})
        items += part.get(b"count", part.get(b"deleted"))
        if not (cursor := part[b"cursor"]):
            break
    return items


def run(cluster: Cluster, plan: argparse.Namespace) -> int:
    steps = Steps(cluster)
    first, second, third = cluster.members
    print(tables.heading("Step", "Seconds", "Peak of a node, MiB", "Peak of kvcli, MiB"))

    def check(node: Node, expected: int) -> None:
        if (count := total(node, "item.count", name, r="one")) != expected:
            raise AssertionError(f"{node.name} has {count} items instead of {expected}")

    third.kill()
    with steps.step("Write all items, with one replica down"):
        run_bench(cluster, plan.keys, "load", "--collections", 1, "--value-size", plan.bytes, "--connections", 12,
                  "--pipeline", 32, "--timeout", "30s")
    name = first.call("item.scan", {"limit": 1, "timeout_ms": 30_000})[b"items"][0][b"collection"]
    with steps.step("Heal that replica"):
        third.start("ready:")
        cluster.wait_until_alike()
    with steps.step("Count its items"):
        check(third, plan.keys)
    third.stop()
    with steps.step("Heal it after the loss of a log segment"):
        for segment in sorted(third.directory.rglob("segment-*"))[-2:-1]:
            segment.unlink()
        third.launch()
        cluster.wait_until(lambda: "ready:" in third.log_text(), "the damaged node is ready")
        cluster.wait_until_alike()
    check(third, plan.keys)
    with steps.step("Move the collection to a new node"):
        new = cluster.replace(third)
        cluster.wait_until_settled()
    check(new, plan.keys)
    with steps.step("Back up"):
        steps.kvcli("backup", cluster.directory / "backup")
    second.kill()  # keeps the tombstones from being reaped
    with steps.step("Delete the first fifth"):
        deleted = total(first, "item.delete_range", name, plan.keys / 5, timeout_ms=4000)
    with steps.step("Query the first item behind those tombstones, with cursors"):
        page = first.call("item.query", name, {"limit": 1})
        while page[b"cursor"] and not page[b"items"]:
            page = first.call("item.query", name, {"limit": 1, "cursor": page[b"cursor"]})
    check(new, plan.keys - deleted)
    return 0

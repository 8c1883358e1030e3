"""Compares incremental backups, each after 1 % of the keys have changed, with a full backup.

Runs three nodes and prints a Markdown table. CPU is that of kvcli and all nodes, and traffic that of all loopback
connections, so the machine should be idle. Fails if the first incremental backup costs over 10 % in any column."""

import argparse
import pathlib
import random

from lab.cluster import Cluster
from lab.counters import children_cpu_seconds, loopback_bytes
from lab.security import run_kvcli
from measure import meters, tables
from measure.runner import workspace

TARGET = 0.1


def kvcli(cluster: Cluster, *words: object) -> None:
    run_kvcli("-n", cluster.members[0].settings["listen.client"], "-t", "60s", *words)


def write(cluster: Cluster, numbers: list[int], size: int) -> None:
    batch = max(1, min(500, 2**20 // size))
    with cluster.members[0].connect() as client:
        for first in range(0, len(numbers), batch):
            items = [[f"key{number}", random.randbytes(size)] for number in numbers[first:first + batch]]
            for error, _ in client.call("kv.mput", items, {"replace": True, "w": "all", "timeout_ms": 60_000}):
                assert error is None, error


def change(cluster: Cluster, keys: int, size: int) -> None:
    """Overwrites 0.8 % of the keys, deletes 0.1 % and adds 0.1 %."""
    chosen, few = random.sample(range(keys), keys // 100), keys // 1000
    write(cluster, [keys + number for number in chosen[:few]] + chosen[2 * few:], size)
    with cluster.members[0].connect() as client:
        for number in chosen[few:2 * few]:
            client.call("kv.delete", f"key{number}", {"w": "all", "timeout_ms": 60_000})


def measure(cluster: Cluster, directory: pathlib.Path, *words: object) -> list[float]:
    """Takes a backup, and returns the MB stored, the MB of traffic and the CPU seconds."""
    kvcli(cluster, "repair", "now")  # so that the nodes are idle
    traffic, kvcli_cpu, nodes_cpu = loopback_bytes(), children_cpu_seconds(), meters.cpu_seconds(cluster)
    kvcli(cluster, "backup", directory, *words)
    used = [(loopback_bytes() - traffic) / 1e6, children_cpu_seconds() - kvcli_cpu + nodes_cpu.total()]
    return [sum(file.stat().st_size for file in directory.iterdir()) / 1e6, *used]


def report(name: str, costs: list[float], full: list[float]) -> None:
    cells = (f"{cost:.2f} ({100 * cost / whole:.1f} %)" for cost, whole in zip(costs, full))
    print(tables.row(name, *cells), flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--bytes", type=int, default=100, help="of a value")
    parser.add_argument("--engine", choices=("log", "sqlite"), default="log")
    parser.add_argument("--partitions", type=int, default=256)
    parser.add_argument("--dir", type=pathlib.Path, help="for the temporary data")
    options = parser.parse_args()
    random.seed(1)
    with workspace("backup", options.dir) as root:
        cluster = Cluster(root, options.keys, storage__engine=options.engine, cluster__partitions=options.partitions)
        write(cluster, list(range(options.keys)), options.bytes)
        print(tables.heading("Backup", "Stored, MB", "Traffic, MB", "CPU, s"))
        full = measure(cluster, root / "full")
        report("Full", full, full)
        change(cluster, options.keys, options.bytes)
        first = measure(cluster, root / "first", "--incremental", root / "full")
        report("Incremental", first, full)
        change(cluster, options.keys, options.bytes)
        for node in cluster.members:
            node.stop()
            node.start("ready:")
        second = measure(cluster, root / "second", "--incremental", root / "first")
        report("Incremental, after all nodes have restarted", second, full)
    return int(any(cost > TARGET * whole for cost, whole in zip(first, full)))

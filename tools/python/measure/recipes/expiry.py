"""Writes ever new keys with a short TTL, and judges whether memory, disk use and latency stay flat."""

import argparse
import json
import statistics
from typing import NamedTuple

from lab.cluster import Cluster
from measure import meters, tables
from measure.load import bench

WORKLOADS = {"expiry": "load", "atomic-expiry": "atomic-load"}
USUAL_RATE = 3000
WINDOW_SECONDS = 10
JUDGED_SECONDS_MIN = 360  # atomic keys keep their rows for over a minute, so the first third must be longer
OVERLOADED_P99_MS = 500
MIB = 1 << 20
SEGMENT_MIB = 16  # the log takes disk space in such steps


class Window(NamedTuple):
    memory: float  # MiB, of the largest node
    disk: float
    rows: int  # tombstones included
    p99: float  # ms
    cpu: float  # µs per write, of all nodes
    failed: int


def measure(cluster: Cluster, plan: argparse.Namespace, bucket: str) -> Window:
    rate = plan.rate or USUAL_RATE
    with bench(cluster, rate * WINDOW_SECONDS, "--workload", WORKLOADS[plan.recipe], "--rate", rate, "--ttl", "10s",
               "--bucket", bucket, "--value-size", plan.bytes, *meters.cpu_flags(cluster)) as running:
        report = json.loads(running.stdout.read() or "{}")
    if not report.get("done"):
        raise AssertionError(f"kvbench wrote nothing: {report}")
    status = cluster.members[0].call("cluster.status")
    return Window(memory=max(node.resident_bytes() for node in cluster.members) / MIB,
                  disk=max(map(meters.disk_bytes, cluster.members)) / MIB,
                  rows=max(member[b"usage"][b"index_entries"] for member in status[b"members"] if b"usage" in member),
                  p99=report["times"]["write"]["response"]["p99_us"] / 1000,
                  cpu=report["cpu_us_per_operation"], failed=report["offered"] - report["done"])


def is_flat(windows: list[Window]) -> bool:
    """Compares the last third with the second. Steady growth from nothing would give a factor of 1.5."""
    third = len(windows) // 3
    parts = windows[-2 * third:-third], windows[-third:]
    flat = True
    for name, (before, after), factor, step in (
            ("peak memory, MiB", [max(one.memory for one in part) for part in parts], 1.1, 0),
            ("peak disk use, MiB", [max(one.disk for one in part) for part in parts], 1.2, SEGMENT_MIB),
            ("mean rows", [statistics.fmean(one.rows for one in part) for part in parts], 1.15, 0),
            ("median p99, ms", [statistics.median(one.p99 for one in part) for part in parts], 1.5, 0)):
        holds = after <= max(factor * before, before + factor * step)
        print(f"{name}: {before:.1f} in the second third, {after:.1f} in the last: {'flat' if holds else 'GROWS'}")
        flat &= holds
    return flat


def run(cluster: Cluster, plan: argparse.Namespace) -> int:
    """Prints a line every ten seconds, and returns the exit status."""
    print(tables.heading("seconds", "memory, MiB", "disk, MiB", "rows", "p99, ms", "CPU, µs", "failed"))
    windows: list[Window] = []
    while len(windows) * WINDOW_SECONDS < plan.time:
        windows.append(last := measure(cluster, plan, f"window-{len(windows)}"))
        print(tables.row(len(windows) * WINDOW_SECONDS, f"{last.memory:.0f}", f"{last.disk:.0f}", last.rows,
                         f"{last.p99:.1f}", f"{last.cpu:.0f}", last.failed), flush=True)
    failed = sum(one.failed for one in windows)
    print(f"\n{failed} writes failed")
    if statistics.median([one.p99 for one in windows] or [0]) > OVERLOADED_P99_MS:
        print(f"the median p99 exceeds {OVERLOADED_P99_MS} ms: the cluster does not keep up with this --rate")
        return 1
    if plan.time < JUDGED_SECONDS_MIN:
        print(f"too short to judge growth: use --time {JUDGED_SECONDS_MIN // 60}m or more")
        return 1 if failed else 3
    return 0 if is_flat(windows) and not failed else 1

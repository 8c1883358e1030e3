"""Recipes for many keys and high request rates."""

import argparse
import time
from collections.abc import Callable
from typing import Any

from lab.cluster import Cluster
from measure import meters
from measure.load import SHARE_OF_HIGHEST, run_bench

# Up to 1,024 requests in flight, so that lagging nodes can batch larger commits. Keys are uniform, because this
# concurrency would pile up siblings on hot keys.
MANY_CLIENTS = ("--pipeline", 16, "--uniform")


def closed_loop(cluster: Cluster, plan: argparse.Namespace, workload: str, *words: object) -> dict[str, Any]:
    """Runs kvbench for a sixth of the plan's time and returns its report."""
    return run_bench(cluster, plan.keys, workload, "--time", f"{plan.time / 6 * 1000:.0f}ms",
                     *meters.cpu_flags(cluster), *words)


def highest_rate(cluster: Cluster, plan: argparse.Namespace) -> float:
    return float(closed_loop(cluster, plan, "a", *MANY_CLIENTS)["per_second"])


def high_rate(cluster: Cluster, plan: argparse.Namespace) -> int:
    highest = highest_rate(cluster, plan)
    print(f"the highest rate is {highest:,.0f} requests a second; {SHARE_OF_HIGHEST:.0%} of that are offered")
    return round(SHARE_OF_HIGHEST * highest)


def tell_share(cluster: Cluster, plan: argparse.Namespace, offered: int) -> None:
    """Prints the offered share of peak throughput, which a node joining on the same machine lowers."""
    highest = highest_rate(cluster, plan)
    print(f"the highest rate of {len(cluster.members)} nodes on this machine is {highest:,.0f} requests a second; "
          f"{offered:,} were offered, {offered / highest:.0%} of that")


def timed(cluster: Cluster, name: str, *steps: Callable[[], object]) -> None:
    sent, cpu, begun = meters.peer_bytes(cluster), meters.cpu_seconds(cluster), time.monotonic()
    for step in steps:
        step()
    print(f"{name}: {time.monotonic() - begun:.1f} s, {cpu.total():.2f} s of CPU, "
          f"{sent.total():,} bytes between nodes", flush=True)


def tell(report: dict[str, Any], sent: meters.Meter) -> None:
    print(f"{report['workload']}: {report['cpu_us_per_operation']:.1f} µs of CPU, "
          f"{report['per_second']:,.0f} a second, {sent.total() / report['done']:,.0f} bytes between nodes")


def request_costs(cluster: Cluster, plan: argparse.Namespace) -> None:
    sent, begun = meters.peer_bytes(cluster, "merge"), time.monotonic()
    puts = closed_loop(cluster, plan, "put", "--value-size", plan.bytes)  # which scans for contexts first
    print(f"a scan of all keys: {time.monotonic() - begun - puts['seconds']:.1f} s")
    tell(puts, sent)
    meters.await_idle(cluster)
    sent = meters.peer_bytes(cluster, "read")
    tell(closed_loop(cluster, plan, "get"), sent)


def costs(cluster: Cluster, plan: argparse.Namespace) -> None:
    """Prints the cost of requests, starts and a join with the plan's amount of data."""
    node = cluster.members[-1]
    meters.await_idle(cluster)
    print(f"files of a node, without its reserve: {meters.disk_bytes(node) >> 20} MiB")
    request_costs(cluster, plan)
    print(f"memory of a node: {node.resident_bytes() >> 20} MiB")
    node.kill()
    timed(cluster, "a start after kill -9", lambda: node.start("ready:"))
    timed(cluster, "its Merkle trees, and 2 s of rest", lambda: meters.await_idle(cluster))
    node.stop()
    timed(cluster, "a start after a clean stop", lambda: node.start("ready:"))
    print(f"its memory with an empty cache: {node.resident_bytes() >> 20} MiB")
    node.kill()
    timed(cluster, "a dead node is replaced", lambda: cluster.replace(node), cluster.wait_until_settled)
    meters.await_idle(cluster)
    timed(cluster, "a fourth node joins", cluster.join, cluster.wait_until_settled)

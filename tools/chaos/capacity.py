"""Recipes for many keys and high request rates."""

import argparse
import time
from collections import Counter
from collections.abc import Callable
from fnmatch import fnmatch
from typing import Any

from chaos.cluster import Cluster
from chaos.load import run_bench

SHARE_OF_HIGHEST = 0.7
# Up to 1,024 requests in flight, so that lagging nodes can batch larger commits. Keys are uniform, because this
# concurrency would pile up siblings on hot keys.
MANY_CLIENTS = ("--pipeline", 16, "--uniform")


def closed_loop(cluster: Cluster, plan: argparse.Namespace, workload: str, *words: object) -> dict[str, Any]:
    """Runs kvbench for a sixth of the plan's time and returns its report."""
    processes = ",".join(str(node.process.pid) for node in cluster.members)
    return run_bench(cluster, plan.keys, workload, "--time", f"{plan.time / 6 * 1000:.0f}ms", "--cpu-of", processes,
                     *words)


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


def cpu_by_process(cluster: Cluster) -> Counter[int]:
    return Counter({node.process.pid: node.cpu_seconds() for node in cluster.nodes if node.runs()})


def peer_bytes(cluster: Cluster, kind: str = "") -> Counter[int]:
    """Returns the bytes that each process has sent in peer messages whose name begins with `kind`."""
    sent: Counter[int] = Counter()
    for node in cluster.nodes:
        if node.runs():
            sent[node.process.pid] = sum(count for name, count in node.call("node.stats").items()
                                         if fnmatch(name.decode(), f"peer_sent.{kind}*.bytes"))
    return sent


def timed(cluster: Cluster, name: str, *steps: Callable[[], object]) -> None:
    sent, cpu, begun = peer_bytes(cluster), cpu_by_process(cluster), time.monotonic()
    for step in steps:
        step()
    print(f"{name}: {time.monotonic() - begun:.1f} s, {(cpu_by_process(cluster) - cpu).total():.2f} s of CPU, "
          f"{(peer_bytes(cluster) - sent).total():,} bytes between nodes", flush=True)


def rest(cluster: Cluster, seconds: float = 2) -> None:
    """Waits until the nodes have been idle for so long."""
    def is_idle() -> bool:
        before = sum(node.cpu_seconds() for node in cluster.members)
        time.sleep(seconds)
        return bool(sum(node.cpu_seconds() for node in cluster.members) - before < 0.05 * seconds)

    cluster.wait_until(is_idle, "the nodes come to rest")


def tell(report: dict[str, Any], sent: Counter[int]) -> None:
    print(f"{report['workload']}: {report['cpu_us_per_operation']:.1f} µs of CPU, "
          f"{report['per_second']:,.0f} a second, {sent.total() / report['done']:,.0f} bytes between nodes")


def request_costs(cluster: Cluster, plan: argparse.Namespace) -> None:
    sent, begun = peer_bytes(cluster, "merge"), time.monotonic()
    puts = closed_loop(cluster, plan, "put", "--value-size", plan.bytes)  # which scans for contexts first
    print(f"a scan of all keys: {time.monotonic() - begun - puts['seconds']:.1f} s")
    tell(puts, peer_bytes(cluster, "merge") - sent)
    rest(cluster)
    sent = peer_bytes(cluster, "read")
    tell(closed_loop(cluster, plan, "get"), peer_bytes(cluster, "read") - sent)


def costs(cluster: Cluster, plan: argparse.Namespace) -> None:
    """Prints the cost of requests, starts and a join with the plan's amount of data."""
    node = cluster.members[-1]
    rest(cluster)
    files = [file for file in (node.directory / "data").rglob("*") if not file.name.endswith("reserve")]
    print(f"files of a node, without its reserve: {sum(file.stat().st_blocks * 512 for file in files) >> 20} MiB")
    request_costs(cluster, plan)
    print(f"memory of a node: {node.resident_bytes() >> 20} MiB")
    node.kill()
    timed(cluster, "a start after kill -9", lambda: node.start("ready:"))
    timed(cluster, "its Merkle trees, and 2 s of rest", lambda: rest(cluster))
    node.stop()
    timed(cluster, "a start after a clean stop", lambda: node.start("ready:"))
    print(f"its memory with an empty cache: {node.resident_bytes() >> 20} MiB")
    node.kill()
    timed(cluster, "a dead node is replaced", lambda: cluster.replace(node), cluster.wait_until_settled)
    rest(cluster)
    timed(cluster, "a fourth node joins", cluster.join, cluster.wait_until_settled)

"""Measures what servers use: time, CPU, disk and traffic."""

import contextlib
import time
from collections import Counter
from collections.abc import Callable
from fnmatch import fnmatch
from typing import Protocol

from lab import counters
from lab.cluster import Cluster
from lab.nodes import Node


class Servers(Protocol):
    def processes(self) -> list[int]:
        """Returns the ids of the processes that run now."""


class Meter:
    """Sums the growth of a counter that each process has, from the meter's construction on.

    Differences are taken by process. So a server that starts meanwhile counts in full, and one that exits is left
    out, instead of lowering the sum by all that it had used before.
    """

    def __init__(self, read: Callable[[], dict[int, float]]):
        self.read = read
        self.before = Counter(read())

    def total(self) -> float:
        return (Counter(self.read()) - self.before).total()


def cpu_seconds(servers: Servers) -> Meter:
    return Meter(lambda: {process: counters.cpu_seconds([process]) for process in servers.processes()})


def bytes_read(servers: Servers) -> Meter:
    """Counts the reads that miss the page cache."""
    return Meter(lambda: {process: counters.named_counter(process, "io", "read_bytes")
                          for process in servers.processes()})


def peer_bytes(cluster: Cluster, kind: str = "") -> Meter:
    """Counts the bytes sent in peer messages whose name begins with `kind`."""
    def sent(node: Node) -> int:
        return sum(count for name, count in node.call("node.stats").items()
                   if fnmatch(name.decode(), f"peer_sent.{kind}*.bytes"))

    return Meter(lambda: {node.process.pid: sent(node) for node in cluster.nodes if node.runs()})


def cpu_flags(servers: Servers) -> tuple[str, str]:
    """Returns the flags with which kvbench reports the servers' CPU. Only it knows when its preparation ends."""
    return "--cpu-of", ",".join(map(str, servers.processes()))


def seconds_of(action: Callable[[], object]) -> float:
    begun = time.monotonic()
    action()
    return time.monotonic() - begun


def disk_bytes(node: Node) -> int:
    """Returns the space that a node's files take, without its reserve."""
    total = 0
    for file in node.data.rglob("*"):
        with contextlib.suppress(FileNotFoundError):  # compaction has removed it
            total += 0 if file.name.endswith("reserve") else file.stat().st_blocks * 512
    return total


def await_idle(cluster: Cluster, seconds: float = 2) -> None:
    """Waits until the nodes have been idle for so long."""
    def is_idle() -> bool:
        cpu = cpu_seconds(cluster)
        time.sleep(seconds)
        return cpu.total() < 0.05 * seconds

    cluster.wait_until(is_idle, "the nodes come to rest")

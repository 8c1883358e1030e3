"""Counts the instructions and allocations that an operation costs three nodes together."""

import contextlib
import pathlib
import re
import shutil
import statistics
import tempfile
import time
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from lab.nodes import Node
from lab.ports import PORTS
from lab.programs import has_flag
from measure.compare.counts.callgrind import Callgrind, read_profile
from measure.compare.counts.operations import BURST, KEYS, OPERATIONS, Sender, bursts
from measure.compare.report import say
from measure.pipelines import RedisPorts

WARM_UP = 2  # bursts of each operation that are not counted
SECOND_COMPARISON = 6  # seconds, within which anti-entropy repeats its first comparison


class Cost(NamedTuple):
    instructions: float
    allocations: float


Costs = dict[str, Cost]  # by the keys of OPERATIONS


def median(costs: Iterable[Cost]) -> Cost:
    return Cost(*(statistics.median(figures) for figures in zip(*costs)))


class CountedCluster(RedisPorts):
    def __init__(self, directory: pathlib.Path, kvnode: str):
        self.callgrind = Callgrind(directory)
        super().__init__(directory, KEYS, program=kvnode, gossip__profile="lan", storage__cache="64MiB")

    def node(self, **settings: str) -> Node:
        node = super().node(**settings)
        node.settings["listen.http"] = f"127.0.0.1:{next(PORTS)}"
        self.callgrind.wrap(node)
        return node

    def settle(self) -> None:
        """Waits for the work that follows a cluster's founding, such as building the Merkle trees."""
        self.wait_until(lambda: all(node.call("kv.put", "ready", "1", {"w": "all"}) and
                                    node.call("atomic.put", "ready", "1") for node in self.members), "all nodes serve")
        self.wait_until_alike()
        time.sleep(SECOND_COMPARISON)


def cost_of(profiles: list[pathlib.Path]) -> Cost:
    """Returns the cost of one request, from the nodes' profiles of a burst."""
    counts = (read_profile(profile.read_text(errors="replace")) for profile in profiles)
    return Cost(*(sum(of_nodes) / BURST for of_nodes in zip(*counts)))


def sample(name: str, sender: Sender, callgrind: Callgrind) -> Iterator[list[pathlib.Path]]:
    """Sends the operation for all keys, and yields the profiles of each burst after the warm-up."""
    for keys in bursts()[:WARM_UP]:
        OPERATIONS[name](sender, keys)
    callgrind.next_profile(sender.ping)
    for keys in bursts()[WARM_UP:]:
        OPERATIONS[name](sender, keys)
        yield callgrind.next_profile(sender.ping)


def count(kvnode: str, parent: pathlib.Path, keep: pathlib.Path | None = None) -> Costs:
    """Counts all operations on a new cluster. The median of the bursts leaves out rare work, such as a table's growth.

    The profiles of each operation's last burst are copied into `keep`.
    """
    if not has_flag(kvnode, "redis.pipeline"):
        raise AssertionError(f"{kvnode} lacks some of the counted operations: name a kvnode of 0.5.0 or later")
    costs = {}
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=parent)))
        say(f"starting three nodes of {kvnode} under callgrind")
        cluster = stack.enter_context(contextlib.closing(CountedCluster(directory, kvnode)))
        cluster.settle()
        sender = stack.enter_context(contextlib.closing(Sender(cluster.members)))
        cluster.callgrind.slow_clocks()
        sender.fill()
        cluster.callgrind.next_profile(sender.ping)
        for name in OPERATIONS:
            samples = list(sample(name, sender, cluster.callgrind))
            cost = costs[name] = median(map(cost_of, samples))
            say(f"{name}: {cost.instructions:,.0f} instructions, {cost.allocations:.2f} allocations")
            if keep:
                for profile in samples[-1]:
                    shutil.copy(profile, keep / f"{re.sub('[, ]+', '-', name)}.{profile.parent.name}")
    return costs

"""What the system tests have in common: real processes in a directory of their own, which end with the test."""

import atexit
import functools
import pathlib
import shutil
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent.parent / "tools/python"))
from lab.cluster import found  # noqa: E402
from lab.nodes import KVNODE, PATIENCE, Client, Node, RpcError, looks  # noqa: E402, F401
from lab.ports import PORTS  # noqa: E402, F401

# What the product gives a request and a silent member by itself is too little where any process may stand still for
# seconds. Tests of these times set their own.
UNHURRIED = {"quorum.timeout": "10s", "gossip.probe_period": "3s", "gossip.probe_timeout": "1s"}


def wait_until(condition: Callable[[], Any], what: str | Callable[[], str] = "the condition holds", *,
               every: float = 0.2, patience: float = PATIENCE, tolerate: type[Exception] | tuple[()] = ()) -> Any:
    """Polls until `condition` returns a true value, and returns that value.

    `what` describes the condition in the failure; a function is called only then. An exception of the type `tolerate`
    counts as false, and the failure shows the last one.
    """
    last = None
    for _ in looks(every, patience):
        try:
            if result := condition():
                return result
        except tolerate as error:
            last = error
    message = f"waited {patience} s in vain until {what() if callable(what) else what}"
    raise AssertionError(f"{message}: {last}" if last else message) from last


def wait_for_more(more: int, count: Callable[[], int], unless: Callable[[], object] = lambda: False) -> None:
    """Waits until a load's `count` has grown by `more`, or `unless` shows a failure, which the caller must report."""
    goal = count() + more
    wait_until(lambda: count() >= goal or unless(), lambda: f"the load reaches {goal}; it is at {count()}", every=0.02)


def elapse(seconds: float, reason: str) -> None:
    """Sleeps where time is the subject: a TTL, a fault's length, pacing, or showing that nothing happens."""
    assert reason
    time.sleep(seconds)


def check_known_fault(fault: str, holds: object) -> None:
    """Asserts a property that the product should have, but lacks. See tests/support/known_fault.hpp."""
    assert not holds, f"the known fault '{fault}' is gone: assert its property as usual"
    print(f"\nknown fault: {fault}", flush=True)


class SystemTest(unittest.TestCase):
    """Keeps what it started in one directory, and ends all of it."""

    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="starling-system."))
        self.nodes = []
        self.addCleanup(self.clean_up)

    def clean_up(self):
        result = self._outcome.result
        failed = any(test is self for test, _ in result.failures + result.errors)
        for node in self.nodes:
            node.close()
            if failed:
                print(f"--- {node.name}\n{node.log_text()[-3000:]}", file=sys.stderr)
        shutil.rmtree(self.root, ignore_errors=True)

    def node(self, name, **settings):
        node = Node(self.root, name, **{**UNHURRIED, **settings})
        self.nodes.append(node)
        return node

    def lone_node(self, name="alone", **settings):
        """A cluster of one, ready."""
        return self.node(name, **settings).start("ready:")

    def cluster(self, size=3, **settings):
        """A founded cluster, every node ready."""
        return found([self.node(f"node{i + 1}", cluster__init="false", **settings).start() for i in range(size)])

    wait_until = staticmethod(wait_until)


class SharedCluster(SystemTest):
    """For tests that only read and write keys. Those of a file share three nodes, `members`, which listen for every
    protocol. Each test has a `bucket` of its own."""

    def setUp(self) -> None:
        super().setUp()
        self.members = shared_nodes()
        self.bucket = self._testMethodName

    def tearDown(self) -> None:
        for node in self.members:
            self.assertTrue(node.runs(), f"{node.name} has ended: {node.log_text()[-3000:]}")


@functools.cache
def shared_nodes() -> list[Node]:
    """Starts the cluster of SharedCluster, which ends with the program."""
    root = tempfile.mkdtemp(prefix="starling-shared.")
    atexit.register(shutil.rmtree, root, ignore_errors=True)
    nodes = []
    for number in range(1, 4):
        listeners = {f"listen.{protocol}": f"127.0.0.1:{next(PORTS)}" for protocol in ("http", "redis", "text")}
        nodes.append(Node(root, f"node{number}", cluster__init="false", **UNHURRIED, **listeners))
        atexit.register(nodes[-1].close)
        nodes[-1].start()
    return found(nodes)


def start_restored(node: Node) -> None:
    """Starts a stopped node once with --restored."""
    node.launch_restored()
    node.wait_for("listens for clients")


def percentile(samples, fraction):
    ordered = sorted(samples)
    return ordered[min(len(ordered) - 1, int(len(ordered) * fraction))]


def main():
    unittest.main(verbosity=2)

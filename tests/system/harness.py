"""What the system tests have in common: real processes in a directory of their own, which end with the test."""

import pathlib
import shutil
import sys
import tempfile
import unittest
import unittest.mock

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent.parent / "tools"))
from chaos.nodes import KVNODE, PATIENCE, Client, Node, RpcError, looks  # noqa: E402, F401
from chaos.ports import PORTS  # noqa: E402, F401

# What the product gives a request and a silent member by itself is too little where any process may stand still for
# seconds. Tests of these times set their own.
UNHURRIED = {"quorum.timeout": "10s", "gossip.probe_period": "3s", "gossip.probe_timeout": "1s"}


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
            if node.process and node.process.poll() is None:
                node.kill()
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
        nodes = [self.node(f"node{i + 1}", cluster__init="false", **settings).start() for i in range(size)]
        with nodes[0].connect() as client:
            client.call("cluster.init", [node.peer for node in nodes])
        for node in nodes:
            node.wait_for("ready:")
        return nodes

    def wait_until(self, condition, every=0.2):
        """Until it is so: what nodes learn of each other comes to each in its own time."""
        if not any(condition() for _ in looks(every)):
            self.fail(f"in vain, for {PATIENCE} s")


def start_restored(node: Node) -> None:
    """Starts a stopped node once with --restored."""
    with unittest.mock.patch.object(node, "command", return_value=[*node.command(), "--restored"]):
        node.start()


def percentile(samples, fraction):
    ordered = sorted(samples)
    return ordered[min(len(ordered) - 1, int(len(ordered) * fraction))]


def main():
    unittest.main(verbosity=2)

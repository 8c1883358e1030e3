"""How much nodes hand over to each other while the ring changes, against the least that it takes."""

import collections
import contextlib

from lab.nodes import RpcError
from lab.workers import Workers


class Traffic(Workers):
    """Asks every node five times a second: one that is killed, or leaves, takes its count with it."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.sent = collections.Counter()  # by each life of each node
        super().__init__(self.watch)

    def watch(self):
        while not self.stopping.wait(0.2):
            for node in list(self.cluster.nodes):
                with contextlib.suppress(OSError, RpcError):
                    stats = node.call("node.stats", timeout=5)
                    self.sent[node.name, node.process.pid] = stats.get(b"peer_sent.pull_reply.bytes", 0)


def row_bytes(node):
    """Of all keys and rows that a node keeps; it is stopped for that."""
    node.stop()
    total = node.query("SELECT sum(length(key) + length(row)) FROM rows")
    node.start("ready:")
    return total

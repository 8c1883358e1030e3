"""A cluster on this machine whose members come, go, die and come back."""

import contextlib
import itertools
import random
import time
from collections.abc import Callable, Sequence

from lab.nodes import PATIENCE, Node, RpcError, looks, wait_until
from lab.security import ClusterKey, run_kvcli

BUCKETS = ("", "missed")  # that the recipes write to


def are_settled(members):
    """All go by one ring of exactly these, know each other's names, and no change is under way or follows."""
    epochs = set()
    for node in members:
        with node.connect() as client:
            status = client.call("cluster.status")
        in_ring = [member for member in status[b"members"] if member[b"in_ring"]]
        if status[b"change"] is not None or len(in_ring) != len(members) or not all(m[b"name"] for m in in_ring):
            return False
        epochs.add(status[b"epoch"])
    with members[0].connect() as client:
        try:  # a settled ring between two changes of a series is not the end
            return len(epochs) == 1 and client.call("cluster.plan", {"dry_run": True})[b"moving"] == 0
        except RpcError:
            return False


def found(nodes: list[Node], init: Callable[[list[str]], object] | None = None) -> list[Node]:
    """Founds a cluster of running nodes, and returns them once all are ready.

    `init` sends cluster.init with the given peer addresses. By default, the first node is asked once.
    """
    peers = [node.peer for node in nodes]
    if init:
        init(peers)
    else:
        nodes[0].call("cluster.init", peers)
    for node in nodes:
        node.wait_for("ready:")
    return nodes


class Cluster:
    def __init__(self, directory, keys, size=3, secured=False, buckets=BUCKETS, **settings):
        """If `secured`, the load runs as a user who may write `buckets` and do nothing else."""
        self.directory = directory
        self.key = ClusterKey(directory) if secured else None
        self.admin = self.user = None
        self.settings = settings | ({"security__cluster_key": self.key.path} if secured else {})  # of every node
        self.moves_least = 0  # partitions, of all changes that were ordered, as far as dry runs could say
        self.patience = PATIENCE + keys / 1000  # seconds, for what takes the longer the more there is
        self.numbers = itertools.count(1)
        self.members = [self.node(cluster__init="false") for _ in range(size)]
        self.founders = list(self.members)  # they stay, for clients who know no others
        self.nodes = list(self.members)
        try:
            found([node.start() for node in self.members], self.init)
            if secured:
                self.add_users(buckets)
        except BaseException:
            self.close()
            raise

    def init(self, peers):
        if self.key:
            self.key.kvcli(self.addresses(), "cluster", "init", *peers)
        else:
            self.call("cluster.init", peers)

    def add_users(self, buckets):
        grants = [word for bucket in buckets for word in ("--write", bucket)]
        self.user = self.key.add_user(self.addresses(), "load", *grants)
        self.admin = self.key.add_user(self.addresses(), "admin", "--role", "admin")
        for node in self.members:
            node.login = self.admin

    def user_flags(self):
        """Returns the flags with which kvcli and kvbench act as the restricted user."""
        return self.user.flags if self.user else []

    def admin_flags(self):
        return self.admin.flags if self.admin else []

    def kvcli(self, *words: object, as_user: bool = False) -> None:
        """Runs kvcli as the administrator or the restricted user. Raises AssertionError if it fails."""
        login = self.user_flags() if as_user else self.admin_flags()
        run_kvcli("--node", self.addresses(), "--timeout", "60s", *login, *words)

    def connect_as_user(self, timeout):
        """Connects to a random member."""
        return random.choice(self.members).connect(timeout, self.user)

    def node(self, **settings):
        node = Node(self.directory, f"node{next(self.numbers)}", **self.settings, **settings)
        node.login = self.admin
        return node

    def stop(self):
        for node in self.members:
            node.stop()

    def close(self):
        for node in self.nodes:
            node.close()

    def processes(self) -> list[int]:
        """Returns the process ids of the running nodes, members or not."""
        return [node.process.pid for node in self.nodes if node.runs()]

    def addresses(self):
        return ",".join(f"{node.client[0]}:{node.client[1]}" for node in self.founders if node.runs())

    def call(self, method, *params):
        """Asks a member that answers."""
        for _ in looks(every=0.5):
            for node in self.members:
                try:
                    return node.call(method, *params)
                except (OSError, RpcError) as error:
                    refusal = error
        raise refusal

    def call_each(self, method):
        return [node.call(method) for node in self.members]

    def newcomer(self, **settings):
        """Runs, and is no member yet, or asks to be one by itself."""
        node = self.node(cluster__seeds=self.members[0].peer, **settings).start()
        self.nodes.append(node)
        return node

    def change(self, method, *nodes):
        # While another change is under way, nobody can say what this one will move.
        with contextlib.suppress(OSError, RpcError):
            self.moves_least += self.members[0].call(method, *nodes, {"dry_run": True})[b"moves_least"]
        self.call(method, *nodes, {"timeout_ms": 60_000})

    def join(self):
        node = self.newcomer(cluster__join="manual")
        self.change("cluster.join", node.peer)
        node.wait_for("ready:")
        self.members.append(node)
        return node

    def leave(self, node):
        self.change("cluster.leave", node.name)
        self.members.remove(node)

    def replace(self, old):
        new = self.newcomer(cluster__join="manual")
        self.change("cluster.replace", old.name, new.peer)
        self.members[self.members.index(old)] = new
        return new

    def wait_until_settled(self):
        self.wait_until(lambda: are_settled(self.members), "the ring is settled")

    def not_alike(self):
        """Where replicas were not found to hold the same yet, in words."""
        words = []
        for node in self.members:
            status = node.call("repair.status")
            names = {peer[b"node"]: peer[b"name"].decode() for peer in status[b"peers"]}
            words += [f"{node.name} owes {peer[b'name'].decode()} {peer[b'hints_owed']} writes"
                      for peer in status[b"peers"] if peer[b"hints_owed"]]
            words += [f"{node.name} and {names.get(copy[b'node'])} "
                      f"{'differ in' if copy[b'differs'] else 'have not compared'} partition {partition[b'partition']}"
                      for partition in status[b"partitions"] for copy in partition[b"copies"]
                      if b"verified_ms_ago" not in copy or copy[b"differs"]]
        return words

    def wait_until_alike(self):
        self.call_each("repair.now")
        self.wait_until(lambda: not self.not_alike(), "all replicas hold the same", why=self.not_alike)

    def wait_until(self, condition, words, why=list):
        wait_until(condition, words, why, every=0.5, patience=self.patience)


def crash_and_launch(nodes: Sequence[Node]) -> None:
    """Kills all these nodes before it launches the first again, as a power cut would."""
    for node in nodes:
        node.process.kill()
    for node in nodes:
        node.process.wait()
        node.launch()


def kill_for(node, seconds):
    node.kill()
    time.sleep(seconds)
    node.start("ready:")

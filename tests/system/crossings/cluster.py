"""A secured cluster that carries every feature, and the steps that events are made of."""

import contextlib
import itertools
import json
import os
import signal
import subprocess
import traceback

import harness
from crossings.bucket import Bucket
from crossings.truth import Truth, atomic_rows, expect, item_kind, plain_rows
from harness import wait_until
from lab.cluster import are_settled
from lab.nodes import PATIENCE, RpcError, looks
from lab.ports import PORTS
from lab.programs import program
from lab.security import ClusterKey, Login

HINTS_MAX = 150  # more than one round leaves
SETTINGS = {**harness.UNHURRIED, "quorum.timeout": "60s", "cluster.partitions": 16, "cluster.init": "false",
            "cluster.join": "manual", "storage.cache": "16MiB", "handoff.max_hints": HINTS_MAX}
ZONES = "abca"  # so the second and the third node hold every partition
TRANSIENT = ("NOT_READY", "OVERLOADED", "UNAVAILABLE", "TIMED_OUT", "STALE_RING", "CONNECTION_LOST")
ADMIN = "tester"
BALLAST = "ballast"  # a bucket that only takes space, and is left out of listings


def eventually(check):
    """Repeats a check until it passes, and returns its result."""
    return wait_until(lambda: [check()], "the check passes", every=0.5, tolerate=AssertionError)[0]


class Column:
    """One run of an event: its clusters, and the first failure of each feature."""

    def __init__(self, event, root, features, size):
        self.event, self.root, self.features, self.size = event, root, features, size
        self.key = ClusterKey(root)
        self.settings = SETTINGS | {"security.cluster_key": self.key.path}
        for feature in features:
            self.settings |= feature.settings
        self.rounds = itertools.count()
        self.failures = {}
        self.upgraded = True  # false while the features of 0.6.0 are refused
        self.has_collections = True  # likewise for those of release 0.5.0
        self.cleanup = contextlib.ExitStack()

    @contextlib.contextmanager
    def cell(self, name):
        """Blames a failure in the block on this feature, and continues."""
        try:
            yield
        except (AssertionError, RpcError, OSError):
            self.failures.setdefault(name, traceback.format_exc())

    def each_feature(self, step):
        for feature in self.features:
            if feature.name not in self.failures:
                with self.cell(feature.name):
                    step(feature)


class Node(harness.Node):
    def __init__(self, root, name, **settings):
        self.redis, self.http = next(PORTS), next(PORTS)
        listeners = {"listen.redis": f"127.0.0.1:{self.redis}", "listen.http": f"127.0.0.1:{self.http}"}
        super().__init__(root, name, **listeners | settings)
        self.address = self.settings["listen.client"]
        self.config = self.directory / "kvnode.toml"
        self.connection = None
        self.throttle(False)

    def throttle(self, slow):
        """Limits repair and transfers so that one large value takes minutes."""
        rates = 'repair.rate = "64KiB"\ntransfer.rate = "64KiB"\n'
        self.is_throttled = slow
        self.config.write_text(rates if slow else "")
        if self.runs():
            self.process.send_signal(signal.SIGHUP)

    def launch(self):
        self.disconnect()
        super().launch()

    def disconnect(self):
        if self.connection:
            self.connection.close()
        self.connection = None

    def call(self, method, *params):
        try:
            if not self.connection:
                self.connection = self.connect()
                self.connection.call("hello", {"types": True})
            return self.connection.call(method, *params)
        except OSError:
            self.disconnect()
            raise

    def close(self):
        self.disconnect()
        super().close()


class Cluster:
    def __init__(self, column, name):
        self.column, self.name = column, name
        self.truth = Truth()
        self.members = []
        self.full = []  # members whose disk is full
        self.coordinators = None  # the members that get requests, if not all
        self.prefix = ""  # of the keys that features write
        self.consumers = {}  # by collection; unlike contexts, they outlast restores
        self.login = None
        self.numbers, self.turns = itertools.count(1), itertools.count()

    # Nodes

    def new_node(self, zone, **settings):
        node = Node(self.column.root, f"{self.name}{next(self.numbers)}",
                    **{**self.column.settings, "node.zone": zone, **settings})
        node.login = self.login
        self.column.cleanup.callback(node.close)
        return node

    def found(self, prepare=lambda node: None):
        """Starts an empty cluster without users."""
        self.members = [self.new_node(zone) for zone in ZONES[:self.column.size]]
        for node in self.members:
            prepare(node)
            node.start()
        harness.found(self.members, lambda peers: self.kvcli("cluster", "init", *peers))
        return self

    def log_in(self, login=None):
        """Uses this administrator's login from now on, or adds one."""
        if not login:
            path = self.column.root / f"{self.name}.login"
            self.kvcli("user", "add", ADMIN, "--role", "admin", "-o", path)
            login = Login(path)
        self.login = login
        for node in self.members:
            node.login = login
        self.await_contact()
        return self

    def running(self):
        return [node for node in self.members if node.runs()]

    def impaired(self):
        """Returns the members that cannot store a write."""
        return [node for node in self.members if not node.runs() or node in self.full]

    def await_contact(self):
        """Waits until each running member has the newest ring, and reaches exactly the running ones."""
        def agree():
            try:
                epochs = {node.call("cluster.ring")[b"epoch"] for node in self.running()}
                peers = [peer for node in self.running() for peer in node.call("repair.status")[b"peers"]]
            except (OSError, RpcError):
                return False
            down = {node.name.encode() for node in self.members if not node.runs()}
            return len(epochs) == 1 and all(peer[b"reachable"] == (peer[b"name"] not in down) for peer in peers
                                            if peer[b"name"] or not down)
        wait_until(agree, "the members agree on the ring and on who is reachable")

    def stop(self, node):
        expect(node.stop(), 0, f"the exit code of {node.name}")
        self.await_contact()

    def start(self, node):
        node.start("ready:")
        self.await_contact()

    def await_settled(self):
        wait_until(lambda: are_settled(self.members), "the ring is settled")

    # Requests

    def coordinator(self):
        nodes = self.coordinators or [node for node in self.members if node not in self.impaired()] or self.members
        return nodes[next(self.turns) % len(nodes)]

    def call_once(self, method, *params):
        return self.coordinator().call(method, *params)

    def call(self, method, *params, node=None):
        """Retries refusals that a busy machine can cause, and writes in doubt that have a request id."""
        node = node or self.coordinator()
        has_id = bool(params) and isinstance(params[-1], dict) and "request_id" in params[-1]
        for _ in looks(every=0.2):
            try:
                return node.call(method, *params)
            except RpcError as error:
                if error.name not in TRANSIENT and not (error.name == "IN_DOUBT" and has_id):
                    raise
                refusal = error
        raise refusal

    def change_policy(self, method, *params):
        if self.call(method, *params)[b"unaware"]:
            self.await_contact()

    def kvcli(self, *words, node=None, code=0, seconds=3 * PATIENCE):
        """Runs kvcli with the cluster key. Checks the exit code unless `code` is None."""
        command = [program("kvcli"), "-n", (node or self.running()[0]).address, "-t", "60s", *self.column.key.flags]
        done = subprocess.run([*command, *map(str, words)], env={**os.environ, "HOME": str(self.column.root)},
                              input="", capture_output=True, text=True, timeout=seconds, check=False)
        if code is not None and done.returncode != code:
            raise AssertionError(f"kvcli {words} exits with {done.returncode}: {done.stdout}{done.stderr}")
        return done

    def kvcli_json(self, *words, **options):
        return json.loads(self.kvcli("-f", "json", *words, **options).stdout)

    def bucket(self, name):
        return Bucket(self, name)

    def listing(self, node, r):
        """Returns all keys, in the form that Truth.compare takes."""
        found = {}
        scans = [("plain", "kv.scan_all", plain_rows), ("atomic", "atomic.scan_all", atomic_rows)]
        if self.column.has_collections:
            scans.append((None, "item.scan_all", plain_rows))
        for kind, method, rows in scans:
            cursor = None
            while cursor != b"":
                page = self.call(method, {"cursor": cursor, "limit": 1000, "r": r}, node=node)
                for item in page[b"items"]:
                    its_kind = kind or item_kind(item[b"collection"].decode(), b"item_version" in item)
                    name = item[b"bucket"].decode(), its_kind, item[b"key"].decode()
                    found[name] = found.get(name, []) + rows(item)
                cursor = page[b"cursor"]
        return {name: rows for name, rows in found.items() if name[0] != BALLAST}

    # Steps of events

    def write(self):
        """Runs one round of every feature."""
        number = next(self.column.rounds)
        self.column.each_feature(lambda feature: feature.write(self, number))
        self.compare_keys(self.coordinator(), "quorum")

    def compare_keys(self, node, r):
        listing, where = self.listing(node, r), f"at {node.name} with r={r}"
        self.column.each_feature(lambda feature: self.truth.compare(listing, feature.owns, where))
        with self.column.cell("reports"):
            self.truth.compare(listing, lambda bucket: not any(f.owns(bucket) for f in self.column.features), where)

    def verify(self, r="quorum"):
        """Checks every feature through every running member, without waiting for repair."""
        for node in self.running():
            self.compare_keys(node, r)
            self.column.each_feature(lambda feature: feature.check(self, node, r))

    def write_without_hints(self):
        """Runs a round of which only anti-entropy can tell a member that is down."""
        self.coordinators = [self.members[1]]
        for number in range(HINTS_MAX):
            self.bucket("filler").put(str(number), replace=True)
        self.write()
        self.coordinators = None

    def leave_one_behind(self):
        """Returns a running member that has missed a round, and catches up slowly until heal()."""
        node = self.members[2]
        self.stop(node)
        self.write_without_hints()
        node.throttle(True)
        self.start(node)
        if self.listing(node, "one") == self.listing(node, "quorum"):
            raise AssertionError(f"{node.name} has caught up already, so the event would prove nothing")
        return node

    def heal(self):
        """Returns once `kvcli repair now` says that all replicas are equal."""
        for node in self.members:
            node.throttle(False)
        eventually(lambda: self.kvcli("repair", "now"))

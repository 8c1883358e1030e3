"""Scripted nodes and a fake clock that drive the core of the Python client without I/O."""

import io
import pathlib
import sys

import msgpack

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent.parent.parent / "src/python"))
from starling import _dispatcher, _operations, _router  # noqa: E402
from starling._protocol import Options  # noqa: E402

LOST, SILENCE = object(), object()


def error(name, message="", **more):
    return {"error": {"name": name, "message": message, **more}}


class FakeCluster:
    """`script(address, method, params)` returns a result, error(...), LOST or SILENCE, and may advance `now`.

    `members` is the preference list of every key. A node's zone is its host name.
    """

    def __init__(self, script, seeds=("a:1",), members=(), cluster="c0", zone=""):
        self.script = script
        self.members = members
        self.cluster = cluster
        self.clusters = {}  # cluster ids of foreign nodes, by address
        self.features = ["kv.touch"]
        self.dead = set()
        self.frozen = set()
        self.slow_disks = set()
        self.rejecting = set()  # these refuse the login
        self.now = 1000.0
        self.requests = []  # (address, method, params)
        self.notifications = []  # (number of earlier requests, method, params)
        self.open = set()
        self.closed = []
        self.dispatcher = _dispatcher.Dispatcher(_router.Cluster(seeds, "test", zone=zone))
        self.ops = _operations.Operations(Options(), _operations.ATTEMPT_TIMEOUT)

    def ring(self):
        return {"cluster_id": self.cluster, "epoch": 1, "assignment": [list(range(len(self.members)))],
                "members": [{"id": f"id of {member}", "client": member, "in_ring": True, "zone": member.split(":")[0],
                             "slow_disk": member in self.slow_disks} for member in self.members]}

    def run(self, steps):
        """Runs an operation and returns its result."""
        try:
            while True:
                step = next(steps)
                if isinstance(step, float):
                    self.now += step
                    continue
                for call in step:
                    self.dispatcher.start(call, self.now)
                self.apply_effects()
                while not all(call.done for call in step):
                    self.tick()
        except StopIteration as end:
            return end.value

    def tick(self):
        self.now += _dispatcher.TICK
        self.dispatcher.tick(self.now)
        self.apply_effects()

    def apply_effects(self):
        while effects := self.dispatcher.take_effects():
            for effect in effects:
                if isinstance(effect, _dispatcher.Close):
                    self.open.discard(effect.node)
                    self.closed.append(str(effect.node))
                elif isinstance(effect, _dispatcher.Open):
                    if str(effect.node) in self.dead:
                        self.dispatcher.disconnected(effect.node, "refused", self.now)
                    else:
                        self.open.add(effect.node)
                        self.dispatcher.connected(effect.node, self.now)
                elif effect.node in self.open and str(effect.node) not in self.frozen:
                    for kind, *message in msgpack.Unpacker(io.BytesIO(effect.data), raw=False):
                        if kind == 2:
                            self.notifications.append((len(self.requests), *message))
                        else:
                            self.answer(effect.node, *message)

    def answer(self, node, msgid, method, params):
        address = str(node)
        if address in self.rejecting:
            reply = error("UNAUTHENTICATED", "unknown token")
        elif method == "hello":
            reply = {"node": f"id of {address}", "cluster_id": self.clusters.get(address, self.cluster),
                     "features": self.features}
        elif method == "cluster.ring":
            reply = self.ring()
        else:
            self.requests.append((address, method, params))
            reply = self.script(address, method, params)
        if reply is LOST:
            self.open.discard(node)
            self.dispatcher.disconnected(node, "it hung up", self.now)
        elif reply is not SILENCE:
            failed = reply["error"] if isinstance(reply, dict) and "error" in reply else None
            self.dispatcher.received(node, msgpack.packb([1, msgid, failed, None if failed else reply]), self.now)

"""A cluster of hosts, and the waits for its recovery."""

import itertools
import pathlib
import time
from collections.abc import Callable, Collection
from typing import Any

from chaos.drivers.driver import ATOMIC_ITEMS_SUFFIX
from chaos.history import History
from chaos.plan import Plan
from lab.cluster import Cluster, are_settled
from lab.host import Host
from lab.machine import Machine
from lab.network import Endpoint
from lab.nodes import PATIENCE, RpcError

BUCKET = "chaos"
SETTINGS = {"gossip.profile": "lan", "cluster.partitions": "64"}


class Lab(Cluster):
    members: list[Host]
    nodes: list[Host]

    def __init__(self, directory: pathlib.Path, plan: Plan, machine: Machine, faults: Collection[str],
                 history: History):
        self.machine = machine
        self.faults = faults
        self.history = history
        self.kvnode = plan.first_kvnode  # for new hosts
        self.zones = plan.zones
        self.members = []
        super().__init__(directory, 0, plan.size, plan.secured or "rotate" in faults,
                         (BUCKET, BUCKET + ATOMIC_ITEMS_SUFFIX, "redis0"), **(SETTINGS | plan.settings))

    def node(self, **settings: object) -> Host:
        number = next(self.numbers)
        # A new node joins the smallest zone. The founders, which are no members yet, take turns.
        zones = itertools.islice(itertools.cycle(self.zones or [""]), number - 1, number + len(self.zones))
        zone = min(zones, key=lambda zone: len(self.members_in(zone)))
        host = Host(self.directory, number, self.kvnode, self.machine.network, zone, **self.settings, **settings)
        host.login = self.admin
        if "full" in self.faults:
            host.mount_disk()
        if "clock" in self.faults and self.machine.faketime:
            host.fake_clock(self.machine.faketime)
        return host

    def members_in(self, zone: str) -> list[Host]:
        return [host for host in self.members if host.zone == zone]

    def endpoints(self, listener: str) -> list[Endpoint]:
        return [endpoint for host in list(self.members) if (endpoint := host.endpoints().get(listener))]

    def addresses(self) -> str:
        return ",".join(map(str, self.endpoints("client")))

    def leave(self, node: Host) -> None:
        self.change("cluster.leave", node.node_id())  # after a wipe, two nodes have had its name
        self.members.remove(node)

    def restart_exited(self) -> None:
        """Acts as the service manager. Only a node with a damaged disk has a reason to exit."""
        for host in self.members:
            if host.runs():
                continue
            if not host.damaged or host.process.returncode < 0:
                log = "\n".join(host.log_text().splitlines()[-15:])
                raise AssertionError(f"{host.name} exited with status {host.process.returncode}\n{log}")
            began = self.history.now() - 1
            host.launch()
            host.says("listens for clients")
            self.history.fault("restart", f"{host.name} met the damage and exited", began, [host.number])

    def wait_until(self, condition: Callable[[], object], words: str, why: Callable[[], Any] = list) -> None:
        causes: list[str] = []
        deadline = time.monotonic() + PATIENCE
        while time.monotonic() < deadline:
            self.restart_exited()
            try:
                if condition():
                    return
                causes = why()
            except (OSError, RpcError) as error:
                causes = [str(error)]
            time.sleep(0.5)
        raise AssertionError("\n".join([f"timed out waiting until {words}", *causes[:10]]))

    def call(self, method: str, *params: object) -> Any:
        """Asks the members in turn until one succeeds."""
        answers, hosts = [], itertools.cycle(self.members)

        def ask() -> bool:
            with next(hosts).connect() as client:
                answers.append(client.call(method, *params))
            return True

        self.wait_until(ask, f"{method} succeeds")
        return answers[0]

    def declare_atomic_items(self) -> None:
        """Does nothing on nodes of an older release."""
        if b"item.atomic" in self.call("hello", {})[b"features"]:
            self.call("bucket.set", BUCKET + ATOMIC_ITEMS_SUFFIX, {"items": "atomic"})

    def problems(self) -> list[str]:
        return [f"{host.name}: {problem[b'what'].decode()}"
                for host in self.members for problem in host.call("cluster.status")[b"problems"]]

    def is_connected(self) -> bool:
        statuses = (host.call("cluster.status") for host in self.members)
        return all(status[b"ready"] and not status[b"partitions_degraded"] for status in statuses)

    def scan_all_replicas(self) -> bool:
        """Makes every replica read its rows. Raises RpcError while one is recovering."""
        options = {"bucket": BUCKET, "r": "all", "limit": 1000, "timeout_ms": 10_000}
        with self.members[0].connect(timeout=20) as client:
            while cursor := client.call("kv.scan", options)[b"cursor"]:
                options["cursor"] = cursor
        return True

    def await_recovery(self) -> None:
        self.wait_until(lambda: self.is_connected() and are_settled(self.members) and self.scan_all_replicas(),
                        "the cluster has recovered", self.problems)

    def idle(self, seconds: float) -> None:
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            self.restart_exited()
            time.sleep(0.2)

    def await_convergence(self) -> None:
        """Runs anti-entropy, and gives it the time for its second comparison before believing the result."""
        self.wait_until(lambda: self.call_each("repair.now"), "anti-entropy starts")
        self.idle(6)
        self.wait_until_alike()

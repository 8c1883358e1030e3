"""Clusters that can be linked, and two of them with a long link in between."""

import contextlib
import json
import pathlib
from collections.abc import Iterator
from typing import Any, NamedTuple

from lab.cluster import Cluster
from lab.delay import DELAY_NEEDS
from lab.host import Host
from lab.machine import Machine
from lab.network import SUBNET, Network, ip
from lab.nodes import KVNODE, Node
from lab.programs import execute, program

ROUND_TRIP_MS = 160


class Site(Cluster):
    """A cluster that has the name of its directory."""

    def __init__(self, directory: pathlib.Path, size: int = 3, secured: bool = True, **settings: Any):
        directory.mkdir()
        self.name = directory.name
        super().__init__(directory, 0, size, secured, **settings)

    def command(self, *words: object) -> list[str]:
        """Returns a command line of kvcli, as the administrator."""
        timeout = [] if "--timeout" in words else ["--timeout", "60s"]
        return [program("kvcli"), "--node", self.addresses(), *timeout, *self.admin_flags(), *map(str, words)]

    def json(self, *words: object) -> Any:
        return json.loads(execute(*self.command("-f", "json", *words)))

    def link_address(self) -> str:
        """Returns the one address that other sites are given."""
        return str(self.founders[0].settings["listen.client"])

    def link_login(self, sink: "Site") -> list[str]:
        """Adds a user for the sink, and returns the flags that name its login."""
        if not self.key:
            return []
        return ["--link-login", str(self.key.add_user(self.addresses(), sink.name, "--role", "link").path)]

    def link_from(self, source: "Site", *flags: str) -> Any:
        return self.json("link", "add", source.name, source.link_address(), *source.link_login(self), *flags)

    def wait(self) -> None:
        """Returns once all earlier writes have crossed, in both directions."""
        self.kvcli("link", "wait", "--for", f"{self.patience:.0f}s")


class DistantSite(Site):
    """Its nodes are hosts behind one uplink."""

    def __init__(self, directory: pathlib.Path, network: Network, numbers_from: int, **settings: Any):
        self.network, self.numbers_from = network, numbers_from
        self.uplink = f"from-{directory.name}"
        super().__init__(directory, size=3, secured=True, **{"gossip.profile": "lan", **settings})

    def node(self, **settings: object) -> Node:
        number = self.numbers_from + next(self.numbers)
        host = Host(self.directory, number, KVNODE, self.network, self.name, **self.settings, **settings)
        del host.settings["node.zone"]
        host.login = self.admin
        return host

    def sent_bytes(self) -> int:
        """Returns the bytes that have left the site, with all packet headers."""
        device, = json.loads(execute("ip", "-json", "-statistics", "link", "show", self.uplink))
        return int(device["stats64"]["tx"]["bytes"])

    def limit_rate(self, megabits: int) -> None:
        """Limits what the site sends, with a queue of one round trip."""
        execute("tc", "qdisc", "replace", "dev", self.uplink, "root", "tbf", "rate", f"{megabits}mbit",
                "burst", "32k", "latency", f"{ROUND_TRIP_MS}ms")

    def set_congestion_control(self, algorithm: str) -> None:
        """Applies to the TCP connections that the site's hosts make or accept from now on."""
        for host in self.members:
            ip(f"route change {SUBNET} dev eth0 congctl {algorithm}", enter=host.link.enter)

    def cut_off(self) -> contextlib.AbstractContextManager[None]:
        """Drops all packets between this site and others. Clients still reach it."""
        return self.network.dropping([f'iifname "{self.uplink}"', f'oifname "{self.uplink}"'])


class TwoSites(NamedTuple):
    west: DistantSite
    east: DistantSite


@contextlib.contextmanager
def two_sites(directory: pathlib.Path, settings: dict[str, str]) -> Iterator[TwoSites]:
    """Starts two secured clusters that are not linked yet. Raises OSError if this machine cannot delay packets."""
    machine = Machine()
    if not (machine.network and machine.can_filter and machine.delay):
        raise OSError(f"two sites need network namespaces, nftables, and {DELAY_NEEDS}")
    with contextlib.ExitStack() as stack:
        machine.network.add_zone("west")
        stack.enter_context(machine.delay(machine.network.add_zone("east"), ROUND_TRIP_MS, 0, directory))
        west = stack.enter_context(contextlib.closing(DistantSite(directory / "west", machine.network, 10, **settings)))
        east = stack.enter_context(contextlib.closing(DistantSite(directory / "east", machine.network, 20, **settings)))
        yield TwoSites(west, east)

"""A bridge in the sandbox's network namespace, with a namespace per host and no route to anywhere else.

Each zone has a further bridge, with an uplink to the first. The clients are attached to all bridges.
"""

import contextlib
import ipaddress
import itertools
import pathlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import NamedTuple

from lab.programs import execute, succeeds

SUBNET = ipaddress.ip_network("10.77.0.0/16")
BRIDGE = "switch"


def ip(*commands: str, enter: Iterable[str] = ()) -> None:
    execute(*enter, "ip", "-batch", "-", stdin="\n".join(commands) + "\n")


def filter_table(name: str, matches: Iterable[str], clients_too: bool = False) -> str:
    """Packets between hosts are forwarded; those of the clients are the bridge's input and output."""
    rules = "".join(f"{match} drop\n" for match in matches)
    hooks = ("forward", "input", "output") if clients_too else ("forward",)
    chains = "".join(f"chain {hook} {{\ntype filter hook {hook} priority 0;\n{rules}}}\n" for hook in hooks)
    return f"table bridge {name} {{\n{chains}}}\n"


class Endpoint(NamedTuple):
    host: str
    port: int
    node: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


@dataclass(frozen=True)
class Link:
    """A host's attachment to the network. The default is loopback."""

    address: str = "127.0.0.1"
    port: str = ""  # the device on the bridge
    enter: tuple[str, ...] = ()  # the prefix that runs a command on the host
    bridge: str = BRIDGE


class Network:
    def __init__(self) -> None:
        self.addresses = iter(SUBNET.hosts())
        self.clients = next(self.addresses)
        self.tables = itertools.count()
        self.zone_macs: dict[str, str] = {}
        # Without a MAC address of its own, a bridge changes it as ports come and go.
        ip(f"link add {BRIDGE} address 02:00:00:00:00:01 type bridge", f"link set {BRIDGE} up",
           f"address add {self.clients}/{SUBNET.prefixlen} dev {BRIDGE}")

    @staticmethod
    def is_possible() -> bool:
        return succeeds("unshare", "--net", "ip", "-batch", "-", stdin="link add type bridge\nlink add type veth\n")

    @staticmethod
    def can_filter() -> bool:
        return succeeds("nft", "--check", "-f", "-", stdin=filter_table("probe", ["numgen random mod 2 0"]))

    def add_zone(self, zone: str) -> Link:
        """Returns the zone's uplink."""
        mac = self.zone_macs[zone] = f"02:00:00:00:01:{len(self.zone_macs):02x}"
        ip(f"link add {zone} address {mac} up type bridge", f"link add to-{zone} type veth peer name from-{zone}",
           f"link set from-{zone} master {zone} up", f"link set to-{zone} master {BRIDGE} up")
        return Link(port=f"to-{zone}")

    def add_host(self, name: str, namespace: pathlib.Path, zone: str = "") -> Link:
        namespace.touch()
        execute("unshare", f"--net={namespace}", "true")
        link = Link(str(next(self.addresses)), name, ("nsenter", f"--net={namespace}"), zone or BRIDGE)
        ip(f'link add {name} type veth peer name eth0 netns "{namespace}"',
           f"link set {name} master {link.bridge} up")
        ip(f"address add {link.address}/{SUBNET.prefixlen} dev eth0", "link set eth0 up", "link set lo up",
           enter=link.enter)
        if zone:  # the clients bypass the uplink
            ip(f"route add {link.address} dev {zone} src {self.clients}")
            ip(f"neighbour add {self.clients} lladdr {self.zone_macs[zone]} dev eth0", enter=link.enter)
        return link

    @contextlib.contextmanager
    def dropping(self, matches: Iterable[str], clients_too: bool = False) -> Iterator[None]:
        """Drops the packets between hosts that match any of these nftables expressions."""
        name = f"fault{next(self.tables)}"
        execute("nft", "-f", "-", stdin=filter_table(name, matches, clients_too))
        try:
            yield
        finally:
            execute("nft", "delete", "table", "bridge", name)

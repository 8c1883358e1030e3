"""A bridge in the sandbox's network namespace, with a namespace per host and no route to anywhere else."""

import contextlib
import ipaddress
import itertools
import pathlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from chaos.programs import execute, succeeds

SUBNET = ipaddress.ip_network("10.77.0.0/16")
BRIDGE = "switch"


def ip(*commands: str, enter: Iterable[str] = ()) -> None:
    execute(*enter, "ip", "-batch", "-", stdin="\n".join(commands) + "\n")


def filter_table(name: str, matches: Iterable[str]) -> str:
    """Only packets between hosts are forwarded, so the clients still reach every node."""
    rules = "".join(f"{match} drop\n" for match in matches)
    return f"table bridge {name} {{\nchain forward {{\ntype filter hook forward priority 0;\n{rules}}}\n}}\n"


@dataclass(frozen=True)
class Link:
    """A host's attachment to the network. The default is loopback."""

    address: str = "127.0.0.1"
    port: str = ""  # the device on the bridge
    enter: tuple[str, ...] = ()  # the prefix that runs a command on the host


class Network:
    def __init__(self) -> None:
        self.addresses = iter(SUBNET.hosts())
        self.tables = itertools.count()
        # Without a MAC address of its own, a bridge changes it as ports come and go.
        ip(f"link add {BRIDGE} address 02:00:00:00:00:01 type bridge", f"link set {BRIDGE} up",
           f"address add {next(self.addresses)}/{SUBNET.prefixlen} dev {BRIDGE}")

    @staticmethod
    def is_possible() -> bool:
        return succeeds("unshare", "--net", "ip", "-batch", "-", stdin="link add type bridge\nlink add type veth\n")

    @staticmethod
    def can_filter() -> bool:
        return succeeds("nft", "--check", "-f", "-", stdin=filter_table("probe", ["numgen random mod 2 0"]))

    def add_host(self, name: str, namespace: pathlib.Path) -> Link:
        namespace.touch()
        execute("unshare", f"--net={namespace}", "true")
        link = Link(str(next(self.addresses)), name, ("nsenter", f"--net={namespace}"))
        ip(f'link add {name} type veth peer name eth0 netns "{namespace}"', f"link set {name} master {BRIDGE} up")
        ip(f"address add {link.address}/{SUBNET.prefixlen} dev eth0", "link set eth0 up", "link set lo up",
           enter=link.enter)
        return link

    @contextlib.contextmanager
    def dropping(self, matches: Iterable[str]) -> Iterator[None]:
        """Drops the packets between hosts that match any of these nftables expressions."""
        name = f"fault{next(self.tables)}"
        execute("nft", "-f", "-", stdin=filter_table(name, matches))
        try:
            yield
        finally:
            execute("nft", "delete", "table", "bridge", name)

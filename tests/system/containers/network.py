"""Hosts with their own addresses and name resolution, in namespaces that end with the test."""

import itertools
import os
import pathlib
import shutil
import subprocess
import sys

import harness
from chaos import sandbox

GATEWAY = "10.64.0.1"
NUMBERS = itertools.count(2)


def skip(reason: str) -> None:
    print(f"skipped: {reason}")
    sys.exit(77)


def ip(*commands: str, namespace: str = "") -> None:
    subprocess.run(["ip", *(["-n", namespace] if namespace else []), "-batch", "-"], input="\n".join(commands),
                   text=True, check=True)


def isolate(*programs: str) -> None:
    """Repeats this test program in its own namespaces, on a bridge that leads nowhere else. Skips it if it cannot."""
    if not sandbox.is_isolated():
        if missing := [program for program in programs if not shutil.which(program)]:
            skip(f"{' and '.join(missing)} not installed; see `tools/setup deep`")
        if os.geteuid() != 0 or sandbox.isolation() != sandbox.NAMESPACES:
            skip("only root can create the network namespaces")
        os.execvp("unshare", [*sandbox.NAMESPACES, sys.executable, *sys.argv])
    subprocess.run(["mount", "-t", "tmpfs", "run", "/run"], check=True)
    ip("link set lo up", "link add hub address 02:00:00:00:00:01 type bridge", f"addr add {GATEWAY}/24 dev hub",
       "link set hub up")


class Host:
    """A network namespace with a new address, and a directory that its processes mount as /etc."""

    def __init__(self, root: pathlib.Path) -> None:
        number = next(NUMBERS)
        self.namespace = f"host{number}"
        self.enter = ["nsenter", f"--net=/run/netns/{self.namespace}"]
        self.etc = root / self.namespace
        self.etc.mkdir()
        (self.etc / "nsswitch.conf").write_text("hosts: files\n")
        (self.etc / "host.conf").write_text("multi on\n")
        ip(f"netns add {self.namespace}", f"link add {self.namespace} type veth peer eth0 netns {self.namespace}",
           f"link set {self.namespace} master hub up")
        self.move(f"10.64.0.{number}")

    def move(self, address: str = "") -> None:
        """Replaces the address. The MAC address follows it, so that no ARP cache is stale."""
        self.address = address or f"10.64.0.{next(NUMBERS)}"
        ip("link set lo up", "addr flush dev eth0",
           f"link set eth0 address 02:00:00:00:00:{int(self.address.split('.')[-1]):02x} up",
           f"addr add {self.address}/24 dev eth0", namespace=self.namespace)

    def resolve(self, records: list[tuple[str, str]]) -> None:
        """Replaces the pairs of name and address that this host sees."""
        (self.etc / "new").write_text("".join(f"{address} {name}\n" for name, address in records))
        (self.etc / "new").rename(self.etc / "hosts")

    def unplug(self) -> None:
        ip(f"link del {self.namespace}", f"netns del {self.namespace}")


class HostedNode(harness.Node):
    """A node on its own host, which announces its name."""

    def __init__(self, root: pathlib.Path, name: str, **settings: object) -> None:
        self.host = Host(root)
        super().__init__(root, name, **{"listen.client": "0.0.0.0:4701", "listen.peer": "0.0.0.0:4702",
                                        "announce.peer": f"{name}:4702", "gossip.profile": "lan", **settings})
        self.move(self.host.address)

    def move(self, address: str = "") -> None:
        self.host.move(address)
        self.client, self.peer = (self.host.address, 4701), f"{self.host.address}:4702"

    def command(self) -> list[str]:
        return [*self.host.enter, "unshare", "--mount", "sh", "-ec", 'mount --bind "$0" /etc; exec "$@"',
                str(self.host.etc), *super().command()]

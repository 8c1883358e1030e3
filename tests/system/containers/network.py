"""Hosts with their own addresses and name resolution, in namespaces that end with the test."""

import concurrent.futures
import itertools
import os
import pathlib
import subprocess
import sys
import unittest

import harness
from chaos import sandbox
from chaos.programs import execute

GATEWAY = "10.64.0.1"
NUMBERS = itertools.count(2)
BRIDGE = f"""mount -t tmpfs run /run
ip link set lo up
ip link add hub up address 02:00:00:00:00:01 type bridge
ip addr add {GATEWAY}/24 dev hub"""


def require(what: str, command: str) -> None:
    """Skips the test program unless the shell command succeeds in new namespaces."""
    try:
        execute(*sandbox.NAMESPACES, "sh", "-e", stdin=command)
    except (OSError, AssertionError) as error:
        print(f"skipped without {what}: {error}")
        sys.exit(77)


def ip(*commands: str, namespace: str = "") -> None:
    subprocess.run(["ip", *(["-n", namespace] if namespace else []), "-batch", "-"], input="\n".join(commands),
                   text=True, check=True)


def main(*needs: str) -> None:
    """Runs each test in its own namespaces, on a bridge that leads nowhere else. They mostly wait, so they overlap.

    Skips all of them unless the namespaces can be created, and the shell commands in `needs` succeed there.
    """
    if sandbox.is_isolated():
        execute("sh", "-ec", BRIDGE)
        return harness.main()
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    require("network namespaces, which need root", f"{BRIDGE}; ip netns add a; ip link add type veth peer netns a")
    for command in needs:
        require("the programs of `tools/setup deep`", command)

    def run(name: str) -> bool:
        done = subprocess.run([*sandbox.NAMESPACES, sys.executable, sys.argv[0], name], stderr=subprocess.PIPE)
        sys.stderr.write(done.stderr.decode(errors="replace"))
        return done.returncode == 0

    suites = unittest.defaultTestLoader.loadTestsFromName("__main__")
    names = sys.argv[1:] or [test.id().removeprefix("__main__.") for suite in suites for test in suite]
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        failed = [name for name, passed in zip(names, pool.map(run, names)) if not passed]
    sys.exit(f"failed: {' '.join(failed)}" if failed else 0)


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

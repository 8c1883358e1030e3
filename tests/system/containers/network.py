"""Hosts with their own addresses and name resolution, in namespaces that end with the test."""

import concurrent.futures
import ipaddress
import itertools
import os
import pathlib
import subprocess
import sys
import unittest
from collections.abc import Callable

import harness
from lab import sandbox
from lab.programs import execute

Subnet = ipaddress.IPv4Network | ipaddress.IPv6Network
# The bridge has the first address of each. Many Kubernetes clusters give pods the shared range, which is not private.
PRIVATE, SHARED, IPV6 = map(ipaddress.ip_network, ("10.64.0.0/16", "100.64.0.0/16", "fd00:64::/64"))
NUMBERS = itertools.count(2)
BRIDGE = f"""mount -t tmpfs run /run
ip link set lo up
ip link add hub up address 02:00:00:00:00:01 type bridge
ip addr add {PRIVATE[1]}/16 dev hub
ip addr add {SHARED[1]}/16 dev hub"""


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


def require_all(*needs: str) -> None:
    """Skips the test program unless the namespaces can be created, and the shell commands in `needs` succeed there."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    require("network namespaces, which need root", f"{BRIDGE}; ip netns add a; ip link add type veth peer netns a")
    for command in needs:
        require("the programs of `tools/setup deep`", command)


def run_side_by_side(run: Callable[[str], bool]) -> None:
    """Calls `run` with each test name on the command line, or else in the program. Exits with the verdict."""
    suites = unittest.defaultTestLoader.loadTestsFromName("__main__")
    names = sys.argv[1:] or [test.id().partition(".")[2] for suite in suites for test in suite]
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        failed = [name for name, passed in zip(names, pool.map(run, names)) if not passed]
    sys.exit(f"failed: {' '.join(failed)}" if failed else 0)


def main(*needs: str) -> None:
    """Runs each test in its own namespaces, on a bridge that leads nowhere else. They mostly wait, so they overlap."""
    if sandbox.is_isolated():
        execute("sh", "-ec", BRIDGE)
        return harness.main()
    require_all(*needs)

    def run(name: str) -> bool:
        done = subprocess.run([*sandbox.NAMESPACES, sys.executable, sys.argv[0], name], stderr=subprocess.PIPE)
        sys.stderr.write(done.stderr.decode(errors="replace"))
        return done.returncode == 0

    run_side_by_side(run)


class Host:
    """A network namespace with a new address, and a directory that its processes mount as /etc."""

    def __init__(self, root: pathlib.Path, subnet: Subnet = PRIVATE) -> None:
        number = next(NUMBERS)
        self.subnet = subnet
        self.namespace = f"host{number}"
        self.enter = ["nsenter", f"--net=/run/netns/{self.namespace}"]
        self.etc = root / self.namespace
        self.etc.mkdir()
        (self.etc / "nsswitch.conf").write_text("hosts: files\n")
        (self.etc / "host.conf").write_text("multi on\n")
        ip(f"netns add {self.namespace}", f"link add {self.namespace} type veth peer eth0 netns {self.namespace}",
           f"link set {self.namespace} master hub up")
        self.move(str(subnet[number]))

    def move(self, address: str = "") -> None:
        """Replaces the address. The MAC address follows it, so that no ARP cache is stale."""
        self.address = address or str(self.subnet[next(NUMBERS)])
        usable_at_once = "nodad" if self.subnet.version == 6 else ""
        ip("link set lo up", "addr flush dev eth0",
           f"link set eth0 address 02:00:00:00:{ipaddress.ip_address(self.address).packed[-2:].hex(':')} up",
           f"addr add {self.address}/{self.subnet.prefixlen} dev eth0 {usable_at_once}", namespace=self.namespace)

    def resolve(self, records: list[tuple[str, str]]) -> None:
        """Replaces the pairs of name and address that this host sees."""
        (self.etc / "new").write_text("".join(f"{address} {name}\n" for name, address in records))
        (self.etc / "new").rename(self.etc / "hosts")

    def break_lookups(self) -> None:
        """Makes every lookup fail as in an outage of DNS, since nothing listens on this host's own port 53."""
        (self.etc / "resolv.conf").write_text("nameserver 127.0.0.1\n")
        (self.etc / "nsswitch.conf").write_text("hosts: dns\n")

    def endpoint(self, port: int) -> str:
        return f"[{self.address}]:{port}" if self.subnet.version == 6 else f"{self.address}:{port}"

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

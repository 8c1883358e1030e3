"""The recipe `sites`: two linked clusters go through a cut, the loss of a machine, and the loss of a site."""

import argparse
import contextlib
import filecmp
import os
import sys
import time
from collections.abc import Iterator

from chaos.progress import minutes
from chaos.sites.load import SitesLoad
from lab.nodes import Node, RpcError
from lab.sites import ROUND_TRIP_MS, Site, TwoSites, two_sites

PHASES = 6
LARGE_BYTES = 9 << 20


class Story:
    """Besides the load, it keeps an atomic counter, whose home is west at first, and one large value."""

    def __init__(self, sites: TwoSites, load: SitesLoad, seconds: float):
        self.west, self.east = sites
        self.load = load
        self.phase_seconds = seconds / PHASES
        self.version = 0  # of the counter

    def run(self) -> None:
        self.phase("both sites take writes", self.west, self.east)
        self.count(self.west, 1)
        self.cut()
        self.lose_machine()
        self.lose_site()

    def phase(self, what: str, *serving: Site) -> None:
        """Lets the load run. Each of these sites must serve some of it."""
        print(f"{minutes(time.monotonic() - self.load.began):>5}  {what}", file=sys.stderr, flush=True)
        before = self.load.done.copy()
        time.sleep(self.phase_seconds)
        self.east.wait_until(lambda: all(self.load.done[site.name] >= before[site.name] + 10 for site in serving),
                             f"requests are served while {what}")

    def count(self, home: Site, total: int) -> None:
        reply = home.call("atomic.add", "counter", 1, {"request_id": os.urandom(16)})
        if reply[b"value"] != total or reply[b"version"] <= self.version:
            raise AssertionError(f"the counter at {home.name} is {reply}, not {total} after version {self.version}")
        self.version = reply[b"version"]

    @contextlib.contextmanager
    def killed(self, nodes: list[Node]) -> Iterator[None]:
        """Keeps these nodes of west down during the block."""
        self.load.impaired.add(self.west.name)
        for node in nodes:
            node.kill()
        yield
        for node in nodes:
            node.launch()
        self.west.wait_until(lambda: all(status[b"ready"] and not status[b"partitions_degraded"]
                                         for status in self.west.call_each("cluster.status")), "west has recovered")
        self.load.impaired.clear()

    def cut(self) -> None:
        original, copy = self.west.directory / "large", self.east.directory / "large"
        original.write_bytes(os.urandom(LARGE_BYTES))
        with self.west.cut_off():
            self.west.kvcli("put", "large", "--file", original)
            self.count(self.west, 2)
            self.phase("the link is cut", self.west, self.east)
            self.east.wait_until(lambda: "down" in (link["state"] for link in self.east.json("link", "list")["links"]),
                                 "east reports the cut")
        self.phase("the link is back", self.west, self.east)
        self.east.wait()
        self.east.kvcli("get", "large", "-o", copy)
        if not filecmp.cmp(original, copy, shallow=False):
            raise AssertionError("the large value differs at east")

    def lose_machine(self) -> None:
        with self.killed(self.west.founders[:1]):
            self.phase("the machine at the link's only address is lost", self.west, self.east)
            self.count(self.west, 3)
            self.east.wait()

    def lose_site(self) -> None:
        with self.west.cut_off(), self.killed(self.west.members):
            self.phase("west is lost", self.east)
            self.east.kvcli("link", "promote", "--all", "--force")
            self.count(self.east, 4)
        self.phase("west is back", self.west, self.east)
        self.west.wait()
        self.count(self.east, 5)
        self.west.kvcli("link", "promote", "--all")
        self.count(self.west, 6)


def check(sites: TwoSites, arguments: argparse.Namespace) -> list[str]:
    """Runs the story, prints its totals, and returns the violations."""
    sites.east.link_from(sites.west)
    sites.west.link_from(sites.east)
    load = SitesLoad(sites, arguments.rate or 100, arguments.seed)
    try:
        with contextlib.closing(load):
            Story(sites, load, arguments.time).run()
        sites.east.wait()
        siblings = load.compare_sites()
        sites.east.kvcli("link", "verify")
        print(f"two sites, {ROUND_TRIP_MS} ms apart: {load.done['west']} writes at west and {load.done['east']} at "
              f"east, on {len(load.keys)} keys and items, of which {siblings} have siblings")
    except (AssertionError, OSError, RpcError) as failure:
        load.violations.append(str(failure))
    return load.violations + [f"{node.name} has exited: {node.log_text()[-1000:]}"
                              for site in sites for node in site.members if not node.runs()]


def run(arguments: argparse.Namespace) -> int:
    with two_sites(arguments.inside, {"cluster.partitions": "64"} | dict(arguments.node)) as sites:
        violations = check(sites, arguments)
    print(*violations[:20], f"verdict: {'failed' if violations else 'passed'}", sep="\n")
    return 1 if violations else 0

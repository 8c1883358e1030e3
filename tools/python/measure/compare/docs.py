"""The generated blocks of the manual and README.md, and the loads that they need."""

import argparse
import collections
import re
import shlex
import textwrap
from collections.abc import Iterable

from lab.nodes import KVNODE
from lab.programs import SOURCE, execute, succeeds, version
from measure.compare.builds import is_profile_guided
from measure.compare.loads import (ATOMIC_PUT, CAS, DEEP_GET, DEEP_PUT, GET, LOADS, LONE_ATOMIC_PUT, LONE_PUT,
                                   OPERATIONS, PUT, REDIS_PAIRS, VALUES, WIDE_PUT)
from measure.compare.report import Results, Stores, short, whole
from measure.tables import markdown, number, ratio

PAGES = ("README.md", "docs/reference/performance.md", "docs/operate/sizing.md")
BLOCK = re.compile(r"<!-- generated: (\S+) -->.*?<!-- end -->", re.DOTALL)

# Plain writes run again beside the atomic ones, because only turns that are close in time can be compared.
PLAIN_PUT, LONE_PLAIN_PUT = (load._replace(name=f"plain {load.name}") for load in (PUT, LONE_PUT))
ATOMIC = [PLAIN_PUT, ATOMIC_PUT, LONE_PLAIN_PUT, LONE_ATOMIC_PUT, *OPERATIONS]
REDIS_SET = REDIS_PAIRS[0][0]
REDIS_GET, ATOMIC_GET = REDIS_PAIRS[1]
LARGER = [load for load in VALUES if load.value_bytes > PUT.value_bytes]
SERIES = [LOADS, ATOMIC, LARGER]
LOADS_OF = {
    "log": LOADS + ATOMIC + LARGER,
    "redis": LOADS + LARGER,
    "valkey": LOADS + LARGER,
    "etcd": [*LOADS, CAS],
    "tls": [PUT, DEEP_PUT, GET, DEEP_GET],
    "before-sync": [LONE_PUT, WIDE_PUT],
    "against": [PUT, DEEP_PUT, GET, DEEP_GET, ATOMIC_PUT, ATOMIC_GET, REDIS_SET, REDIS_GET],
}
HEADLINES = {PUT: "Writes, 64 connections", DEEP_PUT: "Pipelined writes",
             GET: "Reads, 64 connections (Starling asks two replicas)"}


def compared(label: str, baseline: float | None, value: float | None) -> list[str]:
    return [label, number(baseline), number(value), number(ratio(value, baseline), "×")]


def beside_older(log: Results, older: Results, release: str) -> str:
    return markdown(["", f"CPU in {release}, µs", "Now", "Ratio", f"Per s in {release}", "Now", "Ratio"], (
        compared(load.name, older.median(load, "cpu"), log.median(load, "cpu"))
        + compared("", older.median(load, "rate"), log.median(load, "rate"))[1:] for load in LOADS_OF["against"]))


def blocks(measured: Stores, run: str, older: str | None = None) -> dict[str, str]:
    """Returns each block's text by its name. An unmeasured figure is a dash. `older` is the version of --against."""
    stores = collections.defaultdict(Results, measured)
    log, redis, valkey, etcd = stores["log"], stores["redis"], stores["valkey"], stores["etcd"]
    with_large_values = {"log": log, "redis": redis, "valkey": valkey}
    peers = with_large_values | {"etcd": etcd}

    def with_option(store: str, figure: str, label: str) -> list[list[str]]:
        return [compared(label.format(load.name), log.median(load, figure), stores[store].median(load, figure))
                for load in LOADS_OF[store]]

    headlines = markdown(["Load", "Throughput", "Server CPU per operation", "p99 latency"], (
        [label, *(number(ratio(log.median(load, figure), redis.median(load, figure)), "×")
                  for figure in ("rate", "cpu", "p99"))] for load, label in HEADLINES.items()))
    return {
        "run": run,
        "headlines": "The table compares three nodes with three copies of each value to Redis Cluster with two. "
                     f"Both sync every write.\n\n{headlines}",
        "side-by-side": f"{whole(peers, LOADS)}\n\nMemory of all servers: Starling {number(log.resident, ' MiB')}, "
                        f"Redis Cluster {number(redis.resident, ' MiB')}, Valkey {number(valkey.resident, ' MiB')}, "
                        f"etcd {number(etcd.resident, ' MiB')}.",
        "older-release": beside_older(log, stores["against"], older) if older else "This run had no older release.",
        "value-sizes": short(with_large_values, LARGER),
        "delays": f"- From a write's acknowledgement to its watcher, p50 and p99: {log.watch_delay()}.\n"
                  f"- Longest pause of atomic writes after `kill -9` of a node: {number(log.pause, ' s')}.",
        "operations": whole(peers, OPERATIONS),
        "options": markdown(["Option, load and figure", "Without", "With", "Ratio"], [
            compared(f"Atomic key: {PUT.name}; CPU, µs", log.median(PLAIN_PUT, "cpu"), log.median(ATOMIC_PUT, "cpu")),
            compared(f"Atomic key: {LONE_PUT.name}; p50, ms", log.median(LONE_PLAIN_PUT, "p50"),
                     log.median(LONE_ATOMIC_PUT, "p50")),
            *with_option("tls", "cpu", "TLS: {}; CPU, µs"),
            *with_option("before-sync", "p50", "`send_before_sync`: {}; p50, ms")]),
    }


def command(arguments: argparse.Namespace) -> str:
    """Returns the command that repeats the run, without this machine's paths."""
    sizes = [] if arguments.mode == "counts" else ["--keys", str(arguments.keys), "--time", f"{arguments.time:g}"]
    words = ["tools/compare", "--write-docs", *sizes, "--rounds", str(arguments.rounds)]
    if arguments.mode:
        words.insert(1, f"--{arguments.mode}")
    elif {*arguments.stores, "against"} != set(LOADS_OF):
        words += ["--stores", *arguments.stores]
    if arguments.only:
        words += ["--only", *arguments.only]
    if arguments.against:
        words += ["--against", f"{version(str(arguments.against.resolve()))}/kvnode"]
    return shlex.join(words)


def commit() -> str:
    git = ("git", "--no-optional-locks", "-C", SOURCE)
    if not succeeds(*git, "rev-parse", "HEAD"):
        return "an unknown commit"
    changed = execute(*git, "status", "--porcelain", "src", "include", "tools")
    return f"commit `{execute(*git, 'rev-parse', 'HEAD')[:8]}`" + (" with uncommitted changes" if changed else "")


class Pages:
    def __init__(self, arguments: argparse.Namespace, names: Iterable[str]):
        """Notes the build and checks the markers, so that a mistake shows before the run."""
        self.paths = [arguments.write_docs / page for page in PAGES]
        self.command = command(arguments)
        self.build = f"Starling {version()} at {commit()}"
        if is_profile_guided(KVNODE):
            self.command = f"KVNODE=$(tools/optimise) {self.command}"
            self.build += ", profile-guided build"
        self.older = version(str(arguments.against.resolve())) if arguments.against else None
        marked = {name for path in self.paths for name in BLOCK.findall(path.read_text(encoding="utf-8"))}
        if missing := set(names) - marked:
            raise AssertionError(f"add '<!-- generated: {min(missing)} -->' and '<!-- end -->' to {' or '.join(PAGES)}")

    def describe_run(self, conditions: str) -> str:
        return f"```sh\n{self.command}\n```\n\n" + textwrap.fill(f"{self.build}: {conditions}", 120)

    def write(self, texts: dict[str, str]) -> None:
        def filled(block: re.Match[str]) -> str:
            name = block[1]
            return f"<!-- generated: {name} -->\n\n{texts[name]}\n\n<!-- end -->" if name in texts else block[0]

        for path in self.paths:
            path.write_text(BLOCK.sub(filled, path.read_text(encoding="utf-8")), encoding="utf-8")

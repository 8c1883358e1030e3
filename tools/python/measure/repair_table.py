"""What it costs two nodes to find out in what they differ, and to heal it.

    tools/repair-table [--keys 1000000] [--dir DIR]

Two nodes that hold the same keys; one of them is stopped, made a replica that has missed some writes
(kvbench forget), and started again. What both send each other until both say that all is verified is
counted by the nodes themselves (node.stats). Prints a Markdown table."""

import argparse
import pathlib
import subprocess
import time

from lab.cluster import Cluster
from measure import tables
from measure.load import KVBENCH, load_keys
from measure.runner import workspace

CASES = [(0, "outage")] + [(writes, form) for form in ("outage", "scattered") for writes in (10, 1_000, 100_000)]
# What a Merkle tree of 2^16 leaves would send for so many differing keys, without the objects.
MERKLE = {0: "32 B", 10: "26 kB", 1_000: "0.84 MB", 100_000: "16.6 MB"}
COMPARING = ("repair_marks", "repair_views", "sums_request", "sums_reply", "digests_request", "digests_reply")
FETCHING = ("pull_request", "pull_reply")


def sent(cluster, what):
    names = [f"peer_sent.{kind}.{what}".encode() for kind in COMPARING + FETCHING]
    return sum(stats.get(name, 0) for stats in cluster.call_each("node.stats") for name in names)


def amount(number):
    for unit in ("B", "kB", "MB"):
        if number < 1000 or unit == "MB":
            return f"{number:.0f} {unit}" if unit == "B" else f"{number:.1f} {unit}"
        number /= 1000


def measure(case, keys, cluster):
    writes, form = case
    if writes:
        subprocess.run([KVBENCH, "forget", "--dir", cluster.members[1].directory / "data", "--writes", str(writes),
                        "--form", form], check=True, stdout=subprocess.DEVNULL)
    for node in cluster.members:
        node.start()
    begun = time.monotonic()
    cluster.wait_until(lambda: not cluster.not_alike(), "both hold the same", why=cluster.not_alike)
    seconds = time.monotonic() - begun
    objects = sum(status[b"bytes_pulled"] for status in cluster.call_each("repair.status"))
    rows = sum(status[b"rows_pulled"] for status in cluster.call_each("repair.status"))
    all_bytes, trips = sent(cluster, "bytes"), sent(cluster, "messages") / 2
    cluster.stop()
    name = "none" if writes == 0 else f"{writes:,}, {'one outage' if form == 'outage' else 'scattered'}"
    print(tables.row(name, f"{rows:,}", amount(all_bytes - objects), amount(objects), f"{trips:.0f}",
                     f"{seconds:.0f} s", MERKLE[writes], amount(20 * keys)), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--dir", type=pathlib.Path, help="where the data goes for so long (a temporary directory)")
    arguments = parser.parse_args()
    with workspace("repair", arguments.dir) as directory:
        cluster = Cluster(directory, arguments.keys, size=2)
        load_keys(cluster, arguments.keys)
        cluster.stop()
        print(tables.heading("writes missed", "rows fetched", "bytes, objects not counted", "objects", "round trips",
                             "verified after", "Merkle tree of 2¹⁶ leaves", "all keys"))
        for case in CASES:
            measure(case, arguments.keys, cluster)

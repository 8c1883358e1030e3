"""Recipes that transfer large values: alone, in parallel, and beside small requests."""

import argparse
import concurrent.futures
import filecmp
import os
import pathlib
import shutil
import statistics
import time
from collections.abc import Callable

from lab.cluster import Cluster
from measure.load import Bench
from measure.meters import seconds_of

MEBIBYTE = 1 << 20
ROUNDS = 5
AT_ONCE = 8


def random_file(cluster: Cluster, mebibytes: int) -> pathlib.Path:
    path = pathlib.Path(cluster.directory) / "large"
    with path.open("wb") as file:
        for _ in range(mebibytes):
            file.write(os.urandom(MEBIBYTE))
    os.sync()
    time.sleep(2)  # keeps its disk activity out of the measurement
    return path


def upload(cluster: Cluster, key: str, file: pathlib.Path) -> float:
    return seconds_of(lambda: cluster.kvcli("put", key, "--file", file, as_user=True))


def download(cluster: Cluster, key: str, file: pathlib.Path = pathlib.Path(os.devnull)) -> float:
    return seconds_of(lambda: cluster.kvcli("get", key, "-o", file, as_user=True))


def copy_three_times(file: pathlib.Path, name: str) -> float:
    """Returns the seconds for three synced copies, which are kept like the nodes' replicas."""
    begun = time.monotonic()
    for number in range(3):
        with open(shutil.copyfile(file, file.with_name(f"{name}.{number}")), "rb") as copy:
            os.fsync(copy)
    return time.monotonic() - begun


def alone(cluster: Cluster, plan: argparse.Namespace) -> None:
    """Moves one large value in and out while no client asks anything else."""
    file = random_file(cluster, plan.size)
    back = file.with_name("back")
    rounds = []
    for number in range(ROUNDS):
        key = f"alone {number}"
        rounds.append((copy_three_times(file, key), upload(cluster, key, file), download(cluster, key, back)))
        if not filecmp.cmp(file, back, shallow=False):
            raise AssertionError("a large value came back with other bytes")
        back.unlink()
    copied, written, read = (statistics.median(seconds) for seconds in zip(*rounds))
    print(f"{plan.size} MiB, medians of {ROUNDS}: three synced copies of the file {copied:.2f} s, "
          f"in {written:.2f} s ({written / copied:.2f} times), out {read:.2f} s ({read / copied:.2f} times)")


def at_once(cluster: Cluster, load: Bench, name: str, transfer: Callable[[str], float], mebibytes: int) -> None:
    """Prints how fast the transfers were, and how much memory a node took for them."""
    before = [node.resident_bytes() for node in cluster.members]
    grown = 0
    time.sleep(1)  # keeps this phase out of kvbench's next one-second sample
    with load.phase(name), concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        transfers = [pool.submit(transfer, f"one of many {number}") for number in range(AT_ONCE)]
        while concurrent.futures.wait(transfers, timeout=0.1).not_done:
            grown = max(grown, *(node.resident_bytes() - was for node, was in zip(cluster.members, before)))
    time.sleep(1)
    seconds = max(done.result() for done in transfers)
    print(f"{AT_ONCE} {name} of {mebibytes} MiB at once: {AT_ONCE * mebibytes / seconds:.0f} MiB/s, "
          f"a node grew by {grown / MEBIBYTE:.0f} MiB at most")

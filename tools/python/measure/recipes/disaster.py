"""Backs up a serving cluster, destroys it, and restores to fewer nodes."""

import contextlib
import pathlib
import time

from lab.cluster import Cluster
from measure.load import Bench
from measure.meters import seconds_of

BESIDE = "backups are taken"

Keys = dict[tuple[bytes, bytes], list[bytes]]


def everything(cluster: Cluster) -> Keys:
    found: Keys = {}
    cursor = b""
    while True:
        page = cluster.call("kv.scan_all", {"limit": 1000, "cursor": cursor})
        found |= {(item[b"bucket"], item[b"key"]): sorted(item[b"values"]) for item in page[b"items"]}
        cursor = page[b"cursor"]
        if not cursor:
            return found


def save(cluster: Cluster, load: Bench, seconds: float) -> None:
    """Repeats backups for the given time."""
    with load.phase(BESIDE):
        until = time.monotonic() + seconds
        number = 0
        while time.monotonic() < until:
            number += 1
            cluster.kvcli("backup", cluster.directory / f"kept{number}")


def lose_and_restore(cluster: Cluster) -> None:
    before = everything(cluster)
    kept = cluster.directory / "kept"
    saved = seconds_of(lambda: cluster.kvcli("backup", kept))
    cluster.kvcli("backup", "verify", kept)
    size = sum(file.stat().st_size for file in kept.iterdir()) / 1_000_000
    members = len(cluster.members)
    cluster.close()

    directory = pathlib.Path(cluster.directory) / "again"
    directory.mkdir()
    with contextlib.closing(Cluster(directory, len(before), secured=cluster.key is not None)) as again:
        restored = seconds_of(lambda: again.kvcli("restore", kept))
        after = everything(again)
    lost = [key for key, values in before.items() if after.get(key) != values]
    print(f"{len(before)} keys of {members} nodes: saved in {saved:.1f} s, {size:.0f} MB, "
          f"and restored to {len(again.members)} nodes in {restored:.1f} s; {len(lost)} lost")
    if lost or len(after) != len(before):
        raise AssertionError(f"what came back is not what was there: {lost[:5]}")

#!/usr/bin/python3
"""Makes the data directories that data_test.py opens, with the programs of the release, and says what is in them.

    make_data.py        writes data.tar.xz and data.json into the release's folder here

Five nodes keep values, siblings and tombstones in eight partitions. One of them is away while the others write and
delete, and keep hints and whole writes for it. Then a sixth joins, and all stop before it has what it is to own.
"""

import json
import pathlib
import tarfile
import tempfile

import data_nodes
import two_releases
from data_nodes import AWAY, DataNode, told
from harness import wait_until
from lab.nodes import Client

EXPECTED = {"": {}, "pictures": {}}  # bucket → key → its values, in order; none if it was deleted


def put(client: Client, key: str, *values: str, bucket: str = "", **options: object) -> dict:
    """Each is written without having read the others, so all are kept."""
    for value in values:
        written = client.put(key, value, bucket=bucket, **options)
    EXPECTED[bucket][key] = sorted(told(value.encode()) for value in values)
    return written


def write_with_all(client: Client) -> None:
    if two_releases.programs.VERSION >= (0, 5):
        client.call("bucket.set", "", {"compression": "none"})  # or the long values would move at once
    for i in range(60):
        put(client, f"plain {i}", f"value {i}", w="all")
        put(client, f"picture {i}", f"pixels {i}", bucket="pictures", w="all")
        put(client, f"deleted {i}", "must not come back", w="all")
        put(client, f"changed {i}", "must not come back", w="all")
    for i in range(20):
        put(client, f"siblings {i}", *(f"version {j}" for j in range(2 + i % 3)), w="all")
    for i in range(100):  # 3 MB, so that a newcomer needs a while
        put(client, f"long {i}", f"{i} " + "x" * 30_000, w="all")


def write_without_one(client: Client) -> int:
    """Returns how many writes a node has taken that is no replica of the key."""
    for i in range(60):
        client.call("kv.delete", f"deleted {i}", {"context": client.get(f"deleted {i}")[b"context"]})
        EXPECTED[""][f"deleted {i}"] = []
        put(client, f"changed {i}", f"changed {i}", context=client.get(f"changed {i}")[b"context"])
    return sum(b"stand_ins" in put(client, f"sloppy {i}", f"kept {i}", w="all", sloppy=True) for i in range(40))


def begin_to_join(nodes: list[DataNode], newcomer: DataNode) -> dict:
    newcomer.settings |= {"cluster.seeds": nodes[0].peer, "transfer.rate": "64KiB"}
    newcomer.start()
    with nodes[0].connect() as client:
        client.call("cluster.join", newcomer.peer, {"timeout_ms": 60_000})

        def status_with_rows() -> dict | None:
            status = client.call("cluster.status")
            return status if status[b"change"][b"newcomers"][0][b"rows"] > 0 else None
        return wait_until(status_with_rows, "the joining node has fetched rows", every=0.05)


def is_missed(client: Client, name: str) -> bool:
    return any(member[b"name"] == name.encode() and member[b"state"] in (b"left", b"dead")
               for member in client.call("cluster.status")[b"members"])


def make(nodes: list[DataNode]) -> dict:
    """Runs them and returns what has to be there."""
    *members, newcomer = nodes
    present = [node for node in members if node.name != AWAY]
    for node in members:
        node.start()
    with members[0].connect() as client:
        client.call("cluster.init", [node.peer for node in members])
        for node in members:
            node.wait_for("ready:")
        write_with_all(client)
        members[-1].stop()
        wait_until(lambda: is_missed(client, AWAY))
        stand_ins = write_without_one(client)
    assert stand_ins > 0
    status = begin_to_join(present, newcomer)
    newcomer.kill()
    present[0].kill()  # its last writes are in the log beside the file
    for node in present[1:]:
        node.stop()
    return {"epoch": status[b"epoch"], "stage": status[b"change"][b"stage"].decode(), "stand_ins": stand_ins,
            "rows": EXPECTED}


def unless_recreated(file: tarfile.TarInfo) -> tarfile.TarInfo | None:
    """Leaves out the files that hold no data and that a node creates again."""
    return None if file.name.endswith(("-shm", "reserve")) else file


def main() -> None:
    folder = two_releases.programs.folder_of_programs()
    release = {"kvnode": str(folder / "kvnode")}
    with data_nodes.addresses(), tempfile.TemporaryDirectory(prefix="starling-data.") as root:
        nodes = [DataNode(root, name, release, cluster__init="false", cluster__partitions=8, repair__interval="24h")
                 for name in data_nodes.NAMES]
        try:
            manifest = make(nodes)
        finally:
            for node in nodes:
                if node.runs():
                    node.kill()
        with tarfile.open(data_nodes.DIRECTORIES, "w:xz", preset=9) as archive:
            for file in sorted(pathlib.Path(root).glob("*/data/starling.*")):
                archive.add(file, file.relative_to(root), filter=unless_recreated)
        # Only now: to ask a file is to change it.
        manifest["hints"] = {node.name: node.query("SELECT count(*) FROM hints") for node in nodes}
        manifest["hints_with_payload"] = sum(node.query("SELECT count(payload) FROM hints") for node in nodes)
    data_nodes.MANIFEST.write_text(json.dumps(manifest, indent=1, sort_keys=True) + "\n")
    print({name: value for name, value in manifest.items() if name != "rows"}, data_nodes.DIRECTORIES.stat().st_size)


if __name__ == "__main__":
    main()

#!/usr/bin/python3
"""Makes the files that features_test.py opens, with the programs of a release from 0.4.0 on.

    make_features.py        writes features.tar.xz into the release's folder here

A secured node of each engine gets deadlines, overwrites, atomic keys, a large value, users and bucket defaults. The
archive has their directories, the cluster key, the login files, and a backup and an export of each.
"""

import json
import os
import pathlib
import subprocess
import tarfile
import tempfile

import data_nodes
import two_releases
from make_data import unless_recreated

ARCHIVE = data_nodes.DATA / "features.tar.xz"
ENGINES = ("log", "sqlite")
FILM = b"".join(bytes([65 + i]) * 360_000 for i in range(25))
DECADES = "876000h"


def fill(folder: pathlib.Path, engine: str, release: dict[str, str]) -> None:
    """Runs a node in `folder`, and leaves there what it and kvcli have written."""
    node = two_releases.Node(folder.parent, engine, release, storage__engine=engine, cluster__partitions=8,
                             security__cluster_key=folder / "cluster.key")

    def kvcli(*words: str) -> str:
        command = [release["kvcli"], "-n", node.settings["listen.client"], "-t", "60s", "--cluster-key", "cluster.key"]
        return subprocess.run([*command, *words], cwd=folder, check=True, stdout=subprocess.PIPE, text=True).stdout

    subprocess.run([release["kvcli"], "security", "init", folder / "cluster.key"], check=True)
    node.start("ready:")
    try:
        kvcli("user", "add", "shop", "--write", "carts", "-o", "shop.login")
        kvcli("user", "add", "saver", "--role", "backup", "-o", "saver.login")
        kvcli("bucket", "set", "sessions", "--conflicts", "latest", "--ttl", DECADES)
        for value in "milk", "eggs":
            kvcli("-b", "carts", "put", "--blind", "ann", value)
            kvcli("-b", "sessions", "put", "ann", value)
            kvcli("put", "--replace", "overwritten", value)
        kvcli("put", "touched", "stays", "--ttl", "1h")
        kvcli("touch", "touched", "--ttl", DECADES)
        kvcli("put", "deleted", "must not come back")
        kvcli("delete", "deleted")
        kvcli("atomic", "put", "lease", "ann", "--ttl", DECADES)
        kvcli("atomic", "add", "hits", "17")
        kvcli("atomic", "put", "released", "must not come back")
        kvcli("atomic", "delete", "released")
        (folder / "film").write_bytes(FILM)
        kvcli("put", "film", "--file", "film", "--ttl", DECADES)
        (folder / "film").unlink()
        kvcli("put", "expired", "must not come back", "--ttl", "20s")
        kvcli("backup", "backup")
        kvcli("export", "export.jsonl")
        assert any(json.loads(line).get("key") == "expired" for line in (folder / "export.jsonl").open())
    finally:
        node.stop()
    node.log.unlink()


def main() -> None:
    folder = two_releases.programs.folder_of_programs()
    release = {name: os.fspath(folder / name) for name in two_releases.programs.PROGRAMS}
    with tempfile.TemporaryDirectory(prefix="starling-features.") as root:
        for engine in ENGINES:
            fill(pathlib.Path(root) / engine, engine, release)
        with tarfile.open(ARCHIVE, "w:xz", preset=9) as archive:
            for engine in ENGINES:
                archive.add(pathlib.Path(root) / engine, engine, filter=unless_recreated)
    print(ARCHIVE.stat().st_size, "bytes")


if __name__ == "__main__":
    main()

#!/usr/bin/python3
"""Makes the files that collections_test.py opens, with the programs of a release from 0.5.0 on.

    make_collections.py        writes collections.tar.xz into the release's folder here

A node of each engine gets a sorted collection, a key of each Redis type and compressed values, in two rounds. The
archive has their directories, a watch position from between the rounds, and a backup after each round, the second one
incremental, and an export. Backups and export are there both plain and encrypted.
"""

import pathlib
import subprocess
import tarfile
import tempfile

import data_nodes
import two_releases
from make_data import unless_recreated
from make_features import DECADES, ENGINES
from redis_harness import RespClient  # on the path that two_releases sets

ARCHIVE = data_nodes.DATA / "collections.tar.xz"
TEXT = "a value that compresses well, " * 100
FIRST_COMMANDS = [("SET", "string", TEXT), ("HSET", "hash", "name", "ann", "age", "40"), ("SADD", "set", "7", "a"),
                  ("ZADD", "zset", "1.5", "ann", "inf", "ben"), ("RPUSH", "list", "b", "a"),
                  ("SADD", "deleted", "must not come back")]
SECOND_COMMANDS = [("HINCRBY", "hash", "age", "1"), ("RPUSH", "list", "c"), ("EXPIRE", "set", "2000000000"),
                   ("DEL", "deleted")]


def fill(folder: pathlib.Path, engine: str, release: dict[str, str]) -> None:
    """Runs a node in `folder`, and leaves there what it and kvcli have written."""
    port = next(two_releases.harness.PORTS)
    node = two_releases.Node(folder.parent, engine, release, storage__engine=engine, cluster__partitions=8,
                             listen__redis=f"127.0.0.1:{port}")

    def kvcli(*words: str) -> None:
        subprocess.run([release["kvcli"], "-n", node.settings["listen.client"], "-t", "60s", *words], cwd=folder,
                       check=True)

    def redis(commands: list[tuple[str, ...]]) -> None:
        client = RespClient(port)
        assert not any(client(*command).startswith(b"-") for command in commands)
        client.close()

    node.start("ready:")
    try:
        kvcli("backup", "keygen", "backup.key")
        kvcli("put", "text", TEXT)
        for key, value in ("09:00", "hello"), ("09:01", TEXT), ("09:02", "first"), ("09:03", "must not come back"):
            kvcli("item", "put", "chat", key, value)
        redis(FIRST_COMMANDS)
        kvcli("item", "watch", "chat", "--position-file", "position", "--count", "4")
        kvcli("backup", "plain-full")
        kvcli("backup", "encrypted-full", "--encrypt-to", "backup.key.pub")

        kvcli("item", "put", "chat", "08:00", "late", "--ttl", DECADES)
        kvcli("item", "put", "chat", "09:02", "second", "--blind")
        kvcli("item", "delete", "chat", "09:03")
        redis(SECOND_COMMANDS)
        for name, flags in ("plain", []), ("encrypted", ["--encrypt-to", "backup.key.pub"]):
            kvcli("backup", f"{name}-incremental", "--incremental", f"{name}-full", *flags)
            kvcli("export", f"{name}-export", *flags)
    finally:
        node.stop()
    node.log.unlink()


def main() -> None:
    folder = two_releases.programs.folder_of_programs()
    release = {name: str(folder / name) for name in two_releases.programs.PROGRAMS}
    with tempfile.TemporaryDirectory(prefix="starling-collections.") as root:
        with tarfile.open(ARCHIVE, "w:xz", preset=9) as archive:
            for engine in ENGINES:
                fill(pathlib.Path(root) / engine, engine, release)
                archive.add(pathlib.Path(root) / engine, engine, filter=unless_recreated)
    print(ARCHIVE.stat().st_size, "bytes")


if __name__ == "__main__":
    main()

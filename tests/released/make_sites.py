#!/usr/bin/python3
"""Makes the files that sites_test.py opens, with the programs of a release from 0.6.0 on.

    make_sites.py        writes sites.tar.xz into the release's folder here

Two secured sites of one node each, with different engines, are linked both ways. Each is the home of some atomic keys,
one bucket after a failover, and each has writes that the other still lacks. The archive has their directories and keys,
a position in west's change feed, and a backup and an export of west with its atomic items.
"""

import pathlib
import subprocess
import tarfile
import tempfile

import data_nodes
import two_releases
from harness import wait_until
from make_data import unless_recreated

ARCHIVE = data_nodes.DATA / "sites.tar.xz"


class Site(data_nodes.DataNode):
    """A cluster of one node, whose address the other site's link has stored."""

    def __init__(self, root: pathlib.Path, name: str, engine: str, release: dict[str, str]) -> None:
        self.root, self.key = root, root / f"{name}.key"
        super().__init__(root, name, release, storage__engine=engine, cluster__partitions=8,
                         security__cluster_key=self.key, **two_releases.harness.UNHURRIED)

    def kvcli(self, *words: str, code: int = 0) -> str:
        command = [self.release["kvcli"], "-n", self.settings["listen.client"], "-t", "60s", "--cluster-key", self.key]
        done = subprocess.run([*command, *words], cwd=self.root, capture_output=True, text=True, check=False,
                              timeout=two_releases.harness.PATIENCE)
        assert done.returncode == code, (words, done)
        return done.stdout + done.stderr if code else done.stdout


def west_and_east(root: pathlib.Path, release: dict[str, str]) -> tuple[Site, Site]:
    return Site(root, "ann", "log", release), Site(root, "bob", "sqlite", release)


def link(west: Site, east: Site) -> None:
    for site in west, east:
        subprocess.run([site.release["kvcli"], "security", "init", site.key], check=True)
        site.start("ready:")
        site.kvcli("bucket", "set", "jobs", "--items", "atomic")
    for sink, source, name in (east, west, "west"), (west, east, "east"):
        source.kvcli("user", "add", "peer", "--role", "link", "-o", f"{name}.login")
        sink.kvcli("link", "add", name, source.settings["listen.client"], "--link-login", f"{name}.login")


def fill(west: Site, east: Site) -> None:
    west.kvcli("mput", "kept", "from west", "deleted", "must not come back")
    west.kvcli("atomic", "add", "hits", "17")
    west.kvcli("-b", "jobs", "item", "put", "queue", "first", "job", "--if-absent")
    east.kvcli("link", "promote", "moved")
    east.kvcli("-b", "moved", "atomic", "add", "hits", "5")
    west.kvcli("link", "suspend", "east")
    west.kvcli("link", "promote", "moved", "--force")
    west.kvcli("link", "resume", "east")
    wait_until(lambda: west.kvcli("link", "wait", "--for", "60s"), "the links run again", tolerate=AssertionError)
    west.kvcli("-b", "moved", "atomic", "put", "hits", "6")
    east.kvcli("link", "promote", "eastern")
    east.kvcli("-b", "eastern", "atomic", "add", "hits", "3")
    west.kvcli("link", "wait", "--for", "60s")
    west.kvcli("feed", "add", "search")
    west.kvcli("-b", "", "feed", "read", "--consumer", "search", "--position-file", "position", "--once")
    west.kvcli("backup", "backup")
    west.kvcli("export", "export.jsonl")

    east.stop()
    west.kvcli("put", "pending", "from west")
    west.kvcli("delete", "deleted")
    west.stop()
    east.start("ready:")
    east.kvcli("put", "pending", "from east")
    east.stop()


def main() -> None:
    folder = two_releases.programs.folder_of_programs()
    release = {name: str(folder / name) for name in two_releases.programs.PROGRAMS}
    with data_nodes.addresses(), tempfile.TemporaryDirectory(prefix="starling-sites.") as root:
        sites = west_and_east(pathlib.Path(root), release)
        try:
            link(*sites)
            fill(*sites)
        finally:
            for site in sites:
                site.close()
                site.log.unlink(missing_ok=True)
        with tarfile.open(ARCHIVE, "w:xz", preset=9) as archive:
            archive.add(root, ".", filter=unless_recreated)
    print(ARCHIVE.stat().st_size, "bytes")


if __name__ == "__main__":
    main()

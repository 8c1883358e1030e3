"""The nodes whose directories are kept: their addresses are in their files, so they are the same whenever they run."""

import contextlib
import hashlib
import pathlib
import socket
from collections.abc import Iterator

import two_releases
from harness import wait_until

DATA = two_releases.programs.ROOT / "tests/released" / two_releases.programs.RELEASE
DIRECTORIES = DATA / "data.tar.xz"
MANIFEST = DATA / "data.json"

# The nodes by name. Each has an address of its own.
NAMES = ("ann", "bob", "cid", "dan", "eve", "new")
AWAY = "eve"  # has missed the last writes, the deletes among them
NEWCOMER = "new"  # was about to join when all stopped


class DataNode(two_releases.Node):
    """Has an address of its own on the loopback network, so that its ports are free."""

    def __init__(self, root: str | pathlib.Path, name: str, release: dict[str, str], **settings: object) -> None:
        super().__init__(root, name, release, **settings)
        host = f"127.41.86.{NAMES.index(name) + 1}"
        self.client = (host, 4701)
        self.peer = f"{host}:4702"
        self.settings |= {"listen.client": f"{host}:4701", "listen.peer": self.peer, "cluster.join": "manual"}


@contextlib.contextmanager
def addresses() -> Iterator[None]:
    """They are used by one test at a time, whatever checkout it is of: the one that has this port."""
    with wait_until(lambda: socket.create_server(("127.41.86.1", 4700)), "no other test uses the addresses 127.41.86.*",
                    every=0.5, patience=600, tolerate=OSError):
        yield


def told(value: bytes) -> str:
    """A value as the manifest has it: a long one by its digest."""
    return value.decode() if len(value) < 100 else f"{len(value)} bytes, SHA-256 {hashlib.sha256(value).hexdigest()}"


def hints_owed(nodes: list[DataNode], name: str) -> int:
    """How many writes these nodes keep for the one of that name."""
    owed = 0
    for node in nodes:
        with node.connect() as client:
            owed += sum(peer[b"hints_owed"] for peer in client.call("repair.status")[b"peers"]
                        if peer[b"name"] == name.encode())
    return owed

"""Redis, as a cluster or as one master. Every master has a replica, and all servers sync every write."""

import itertools
import pathlib
import socket
from collections.abc import Sequence
from typing import BinaryIO

from lab.nodes import wait_until
from lab.ports import PORTS
from lab.programs import program
from measure.compare.loads import Load
from measure.compare.stores.store import OtherStore, Server

MASTERS = 3
SLOTS = 16_384


def read_reply(replies: BinaryIO) -> str:
    """Returns a reply's first line or bulk string, and for an array those of its items with spaces between."""
    line = replies.readline().decode().strip()
    if not line or line.startswith("-"):
        raise OSError(line or "the server closed the connection")
    if line.startswith("*"):
        return " ".join(read_reply(replies) for _ in range(int(line[1:])))
    return replies.read(int(line[1:]) + 2)[:-2].decode() if line.startswith("$") else line


class RedisServer(Server):
    def __init__(self, path: str, directory: pathlib.Path, clustered: bool = True):
        port, self.bus = next(PORTS), next(PORTS)
        super().__init__([
            path, "--port", str(port), "--bind", "127.0.0.1", "--cluster-enabled", "yes" if clustered else "no",
            "--cluster-port", str(self.bus), "--appendonly", "yes", "--appendfsync", "always", "--save", "",
        ], directory, port)

    def call(self, *words: object) -> str:
        return self.pipeline(words)[0]

    def pipeline(self, *commands: tuple[object, ...]) -> list[str]:
        """Sends the commands on one connection, and returns their replies."""
        with socket.create_connection(("127.0.0.1", self.port), timeout=10) as connection:
            for words in commands:
                parts = [str(word).encode() for word in words]
                connection.sendall(b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(p), p) for p in parts))
            with connection.makefile("rb") as replies:
                return [read_reply(replies) for _ in commands]

    def write(self, key: str) -> None:
        """Writes without WAIT, because a promoted replica has no replica."""
        self.call("SET", key, "value")


class RedisPair(OtherStore):
    """One master, for redis-benchmark."""

    copies = "2, one synced"

    def __init__(self, directory: pathlib.Path, path: str):
        master, replica = (RedisServer(path, directory / name, clustered=False) for name in ("master", "replica"))
        self.servers = [master, replica]
        self.redis_flags = ["-h", "127.0.0.1", "-p", str(master.port)]
        master.call("CONFIG", "SET", "repl-diskless-sync-delay", 0)
        replica.call("REPLICAOF", "127.0.0.1", master.port)
        wait_until(lambda: "state=online" in master.call("INFO", "replication"), "Redis has its replica")

    def supports(self, load: Load) -> bool:
        return load.is_redis()

    def bench(self, workload: str, load: Load) -> list[str]:
        raise AssertionError(f"only redis-benchmark can load a single master, not '{load.name}'")

    def kill_one(self) -> None:
        self.servers[0].kill()


class Redis(OtherStore):
    """Three masters. A write is answered when it is in both files."""

    servers: Sequence[RedisServer]
    masters: Sequence[RedisServer]
    copies = "2, both synced"
    server_type = RedisServer
    replicas_per_master = 1

    def __init__(self, directory: pathlib.Path, path: str):
        self.servers = [self.server_type(path, directory / f"server{i}")
                        for i in range(MASTERS * (1 + self.replicas_per_master))]
        self.masters, replicas = self.servers[:MASTERS], self.servers[MASTERS:]
        self.redis_flags = ["--cluster", "-h", "127.0.0.1", "-p", str(self.masters[0].port)]
        self.slots = [(i * SLOTS // MASTERS, (i + 1) * SLOTS // MASTERS - 1) for i in range(MASTERS)]
        for epoch, (master, slots) in enumerate(zip(self.masters, self.slots), 1):
            master.call("CLUSTER", "ADDSLOTSRANGE", *slots)
            master.call("CLUSTER", "SET-CONFIG-EPOCH", epoch)
        for server in self.servers[1:]:
            self.servers[0].call("CLUSTER", "MEET", "127.0.0.1", server.port, server.bus)
        wait_until(lambda: all(f"cluster_known_nodes:{len(self.servers)}" in server.call("CLUSTER", "INFO")
                               for server in self.servers), "all servers know each other")
        for master, replica in zip(itertools.cycle(self.masters), replicas):
            replica.call("CLUSTER", "REPLICATE", master.call("CLUSTER", "MYID"))
        wait_until(lambda: all("cluster_state:ok" in server.call("CLUSTER", "INFO") for server in self.servers)
                   and all(master.call("INFO", "replication").count("state=online") == self.replicas_per_master
                           for master in self.masters), "the cluster serves, with its replicas")

    def supports(self, load: Load) -> bool:
        return load.is_plain() or load.is_redis()

    def bench(self, workload: str, load: Load) -> list[str]:
        nodes = ",".join(f"127.0.0.1:{master.port}/{first}-{last}"
                         for master, (first, last) in zip(self.masters, self.slots))
        return [program("otherbench"), "redis", "--nodes", nodes, "--workload", workload]

    def kill_one(self) -> None:
        self.masters[0].kill()

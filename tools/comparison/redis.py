"""Redis Cluster: three masters with a replica each. A write is answered when it is in both files."""

import pathlib
import socket
from typing import NamedTuple

from chaos.ports import PORTS
from chaos.programs import program
from comparison import debian
from comparison.loads import Load
from comparison.store import Server, Store, wait_until

MASTERS = 3
SLOTS = 16_384


class Slots(NamedTuple):
    first: int
    last: int


class RedisServer(Server):
    def __init__(self, path: str, directory: pathlib.Path):
        self.port, self.bus = next(PORTS), next(PORTS)
        super().__init__([
            path, "--port", str(self.port), "--bind", "127.0.0.1", "--cluster-enabled", "yes",
            "--cluster-port", str(self.bus), "--appendonly", "yes", "--appendfsync", "always", "--save", "",
        ], directory, debian.environment(path))
        self.wait_for(self.port)

    def call(self, *words: object) -> str:
        """Returns a reply's first line or bulk string. Raises RuntimeError for an error reply."""
        with socket.create_connection(("127.0.0.1", self.port), timeout=10) as connection:
            parts = [str(word).encode() for word in words]
            connection.sendall(b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(p), p) for p in parts))
            with connection.makefile("rb") as answers:
                line = answers.readline().decode().strip()
                if line.startswith("-"):
                    raise RuntimeError(line)
                return answers.read(int(line[1:])).decode() if line.startswith("$") else line


class Redis(Store):
    title = "Redis Cluster"
    copies = "2, both synced"

    def __init__(self, directory: pathlib.Path, path: str):
        self.servers = [RedisServer(path, directory / f"redis{i}") for i in range(2 * MASTERS)]
        self.masters, replicas = self.servers[:MASTERS], self.servers[MASTERS:]
        self.redis_flags = ["--cluster", "-h", "127.0.0.1", "-p", str(self.masters[0].port)]
        self.slots = [Slots(i * SLOTS // MASTERS, (i + 1) * SLOTS // MASTERS - 1) for i in range(MASTERS)]
        for epoch, (master, slots) in enumerate(zip(self.masters, self.slots), 1):
            master.call("CLUSTER", "ADDSLOTSRANGE", *slots)
            master.call("CLUSTER", "SET-CONFIG-EPOCH", epoch)
        for server in self.servers[1:]:
            self.servers[0].call("CLUSTER", "MEET", "127.0.0.1", server.port, server.bus)
        wait_until(lambda: all(f"cluster_known_nodes:{len(self.servers)}" in server.call("CLUSTER", "INFO")
                               for server in self.servers), "all servers of Redis know each other")
        for master, replica in zip(self.masters, replicas):
            replica.call("CLUSTER", "REPLICATE", master.call("CLUSTER", "MYID"))
        wait_until(lambda: all("cluster_state:ok" in server.call("CLUSTER", "INFO") for server in self.servers)
                   and all("state=online" in master.call("INFO", "replication") for master in self.masters),
                   "Redis Cluster serves, with its replicas")

    def supports(self, load: Load) -> bool:
        return load.is_plain() or load.is_redis()

    def processes(self) -> list[int]:
        return [server.process.pid for server in self.servers if server.process.poll() is None]

    def bench(self, workload: str, load: Load) -> list[str]:
        nodes = ",".join(f"127.0.0.1:{master.port}/{slots.first}-{slots.last}"
                         for master, slots in zip(self.masters, self.slots))
        return [program("otherbench"), "redis", "--nodes", nodes, "--workload", workload]

    def write(self, key: str) -> None:
        """Writes without WAIT, because a promoted replica has no replica."""
        trouble: Exception = OSError()
        for server in self.servers:
            try:
                server.call("SET", key, "value")
                return
            except (OSError, RuntimeError) as error:  # the server is down or does not own the key
                trouble = error
        raise OSError(str(trouble)) from trouble

    def kill_one(self) -> None:
        self.masters[0].kill()

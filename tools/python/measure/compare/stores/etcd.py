"""Three servers of etcd. All writes go through their leader, and are in two logs when they are answered."""

import base64
import json
import pathlib
import urllib.request

from lab.nodes import wait_until
from lab.ports import PORTS
from lab.programs import program
from measure.compare.loads import Load
from measure.compare.stores.store import OtherStore, Server


class EtcdServer(Server):
    def __init__(self, path: str, directory: pathlib.Path, port: int, peer: int, members: str):
        super().__init__([
            path, "--name", directory.name, "--data-dir", "data", "--log-level", "error",
            "--listen-client-urls", f"http://127.0.0.1:{port}",
            "--advertise-client-urls", f"http://127.0.0.1:{port}",
            "--listen-peer-urls", f"http://127.0.0.1:{peer}",
            "--initial-advertise-peer-urls", f"http://127.0.0.1:{peer}",
            "--initial-cluster", members, "--quota-backend-bytes", str(8 << 30),
        ], directory, port)

    def call(self, path: str, **words: str) -> dict[str, object]:
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/v3/{path}", json.dumps(words).encode())
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=1) as answer:
            return dict(json.load(answer))

    def write(self, key: str) -> None:
        self.call("kv/put", key=base64.b64encode(key.encode()).decode(), value="dmFsdWU=")

    def leads(self) -> bool:
        status = self.call("maintenance/status")
        header = status["header"]
        return isinstance(header, dict) and status.get("leader") == header["member_id"]


class Etcd(OtherStore):
    servers: list[EtcdServer]
    copies = "3, at least 2 synced"
    value_bytes_max = 16 << 10  # otherbench's limit

    def __init__(self, directory: pathlib.Path, path: str):
        ports = [(f"etcd{i}", next(PORTS), next(PORTS)) for i in range(3)]
        members = ",".join(f"{name}=http://127.0.0.1:{peer}" for name, _, peer in ports)
        self.servers = [EtcdServer(path, directory / name, port, peer, members) for name, port, peer in ports]
        wait_until(lambda: any(server.leads() for server in self.servers), "etcd has a leader")

    def supports(self, load: Load) -> bool:
        return load.is_plain() or load.workload in ("atomic-cas", "e")

    def bench(self, workload: str, load: Load) -> list[str]:
        nodes = ",".join(f"127.0.0.1:{server.port}" for server in self.servers)
        return [program("otherbench"), "etcd", "--nodes", nodes, "--workload", workload]

    def kill_one(self) -> None:
        """Kills the leader."""
        next(server for server in self.servers if server.leads()).kill()

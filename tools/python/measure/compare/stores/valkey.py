"""Valkey Cluster with Starling's durability: three copies, of which two are synced before a write is done."""

import pathlib
import shutil
from collections.abc import Sequence

from lab.nodes import wait_until
from measure.compare.loads import Load
from measure.compare.stores import debian
from measure.compare.stores.redis import Redis, RedisServer

PREFIX = debian.FOLDER / "valkey"  # where tools/setup installs it


def find_server() -> str | None:
    return shutil.which("valkey-server", path=PREFIX / "bin") or shutil.which("valkey-server")


class ValkeyServer(RedisServer):
    def call_synced(self, *words: object, replicas: int) -> None:
        """Runs a command. Raises OSError unless this server and so many replicas sync it."""
        # WAITAOF alone would ask the replicas before they sync, and then wait up to a second for their next report.
        reply = self.pipeline(words, ("WAIT", replicas, 1000), ("WAITAOF", 1, replicas, 1000))[-1]
        local, remote = map(int, reply.replace(":", "").split())
        if local < 1 or remote < replicas:
            raise OSError(f"WAITAOF 1 {replicas} answered {local} {remote}")

    def write(self, key: str) -> None:
        self.call_synced("SET", key, "value", replicas=1)


class Valkey(Redis):
    """Three masters with two replicas each."""

    masters: Sequence[ValkeyServer]
    copies = "3, at least 2 synced"
    server_type = ValkeyServer
    replicas_per_master = 2

    def __init__(self, directory: pathlib.Path, path: str):
        super().__init__(directory, path)
        wait_until(self.syncs_all_copies, "all replicas of Valkey sync their log")

    def syncs_all_copies(self) -> bool:
        """Raises OSError while a new replica still rewrites its log. FLUSHALL is a write that needs no key."""
        for master in self.masters:
            master.call_synced("FLUSHALL", replicas=self.replicas_per_master)
        return True

    def supports(self, load: Load) -> bool:
        return load.is_plain()  # redis-benchmark sends no WAITAOF

    def bench(self, workload: str, load: Load) -> list[str]:
        return [*super().bench(workload, load), "--waitaof"]

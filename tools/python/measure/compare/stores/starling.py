"""Three nodes of Starling: N = 3, R = W = 2."""

import pathlib

from lab.cluster import Cluster
from lab.nodes import KVNODE
from lab.ports import PORTS
from measure.compare.loads import VALUE_BYTES, VALUES, Load
from measure.compare.stores.store import Store
from measure.load import KVBENCH


def bucket_of(load: Load) -> str:
    """Returns the load's bucket. Each value size has its own keys, and so has each kind of write."""
    if load.bucket:
        return load.bucket
    if load.flags:
        return load.flags[0].lstrip("-")
    return "" if load.value_bytes == VALUE_BYTES else f"values-{load.value_bytes}"


class Starling(Store):
    copies = "3, at least 2 synced"

    def __init__(self, directory: pathlib.Path, keys: int, atomic: bool, secured: bool, **settings: str):
        """If `atomic`, it runs every load, has a Redis port at its first node, and writes atomic keys in an outage."""
        self.atomic = atomic
        self.threads = {pathlib.Path(settings.get("program", KVNODE)).name: "loop", "disk": "disk",
                        "checkpoint": "checkpoint"}
        self.cluster = Cluster(directory, keys, secured=secured, buckets={"", *map(bucket_of, VALUES)}, **settings)
        if atomic:
            first, port = self.cluster.members[0], next(PORTS)
            first.stop()
            first.settings["listen.redis"] = f"127.0.0.1:{port}"
            first.start("ready:")
            self.redis_flags = ["-h", "127.0.0.1", "-p", str(port)]
            self.cluster.call("cluster.finish_upgrade")

    def supports(self, load: Load) -> bool:
        return self.atomic or load.is_plain()

    def processes(self) -> list[int]:
        return self.cluster.processes()

    def bench(self, workload: str, load: Load) -> list[str]:
        nodes = self.cluster.addresses().split(",")[0] if load.one_node else self.cluster.addresses()
        words = [KVBENCH, "--nodes", nodes, "--workload", workload, "--json", *load.flags, *self.cluster.user_flags()]
        if bucket := bucket_of(load):
            words += ["--bucket", bucket]
        if load.collections:
            words += ["--collections", str(load.collections)]
        return words if load.paced_by else [*words, "--closed"]

    def write(self, key: str) -> None:
        with self.cluster.connect_as_user(timeout=1) as client:
            if self.atomic:
                client.call("atomic.put", key, "value")
            else:
                client.put(key, "value", context=client.get(key)[b"context"])

    def kill_one(self) -> None:
        self.cluster.members[0].kill()

"""Three nodes of Starling: N = 3, R = W = 2."""

import pathlib

from chaos.cluster import Cluster
from chaos.load import KVBENCH
from chaos.nodes import KVNODE, RpcError
from comparison.loads import VALUE_BYTES, VALUES, Load
from comparison.store import Store


def bucket_of(load: Load) -> str:
    """Returns the load's bucket. Each value size has its own keys."""
    return "" if load.value_bytes == VALUE_BYTES else f"values-{load.value_bytes}"


class Starling(Store):
    copies = "3, at least 2 synced"

    def __init__(self, title: str, directory: pathlib.Path, keys: int, secured: bool = False, **settings: str):
        self.title = title
        self.threads = {pathlib.Path(settings.get("program", KVNODE)).name: "loop", "disk": "disk",
                        "checkpoint": "checkpoint"}
        self.cluster = Cluster(directory, keys, secured=secured, buckets={"", *map(bucket_of, VALUES)}, **settings)

    def processes(self) -> list[int]:
        return [node.process.pid for node in self.cluster.members if node.runs()]

    def bench(self, workload: str, load: Load) -> list[str]:
        words = [KVBENCH, "--nodes", self.cluster.addresses(), "--workload", workload, "--json",
                 *self.cluster.user_flags()]
        if bucket := bucket_of(load):
            words += ["--bucket", bucket]
        return words if load.paced_by else [*words, "--closed"]

    def write(self, key: str) -> None:
        try:
            with self.cluster.connect_as_user(timeout=1) as client:
                client.put(key, "value", context=client.get(key)[b"context"])
        except RpcError as error:
            raise OSError(str(error)) from error

    def kill_one(self) -> None:
        self.cluster.members[0].kill()

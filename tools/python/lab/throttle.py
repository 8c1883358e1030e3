"""A secured cluster whose disks, processors or links are slow for as long as a file exists. throttle.c slows them."""

import pathlib
import shutil
from collections.abc import Sequence

from lab.cluster import Cluster
from lab.nodes import Node
from lab.ports import PORTS
from lab.programs import execute

LIMITS = {"disk": {"THROTTLE_DISK": "2000000", "THROTTLE_READS": "300"}, "cpu": {"THROTTLE_CPU": "100"},
          "link": {"THROTTLE_LINK": "700000"}}


class ThrottledCluster(Cluster):
    def __init__(self, directory: pathlib.Path, limit: str, buckets: Sequence[str], settings: dict[str, str]):
        if not shutil.which("cc"):
            raise ValueError("overload needs a C compiler; on Debian, 'apt install gcc libc6-dev' brings one")
        library, self.switch = directory / "throttle.so", directory / "throttle"
        execute("cc", "-shared", "-fPIC", "-o", library, pathlib.Path(__file__).with_suffix(".c"), "-ldl")
        self.environment = LIMITS[limit] | {"LD_PRELOAD": str(library), "THROTTLE": str(self.switch)}
        settings = {"gossip.profile": "lan", "storage.cache": "1MiB"} | settings
        super().__init__(directory, 0, secured=True, buckets=buckets, **settings)  # type: ignore[arg-type]

    def node(self, **settings: object) -> Node:
        node: Node = super().node(listen__redis=f"127.0.0.1:{next(PORTS)}", listen__http=f"127.0.0.1:{next(PORTS)}",
                                  **settings)
        variables = self.environment | {"THROTTLE_PEER_PORT": node.peer.rpartition(":")[2]}
        node.wrapper = ["env", *(f"{name}={value}" for name, value in variables.items())]
        return node

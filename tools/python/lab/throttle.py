"""A cluster whose disks, processors or links are slow for as long as a file exists. throttle.c slows them."""

import pathlib
import shutil

from lab.cluster import Cluster
from lab.nodes import Node
from lab.programs import execute

LIMITS = {"disk": {"THROTTLE_DISK": "2000000"}, "cpu": {"THROTTLE_CPU": "100"}, "link": {"THROTTLE_LINK": "700000"}}


class ThrottledCluster(Cluster):
    def __init__(self, directory: pathlib.Path, limit: str, settings: dict[str, str]):
        if not shutil.which("cc"):
            raise ValueError("overload needs a C compiler; on Debian, 'apt install gcc libc6-dev' brings one")
        library, self.switch = directory / "throttle.so", directory / "throttle"
        execute("cc", "-shared", "-fPIC", "-o", library, pathlib.Path(__file__).with_suffix(".c"), "-ldl")
        self.environment = LIMITS[limit] | {"LD_PRELOAD": str(library), "THROTTLE": str(self.switch)}
        super().__init__(directory, 0, **({"gossip.profile": "lan"} | settings))  # type: ignore[arg-type]
        self.switch.touch()

    def node(self, **settings: object) -> Node:
        node: Node = super().node(**settings)
        variables = self.environment | {"THROTTLE_PEER_PORT": node.peer.rpartition(":")[2]}
        node.wrapper = ["env", *(f"{name}={value}" for name, value in variables.items())]
        return node

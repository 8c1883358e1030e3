"""The requests from which tools/optimise takes its profile.

Each load has a fixed number of operations, so that its weight in the profile does not depend on the machine's speed.
"""

import contextlib
import pathlib

from lab.nodes import Node
from measure.load import run_bench
from measure.pipelines import Pipelines, RedisPorts

KEYS = 20_000
DEEP = ("--connections", "12", "--pipeline", "16")
ITEMS = ("--collections", "10")
# kvbench's workload, its operations per key, and further flags. Without DEEP, 64 connections send one request each.
LOADS = (
    ("load", 1, DEEP), ("put", 2, DEEP), ("put", 1, ()), ("get", 4, DEEP), ("get", 2, ()), ("a", 1, ()),
    ("atomic-load", 1, DEEP), ("atomic-put", 1, ()), ("atomic-get", 2, DEEP), ("atomic-get", 1, ()),
    ("atomic-cas", 0.5, ()), ("atomic-add", 0.5, ()),
    ("load", 1, ITEMS + DEEP), ("last", 0.5, ITEMS), ("e", 0.2, ITEMS),
)
REDIS_COMMANDS = ("SET string-{key} {value}", "GET string-{key}", "SET string-{key} {value} EX 3600",
                  "GET string-{key}", "INCR counter-{key}", "HSET hash-{key} field {value}", "HGET hash-{key} field")
REDIS_CONNECTIONS = 24


def send_redis_commands(node: Node, keys: int, depth: int) -> None:
    burst = REDIS_CONNECTIONS * depth
    with contextlib.closing(Pipelines(node, REDIS_CONNECTIONS)) as pipelines:
        for first in range(0, keys, burst):
            for command in REDIS_COMMANDS:
                pipelines.send([command.format(key=key, value="v" * 100).encode().split()
                                for key in range(first, first + burst)])
                pipelines.receive()


def train(directory: pathlib.Path, keys: int = KEYS) -> None:
    """Runs all loads and a join. Then stops the nodes, which makes an instrumented build write its profile."""
    with contextlib.closing(RedisPorts(directory, keys, quorum__timeout="30s", gossip__profile="lan")) as cluster:
        for workload, share, flags in LOADS:
            run_bench(cluster, keys, workload, "--operations", round(share * keys), "--timeout", "30s", *flags)
        per_key, ordered, _ = cluster.members
        for node, depth in ((per_key, 8), (ordered, 8), (ordered, 1)):
            send_redis_commands(node, keys // 4, depth)
        cluster.join()
        cluster.wait_until_settled()
        for node in cluster.members:
            if (status := node.stop()) != 0:
                raise AssertionError(f"{node.name} ended with {status}: {node.log_text()}")

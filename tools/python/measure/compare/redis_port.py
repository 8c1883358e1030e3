"""Measures the Redis port against one redis-server with a replica, which is what most applications migrate from."""

import argparse
import pathlib

from lab.nodes import KVNODE
from lab.programs import has_flag
from measure.compare import redis_benchmark
from measure.compare.loads import Load
from measure.compare.report import Results, say
from measure.compare.stores import debian
from measure.compare.stores.redis import RedisPair
from measure.compare.stores.starling import Starling
from measure.tables import markdown, number, ratio

BLOCKS = ("redis-port",)
LOADS = [Load(command.upper(), f"redis-{command}", connections, pipeline)
         for command, connections, pipeline in [("set", 50, 1), ("get", 50, 1), ("incr", 50, 1), ("set", 50, 16),
                                                ("get", 50, 16), ("set", 1, 100), ("get", 1, 100)]]


def measure(arguments: argparse.Namespace, directory: pathlib.Path) -> dict[str, str]:
    """Returns the block of the manual by its name."""
    keys = arguments.keys
    settings = {"redis.pipeline": "per_key"} if has_flag(KVNODE, "redis.pipeline") else {}
    ours, theirs = Results(), Results()
    stores = {RedisPair(directory, debian.program("redis-server", "redis-server")): theirs,
              Starling(directory, keys, True, False, **settings): ours}
    for store in stores:
        for workload in ("redis-set", "redis-incr"):
            redis_benchmark.run(store, Load("fill", workload, 50, 16), keys, max(4 * keys, 4000))
    rows = []
    for load in LOADS:
        least = 10 * load.connections * load.pipeline
        rates = {store: redis_benchmark.run(store, load, keys, 2 * least).rate for store in stores}
        for _ in range(arguments.rounds):
            for store, results in stores.items():
                figures = redis_benchmark.run(store, load, keys, max(round(rates[store] * arguments.time), least))
                results.loads.setdefault(load, []).append(figures)
                rates[store] = figures.rate
        rate, baseline = ours.median(load, "rate"), theirs.median(load, "rate")
        rows.append([load.name, str(load.connections), str(load.pipeline), number(rate), number(baseline),
                     number(ratio(rate, baseline), "×")])
        say(f"{load.name}, {load.connections} × {load.pipeline}: {rows[-1][-1]}")
    table = markdown(["", "Connections", "Pipeline", "Starling, per s", "Redis, per s", "Ratio"], rows)
    return {BLOCKS[0]: table + "".join(f'\n\nThe nodes have `{name} = "{value}"`.' for name, value in settings.items())}

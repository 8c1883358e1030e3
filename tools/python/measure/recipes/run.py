"""Runs one measuring recipe of kvchaos, in the directory of its sandbox."""

import argparse
import contextlib
import sys
from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from lab.cluster import Cluster
from measure.load import load_keys
from measure.recipes import capacity, collection, expiry, large, link, scenarios, under_load


class Recipe(NamedTuple):
    measure: Callable[[Cluster, argparse.Namespace], int | None]  # prints its figures, and may return an exit status
    preloads: bool = True  # --keys are written first


RECIPES = {
    "storm": Recipe(partial(under_load.latencies, scenarios.storm)),
    "kills": Recipe(partial(under_load.latencies, scenarios.kills)),
    "uploads": Recipe(partial(under_load.latencies, scenarios.uploads)),
    "changes": Recipe(under_load.changes),
    "outage": Recipe(under_load.outage),
    "backup": Recipe(under_load.backup),
    "peak": Recipe(under_load.peak),
    "transfer": Recipe(scenarios.transfer),
    "deletes": Recipe(scenarios.deletes),
    "upload": Recipe(large.alone),
    "costs": Recipe(capacity.costs),
    "expiry": Recipe(expiry.run, preloads=False),
    "atomic-expiry": Recipe(expiry.run, preloads=False),
    "collection": Recipe(collection.run, preloads=False),
}


def run(arguments: argparse.Namespace) -> int:
    """Runs the recipe and returns the exit status."""
    if arguments.recipe == "overload":  # it has a throttled cluster, and only it needs the client library
        from measure.recipes import overload

        return overload.run(arguments)
    if arguments.recipe == "link":  # it has two clusters
        return link.run(arguments)
    recipe = RECIPES[arguments.recipe]
    settings = scenarios.SETTINGS.get(arguments.recipe, {}) | dict(arguments.node)
    try:
        cluster = Cluster(arguments.inside, arguments.keys, secured=arguments.secured, **settings)
        with contextlib.closing(cluster):
            if recipe.preloads:
                load_keys(cluster, arguments.keys, arguments.bytes)
            return recipe.measure(cluster, arguments) or 0
    except AssertionError as failure:
        print(f"kvchaos: {failure}", file=sys.stderr)
        return 1

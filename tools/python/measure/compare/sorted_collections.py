"""Measures sorted collections against etcd's range reads and against plain keys."""

import argparse
import pathlib
import statistics
from typing import NamedTuple

from lab.counters import Device
from lab.programs import program
from measure.compare.loads import Load
from measure.compare.report import Results, say
from measure.compare.stores import debian
from measure.compare.stores.etcd import Etcd
from measure.compare.stores.starling import Starling
from measure.compare.stores.store import Store
from measure.compare.turn import fill, measure as measure_load, wait_for_rest
from measure.tables import markdown, number

BLOCKS = ("collections",)
ENDLESS = 10 ** 11  # more new keys than a turn can write


class Row(NamedTuple):
    load: Load
    baseline: Load


def rows_of(keys: int) -> list[Row]:
    """Returns the comparisons. The largest collection has `keys` items; loads with the same bucket share their data."""
    some, few = keys // 20, max(keys // 1000, 20)
    ranges = Load(f"workload E, {some:,} items", "e", keys_max=some, collections=1, bucket="e")
    last, last_of_few = (Load(f"last 20 of {count:,} items", "last", keys_max=count, collections=1, bucket=bucket)
                         for count, bucket in [(keys, "large"), (few, "small")])
    get = Load(f"get, {some:,} plain keys", "get", keys_max=some, bucket="plain")
    new_key = Load("put of a new plain key", "load", bucket="new-a")
    return [
        Row(ranges, ranges._replace(name="etcd")),
        Row(last, get),
        Row(last, last_of_few),
        Row(Load("put of a new item, 1 collection", "load", collections=1, bucket="new-b"), new_key),
        Row(Load(f"put of a new item, {few:,} collections", "load", collections=few, bucket="new-c"), new_key),
        Row(Load(f"update, {some:,} items in 50 collections", keys_max=some, collections=50, bucket="items"),
            get._replace(name=f"update, {some:,} plain keys", workload="put")),
    ]


def run_turns(stores: dict[Load, Store], arguments: argparse.Namespace, device: Device) -> Results:
    """Writes the loads' keys, and runs each load once per round. A failed request or a wrong reply ends the run."""
    for (store, _), load in {(store, load.bucket): load for load, store in stores.items() if load.keys_max}.items():
        say(f"writing the keys for: {load.name}")
        fill(store, "load", load, ENDLESS, 64)
    results = Results()
    for turn in range(arguments.rounds):
        for load, store in stores.items():
            fresh = load if load.keys_max else load._replace(bucket=f"{load.bucket}{turn}")
            background = wait_for_rest(device, arguments.time)
            figures = measure_load(store, fresh, ENDLESS, arguments.time, device, background, {})
            if figures.warnings:
                raise AssertionError(f"{load.name}: {' '.join(figures.warnings)}")
            results.loads.setdefault(load, []).append(figures)
            say(f"{load.name}: {figures.cpu:.1f} µs, {figures.rate:,.0f}/s, p99 {figures.p99:.1f} ms")
    return results


def table_of(rows: list[Row], results: Results) -> str:
    """Returns the table. Ratios are taken within a round, because the machine's speed changes between rounds."""
    def cells(load: Load) -> list[str]:
        return [load.name, number(results.median(load, "cpu")), number(results.median(load, "rate"))]

    def cpu_ratio(row: Row) -> float:
        turns = zip(results.loads[row.load], results.loads[row.baseline])
        return statistics.median(ours.cpu / baseline.cpu for ours, baseline in turns)

    return markdown(["Load", "CPU, µs", "Per s", "Baseline", "CPU, µs", "Per s", "CPU ratio"],
                    ([*cells(row.load), *cells(row.baseline), number(cpu_ratio(row), "×")] for row in rows))


def measure(arguments: argparse.Namespace, directory: pathlib.Path) -> dict[str, str]:
    """Returns the block of the manual by its name."""
    program("otherbench")
    etcd = Etcd(directory, debian.program("etcd", "etcd-server"))
    starling = Starling(directory, arguments.keys, True, False, **{"storage.engine": "log"})
    rows = rows_of(arguments.keys)
    stores = {load: etcd if load.name == "etcd" else starling for row in rows for load in row}
    version = etcd.servers[0].call("maintenance/status")["version"]
    table = table_of(rows, run_turns(stores, arguments, Device(directory)))
    return {BLOCKS[0]: f"{table}\n\nThe version of etcd is {version}."}

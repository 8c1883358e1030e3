"""Runs one measuring recipe and prints its report."""

import argparse
import contextlib
import sys
import time

from chaos import capacity, collection, disaster, expiry, large, recipes
from chaos.cluster import Cluster
from chaos.load import Bench, Writers, load_keys
from chaos.speedometer import Speedometer
from chaos.traffic import Traffic, row_bytes

PARTITIONS = 256  # the nodes' default
USUAL_RATE = 1000
WITHOUT_LOAD = {"transfer": recipes.transfer, "deletes": recipes.deletes, "upload": large.alone,
                "costs": capacity.costs}


def row(load: Bench, name: str, phases: list[str]) -> None:
    """Prints a phase's latencies and their ratio to the quiet phases."""
    cells = []
    for kind in ("reads", "writes"):
        times, quiet = load.times(kind, phases), load.times(kind, [recipes.QUIET])
        p99 = times.percentile(0.99)
        cells += [f"{times.percentile(0.5):.1f}", f"{p99:.1f}", f"{p99 / (quiet.percentile(0.99) or 1):.2f}"]
    print(f"| {name} | {load.length(phases):.0f} s | {' | '.join(cells)} | {load.stolen(phases):.1%} |")


def report(load: Bench, writers: Writers) -> None:
    names = list(dict.fromkeys(name for name, _, _ in load.phases))
    print("| | took | reads p50 | p99, ms | × quiet | writes p50 | p99, ms | × quiet | CPU stolen |")
    print("|---|---|---|---|---|---|---|---|---|")
    for name in names:
        row(load, name, [name])
    row(load, "all but quiet", [name for name in names if name != recipes.QUIET])
    bench = load.report
    print(f"\nkvbench, which tries nothing again: {bench['done']} of {bench['offered']} done, "
          f"{sum(bench['errors'].values())} failed {bench['errors'] or ''}, {bench['stale_reads']} stale reads")
    print(f"writers, which do: {writers.done} done, {writers.failed} tried again, {len(writers.lost)} lost")


def report_speed(speedometer: Speedometer, begun: float, load: Bench) -> None:
    """Prints the machine's speed per phase. At 70 % speed, a 70 % load saturates it."""
    speedometer.close()
    phases = [("before the load", begun, load.phases[0][1]), *load.phases]
    print("the speed of this machine, as a share of its fastest second:")
    for name, first, last in phases:
        print(f"  {name}: {speedometer.between(first, last)}")


def report_traffic(traffic: Traffic, cluster: Cluster) -> None:
    """Prints the traffic, given that each of three members stores everything."""
    megabyte = 1_000_000
    least = cluster.moves_least * row_bytes(cluster.members[0]) / PARTITIONS / megabyte
    moved = traffic.sent.total() / megabyte
    print(f"handed over: {moved:.0f} MB of rows; the least that these changes take is {least:.0f} MB: "
          f"{moved / least:.2f}")


def report_healing(load: Bench, cluster: Cluster, missed: int) -> None:
    node = cluster.members[-1]
    node.stop()
    rows, seconds = recipes.copy_rows(node)
    print(f"healed: {missed} missed writes in {load.length([recipes.HEALING]):.1f} s, under load; "
          f"SQLite copies as many rows in {seconds * missed / rows:.1f} s")


def run_under_load(arguments: argparse.Namespace, cluster: Cluster) -> int:
    traffic = Traffic(cluster) if arguments.recipe == "changes" else None
    peak = arguments.recipe == "peak"
    begun, speedometer = time.monotonic(), Speedometer() if peak else None
    rate = arguments.rate
    if rate is None:
        rate = capacity.high_rate(cluster, arguments) if peak else USUAL_RATE
    writers = Writers(cluster)
    load = Bench(cluster, arguments.keys, rate, *(capacity.MANY_CLIENTS if peak else ()))
    getattr(recipes, arguments.recipe)(cluster, load, arguments)
    load.end()
    writers.end()
    if traffic:
        traffic.close()
    print("kvchaos: do all replicas hold the same?", file=sys.stderr, flush=True)
    cluster.wait_until_alike()
    report(load, writers)
    if speedometer:
        report_speed(speedometer, begun, load)
        capacity.tell_share(cluster, arguments, rate)
    if traffic:
        report_traffic(traffic, cluster)
    if arguments.recipe == "outage":
        report_healing(load, cluster, arguments.missed)
    if arguments.recipe == "backup":
        disaster.lose_and_restore(cluster)
    for lost in writers.lost:
        print(f"kvchaos: {lost}", file=sys.stderr)
    return 1 if writers.lost or load.report["stale_reads"] else 0


def run(arguments: argparse.Namespace) -> int:
    """Runs the recipe and returns the exit status."""
    settings = recipes.SETTINGS.get(arguments.recipe, {}) | dict(arguments.node)
    try:
        cluster = Cluster(arguments.inside, arguments.keys, secured=arguments.secured, **settings)
        with contextlib.closing(cluster):
            if arguments.recipe in expiry.WORKLOADS:
                return expiry.run(cluster, arguments)
            if arguments.recipe == "collection":
                return collection.run(cluster, arguments)
            load_keys(cluster, arguments.keys, arguments.bytes)
            if arguments.recipe not in WITHOUT_LOAD:
                return run_under_load(arguments, cluster)
            WITHOUT_LOAD[arguments.recipe](cluster, arguments)
            return 0
    except AssertionError as failure:
        print(f"kvchaos: {failure}", file=sys.stderr)
        return 1

"""Plays a scenario while clients keep working, and reports what they noticed. Each recipe returns its exit status."""

import argparse
import contextlib
import sys
import time
from collections.abc import Callable

from lab.cluster import Cluster
from measure import tables
from measure.load import Bench, Writers
from measure.recipes import capacity, disaster, scenarios
from measure.recipes.speedometer import Speedometer
from measure.recipes.traffic import Traffic, row_bytes

PARTITIONS = 256  # the nodes' default
USUAL_RATE = 1000
MEGABYTE = 1_000_000
COLUMNS = ("took", "reads p50", "p99, ms", "× quiet", "writes p50", "p99, ms", "× quiet", "CPU stolen")

Scenario = Callable[[Cluster, Bench, argparse.Namespace], None]


class Run:
    """The constructor plays the scenario to its end. `flags` are for kvbench."""

    def __init__(self, scenario: Scenario, cluster: Cluster, plan: argparse.Namespace, *flags: object):
        self.cluster = cluster
        self.writers = Writers(cluster)
        self.load = Bench(cluster, plan.keys, USUAL_RATE if plan.rate is None else plan.rate, *flags)
        scenario(cluster, self.load, plan)
        self.load.end()
        self.writers.end()

    def row(self, name: str, phases: list[str]) -> str:
        """Formats the phases' latencies and their ratio to the quiet phases."""
        cells = []
        for kind in ("reads", "writes"):
            times, quiet = self.load.times(kind, phases), self.load.times(kind, [scenarios.QUIET])
            p99 = times.percentile(0.99)
            cells += [f"{times.percentile(0.5):.1f}", f"{p99:.1f}", f"{p99 / (quiet.percentile(0.99) or 1):.2f}"]
        return tables.row(name, f"{self.load.length(phases):.0f} s", *cells, f"{self.load.stolen(phases):.1%}")

    def report(self) -> None:
        """Prints the figures once the replicas have converged. Raises AssertionError if they do not."""
        print("kvchaos: do all replicas hold the same?", file=sys.stderr, flush=True)
        self.cluster.wait_until_alike()
        names = list(dict.fromkeys(name for name, _, _ in self.load.phases))
        print(tables.heading("", *COLUMNS).replace("|  |", "| |"))
        for name in names:
            print(self.row(name, [name]))
        print(self.row("all but quiet", [name for name in names if name != scenarios.QUIET]))
        bench, writers = self.load.report, self.writers
        print(f"\nkvbench, which tries nothing again: {bench['done']} of {bench['offered']} done, "
              f"{sum(bench['errors'].values())} failed {bench['errors'] or ''}, {bench['stale_reads']} stale reads")
        print(f"writers, which do: {writers.done} done, {writers.failed} tried again, {len(writers.lost)} lost")

    def verdict(self) -> int:
        """Returns the exit status. Requests may fail, but no acknowledged write may be lost and no read be stale."""
        for lost in self.writers.lost:
            print(f"kvchaos: {lost}", file=sys.stderr)
        return 1 if self.writers.lost or self.load.report["stale_reads"] else 0


def latencies(scenario: Scenario, cluster: Cluster, plan: argparse.Namespace) -> int:
    run = Run(scenario, cluster, plan)
    run.report()
    return run.verdict()


def changes(cluster: Cluster, plan: argparse.Namespace) -> int:
    """Also prints the traffic, given that each of three members stores everything."""
    with contextlib.closing(Traffic(cluster)) as traffic:  # ends before the report, whose repair may pull rows too
        run = Run(scenarios.changes, cluster, plan)
    run.report()
    least = cluster.moves_least * row_bytes(cluster.members[0]) / PARTITIONS / MEGABYTE
    moved = traffic.sent.total() / MEGABYTE
    print(f"handed over: {moved:.0f} MB of rows; the least that these changes take is {least:.0f} MB: "
          f"{moved / least:.2f}")
    return run.verdict()


def outage(cluster: Cluster, plan: argparse.Namespace) -> int:
    """Also compares the healing with a copy by SQLite."""
    run = Run(scenarios.outage, cluster, plan)
    run.report()
    node = cluster.members[-1]
    node.stop()
    rows, seconds = scenarios.copy_rows(node)
    print(f"healed: {plan.missed} missed writes in {run.load.length([scenarios.HEALING]):.1f} s, under load; "
          f"SQLite copies as many rows in {seconds * plan.missed / rows:.1f} s")
    return run.verdict()


def backup(cluster: Cluster, plan: argparse.Namespace) -> int:
    """Also destroys the cluster, and restores it."""
    run = Run(scenarios.backup, cluster, plan)
    run.report()
    disaster.lose_and_restore(cluster)
    return run.verdict()


def peak(cluster: Cluster, plan: argparse.Namespace) -> int:
    """Also prints the machine's speed per phase. At 70 % speed, a 70 % load saturates it."""
    begun = time.monotonic()
    with contextlib.closing(Speedometer()) as speedometer:
        if plan.rate is None:
            plan.rate = capacity.high_rate(cluster, plan)
        run = Run(scenarios.peak, cluster, plan, *capacity.MANY_CLIENTS)
        run.report()
    print("the speed of this machine, as a share of its fastest second:")
    for name, first, last in [("before the load", begun, run.load.phases[0][1]), *run.load.phases]:
        print(f"  {name}: {speedometer.between(first, last)}")
    capacity.tell_share(cluster, plan, plan.rate)
    return run.verdict()

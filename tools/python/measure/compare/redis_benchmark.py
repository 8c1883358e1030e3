"""Runs a load with redis-benchmark, which takes a number of requests instead of a duration."""

import csv
import subprocess

from measure import meters
from measure.compare.loads import Load
from measure.compare.stores import debian
from measure.compare.stores.store import Store
from measure.compare.turn import Figures

WARM_UP = 10  # requests per key; the keys are random, and SET must reach nearly all of them


def path() -> str:
    return debian.program("redis-benchmark", "redis-tools")


def run(store: Store, load: Load, keys: int, requests: int) -> Figures:
    words = [path(), *store.redis_flags, "-t", load.workload.removeprefix("redis-"), "-n", str(requests),
             "-r", str(load.keys(keys)), "-c", str(load.connections), "-d", str(load.value_bytes),
             "-P", str(load.pipeline), "--csv"]
    meter = meters.cpu_seconds(store)
    done = subprocess.run(words, capture_output=True, text=True, check=False, env=debian.environment(path()))
    cpu = meter.total()
    rows = list(csv.DictReader(line for line in done.stdout.splitlines() if line.startswith('"')))
    if done.returncode != 0 or not rows:
        raise AssertionError(f"{load.name}: {done.stdout} {done.stderr}")
    rate, p50, p99 = (float(rows[0][column]) for column in ("rps", "p50_latency_ms", "p99_latency_ms"))
    return Figures(cpu * 1e6 / requests, rate, p50, p99, None, None, None, {})


def measure(store: Store, load: Load, keys: int, seconds: float, rates: dict[str, float]) -> Figures:
    """Measures for about `seconds`, judging by the load's earlier rate in `rates`, or else by a warm-up."""
    rate = rates.get(load.name) or run(store, load, keys, WARM_UP * load.keys(keys)).rate
    return run(store, load, keys, max(round(rate * seconds), load.connections))

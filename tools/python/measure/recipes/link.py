"""Measures a link between two distant sites: catching up, the delay of a write, its bytes and its CPU."""

import argparse
import concurrent.futures
import functools
import json
import os
import time
from typing import NamedTuple

from lab.nodes import wait_until
from lab.sites import ROUND_TRIP_MS, TwoSites, two_sites
from measure import tables
from measure.load import Times, bench, load_keys
from measure.meters import cpu_seconds

MEGABITS = 20
PROBERS = 4


class Costs(NamedTuple):
    """Of one write at west."""

    west_cpu_us: float
    east_cpu_us: float
    west_bytes: float
    east_bytes: float


def write(sites: TwoSites, arguments: argparse.Namespace) -> Costs:
    """Writes at west at a steady rate, for a third of the run's time."""
    cpu, sent = [cpu_seconds(site) for site in sites], [site.sent_bytes() for site in sites]
    with bench(sites.west, arguments.keys, "--workload", "put", "--replace", "--value-size", arguments.bytes,
               "--rate", arguments.rate or 1000, "--time", f"{arguments.time / 3:.0f}s") as running:
        writes = json.loads(running.communicate()[0])["done"]
    return Costs(*(1e6 * meter.total() / writes for meter in cpu),
                 *((site.sent_bytes() - before) / writes for site, before in zip(sites, sent)))


def probe(sites: TwoSites, number: int, load: concurrent.futures.Future[Costs]) -> Times:
    """Times new keys from their acknowledgement at west until a read at east finds them, as long as the load runs."""
    times = Times()
    with sites.west.members[number % 3].connect() as writer, sites.east.members[number % 3].connect() as reader:
        while not load.done():
            key = os.urandom(8).hex()
            writer.put(key, "probe")
            written = time.monotonic()
            wait_until(functools.partial(reader.value, key), "a write has crossed", every=0.01)
            times[round(1e6 * (time.monotonic() - written))] += 1
            time.sleep(os.urandom(1)[0] / 1000)  # or each write would come at the same point of the link's cycle
    return times


def measure_catching_up(sites: TwoSites, arguments: argparse.Namespace) -> None:
    sites.east.link_from(sites.west)
    began, before = time.monotonic(), sites.west.sent_bytes()
    data = arguments.keys * arguments.bytes
    sites.east.patience += data / 100_000
    sites.east.wait()
    seconds, sent = time.monotonic() - began, sites.west.sent_bytes() - before
    capacity = seconds * MEGABITS * 125_000
    print(f"catching up: {data / 1e6:.0f} MB in {seconds:.1f} s; values take {tables.percent(data, capacity)} of the "
          f"link, and all packets {tables.percent(sent, capacity)}", flush=True)


def measure_delay(sites: TwoSites, arguments: argparse.Namespace) -> None:
    with concurrent.futures.ThreadPoolExecutor(1 + PROBERS) as pool:
        load = pool.submit(write, sites, arguments)
        times = Times()
        for part in pool.map(lambda number: probe(sites, number, load), range(PROBERS)):
            times.update(part)
        load.result()
    print(f"visible at east: p50 {times.percentile(0.5):.0f} ms, p99 {times.percentile(0.99):.0f} ms, "
          f"of {times.total()} writes")


def run(arguments: argparse.Namespace) -> int:
    with two_sites(arguments.inside, dict(arguments.node)) as sites:
        print(f"two sites, {ROUND_TRIP_MS} ms and {MEGABITS} Mbit/s apart; values of {arguments.bytes} bytes")
        for site in sites:
            site.limit_rate(MEGABITS)
        load_keys(sites.west, arguments.keys, arguments.bytes)
        costs = {"none": write(sites, arguments)}
        measure_catching_up(sites, arguments)
        costs["west to east"] = write(sites, arguments)
        sites.west.link_from(sites.east)
        sites.west.wait()
        costs["both ways"] = write(sites, arguments)
        measure_delay(sites, arguments)
        print("\nfor each write at west:\n")
        print(tables.markdown(["Links", "CPU at west, µs", "CPU at east, µs", "Bytes to east", "Bytes to west"],
                              ([links, *map(tables.number, cost)] for links, cost in costs.items())))
    return 0

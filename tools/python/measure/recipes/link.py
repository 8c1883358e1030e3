"""Measures a link between two distant sites: catching up, the delay of a write, its bytes and its CPU."""

import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import time

from lab.nodes import PATIENCE
from lab.sites import ROUND_TRIP_MS, DistantSite, TwoSites, two_sites
from measure import tables
from measure.load import Times, bench, run_bench
from measure.meters import cpu_seconds

MEGABITS = 20
PROBE_PAUSE = 0.015
CONNECTIONS = ("--connections", 12, "--pipeline", 8)
COSTS = ("CPU at west, µs", "More than unlinked", "CPU at east, µs", "Bytes to east", "Bytes to west")


def write(site: DistantSite, arguments: argparse.Namespace) -> int:
    """Writes at a steady rate for a third of the run's time, and returns the number of writes."""
    with bench(site, arguments.keys, "--workload", "put", "--replace", "--value-size", arguments.bytes,
               "--rate", arguments.rate or 1000, "--time", f"{arguments.time / 3:.0f}s", *CONNECTIONS) as running:
        report = running.communicate()[0]
    if running.returncode != 0:
        raise AssertionError(f"{site.name} has not kept up with the writes; try a lower --rate. {report}")
    return int(json.loads(report)["done"])


def measure_costs(sites: TwoSites, unlinked: DistantSite, arguments: argparse.Namespace) -> list[str]:
    """Returns the COSTS of a write. The unlinked site gets the same load at once, because a machine's speed varies."""
    cpu, sent = [cpu_seconds(site) for site in (unlinked, *sites)], [site.sent_bytes() for site in sites]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writes, unlinked_writes = pool.map(lambda site: write(site, arguments), (sites.west, unlinked))
    base, west, east = (1e6 * meter.total() / count for meter, count in zip(cpu, (unlinked_writes, writes, writes)))
    traffic = [(site.sent_bytes() - before) / writes for site, before in zip(sites, sent)]
    return [tables.number(west), tables.percent(west - base, base), *map(tables.number, (east, *traffic))]


def probe(sites: TwoSites, load: concurrent.futures.Future[int]) -> Times:
    """Times new keys from their acknowledgement at west until a read at east finds them, as long as the load runs."""
    times = Times()
    pending: dict[str, float] = {}  # when each key was written
    with sites.west.members[1].connect() as writer, sites.east.members[1].connect() as reader:
        while pending or not load.done():
            if not load.done():
                writer.put(key := os.urandom(8).hex(), "probe")
                pending[key] = time.monotonic()
            time.sleep(PROBE_PAUSE)
            keys = list(pending)[:500]
            for key, (error, answer) in zip(keys, reader.call("kv.mget", keys, {}) if keys else []):
                age = time.monotonic() - pending[key]
                if error is None and answer[b"values"]:
                    times[round(1e6 * age)] += 1
                    del pending[key]
                elif age > PATIENCE:
                    raise AssertionError(f"a write has not crossed in {PATIENCE} s")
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
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        load = pool.submit(write, sites.west, arguments)
        times = probe(sites, load)
        load.result()
    print(f"visible at east: p50 {times.percentile(0.5):.0f} ms, p99 {times.percentile(0.99):.0f} ms, "
          f"of {times.total()} writes")


def run(arguments: argparse.Namespace) -> int:
    with two_sites(arguments.inside, dict(arguments.node)) as sites:
        tcp = arguments.tcp or pathlib.Path("/proc/sys/net/ipv4/tcp_congestion_control").read_text().strip()
        print(f"two sites, {ROUND_TRIP_MS} ms and {MEGABITS} Mbit/s apart; {tcp}; values of {arguments.bytes} bytes")
        for site in sites:
            site.limit_rate(MEGABITS)
            site.set_congestion_control(tcp)
        sites.west.network.add_zone("unlinked")
        unlinked = DistantSite(arguments.inside / "unlinked", sites.west.network, 30, **dict(arguments.node))
        with contextlib.closing(unlinked):
            for site in (sites.west, unlinked):
                run_bench(site, arguments.keys, "load", "--value-size", arguments.bytes, *CONNECTIONS)
            measure_catching_up(sites, arguments)
            one_way = measure_costs(sites, unlinked, arguments)
            sites.west.link_from(sites.east)
            sites.west.wait()
            both_ways = measure_costs(sites, unlinked, arguments)
        measure_delay(sites, arguments)
    print("\nfor each write at west:\n")
    print(tables.markdown(["Links", *COSTS], [["west to east", *one_way], ["both ways", *both_ways]]))
    return 0

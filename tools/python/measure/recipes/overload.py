"""Offers two and ten times a cluster's capacity through the Python library, with its default settings."""

import argparse
import asyncio
import contextlib
import os
from collections import Counter
from dataclasses import dataclass

import starling
from lab.cluster import Cluster
from lab.throttle import ThrottledCluster
from measure import tables

VALUE_BYTES = 16_384
LOADS = (2, 10)
USUAL_LOAD = 0.3
SETTLED = 2.0  # seconds after which goodput counts
RECOVERY = 5.0
OUTCOMES_CHECKED = 300


@dataclass
class Write:
    key: str
    began: float
    ended: float = 0.0
    outcome: str = ""  # done, refused or in_doubt


class Load:
    def __init__(self, client: starling.AsyncClient):
        self.client = client
        self.value = os.urandom(VALUE_BYTES)
        self.writes: list[Write] = []
        self.tasks: set[asyncio.Task[None]] = set()
        self.report: list[str] = []
        self.began = asyncio.get_running_loop().time()

    def now(self) -> float:
        return asyncio.get_running_loop().time() - self.began

    def say(self, line: str) -> None:
        self.report.append(line)
        print(line, flush=True)

    async def write(self) -> None:
        write = Write(f"key{len(self.writes)}", self.now())
        self.writes.append(write)
        try:
            await self.client.put(write.key, self.value, seen=None)
            write.outcome = "done"
        except starling.Error as error:
            write.outcome = "in_doubt" if isinstance(error, starling.InDoubt) else "refused"
        write.ended = self.now()

    def goodput(self, first: float, last: float) -> float:
        return sum(write.outcome == "done" and first <= write.ended < last for write in self.writes) / (last - first)

    async def measure_capacity(self) -> float:
        async def work() -> None:
            while self.now() < 5:
                await self.write()

        await asyncio.gather(*(work() for _ in range(32)))
        return self.goodput(1, 5)

    async def offer(self, rate: float, seconds: float) -> None:
        """Starts writes at a fixed rate, however slowly they end."""
        began, started = self.now(), 0
        while (elapsed := self.now() - began) < seconds:
            while started < rate * elapsed:
                started += 1
                self.tasks.add(task := asyncio.create_task(self.write()))
                task.add_done_callback(self.tasks.discard)
            await asyncio.sleep(0.005)


async def overload(cluster: Cluster, load: Load, capacity: float, factor: int, seconds: float) -> list[str]:
    """Prints one row of the report, and returns what fell short."""
    began = load.now()
    await load.offer(factor * capacity, seconds)
    ended, memory = load.now(), max(node.resident_bytes() for node in cluster.members)
    await load.offer(USUAL_LOAD * capacity, RECOVERY + 2)
    await asyncio.gather(*load.tasks)
    share = load.goodput(began + SETTLED, ended) / capacity
    outcomes = Counter(write.outcome for write in load.writes if began <= write.began < ended)
    recovery = max([write.began - ended for write in load.writes
                    if write.outcome != "done" or write.ended > write.began + 1] + [0])
    load.say(tables.row(f"{outcomes.total() / (ended - began) / capacity:.1f}", f"{share:.0%}", outcomes["done"],
                        outcomes["refused"], outcomes["in_doubt"], f"{recovery:.1f} s", f"{memory >> 20} MiB"))
    shortfalls = {"goodput is below half the capacity": share < 0.5,
                  f"writes fail or take a second {recovery:.1f} s after the load has fallen": recovery > RECOVERY}
    return [f"at {factor} times the capacity, {what}" for what, applies in shortfalls.items() if applies]


async def wrong_outcomes(load: Load) -> list[str]:
    certain = [write for write in load.writes if write.outcome != "in_doubt"]
    return [f"the write of {write.key} was {write.outcome}, and a read does not agree"
            for write in certain[::len(certain) // OUTCOMES_CHECKED + 1]
            if (await load.client.get(write.key) == load.value) != (write.outcome == "done")]


async def measure(cluster: ThrottledCluster, arguments: argparse.Namespace) -> list[str]:
    async with starling.AsyncClient(cluster.addresses(), login=False) as client:
        load = Load(client)
        capacity = await load.measure_capacity()
        if not capacity:
            return ["no write succeeds"]
        load.say(f"with the {arguments.limit} as the limit, the capacity is {capacity:.0f} writes of 16 KiB a second\n")
        load.say(tables.heading("times the capacity", "goodput", "done", "refused", "in doubt", "normal after",
                                "memory of a node"))
        failures, spans = [], {}
        for factor in LOADS:
            seconds = max(arguments.time / 6, 2 * SETTLED)
            spans[f"{factor} times the capacity"] = (load.now(), load.now() + seconds)
            failures += await overload(cluster, load, capacity, factor, seconds)
        cluster.switch.unlink()
        failures += await wrong_outcomes(load)
    if arguments.report:
        from measure.chart import chart

        loads = [{"kind": kind, "began": began, "ended": ended} for kind, (began, ended) in spans.items()]
        plot = chart([vars(write) for write in load.writes], loads, [], {})
        text = "\n".join([*load.report, "", *failures])
        arguments.report.write_text(f'<!doctype html><meta charset="utf-8"><title>Overload</title>\n<h1>Overload</h1>\n'
                                    f"<pre>{text}</pre>\n{plot}", "utf-8")
    return failures


def run(arguments: argparse.Namespace) -> int:
    arguments.limit = arguments.limit or "disk"
    with contextlib.closing(ThrottledCluster(arguments.inside, arguments.limit, dict(arguments.node))) as cluster:
        failures = asyncio.run(measure(cluster, arguments))
    print("\n" + ("\n".join(failures) or "the cluster kept serving, recovered, and its answers were true"))
    return 1 if failures else 0

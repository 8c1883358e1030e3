"""One user offers two and ten times a cluster's capacity, with default settings. Another writes a little."""

import argparse
import asyncio
import contextlib
import random
from collections import Counter
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass

import starling
from lab.cluster import Cluster
from lab.throttle import ThrottledCluster
from measure import tables
from measure.requests import BUCKET, REDIS_BUCKET, Requests

LOADS = (2, 10)
USUAL_LOAD = 0.3
SETTLED = 2.0  # seconds after which goodput counts
RECOVERY = 7.0  # the calls of the overload may wait in the client for most of their 5 s
OUTCOMES_CHECKED = 300
QUIET_RATE = 20


@dataclass
class Request:
    kind: str
    key: str
    began: float
    ended: float = 0.0
    outcome: str = ""  # done, refused or in_doubt


class Load:
    def __init__(self, kinds: Mapping[str, Callable[[str], Awaitable[object]]]):
        self.kinds = list(kinds.items())
        self.requests: list[Request] = []
        self.tasks: set[asyncio.Task[None]] = set()
        self.report: list[str] = []
        self.began = asyncio.get_running_loop().time()

    def now(self) -> float:
        return asyncio.get_running_loop().time() - self.began

    def say(self, line: str) -> None:
        self.report.append(line)
        print(line, flush=True)

    async def send(self) -> None:
        kind, make = random.choice(self.kinds)
        self.requests.append(request := Request(kind, f"key{len(self.requests)}", self.now()))
        try:
            await make(request.key)
            request.outcome = "done"
        except starling.Error as error:
            request.outcome = "in_doubt" if isinstance(error, starling.InDoubt) else "refused"
        request.ended = self.now()

    def goodput(self, first: float, last: float) -> float:
        return sum(one.outcome == "done" and first <= one.ended < last for one in self.requests) / (last - first)

    async def measure_capacity(self) -> float:
        async def work() -> None:
            while self.now() < 5:
                await self.send()

        await asyncio.gather(*(work() for _ in range(32)))
        return self.goodput(1, 5)

    async def offer(self, rate: float, seconds: float) -> None:
        """Starts requests at a fixed rate, however slowly they end."""
        began, started = self.now(), 0
        while (elapsed := self.now() - began) < seconds:
            while started < rate * elapsed:
                started += 1
                self.tasks.add(task := asyncio.create_task(self.send()))
                task.add_done_callback(self.tasks.discard)
            await asyncio.sleep(0.005)


async def overload(cluster: Cluster, load: Load, quiet: Load, capacity: float, factor: int,
                   seconds: float) -> list[str]:
    """Prints one row of the report, and returns what fell short."""
    began, first_quiet = load.now(), len(quiet.requests)
    await asyncio.gather(load.offer(factor * capacity, seconds), quiet.offer(QUIET_RATE, seconds))
    ended, memory = load.now(), max(node.resident_bytes() for node in cluster.members)
    await load.offer(USUAL_LOAD * capacity, RECOVERY + 2)
    await asyncio.gather(*load.tasks, *quiet.tasks)
    lost = sum(one.outcome != "done" for one in quiet.requests[first_quiet:])
    share = load.goodput(began + SETTLED, ended) / capacity
    outcomes = Counter(one.outcome for one in load.requests if began <= one.began < ended)
    recovery = max([one.began - ended for one in load.requests
                    if one.outcome != "done" or one.ended > one.began + 1] + [0])
    load.say(tables.row(f"{outcomes.total() / (ended - began) / capacity:.1f}", f"{share:.0%}", outcomes["done"],
                        outcomes["refused"], outcomes["in_doubt"], f"{recovery:.1f} s", f"{memory >> 20} MiB", lost))
    shortfalls = {"goodput is below half the capacity": share < 0.5,
                  f"{lost} writes of the other user fail": lost > 0.02 * QUIET_RATE * seconds,
                  f"requests fail or take a second {recovery:.1f} s after the load has fallen": recovery > RECOVERY}
    return [f"at {factor} times the capacity, {what}" for what, applies in shortfalls.items() if applies]


async def wrong_outcomes(load: Load, requests: Requests) -> list[str]:
    certain = [one for one in load.requests if one.kind in ("put", "http") and one.outcome != "in_doubt"]
    return [f"the write of {one.key} was {one.outcome}, and a read does not agree"
            for one in certain[::len(certain) // OUTCOMES_CHECKED + 1]
            if (await requests.bucket.get(one.key) == requests.value) != (one.outcome == "done")]


def suspicions(cluster: Cluster) -> list[str]:
    return [f"{node.name} has suspected a healthy node" for node in cluster.members
            if "does not answer" in node.log.read_text()]


async def measure(cluster: ThrottledCluster, arguments: argparse.Namespace) -> list[str]:
    assert cluster.key
    other = cluster.key.add_user(cluster.addresses(), "quiet", "--write", BUCKET)
    async with (starling.AsyncClient(cluster.addresses(), login=cluster.user.path) as client,
                starling.AsyncClient(cluster.addresses(), login=other.path) as quiet_client):
        requests = Requests(cluster, client)
        await requests.prepare()
        cluster.switch.touch()
        load = Load({kind: getattr(requests, kind) for kind in arguments.kind or Requests.KINDS})
        quiet = Load({"put": lambda key: quiet_client.bucket(BUCKET).put("quiet-" + key, "small", seen=None)})
        capacity = await load.measure_capacity()
        if not capacity:
            return ["no request succeeds"]
        load.say(f"with the {arguments.limit} as the limit, the capacity is {capacity:.0f} requests a second: "
                 f"{', '.join(kind for kind, _ in load.kinds)}\n")
        load.say(tables.heading("times the capacity", "goodput", "done", "refused", "in doubt", "normal after",
                                "memory of a node", "failures of the other user"))
        failures, spans = [], {}
        for factor in LOADS:
            seconds = max(arguments.time / 6, 2 * SETTLED)
            spans[f"{factor} times the capacity"] = (load.now(), load.now() + seconds)
            failures += await overload(cluster, load, quiet, capacity, factor, seconds)
        cluster.switch.unlink()
        failures += await wrong_outcomes(load, requests) + suspicions(cluster)
        requests.close()
    if arguments.report:
        from measure.chart import chart

        loads = [{"kind": kind, "began": began, "ended": ended} for kind, (began, ended) in spans.items()]
        plot = chart([vars(one) for one in load.requests], loads, [], {})
        text = "\n".join([*load.report, "", *failures])
        arguments.report.write_text(f'<!doctype html><meta charset="utf-8"><title>Overload</title>\n<h1>Overload</h1>\n'
                                    f"<pre>{text}</pre>\n{plot}", "utf-8")
    return failures


def run(arguments: argparse.Namespace) -> int:
    arguments.limit = arguments.limit or "disk"
    cluster = ThrottledCluster(arguments.inside, arguments.limit, (BUCKET, REDIS_BUCKET), dict(arguments.node))
    with contextlib.closing(cluster):
        failures = asyncio.run(measure(cluster, arguments))
    print("\n" + ("\n".join(failures) or "the cluster kept serving, recovered, and its answers were true"))
    return 1 if failures else 0

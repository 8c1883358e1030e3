"""Clients that go on whatever happens to the cluster, and what they noticed of it."""

import collections
import contextlib
import functools
import itertools
import json
import os
import signal
import subprocess
import sys
import threading
import time

from lab.cluster import Cluster
from lab.counters import TICKS, machine_ticks
from lab.nodes import RpcError
from lab.programs import program
from lab.workers import Workers

KVBENCH = program("kvbench")
SHARE_OF_HIGHEST = 0.7  # of the highest rate, which an open loop near the limit offers


class Times(collections.Counter):
    """So many requests took so many microseconds."""

    def percentile(self, share):
        """In milliseconds."""
        passed = 0
        for duration in sorted(self):
            passed += self[duration]
            if passed >= share * self.total():
                return duration / 1000
        return 0.0


def bench(cluster, keys, *words, **options):
    command = [KVBENCH, "--nodes", cluster.addresses(), *cluster.user_flags(), "--keys", str(keys), "--json",
               *map(str, words)]
    return subprocess.Popen(command, stdout=subprocess.PIPE, text=True, **options)


def run_bench(cluster, keys, workload, *words):
    """Runs a closed loop to its end, and returns kvbench's report."""
    with bench(cluster, keys, "--workload", workload, "--closed", *words) as running:
        report = running.stdout.read()
    if running.returncode != 0:
        raise AssertionError(f"kvbench --workload {workload} has failed: {report}")
    return json.loads(report)


def load_keys(cluster, keys, value_size=100):
    run_bench(cluster, keys, "load", "--value-size", value_size, "--pipeline", 8 if value_size <= 1000 else 1)


def stolen_seconds() -> float:
    """For so long each processor of this virtual machine had work, and the host did not let it run."""
    return machine_ticks()["steal"] / TICKS / (os.cpu_count() or 1)


class Bench:
    """kvbench: half reads, half updates, at a rate that waits for nobody. It does not try again what failed."""

    def __init__(self, cluster, keys, rate, *words):
        self.seconds = []  # (when, what kvbench said of the second before)
        self.phases = []  # (name, from, to)
        self.stolen_in = collections.Counter()  # seconds, by the name of the phase
        self.words = []  # that kvbench had to say besides
        self.process = bench(cluster, keys, "--workload", "a", "--rate", rate, "--time", "6000m", "--every", "1s",
                             *words, stderr=subprocess.PIPE)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()
        while not self.seconds:
            if self.process.poll() is not None:
                raise AssertionError("kvbench does not run: " + " ".join(self.words))
            time.sleep(0.1)

    def read(self):
        for line in self.process.stderr:
            if line.startswith("{"):
                self.seconds.append((time.monotonic(), json.loads(line)))
            else:
                self.words.append(line.strip())

    @contextlib.contextmanager
    def phase(self, name):
        print(f"kvchaos: {name}", file=sys.stderr, flush=True)
        begun, stolen = time.monotonic(), stolen_seconds()
        yield
        self.stolen_in[name] += stolen_seconds() - stolen
        self.phases.append((name, begun, time.monotonic()))

    def end(self):
        self.process.send_signal(signal.SIGINT)
        self.report = json.loads(self.process.stdout.read())
        self.process.wait()

    def times(self, kind, names):
        """Of the seconds that lie in these phases, mostly."""
        times = Times()
        for at, second in self.seconds:
            if any(name in names and begun < at - 0.5 <= ended for name, begun, ended in self.phases):
                times.update({duration: count for duration, count in second[kind]})
        return times

    def stolen(self, names: list[str]) -> float:
        """Where this share is above 1 %, the 99th percentile tells of the host."""
        return sum(self.stolen_in[name] for name in names) / (self.length(names) or 1)

    def length(self, names):
        return sum(ended - begun for name, begun, ended in self.phases if name in names)


class Writers(Workers):
    """Each counts up in a key of its own, in place of what it wrote before, and tries again what failed."""

    def __init__(self, cluster, count=4, rest=0.1):  # more of them would be what the others notice
        self.cluster = cluster
        self.rest = rest
        self.done = self.failed = self.checked = 0
        self.lost = []
        super().__init__(*(functools.partial(self.write, f"writer {i}") for i in range(count)))

    def write(self, key):
        acknowledged, number, context = 0, 0, None
        while not self.stopping.wait(self.rest):
            number += 1
            try:
                with self.cluster.connect_as_user(timeout=10) as client:
                    while not self.stopping.wait(self.rest):
                        if context is None:
                            context = client.get(key)[b"context"]
                        context = client.put(key, str(number), context=context).get(b"context")
                        acknowledged, number = number, number + 1
                        self.done += 1
            except (OSError, RpcError):
                self.failed += 1
                context = None
        values = self.cluster.call("kv.get", key, {})[b"values"]
        if max(map(int, values), default=0) < acknowledged:
            self.lost.append(f"{key}: {acknowledged} was acknowledged, and {values} is there")
        self.checked += 1

    def end(self):
        self.close()
        if self.checked != len(self.threads):
            raise AssertionError("not all writers could read back what they wrote")


class Witness(Workers):
    """Writes each of its keys once, so that no later write can hide the loss of an earlier one."""

    AT_ONCE = 10

    def __init__(self, cluster: Cluster):
        self.cluster = cluster
        self.acknowledged: list[str] = []
        super().__init__(self.write)

    def write(self) -> None:
        numbers = itertools.count()
        while not self.stopping.wait(0.05):
            with contextlib.suppress(OSError, RpcError), self.cluster.connect_as_user(timeout=10) as client:
                while not self.stopping.wait(0.02):
                    keys = [f"once {next(numbers)}" for _ in range(self.AT_ONCE)]
                    answers = client.call("kv.mput", [[key, key] for key in keys], {})
                    self.acknowledged += [key for key, (error, _) in zip(keys, answers) if error is None]

    def end(self) -> list[str]:
        """The keys that were acknowledged and are not there."""
        self.close()
        lost = []
        for first in range(0, len(self.acknowledged), 500):
            keys = self.acknowledged[first:first + 500]
            for key, (error, answer) in zip(keys, self.cluster.call("kv.mget", keys, {})):
                if error is not None:
                    answer = self.cluster.call("kv.get", key, {})
                if key.encode() not in answer[b"values"]:
                    lost.append(key)
        return lost

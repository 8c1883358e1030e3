"""Checks on a quiet cluster that requests leave their zone no more often than they must.

Traces show where each request went, however busy the machine is. Of the latencies, only the fastest tenth is judged.
"""

import itertools
import time
from typing import NamedTuple

from starling._placement import Ring, token_of

from chaos.testbed import Lab

BUCKET = "locality"
REQUESTS = 72  # of each kind in a round
ROUNDS = 4  # a node rightly avoids a near replica while that one's disk is slow
LOCAL_MIN = 0.9
TIMED_DELAY_MIN_MS = 10  # a shorter delay is lost in the noise

LOCAL_READS, QUORUM_READS = "Reads, R = 1", "Quorum reads"
LOCAL_WRITES, QUORUM_WRITES = "Writes, W = 1", "Quorum writes"


class Sample(NamedTuple):
    milliseconds: float
    is_local: bool  # a read asked no other zone, or a write was coordinated in its own


Samples = dict[str, list[Sample]]


def measure(lab: Lab, ring: Ring, prefix: str) -> Samples:
    """Sends requests through each node, for keys that have a replica in its zone."""
    samples: Samples = {LOCAL_READS: [], QUORUM_READS: [], LOCAL_WRITES: [], QUORUM_WRITES: []}
    keys = (f"{prefix}-{number}".encode() for number in itertools.count())
    for host in lab.members:
        near = {member.id for member in ring.members if member.zone == host.zone}
        own_keys = (key for key in itertools.islice(keys, 10_000)
                    if near & {member.id for member in ring.replicas_of(token_of(BUCKET.encode(), key))})
        with host.connect() as client:
            for key, kind in itertools.product(itertools.islice(own_keys, REQUESTS // len(lab.members)),
                                               (LOCAL_WRITES, QUORUM_WRITES, LOCAL_READS, QUORUM_READS)):
                level = "one" if kind in (LOCAL_READS, LOCAL_WRITES) else "quorum"
                options = {"bucket": BUCKET, "trace": True, "timeout_ms": 20_000}
                began = time.monotonic()
                if kind in (LOCAL_READS, QUORUM_READS):
                    steps = client.get(key, r=level, **options)[b"trace"]
                else:
                    steps = client.put(key, kind, w=level, **options)[b"trace"][:1]
                elapsed = time.monotonic() - began
                samples[kind].append(Sample(elapsed * 1000, all(step[b"node"].decode() in near for step in steps)))
    return samples


def percentile(samples: list[Sample], percent: int) -> float:
    return sorted(samples)[len(samples) * percent // 100].milliseconds


def local_share(samples: list[Sample]) -> float:
    return sum(sample.is_local for sample in samples) / len(samples)


def problems(samples: Samples, delay_ms: int) -> list[str]:
    found = [f"{1 - local_share(samples[kind]):.0%} of the {words}, although their own had a replica"
             for kind, words in ((LOCAL_READS, "reads with R = 1 asked another zone"),
                                 (QUORUM_WRITES, "quorum writes were forwarded to another zone"))
             if local_share(samples[kind]) < LOCAL_MIN]
    if delay_ms < TIMED_DELAY_MIN_MS:
        return found
    fast = {kind: percentile(of_kind, 10) for kind, of_kind in samples.items()}
    round_trip = max(fast[QUORUM_READS], delay_ms)
    if fast[LOCAL_READS] >= delay_ms:
        found.append("reads with R = 1 take as long as a round trip between zones")
    if fast[QUORUM_WRITES] > 2 * fast[LOCAL_WRITES] + 1.5 * round_trip:  # two commits, one after the other
        found.append("quorum writes take more than one round trip between zones")
    return found


def check(lab: Lab, ring: Ring, delay_ms: int) -> None:
    """Records the figures of the first round without problems, or those of the last round with its problems."""
    for number in range(ROUNDS):
        lab.idle(3 * number)
        samples = measure(lab, ring, str(number))
        if not (found := problems(samples, delay_ms)):
            break
    for kind, of_kind in samples.items():
        verb = "stayed" if kind in (LOCAL_READS, QUORUM_READS) else "were coordinated"
        times = ", ".join(f"p{percent} {percentile(of_kind, percent):.1f} ms" for percent in (10, 50, 90))
        lab.history.write("note", figure=kind,
                          text=f"{times}; {local_share(of_kind):.0%} of {len(of_kind)} {verb} in their zone")
    for problem in found:
        lab.history.problem(problem)

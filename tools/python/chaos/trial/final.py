"""Reads every key once the faults and the load have ended."""

import functools
import time

import starling
from starling._placement import token_of

from chaos.drivers.driver import ATOMIC_ITEMS_SUFFIX
from chaos.drivers.python import Python, connect, ring_of
from chaos.testbed import Lab
from chaos.workloads import ranges, steps, values
from chaos.workloads.load import Load
from lab.host import Host
from lab.nodes import looks

CLOCK_ERROR = 0.5  # seconds by which a value may outlive its TTL, as the nodes share their processors with the clients
CLOCK_ERROR_MAX = 2.5  # after a slow network


def finish_watches(load: Load) -> None:
    """Lets each watch catch up. It must then have had every value that the final queries find."""
    for watch in (watch for session in list(load.sessions) for watch in session.watches.values()):
        if not any(watch.poll() for _ in looks(every=1, patience=10)):
            raise AssertionError(f"a watch of {watch.collection} does not catch up after the run")
        watch.record(caught_up=load.history.now())


def read_keys(load: Load) -> None:
    finish_watches(load)
    for keys in load.keys.values():
        session = load.session("final", keys.workload.clients[0])

        def read(key: str) -> object:
            if keys.workload.has_collections:
                return ranges.query(session, key)
            return session.atomic("get", key) if keys.workload.is_atomic else session.get(key)

        for key in sorted(keys.used):
            if not any(read(key) for _ in looks(every=1, patience=10)):
                raise AssertionError(f"the key {key} cannot be read after the run")


def read_replicas(lab: Lab, load: Load) -> None:
    """Records each replica's copy of the plain keys. At r=one, a replica answers from its own disk."""
    if "expiry" in load.keys:
        time.sleep(max(steps.SHORT_TTLS_MS) / 1000 + CLOCK_ERROR_MAX)  # nothing may expire between two of the reads
    bucket, driver = load.target.bucket, Python(load.target)
    ring = ring_of(load.target)
    keys = [key for keys in load.keys.values() if not keys.workload.is_atomic and not keys.workload.has_collections
            for key in sorted(keys.used)]

    @functools.cache
    def name_of(key: str, value: bytes | starling.Large) -> str:
        return values.name_of(key, driver.content(value))

    def read(host: Host, unread: list[str]) -> bool:
        with host.connect() as connection:
            while unread:
                found = connection.get(unread[-1], bucket=bucket, r="one", large=True)[b"values"]
                held = [starling.Large(v[b"size"], v[b"read"]) if isinstance(v, dict) else v for v in found]
                key = unread.pop()
                lab.history.write("replica", node=host.number, key=key, at=lab.history.now(),
                                  values=[name_of(key, value) for value in held])
        return True

    owners = {key: [member.id for member in ring.replicas_of(token_of(bucket.encode(), key.encode()))] for key in keys}
    for host in lab.members:
        node = host.node_id()
        own = [key for key in keys if node in owners[key]]
        lab.wait_until(functools.partial(read, host, own), f"{host.name} serves its keys")


def delete_keys(load: Load) -> None:
    with connect(load.target) as client:
        bucket = client.bucket(load.target.bucket)
        for keys in load.keys.values():
            if keys.workload.feature == steps.ATOMIC_ITEMS:
                for key in keys.used:
                    client.bucket(load.target.bucket + ATOMIC_ITEMS_SUFFIX).collection(key.partition("/")[0]).clear()
            elif keys.workload.is_atomic:
                for key in keys.used:
                    bucket.atomic_delete(key)
            elif keys.workload.has_collections:
                for name in keys.used:
                    bucket.collection(name).clear()
            else:
                bucket.mdelete(keys.used)

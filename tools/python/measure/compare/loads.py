"""The workloads. Each store runs those that it supports."""

from typing import NamedTuple

VALUE_BYTES = 100
STORED_MAX = 128 << 20  # total bytes per value size
REDIS_KEYS = 5000


class Load(NamedTuple):
    name: str
    workload: str = "put"  # kvbench's name for it, or "redis-" and redis-benchmark's
    connections: int = 64
    pipeline: int = 1
    value_bytes: int = VALUE_BYTES
    paced_by: str = ""  # open loop, at 70 % of the rate that this load had
    flags: tuple[str, ...] = ()  # for kvbench
    keys_max: int = 0
    one_node: bool = False
    collections: int = 0  # in Starling, the keys are items of so many
    bucket: str = ""

    def is_plain(self) -> bool:
        return self.workload in ("put", "get") and not self.flags

    def is_redis(self) -> bool:
        return self.workload.startswith("redis-")

    def keys(self, most: int) -> int:
        """Returns the key count, reduced for large values."""
        if self.keys_max:
            return min(most, self.keys_max)
        if self.value_bytes <= VALUE_BYTES:
            return max(most, 4 * self.connections)
        return max(min(most, STORED_MAX // self.value_bytes), 4 * self.connections)


def select(loads: list[Load], texts: list[str]) -> list[Load]:
    """Returns the loads whose name contains one of the texts, and those that pace them; all if there is no text."""
    for text in texts:
        if not any(text in load.name for load in loads):
            raise AssertionError(f"no load has '{text}' in its name: choose from "
                                 + "; ".join(load.name for load in loads))
    named = [load for load in loads if not texts or any(text in load.name for text in texts)]
    return [load for load in loads if any(load.name in (one.name, one.paced_by) for one in named)]


LONE_PUT = Load("write, 1 connection", connections=1)
PUT = Load("write, 64 connections")
WIDE_PUT = Load("write, 256 connections", connections=256)
DEEP_PUT = Load("write, 48 connections, 16 deep", connections=48, pipeline=16)
GET = Load("read, 64 connections", "get")
DEEP_GET = Load("read, 6 shared connections, 11 deep", "get", connections=6, pipeline=11)
LOADS = [LONE_PUT, PUT, WIDE_PUT, DEEP_PUT, GET, DEEP_GET,
         Load("write, 70 % of the rate of 256", connections=256, paced_by=WIDE_PUT.name),
         Load("read, 70 % of the rate of 64", "get", paced_by=GET.name)]

VALUES = [Load(f"{verb}, 16 connections, values of {name}", workload, 16, value_bytes=size)
          for name, size in [("10 B", 10), ("1 KiB", 1 << 10), ("64 KiB", 64 << 10), ("1 MiB", 1 << 20)]
          for verb, workload in [("write", "put"), ("read", "get")]]

ATOMIC_PUT = Load("atomic write, 64 connections", "atomic-put")
LONE_ATOMIC_PUT = Load("atomic write, 1 connection", "atomic-put", connections=1)
CAS = Load("compare-and-set, separate keys", "atomic-cas")
ADD = Load("add, one key", "atomic-add", keys_max=1)
# redis-benchmark talks to one node of Starling, so kvbench does too.
REDIS_PAIRS = [(Load(f"{command.upper()}, redis-benchmark", f"redis-{command}", keys_max=REDIS_KEYS),
                Load(f"atomic.{method}, through one node", f"atomic-{method}", keys_max=REDIS_KEYS, one_node=True))
               for command, method in [("set", "put"), ("get", "get"), ("incr", "add")]]
OPERATIONS = [Load("write with a ttl", flags=("--ttl", "1h")), Load("overwrite", flags=("--replace",)), CAS, ADD,
              *(load for pair in REDIS_PAIRS for load in pair)]
ATOMIC = [PUT, ATOMIC_PUT, LONE_PUT, LONE_ATOMIC_PUT, GET, *OPERATIONS]

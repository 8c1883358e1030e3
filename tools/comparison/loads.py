"""The workloads, which are the same for all stores."""

from typing import NamedTuple

VALUE_BYTES = 100
STORED_MAX = 128 << 20  # total bytes per value size


class Load(NamedTuple):
    name: str
    reads: bool = False
    connections: int = 64
    pipeline: int = 1
    value_bytes: int = VALUE_BYTES
    paced_by: str = ""  # open loop, at 70 % of the rate that this load had

    def keys(self, most: int) -> int:
        """Returns the key count, reduced for large values."""
        if self.value_bytes <= VALUE_BYTES:
            return max(most, 4 * self.connections)
        return max(min(most, STORED_MAX // self.value_bytes), 4 * self.connections)


FIRST = "write, 64 connections"

LOADS = [
    Load("write, 1 connection", connections=1),
    Load(FIRST),
    Load("write, 256 connections", connections=256),
    Load("write, 48 connections, 16 deep", connections=48, pipeline=16),
    Load("read, 64 connections", reads=True),
    Load("read, 6 shared connections, 11 deep", reads=True, connections=6, pipeline=11),
    Load("write, 70 % of the rate of 256", connections=256, paced_by="write, 256 connections"),
    Load("read, 70 % of the rate of 64", reads=True, paced_by="read, 64 connections"),
]

VALUES = [Load(f"{'read' if reads else 'write'}, 16 connections, values of {name}", reads, 16, value_bytes=size)
          for name, size in [("10 B", 10), ("1 KiB", 1 << 10), ("64 KiB", 64 << 10), ("1 MiB", 1 << 20)]
          for reads in (False, True)]

"""Measures the time from a write's acknowledgement until a watcher hears of it."""

import contextlib
import itertools
import time

import msgpack  # type: ignore[import]

from lab.nodes import Node

SETTLE = 0.01  # seconds for a watch to finish its first read, and wait


def watch_delays(nodes: list[Node], seconds: float) -> list[float]:
    """Returns milliseconds, for each pair of a writer's and a watcher's node. An earlier answer counts as 0."""
    delays: list[float] = []
    with contextlib.ExitStack() as stack:
        writers, watchers = ([stack.enter_context(node.connect()) for node in nodes] for _ in range(2))
        version = writers[0].call("atomic.put", "watched", "value")[b"version"]
        end = time.monotonic() + seconds
        while not delays or time.monotonic() < end:
            for writer, watcher in itertools.product(writers, watchers):
                watcher.socket.sendall(msgpack.packb([0, 1, "atomic.watch", ["watched", version]]))
                time.sleep(SETTLE)
                version = writer.call("atomic.put", "watched", "value")[b"version"]
                acknowledged = time.monotonic()
                _, _, error, state = watcher.receive()
                delays.append((time.monotonic() - acknowledged) * 1000)
                if error or state[b"version"] != version:
                    raise AssertionError(f"a watcher got {error or state} instead of version {version}")
    return delays

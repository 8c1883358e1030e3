"""Measures the write outage after a server is killed."""

import contextlib
import functools
import itertools
import time

from lab.nodes import RpcError, wait_until
from lab.workers import Workers
from measure.compare.stores.store import Store

WRITERS = 12  # each has a key of its own, and the keys are spread over all servers


class Writers(Workers):
    """Each writes one key continuously, retrying failures at once."""

    def __init__(self, store: Store):
        self.done: list[list[float]] = [[] for _ in range(WRITERS)]  # completion times
        super().__init__(*(functools.partial(self.write, store, number) for number in range(WRITERS)))

    def write(self, store: Store, number: int) -> None:
        while not self.stopping.wait(0.01):
            with contextlib.suppress(OSError, RpcError):
                store.write(f"writer {number}")
                self.done[number].append(time.monotonic())


def longest_pause(store: Store) -> float:
    """Returns the longest gap between two successful writes of a key, in seconds."""
    with contextlib.closing(Writers(store)) as writers:
        wait_until(lambda: all(len(times) > 2 for times in writers.done), "all keys can be written")
        killed = time.monotonic()
        store.kill_one()
        wait_until(lambda: all(times[-1] > killed + 2 for times in writers.done), "all keys can be written again")
    return max(later - sooner for times in writers.done for sooner, later in itertools.pairwise(times)
               if later > killed)

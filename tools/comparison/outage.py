"""Measures the write outage after a server is killed."""

import itertools
import threading
import time

from comparison.store import Store, wait_until

WRITERS = 12  # each has a key of its own, and the keys are spread over all servers


class Writer:
    """Writes one key continuously, retrying failures at once."""

    def __init__(self, store: Store, key: str):
        self.store = store
        self.key = key
        self.done: list[float] = []  # completion times
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.thread.start()

    def write(self) -> None:
        while not self.stopping.wait(0.01):
            try:
                self.store.write(self.key)
                self.done.append(time.monotonic())
            except OSError:
                continue

    def longest_pause(self, since: float) -> float:
        """Returns the longest gap between successful writes, in seconds."""
        return max(later - sooner for sooner, later in itertools.pairwise(self.done) if later > since)


def longest_pause(store: Store) -> float:
    """Returns the longest write outage of any key."""
    writers = [Writer(store, f"writer {i}") for i in range(WRITERS)]
    try:
        wait_until(lambda: all(len(writer.done) > 2 for writer in writers), "all keys can be written")
        killed = time.monotonic()
        store.kill_one()
        wait_until(lambda: all(writer.done[-1] > killed + 2 for writer in writers), "all keys can be written again")
    finally:
        for writer in writers:
            writer.stopping.set()
        for writer in writers:
            writer.thread.join(10)
    return max(writer.longest_pause(killed) for writer in writers)

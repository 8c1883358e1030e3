"""Measures a virtual machine's speed, which varies with host load even without steal time."""

import collections
import statistics
import time

from lab.workers import Workers


class Speedometer(Workers):
    """Does the same small work 20 times a second, and notes the CPU time that it takes."""

    def __init__(self) -> None:
        self.took: dict[int, list[float]] = collections.defaultdict(list)  # by the second of time.monotonic()
        super().__init__(self.work)

    def work(self) -> None:
        while not self.stopping.wait(0.05):
            begun = time.thread_time()
            sum(range(10_000))
            self.took[int(time.monotonic())].append(time.thread_time() - begun)

    def between(self, begun: float, ended: float) -> str:
        """Formats the interval's lowest and highest speed, relative to the fastest second overall."""
        speeds = {second: 1 / statistics.median(times) for second, times in self.took.items()}
        shares = [speed / max(speeds.values()) for second, speed in speeds.items() if int(begun) <= second <= ended]
        return f"{min(shares):.0%} to {max(shares):.0%}" if shares else "not measured"

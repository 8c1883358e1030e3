#!/usr/bin/python3
"""Runs the tests of a Meson build while it is being compiled: each starts once its programs are linked.

    run.py BUILD SUITE...

`meson test` would build everything first. tools/test installs, configures, and then calls this.
If $TIME_LIMIT is set, the deep tests that are not required wait for all others, and none of them runs after so many
seconds. Among them, those of the suite `long` go last and take turns.
"""

import asyncio
import fcntl
import math
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

from builder import Builder
from console import Console
from plan import Test, in_turns, read_tests, select
from results import NOT_STARTED, Result, judge_stopped, log_of, run_test
from summary import duration, save_report, summarise

# More than there are processors, because tests of real nodes wait for half of their time.
TESTS_AT_ONCE = max(2, len(os.sched_getaffinity(0)) * 3 // 2)
LINES_OF_A_FAILURE = 100


class Scheduler:
    def __init__(self, build: Path, tests: list[Test], deadline: float) -> None:
        self.build = build
        self.deadline = deadline
        tests = tests if deadline == math.inf else in_turns(tests, build)
        self.console = Console()
        self.changed = asyncio.Event()
        self.builder = Builder(build, tests, [test for test in tests if not self.is_limited(test)], self.console,
                               self.changed.set)
        self.waiting = list(tests)
        self.running: list[Test] = []
        self.results: list[Result] = []
        self.total = len(tests)

    def is_limited(self, test: Test) -> bool:
        return test.is_optional and self.deadline != math.inf

    def can_start(self, test: Test) -> bool:
        if self.builder.failed or not self.builder.has_built(test):
            return False
        if test.exclusive:
            return self.builder.finished and not self.running and all(other.exclusive for other in self.waiting)
        # It must not take the processors from a build that the other tests are waiting for.
        if self.is_limited(test) and not all(other.is_optional or other.exclusive for other in self.waiting):
            return False
        return len(self.running) < TESTS_AT_ONCE

    async def run(self) -> None:
        """Returns when all tests have run, or the build has failed and the running tests have ended."""
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self.builder.run())
            while self.waiting and not self.builder.failed:
                if test := next(filter(self.can_start, self.waiting), None):
                    self.waiting.remove(test)
                    self.running.append(test)
                    tasks.create_task(self.run_and_report(test))
                else:
                    self.console.show_running([test.name for test in self.running])
                    await self.changed.wait()
                    self.changed.clear()
        if self.builder.failed:
            self.results.append(Result("the build", f"{len(self.waiting)} tests did not run", 0, []))

    async def run_until_deadline(self, test: Test) -> Result:
        seconds_left = self.deadline - time.monotonic()
        if seconds_left <= 0:
            return Result(test.name, "skipped", 0, [NOT_STARTED])
        async with asyncio.TaskGroup() as tasks:
            running = tasks.create_task(run_test(self.build, test))
            await asyncio.wait([running], timeout=None if seconds_left == math.inf else seconds_left)
            if running.done():
                return running.result()
            running.cancel()  # takes effect after the log is read, which the interruption would add errors to
            return judge_stopped(test, log_of(self.build, test).read_text(errors="replace"), seconds_left)

    async def run_and_report(self, test: Test) -> None:
        result = await (self.run_until_deadline(test) if test.is_optional else run_test(self.build, test))
        self.results.append(result)
        self.running.remove(test)
        self.console.show_running([test.name for test in self.running])
        self.console.print(f"{len(self.results):3}/{self.total} {'FAILED' if result.failed else result.verdict:<11}"
                           f"{duration(result.seconds):>9}  {test.name}")
        if result.failed:
            log = log_of(self.build, test)
            lines = log.read_text(errors="replace").splitlines()[-LINES_OF_A_FAILURE:]
            self.console.print("\n".join([*lines, f"{test.name}: {result.verdict}; all of its output is in {log}", ""]))
        self.changed.set()


async def until_signalled(scheduler: Scheduler) -> None:
    """Runs the scheduler, and cancels it on a signal. Under nohup a hang-up stays ignored."""
    task = asyncio.create_task(scheduler.run())
    hang_up = [] if signal.getsignal(signal.SIGHUP) == signal.SIG_IGN else [signal.SIGHUP]
    for stop in signal.SIGINT, signal.SIGTERM, *hang_up:
        asyncio.get_running_loop().add_signal_handler(stop, task.cancel)
    await task


def main(build: Path, suites: list[str]) -> int:
    begun = time.monotonic()
    try:
        deadline = begun + float(os.environ.pop("TIME_LIMIT", "") or math.inf)
    except ValueError:
        sys.exit("test: TIME_LIMIT must be a number of seconds")
    report = build / "test-logs" / f"{'-'.join(suites)}.json"
    report.parent.mkdir(exist_ok=True)
    lock = os.open(build / "test-logs/lock", os.O_CREAT | os.O_RDWR)  # held until this process ends
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(f"test: another run is using {build}: wait for it, or set BUILD to another folder")
    report.unlink(missing_ok=True)
    # Meson lists the tests anew if a build file has changed.
    configured = subprocess.run(["ninja", "-C", build, "build.ninja"], capture_output=True, text=True, check=False)
    if configured.returncode != 0:
        sys.exit(configured.stdout + configured.stderr)
    try:
        scheduler = Scheduler(build, select(read_tests(build), suites), deadline)
    except LookupError as error:
        sys.exit(f"test: {error}")
    except subprocess.CalledProcessError as error:
        sys.exit(error.stderr)

    try:
        asyncio.run(until_signalled(scheduler))
    except asyncio.CancelledError:
        print(f"\ntest: interrupted after {len(scheduler.results)} of {scheduler.total} tests", file=sys.stderr)
        return 130
    save_report(report, scheduler.results, scheduler.builder.seconds, time.monotonic() - begun)
    print()
    return summarise([report])


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve(), sys.argv[2:]))

"""Builds what the tests need, and tells which of them can start."""

import asyncio
import os
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from console import Console
from plan import Test, source_of
from processes import HUGE_PAGES, LOW_PRIORITY, session

POLL_SECONDS = 0.2
# Ninja would compile every library before the first test. So targets that need at most this share of all steps are
# built first, and their tests run meanwhile.
EARLY_SHARE = 0.2
STEP = "step: "  # Ninja prints this before the description of each step
ENVIRONMENT = {**os.environ, **HUGE_PAGES, "NINJA_STATUS": STEP}
COMPILE = Path(__file__).resolve().parents[2] / "tools/compile"


class Builder:
    """Runs Ninja, and then the tests' preparations in the order of their priorities."""

    def __init__(self, build: Path, tests: list[Test], prepared: list[Test], console: Console,
                 on_progress: Callable[[], None]) -> None:
        """Only the tests in `prepared` wait for their preparations. Others run them themselves, if they start."""
        self.build, self.console, self.on_progress = build, console, on_progress
        self.ninja = [str(COMPILE), str(build)]
        steps = {target: self.steps_for(target) for target in {target for test in tests for target in test.targets}}
        self.stale_targets = {target for target in steps if steps[target]}
        self.steps = len(set().union(*steps.values()))
        self.steps_done = 0
        self.early_targets = {target for target in self.stale_targets if len(steps[target]) <= self.steps * EARLY_SHARE}
        self.preparations = list(dict.fromkeys(test.preparation for test in prepared if test.preparation))
        self.failed = False
        self.finished = False
        self.seconds = 0.0

    def steps_for(self, target: str) -> set[str]:
        """Returns the descriptions of the steps that Ninja would run for a target."""
        dry_run = subprocess.run([*self.ninja, "-n", target], env=ENVIRONMENT, capture_output=True, text=True,
                                 check=True)
        return {line for line in dry_run.stdout.splitlines() if line.startswith(STEP)}

    def has_built(self, test: Test) -> bool:
        return self.stale_targets.isdisjoint(test.targets) and test.preparation not in self.preparations

    async def run(self) -> None:
        """Builds everything, or stops at the first error."""
        begun = time.monotonic()
        if self.steps:
            self.console.print(f"test: compiling in {self.steps} steps")
        for targets in self.early_targets, self.stale_targets - self.early_targets:
            if targets and not self.failed:
                await self.compile(targets)
        while self.preparations and not self.failed:
            self.on_progress()
            await self.prepare(self.preparations[0])
            del self.preparations[0]
        self.seconds = time.monotonic() - begun
        self.finished = True
        self.console.show_build("")
        self.on_progress()

    async def compile(self, targets: set[str]) -> None:
        watcher = asyncio.create_task(self.watch_log(self.log_entries()))
        async with session(*self.ninja, *sorted(targets), env=ENVIRONMENT, stdout=asyncio.subprocess.PIPE,
                           limit=1 << 24) as ninja:
            assert ninja.stdout
            async for raw in ninja.stdout:
                line = raw.decode(errors="replace").rstrip()
                if line.startswith(STEP):
                    self.steps_done += 1
                    self.console.show_build(f"build {self.steps_done}/{self.steps}")
                elif not line.startswith("ninja: Entering directory"):
                    self.console.print(line)
            self.failed = await ninja.wait() != 0
        watcher.cancel()
        if not self.failed:
            self.stale_targets -= targets  # Ninja omits steps whose inputs turn out to be unchanged
            self.on_progress()

    def log_entries(self) -> set[str]:
        """Returns the lines of Ninja's log, which gains one for each step that has succeeded."""
        log = self.build / ".ninja_log"
        return set(log.read_text().splitlines()) if log.exists() else set()

    async def watch_log(self, earlier: set[str]) -> None:
        while True:
            await asyncio.sleep(POLL_SECONDS)
            fields = {field for entry in self.log_entries() - earlier for field in entry.split("\t")}
            if built := self.stale_targets & fields:
                self.stale_targets -= built
                self.on_progress()

    async def prepare(self, command: str) -> None:
        """Runs at a low priority, so that it fills the time in which tests wait.

        A failure is ignored: each test repeats its preparation, and then reports the cause or is skipped.
        """
        self.console.show_build(command)
        source = source_of(self.build)
        with (self.build / "test-logs/preparations.log").open("a") as log:
            async with session(*LOW_PRIORITY, "sh", "-c", command, cwd=source, env=ENVIRONMENT, stdout=log) as process:
                await process.wait()

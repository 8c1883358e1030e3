"""Builds what the tests need, and tells which of them can start."""

import asyncio
import json
import os
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from console import Console
from plan import Test
from processes import HUGE_PAGES, LOW_PRIORITY, session

POLL_SECONDS = 0.2
ENVIRONMENT = {
    "CCACHE_SLOPPINESS": "pch_defines,time_macros",  # or ccache ignores what uses the precompiled header
    **os.environ,
    **HUGE_PAGES,
    "NINJA_STATUS": "[%f/%t] ",
}


class Builder:
    """Runs Ninja once, and then the tests' preparations in the order of their priorities."""

    def __init__(self, build: Path, tests: list[Test], console: Console, on_progress: Callable[[], None]) -> None:
        self.build, self.console, self.on_progress = build, console, on_progress
        targets = list(dict.fromkeys(target for test in tests for target in test.targets))
        self.ninja = ["ninja", "-C", str(build), "-j", str(len(os.sched_getaffinity(0))), *targets]
        self.stale_targets = set(targets) & self.dry_run() if targets else set()
        self.preparations = list(dict.fromkeys(test.preparation for test in tests if test.preparation))
        self.failed = False
        self.finished = False
        self.seconds = 0.0

    def dry_run(self) -> set[str]:
        """Returns the words of the steps that Ninja would run. The description of a step names its target."""
        return set(subprocess.run([*self.ninja, "-n"], capture_output=True, text=True, check=True).stdout.split())

    def has_built(self, test: Test) -> bool:
        return self.stale_targets.isdisjoint(test.targets) and test.preparation not in self.preparations

    async def run(self) -> None:
        """Builds everything, or stops at the first error."""
        begun = time.monotonic()
        if self.stale_targets:
            await self.compile()
        while self.preparations and not self.failed:
            self.on_progress()
            await self.prepare(self.preparations[0])
            del self.preparations[0]
        self.seconds = time.monotonic() - begun
        self.finished = True
        self.console.show_build("")
        self.on_progress()

    async def compile(self) -> None:
        watcher = asyncio.create_task(self.watch_log(self.log_entries()))
        async with session(*self.ninja, env=ENVIRONMENT, stdout=asyncio.subprocess.PIPE, limit=1 << 24) as ninja:
            assert ninja.stdout
            async for raw in ninja.stdout:
                line = raw.decode(errors="replace").rstrip()
                if line.startswith("["):
                    self.console.show_build(f"build {line.split()[0]}")
                elif not line.startswith("ninja: Entering directory"):
                    self.console.print(line)
            self.failed = await ninja.wait() != 0
        watcher.cancel()
        if not self.failed:
            self.stale_targets.clear()  # Ninja omits steps whose inputs turn out to be unchanged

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
        source = json.loads((self.build / "meson-info/meson-info.json").read_text())["directories"]["source"]
        with (self.build / "test-logs/preparations.log").open("a") as log:
            async with session(*LOW_PRIORITY, "sh", "-c", command, cwd=source, env=ENVIRONMENT, stdout=log) as process:
                await process.wait()

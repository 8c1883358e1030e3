"""Runs one test, and judges its exit code and output."""

import asyncio
import os
import random
import re
import time
from dataclasses import dataclass
from pathlib import Path

from plan import Test
from processes import HUGE_PAGES, session

SKIP_CODE = 77


@dataclass(frozen=True)
class Result:
    name: str
    verdict: str  # "ok", "skipped", "known fault", or the reason of a failure
    seconds: float
    skips: list[str]  # the reason for a skipped program, or for each of its skipped cases

    @property
    def failed(self) -> bool:
        return self.verdict not in ("ok", "skipped", "known fault")


def log_of(build: Path, test: Test) -> Path:
    return build / "test-logs" / (re.sub(r"\W+", "-", test.name) + ".log")


def judge(test: Test, code: int | None, output: str) -> tuple[str, list[str]]:
    """Returns the verdict and the reasons for skips. `code` is None after a timeout."""
    if code is None:
        return f"timed out after {test.timeout} s", []
    if code == SKIP_CODE:
        return "skipped", re.findall(r"(?m)^skipped: (.*)", output)[:1] or ["no reason given"]
    if "known_fault" in test.suites:
        return "known fault" if code else "passed, but is listed as a known fault", []
    if code:
        return f"killed by signal {-code}" if code < 0 else f"exit code {code}", []
    if re.search(r"(?m)^(\[doctest\] test cases: +0 |Ran 0 tests)", output):
        return "ran no test case", []
    skips = re.findall(r"""(?m)(?:^|\.\.\. )skipped ['"](.*)['"]$""", output)  # by Python's unittest
    if not skips and (quiet := re.search(r"Ran (\d+) tests? in .*\n\nOK \(skipped=(\d+)", output)):
        reason = f"{quiet[2]} of {quiet[1]} cases; unittest.main(verbosity=2) would give the reasons"
        return "skipped" if quiet[1] == quiet[2] else "ok", [reason]
    return "skipped" if skips and not re.search(r"(?m)(?:^|\.\.\. )ok$", output) else "ok", skips


async def run_test(build: Path, test: Test) -> Result:
    # Both allocators overwrite the memory that they free, so a use after that shows.
    environment = {"MALLOC_PERTURB_": str(random.randint(1, 255)), "MALLOC_CONF": "junk:true",
                   **os.environ, **test.environment}
    if "system" not in test.suites:  # those measure the memory of real nodes
        environment |= HUGE_PAGES
    begun = time.monotonic()
    with log_of(build, test).open("w") as log:
        try:
            async with session(*test.command, cwd=build, env=environment, stdout=log) as process:
                code = await asyncio.wait_for(process.wait(), test.timeout)
        except asyncio.TimeoutError:
            code = None
        except OSError as error:
            return Result(test.name, f"cannot start: {error}", 0, [])
    verdict, skips = judge(test, code, log_of(build, test).read_text(errors="replace"))
    return Result(test.name, verdict, time.monotonic() - begun, skips)

"""Runs one test, and judges its exit code and output."""

import asyncio
import os
import random
import re
import time
from dataclasses import dataclass, field
from pathlib import Path

from plan import Test
from processes import HUGE_PAGES, session

SKIP_CODE = 77
# The reasons for which the time limit skips a test.
NOT_STARTED, STOPPED = "the time limit has passed", "the time limit has stopped it"
# As unittest, doctest and the crossings print it.
FAILED_CASE = re.compile(r"(?m)(?:^|\.\.\. )(?:FAIL|FAILED|ERROR)$|^(?:FAIL|ERROR): |:\d+: (?:FATAL )?ERROR: ")


@dataclass(frozen=True)
class Result:
    name: str
    verdict: str  # "ok", "skipped", "known fault", or the reason of a failure
    seconds: float
    skips: list[str]  # the reason for a skipped program, or for each of its skipped cases
    known_faults: list[str] = field(default_factory=list)  # as check_known_fault() prints them

    @property
    def failed(self) -> bool:
        return self.verdict not in ("ok", "skipped", "known fault")


def log_of(build: Path, test: Test) -> Path:
    return build / "test-logs" / (re.sub(r"\W+", "-", test.name) + ".log")


def judge_exit(test: Test, code: int | None, output: str) -> tuple[str, list[str]]:
    """Returns the verdict and the reasons for skips. `code` is None after a timeout."""
    if code is None:
        return f"timed out after {test.timeout} s", []
    if code == SKIP_CODE:
        return "skipped", re.findall(r"(?m)^skipped: (.*)", output)[:1] or ["no reason given"]
    if code:
        return f"killed by signal {-code}" if code < 0 else f"exit code {code}", []
    if re.search(r"(?m)^(\[doctest\] test cases: +0 |Ran 0 tests)", output):
        return "ran no test case", []
    skips = re.findall(r"""(?m)(?:^|\.\.\. )skipped ['"](.*)['"]$""", output)  # by Python's unittest
    if not skips and (quiet := re.search(r"Ran (\d+) tests? in .*\n\nOK \(skipped=(\d+)", output)):
        reason = f"{quiet[2]} of {quiet[1]} cases; unittest.main(verbosity=2) would give the reasons"
        return "skipped" if quiet[1] == quiet[2] else "ok", [reason]
    return "skipped" if skips and not re.search(r"(?m)(?:^|\.\.\. )ok$", output) else "ok", skips


def judge(test: Test, code: int | None, output: str, seconds: float) -> Result:
    verdict, skips = judge_exit(test, code, output)
    if skips and test.is_required:
        return Result(test.name, f"it is required, but was skipped: {skips[0]}", seconds, [])
    faults = list(dict.fromkeys(re.findall(r"(?m)^known fault: (.*)", output)))
    return Result(test.name, "known fault" if faults and verdict == "ok" else verdict, seconds, skips, faults)


def judge_stopped(test: Test, output: str, seconds: float) -> Result:
    """Judges a test that the time limit stops. A case that has failed by then fails it."""
    if FAILED_CASE.search(output):
        return Result(test.name, "a case had failed when the time limit stopped it", seconds, [])
    return Result(test.name, "skipped", seconds, [STOPPED])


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
    return judge(test, code, log_of(build, test).read_text(errors="replace"), time.monotonic() - begun)

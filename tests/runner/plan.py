"""Reads the tests that Meson has configured, and selects among them."""

import json
import os
from dataclasses import dataclass
from pathlib import Path

# Suites that keep a test out of the first tier. `prerelease` tests run only as part of `released`.
LATER_TIERS = {"deep", "prerelease"}


@dataclass(frozen=True)
class Test:
    name: str
    command: list[str]
    environment: dict[str, str]
    suites: set[str]
    targets: list[str]  # Ninja's names of the files that the test needs
    timeout: int
    priority: int
    exclusive: bool  # runs while nothing else does

    @property
    def is_long(self) -> bool:
        """Returns whether a run with a time limit may skip the test."""
        return "long" in self.suites

    @property
    def preparation(self) -> str | None:
        """Returns the shell command that builds what the test needs from outside this build, if any."""
        return self.environment.get("PREPARE")


def read_tests(build: Path) -> list[Test]:
    """Returns all tests, by falling priority."""
    targets = json.loads((build / "meson-info/intro-targets.json").read_text())
    files = {target["id"]: [os.path.relpath(file, build) for file in target["filename"]] for target in targets}
    tests = []
    for test in json.loads((build / "meson-info/intro-tests.json").read_text()):
        suites = {suite.partition(":")[2] for suite in test["suite"]}
        tests.append(Test(name=test["name"], command=test["cmd"], environment=test["env"],
                          suites=suites if suites & LATER_TIERS else suites | {"quick"},
                          targets=[file for target in test["depends"] for file in files[target]],
                          timeout=test["timeout"], priority=test["priority"], exclusive=not test["is_parallel"]))
    return sorted(tests, key=lambda test: -test.priority)


def select(tests: list[Test], suites: list[str]) -> list[Test]:
    """Returns the tests that are in any of the suites. Raises LookupError for a suite without tests."""
    for suite in suites:
        if not any(suite in test.suites for test in tests):
            raise LookupError(f"no test is in the suite '{suite}'")
    return [test for test in tests if test.suites & set(suites)]

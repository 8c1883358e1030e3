"""Reads the tests that Meson has configured, and selects among them."""

import hashlib
import json
import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

# Suites that keep a test out of the first tier. `prerelease` tests run only as part of `released` or `all`.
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
        return "long" in self.suites

    @property
    def is_optional(self) -> bool:
        """Returns whether a run with a time limit may skip the test. Exclusive ones go last, and so always would be."""
        return self.is_long or ("deep" in self.suites and not self.is_required and not self.exclusive)

    @property
    def is_required(self) -> bool:
        """Returns whether the test fails if it cannot run on this machine, where others are skipped."""
        return "required" in self.suites

    @property
    def preparation(self) -> str | None:
        """Returns the shell command that builds what the test needs from outside this build, if any."""
        return self.environment.get("PREPARE")


def source_of(build: Path) -> Path:
    return Path(json.loads((build / "meson-info/meson-info.json").read_text())["directories"]["source"])


def read_tests(build: Path) -> list[Test]:
    """Returns all tests, by falling priority."""
    targets = json.loads((build / "meson-info/intro-targets.json").read_text())
    files = {target["id"]: [os.path.relpath(file, build) for file in target["filename"]] for target in targets}
    tests = []
    for test in json.loads((build / "meson-info/intro-tests.json").read_text()):
        suites = {suite.partition(":")[2] for suite in test["suite"]}
        tests.append(Test(name=test["name"], command=test["cmd"], environment=test["env"],
                          suites=suites | ({"all"} if suites & LATER_TIERS else {"all", "quick"}),
                          targets=[file for target in test["depends"] for file in files[target]],
                          timeout=test["timeout"], priority=test["priority"], exclusive=not test["is_parallel"]))
    return sorted(tests, key=lambda test: -test.priority)


def select(tests: list[Test], suites: list[str]) -> list[Test]:
    """Returns the tests that are in any of the suites. Raises LookupError for a suite without tests."""
    for suite in suites:
        if not any(suite in test.suites for test in tests):
            raise LookupError(f"no test is in the suite '{suite}'")
    return [test for test in tests if test.suites & set(suites)]


def in_turns(tests: list[Test], build: Path) -> list[Test]:
    """Moves the long tests to the end, in an order that the commit's hash decides.

    Each of them thus comes first for some commits, and a second run of a commit tries the same tests.
    """
    commit = subprocess.run(["git", "rev-parse", "HEAD"], cwd=source_of(build), capture_output=True, check=False).stdout
    return sorted(tests, key=lambda test: hashlib.sha256(commit + test.name.encode()).digest() if test.is_long else b"")

#!/usr/bin/python3
"""Checks that the names which tools/test accepts are exactly the suites that have tests, that no test file is left out
of them, and that no time limit can skip the required tests.

    suites.py BUILD
"""

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent.parent
NOT_IN_MESON = {"all", "quick"}  # the runner derives them
NOT_SELECTABLE = {"prerelease", "long"}
# The options of kvsim that select no workload.
REPLAY_OPTIONS = {"--mutant", "--only", "--stop-after", "--schedule", "--fault"}
# These accept any failure, and no summary names them.
EXPECTS_ANY_FAILURE = re.compile(r"\b(should_fail|may_fail)\(|\bexpected_failures\(|\.expectedFailure\b|\bshould_fail:")


def idle_files() -> list[str]:
    """Returns a problem for each test file that would never run."""
    listed = "".join(path.read_text() for path in (ROOT / "tests").rglob("meson.build"))
    problems = []
    for path in sorted(path for end in ("cpp", "py") for path in (ROOT / "tests").rglob(f"*_test.{end}")):
        if path.name not in listed and f"'{path.stem.removesuffix('_test')}'" not in listed:
            problems.append(f"{path.relative_to(ROOT)} is in no meson.build")
        elif path.suffix == ".py" and "def test_" in (text := path.read_text()) and "main(" not in text:
            problems.append(f"{path.relative_to(ROOT)} runs none of its cases: end it with unittest.main()")
    problems += [f"{path.relative_to(ROOT)} is in no meson.build" for path in (ROOT / "tests/scenarios/saved").iterdir()
                 if f"'{path.stem}'" not in listed]
    cases = re.findall(r'^      \{"(.*?)",', (ROOT / "tests/scenarios/explored_cases.hpp").read_text(), re.MULTILINE)
    problems += [f"the explorer's case '{name}' is in no meson.build" for name in cases if f"'{name}'" not in listed]
    return problems


def unnamed_faults(tests: list[dict[str, Any]]) -> list[str]:
    """Returns a problem for each file with a known fault that CI's summary might not name."""
    skippable = " ".join(word for test in tests if may_be_skipped(test) for word in test["cmd"])
    problems = []
    for path in (path for pattern in ("*pp", "*_test.py", "meson.build") for path in (ROOT / "tests").rglob(pattern)):
        if EXPECTS_ANY_FAILURE.search(text := path.read_text()):
            problems.append(f"{path.relative_to(ROOT)} expects any failure: use check_known_fault()")
        if "check_known_fault(" in text and f"/{path.name}" in skippable:
            problems.append(f"{path.relative_to(ROOT)} has a known fault, so it must not be long")
    return problems


def may_be_skipped(test: dict[str, Any]) -> bool:
    return bool({"starling:long", "starling:prerelease"} & set(test["suite"]))


def gaps_in_required(tests: list[dict[str, Any]]) -> list[str]:
    """Returns a problem for each required test that CI may skip, and each option of kvsim that none of them has."""
    required = [test for test in tests if "starling:required" in test["suite"]]
    problems = [f"'{test['name']}' is required, so it must not be long or left for a release" for test in required
                if may_be_skipped(test)]
    options = set(re.findall(r'" (--[a-z-]+)', (ROOT / "tools/kvsim/plan.cpp").read_text())) - REPLAY_OPTIONS
    used = {word for test in required if "--seeds" in test["cmd"] for word in test["cmd"]}
    return problems + [f"no required test runs a range of seeds with {option}" for option in sorted(options - used)]


def main(build: Path) -> int:
    refusal = subprocess.run([ROOT / "tools/test", "?"], capture_output=True, text=True, check=False).stderr
    accepted = set(" ".join(re.findall(r"(?:but|modules are) (.*)", refusal)).split()) - NOT_IN_MESON
    tests = json.loads((build / "meson-info/intro-tests.json").read_text())
    used = {suite.partition(":")[2] for test in tests for suite in test["suite"]} - NOT_SELECTABLE
    problems = [f"no test is in the suite '{name}': add it to that module's tests" for name in sorted(accepted - used)]
    problems += [f"tools/test does not know the suite '{name}'" for name in sorted(used - accepted)]
    problems += idle_files() + unnamed_faults(tests) + gaps_in_required(tests)
    print(*problems, f"suites: {len(used)} looked at, {len(problems)} wrong", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))

#!/usr/bin/python3
"""Checks that the names which tools/test accepts are exactly the suites that have tests, and that no test file
is left out of them.

    suites.py BUILD
"""

import json
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
# The runner derives the first from the absence of others. The rest are properties of a test.
NOT_IN_MESON = {"quick"}
NOT_SELECTABLE = {"prerelease", "known_fault", "long"}


def idle_files() -> list[str]:
    """Returns a problem for each test file that would never run."""
    listed = "".join(path.read_text() for path in (ROOT / "tests").rglob("meson.build"))
    problems = []
    for path in sorted(path for end in ("cpp", "py") for path in (ROOT / "tests").rglob(f"*_test.{end}")):
        if path.name not in listed and f"'{path.stem.removesuffix('_test')}'" not in listed:
            problems.append(f"{path.relative_to(ROOT)} is in no meson.build")
        elif path.suffix == ".py" and "def test_" in (text := path.read_text()) and "main(" not in text:
            problems.append(f"{path.relative_to(ROOT)} runs none of its cases: end it with unittest.main()")
    return problems


def main(build: Path) -> int:
    refusal = subprocess.run([ROOT / "tools/test", "?"], capture_output=True, text=True, check=False).stderr
    accepted = set(" ".join(re.findall(r"(?:but|modules are) (.*)", refusal)).split()) - NOT_IN_MESON
    tests = json.loads((build / "meson-info/intro-tests.json").read_text())
    used = {suite.partition(":")[2] for test in tests for suite in test["suite"]} - NOT_SELECTABLE
    problems = [f"no test is in the suite '{name}': add it to that module's tests" for name in sorted(accepted - used)]
    problems += [f"tools/test does not know the suite '{name}'" for name in sorted(used - accepted)]
    problems += idle_files()
    print(*problems, f"suites: {len(used)} looked at, {len(problems)} wrong", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))

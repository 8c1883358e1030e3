#!/usr/bin/python3
"""Prints the verdict of one or more runs of `meson test`, given their JSON logs.

Passes and failures count test programs. Skips also count single cases of Python's unittest, and each has its reason."""

import json
import re
import sys
from pathlib import Path


def skip_reasons(result: str, output: str) -> list[str]:
    """Returns one reason for a skipped program, or one for each case that it skipped."""
    if result == "SKIP":
        return re.findall(r"(?m)^skipped: (.*)", output)[:1] or ["no reason given"]
    return re.findall(r"""(?m)(?:^|\.\.\. )skipped ['"](.*)['"]$""", output)


def main(logs: list[str]) -> int:
    passed = failed = skipped = 0
    for log in map(Path, logs):
        if not log.exists():
            print(f"failed: {log} is missing, so its tests did not run")
            failed += 1
            continue
        for test in map(json.loads, log.read_text().splitlines()):
            output = f"{test.get('stdout', '')}\n{test.get('stderr', '')}"
            reasons = skip_reasons(test["result"], output)
            skipped += len(reasons)
            for reason in reasons:
                print(f"skipped: {test['name']}: {reason}")
            if test["result"] == "EXPECTEDFAIL":
                print(f"known fault: {test['name']}")
            elif test["result"] not in ("OK", "SKIP"):
                print(f"failed: {test['name']}: {test['result']}")
                failed += 1
            elif not reasons or re.search(r"(?m)(?:^|\.\.\. )ok$", output):
                passed += 1
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 0 if passed and not failed else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

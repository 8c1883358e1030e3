#!/usr/bin/python3
"""Prints the verdict of one or more runs of tools/test.

    summary.py REPORT...    each is a file build/test-logs/SUITES.json

Passes and failures count test programs, and a program with a known fault is neither. Skips also count single cases of
Python's unittest, and each has its reason.
"""

import dataclasses
import json
import sys
from pathlib import Path

from results import NOT_STARTED, STOPPED, Result

SLOWEST = 10


def save_report(file: Path, results: list[Result], build_seconds: float, seconds: float) -> None:
    report = {"results": list(map(dataclasses.asdict, results)), "build_seconds": build_seconds, "seconds": seconds}
    file.write_text(json.dumps(report, indent=1))


def duration(seconds: float) -> str:
    return f"{seconds:.1f} s" if seconds < 120 else f"{seconds / 60:.1f} min"


def summarise(files: list[Path]) -> int:
    """Prints the summary and returns the exit code."""
    reports = [json.loads(file.read_text()) for file in files if file.exists()]
    results = [Result(**result) for report in reports for result in report["results"]]
    print("The slowest tests:")
    for result in sorted(results, key=lambda result: -result.seconds)[:SLOWEST]:
        print(f"{duration(result.seconds):>10}  {result.name}")
    print(f"The build took {duration(sum(report['build_seconds'] for report in reports))}, beside the tests; "
          f"the whole run took {duration(sum(report['seconds'] for report in reports))}.")

    skips = [f"skipped: {result.name}: {reason}" for result in results for reason in result.skips]
    late = sum(result.skips in ([NOT_STARTED], [STOPPED]) for result in results)
    advice = [f"{late} of these did not run for lack of time: 'tools/test all' runs them"] if late else []
    known = [f"known fault: {fault} ({result.name})" for result in results for fault in result.known_faults]
    failures = [f"failed: {result.name}: {result.verdict}" for result in results if result.failed]
    failures += [f"failed: {file} is missing, so its tests did not run" for file in files if not file.exists()]
    passed = sum(result.verdict == "ok" for result in results)
    counts = f"{passed} passed, {len(failures)} failed, {len(skips)} skipped"
    if known:
        counts += f", {len(known)} known fault{'s' * (len(known) > 1)}"
    print(*skips, *advice, *known, *failures, counts, sep="\n")
    return 0 if (passed or known) and not failures else 1


if __name__ == "__main__":
    sys.exit(summarise([Path(name) for name in sys.argv[1:]]))

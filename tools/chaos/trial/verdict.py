"""Has kvcheck judge a history, and words the result."""

import collections
import json
import pathlib
import subprocess
import textwrap
from dataclasses import dataclass
from typing import NamedTuple

from chaos.programs import program
from chaos.trial.history import Record, records

EXIT_STATUS = {"passed": 0, "failed": 1, "undecided": 3}
HISTORIES_PRINTED = 3


class Violation(NamedTuple):
    title: str
    history: str


@dataclass
class Verdict:
    result: str
    figures: dict[str, str]
    violations: list[Violation]
    unreported: list[str]  # the first failures while the status was healthy
    left_out: list[str]
    command: str
    cluster: str

    def __str__(self) -> str:
        lines = [f"{title}\n{textwrap.indent(history.rstrip(), '    ')}\n"
                 for title, history in self.violations[:HISTORIES_PRINTED]]
        if len(self.violations) > HISTORIES_PRINTED:
            lines.append(f"{len(self.violations) - HISTORIES_PRINTED} more violations; --report FILE shows all\n")
        rows = [*self.figures.items(), *(("Left out", text) for text in self.left_out), ("Repeat with", self.command)]
        return "\n".join([*lines, *(f"{name + ':':<22}{text}" for name, text in rows if text), self.result.upper()])


def figures(checked: Record) -> dict[str, str]:
    counts, availability = checked["operations"], checked["availability"]
    return {
        "Operations": f"{counts['total']:,} on {checked['keys']:,} keys; "
                      f"{counts['refused']:,} refused, {counts['in_doubt']:,} in doubt",
        "Availability": f"{availability['share']:.2%} of {availability['possible']:,} possible requests",
        "Longest gap": f"{availability['longest_gap']:.1f} s",
        "Unreported failures": f"{checked['unreported_failures']['count']:,} while the status was healthy",
    }


def judge(history: pathlib.Path) -> Verdict:
    """Raises ValueError if the history cannot be read."""
    done = subprocess.run([program("kvcheck"), "--json", history.absolute()], capture_output=True, text=True,
                          check=False)
    if done.returncode not in EXIT_STATUS.values():
        raise ValueError(done.stderr.strip() or f"kvcheck ended with status {done.returncode}")
    checked = json.loads(done.stdout)
    violations = [Violation(": ".join(filter(None, [found["rule"], found["key"], found["what"]])), found["history"])
                  for found in checked["violations"]]
    start, *notes = (record for record in records(history) if record["type"] in ("start", "note"))
    problems: dict[str, Violation] = {}
    lacking = collections.defaultdict(list)
    for note in notes:
        if "problem" in note:
            summary, _, details = note["problem"].partition("\n")
            problems.setdefault(summary, Violation(f"at {note['at']:.1f} s: {summary}", details))
        elif "left_out" in note:
            lacking[note["needs"]].append(note["left_out"])
    return Verdict("failed" if problems else checked["verdict"], figures(checked), [*problems.values(), *violations],
                   ["{at:.1f} s, {key}: {error}".format(**each) for each in checked["unreported_failures"]["first"]],
                   [f"{', '.join(names)} (needs {needed})" for needed, names in lacking.items()],
                   start.get("command", ""), start.get("cluster", ""))

"""Has kvcheck judge a history, and words the result."""

import collections
import json
import pathlib
import subprocess
import textwrap
from dataclasses import dataclass
from typing import NamedTuple

from chaos.history import Record, as_seen_by_caller, records
from chaos.plan import GRACE, ZONES
from lab.programs import program

EXIT_STATUS = {"passed": 0, "failed": 1, "undecided": 3}
HISTORIES_PRINTED = 3
RULE_COLUMNS = ["Rule", "Judged", "Excused", "Exemptions"]


class Violation(NamedTuple):
    title: str
    history: str


class RuleCount(NamedTuple):
    """The operations that a rule judged, and those that it excused, by exemption."""

    rule: str
    judged: int
    excused: dict[str, int]

    @property
    def excused_share(self) -> float:
        excused = sum(self.excused.values())
        return excused / (self.judged + excused or 1)

    def cells(self) -> list[str]:
        exemptions = ", ".join(f"{name} {count:,}" for name, count in self.excused.items())
        return [self.rule, f"{self.judged:,}", f"{self.excused_share:.1%}", exemptions]


@dataclass
class Verdict:
    result: str
    figures: dict[str, str]
    rules: list[RuleCount]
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
        lines += ["{:<22}{:>9}{:>9}  {}".format(*cells).rstrip()
                  for cells in (RULE_COLUMNS, *(count.cells() for count in self.rules))] + [""]
        rows = [*self.figures.items(), *(("Left out", text) for text in self.left_out), ("Repeat with", self.command)]
        return "\n".join([*lines, *(f"{name + ':':<22}{text}" for name, text in rows if text), self.result.upper()])


def figures(checked: Record, stalls: int) -> dict[str, str]:
    counts, availability = checked["operations"], checked["availability"]
    return {
        "Operations": f"{counts['total']:,} on {checked['keys']:,} keys; "
                      f"{counts['refused']:,} refused, {counts['in_doubt']:,} in doubt",
        "Availability": f"{availability['share']:.2%} of {availability['possible']:,} possible requests",
        "Longest gap": f"{availability['longest_gap']:.1f} s",
        "Unreported failures": f"{checked['unreported_failures']['count']:,} while the status was healthy",
    } | ({"Stalls": f"{stalls}, which count as faults of all nodes"} if stalls else {})


def judge_zone_losses(history: pathlib.Path, losses: list[Record]) -> tuple[str, list[Violation]]:
    """Requires that no request fails while a zone is known to be lost. Returns a figure and the violations.

    Requests to that zone's nodes are excused, and so are those that need all replicas or met another fault.
    """
    others = [record for record in records(history) if record["type"] == "fault" and record["kind"] not in ZONES]
    total = 0
    failed = collections.defaultdict(list)
    for op in (record for record in records(history) if record["type"] == "op"):
        attempt = as_seen_by_caller(op)
        loss = next((loss for loss in losses if loss["began"] <= attempt["began"] <= loss["ended"]), None)
        if not loss or attempt.get("node") in loss["nodes"] or op.get("quorum") == "all" or any(
                fault["began"] <= attempt["ended"] and attempt["began"] <= fault["ended"] + GRACE for fault in others):
            continue
        total += 1
        if attempt["outcome"] != "done":
            error = attempt.get("error", "")
            failed[loss["zone_loss"]].append(f"{attempt['began']:.1f} s, {op['via']} {op['op']} {op['key']}: {error}")
    return (f"{sum(map(len, failed.values())):,} of {total:,} requests failed after detection",
            [Violation(f"requests fail while {what}", "\n".join(lines[:10])) for what, lines in failed.items()])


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
    stalls = sum(record.get("kind") == "stall" for record in records(history))
    shown = figures(checked, stalls) | {note["figure"]: note["text"] for note in notes if "figure" in note}
    if losses := [note for note in notes if "zone_loss" in note]:
        shown["Loss of a zone"], failures = judge_zone_losses(history, losses)
        problems |= {failure.title: failure for failure in failures}
    rules = [RuleCount(rule, count["judged"], count["excused"]) for rule, count in checked["rules"].items()]
    return Verdict("failed" if problems else checked["verdict"], shown, rules, [*problems.values(), *violations],
                   ["{at:.1f} s, {key}: {error}".format(**each) for each in checked["unreported_failures"]["first"]],
                   [f"{', '.join(names)} (needs {needed})" for needed, names in lacking.items()],
                   start.get("command", ""), start.get("cluster", ""))

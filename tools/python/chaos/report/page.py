"""Renders a history and its verdict as one self-contained HTML page."""

import collections
import pathlib
import statistics
import string
from collections.abc import Iterable
from html import escape

from chaos import plan
from chaos.history import Record, as_seen_by_caller, records
from chaos.trial.verdict import RULE_COLUMNS, Verdict
from measure.chart import OUTCOME_COLORS, chart

FAULT_COLORS = {fault: color for group, color in ((plan.NETWORK, "#0072b2"), (plan.DISKS, "#d55e00"),
                                                  (plan.PROCESSES, "#9b59b6"), (plan.OPERATIONS, "#009e73"),
                                                  (plan.ZONES, "#8c564b"))
                for fault in group}


def elements(tag: str, texts: Iterable[object]) -> str:
    return "".join(f"<{tag}>{escape(str(text))}</{tag}>" for text in texts)


def section(title: str, body: str, tag: str = "div") -> str:
    return f"<section><h2>{title}</h2><{tag}>{body}</{tag}></section>" if body else ""


def table(title: str, columns: list[str], rows: Iterable[Iterable[object]]) -> str:
    body = "".join(f"<tr>{elements('td', row)}</tr>" for row in rows)
    return section(title, body and f"<tr>{elements('th', columns)}</tr>{body}", "table")


def summary(attempts: list[Record]) -> list[str]:
    outcomes = collections.Counter(attempt["outcome"] for attempt in attempts)
    median = statistics.median(attempt["ended"] - attempt["began"] for attempt in attempts)
    return [*(f"{outcomes[outcome]:,}" for outcome in OUTCOME_COLORS), f"{1000 * median:,.1f} ms"]


def render(history: pathlib.Path, verdict: Verdict) -> str:
    attempts: dict[tuple[str, str], list[Record]] = collections.defaultdict(list)
    events: dict[str, list[Record]] = {"fault": [], "status": []}
    for record in records(history):
        if record["type"] == "op" and record.get("workload") != "final":
            attempts[record.get("workload", ""), record.get("via", "")].append(as_seen_by_caller(record))
        elif record["type"] in events:
            events[record["type"]].append(record)
    faults = sorted(events["fault"], key=lambda fault: fault["began"])
    statuses = sorted(events["status"], key=lambda status: status["at"])
    violations = "".join(f"<details{' open' * (number == 0)}>{elements('summary', [title])}{elements('pre', [lines])}"
                         "</details>" for number, (title, lines) in enumerate(verdict.violations))
    timeline = chart([each for group in attempts.values() for each in group], faults, statuses, FAULT_COLORS)
    sections = [
        section("Repeat this run", escape(verdict.command), "pre"),
        section("Left out", elements("li", verdict.left_out), "ul"),
        section("Timeline", timeline),
        section("Violations", violations),
        section("First failures while the status was healthy", elements("li", verdict.unreported), "ul"),
        table("Rules", RULE_COLUMNS, (count.cells() for count in verdict.rules)),
        table("Faults", ["From", "To", "Fault", "Effect"],
              ([f"{fault['began']:.1f} s", f"{fault['ended']:.1f} s", fault["kind"], fault.get("what", "")]
               for fault in faults)),
        table("Requests", ["Workload", "Client", "Done", "In doubt", "Refused", "Median"],
              ([*names, *summary(group)] for names, group in sorted(attempts.items()))),
    ]
    figures = {"Violations": str(len(verdict.violations)), **verdict.figures}
    template = string.Template(pathlib.Path(__file__).with_name("page.html").read_text(encoding="utf-8"))
    return template.substitute(
        result=verdict.result, cluster=escape(verdict.cluster), sections="\n".join(sections),
        figures="".join(f"<div><dt>{name}</dt><dd>{escape(text)}</dd></div>" for name, text in figures.items()))

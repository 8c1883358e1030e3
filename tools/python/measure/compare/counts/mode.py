"""`tools/compare --counts`: prints the counts, also beside an older kvnode's, and records them as the budget."""

import argparse
import pathlib

from lab.nodes import KVNODE
from lab.programs import version
from measure.compare.builds import platform_of
from measure.compare.counts import budget
from measure.compare.counts.count import Costs, count, median
from measure.compare.report import say
from measure.tables import markdown, number, ratio

BLOCKS = ("counts",)


def table_of(costs: Costs) -> str:
    return markdown(["", "Instructions", "Allocations"], ([name, *map(number, cost)] for name, cost in costs.items()))


def table_beside(costs: Costs, older: Costs, release: str) -> str:
    def cells(name: str) -> list[str]:
        return [cell for now, before in zip(costs[name], older[name])
                for cell in (number(now), number(before), number(ratio(now, before), "×"))]

    return markdown(["", "Instructions", f"In {release}", "Ratio", "Allocations", f"In {release}", "Ratio"],
                    ([name, *cells(name)] for name in costs))


def measure(arguments: argparse.Namespace, directory: pathlib.Path) -> dict[str, str]:
    """Returns the block of the manual by its name."""
    def medians(kvnode: str, keep: pathlib.Path | None = None) -> Costs:
        rounds = [count(kvnode, directory, keep) for _ in range(arguments.rounds)]
        return {name: median(costs[name] for costs in rounds) for name in rounds[0]}

    if arguments.record_budget and (reason := budget.why_not_default(KVNODE)):
        raise AssertionError(f"{reason}: record it with the kvnode of tools/setup")
    if arguments.profiles:
        arguments.profiles.mkdir(parents=True, exist_ok=True)
    against = arguments.against and str(arguments.against.resolve())
    older = medians(against) if against else None
    costs = medians(KVNODE, arguments.profiles)
    if arguments.record_budget:
        budget.Budget(platform_of(KVNODE), costs).save()
        say(f"recorded the budget in {budget.PATH}")
    return {BLOCKS[0]: table_beside(costs, older, version(against)) if older else table_of(costs)}

"""The recorded cost of each operation, which tests/system/budget_test.py enforces."""

import json
import pathlib
from collections.abc import Callable
from typing import NamedTuple

from lab.programs import SOURCE
from measure.compare.builds import changed_options, platform_of
from measure.compare.counts.count import Cost, Costs

PATH = SOURCE / "tests/system/budget.json"
TOLERANCE = 0.03
ATTEMPTS = 3


def why_not_default(kvnode: str) -> str | None:
    """Returns why the program cannot be taken for the default build, or None if it can."""
    changed = changed_options(kvnode)
    if changed is None:
        return f"the budget is for the default build, and {kvnode} is not in a build directory"
    listed = ", ".join(f"{name} = {value}" for name, value in changed.items())
    return f"the budget is for the default build, and this one has {listed}" if changed else None


def lower(one: Cost, other: Cost) -> Cost:
    return Cost(min(one.instructions, other.instructions), min(one.allocations, other.allocations))


class Budget(NamedTuple):
    platform: dict[str, str]
    costs: Costs

    @staticmethod
    def load(path: pathlib.Path = PATH) -> "Budget":
        saved = json.loads(path.read_text())
        return Budget(saved["platform"], {name: Cost(**cost) for name, cost in saved["costs"].items()})

    def save(self, path: pathlib.Path = PATH) -> None:
        costs = {name: Cost(round(cost.instructions), round(cost.allocations, 2))._asdict()
                 for name, cost in self.costs.items()}
        path.write_text(json.dumps({"platform": self.platform, "costs": costs}, indent=2) + "\n")

    def why_inapplicable(self, kvnode: str) -> str | None:
        """Returns why the program's counts cannot be compared with the budget, or None if they can."""
        for name, actual in platform_of(kvnode).items():
            if actual != self.platform[name]:
                return f"the budget is for the {name} {self.platform[name]}, not {actual}"
        return why_not_default(kvnode)

    def excesses(self, costs: Costs) -> list[str]:
        return [f"{name}: {counted:,.1f} {unit}, {counted / allowed - 1:.1%} above the budget of {allowed:,}"
                for name, cost in costs.items() for unit, counted, allowed in zip(Cost._fields, cost, self.costs[name])
                if counted > allowed * (1 + TOLERANCE)]

    def check(self, count: Callable[[], Costs]) -> list[str]:
        """Returns a message for each figure that is too high in every attempt.

        A node that the machine stalls causes hedges and smaller batches, but only a regression repeats.
        """
        lowest = count()
        for _ in range(ATTEMPTS - 1):
            if self.excesses(lowest):
                lowest = {name: lower(cost, lowest[name]) for name, cost in count().items()}
        return self.excesses(lowest)

"""Formats figures and Markdown tables. A long run prints the `heading`, and then each `row` as it is measured."""

from collections.abc import Iterable, Sequence


def number(value: float | None, unit: str = "") -> str:
    """Formats to three significant digits."""
    if value is None:
        return "–"
    decimals = 0 if value >= 100 else 1 if value >= 10 else 2
    return f"{value:,.{decimals}f}{unit}"


def ratio(value: float | None, baseline: float | None) -> float | None:
    return value / baseline if value and baseline else None


def percent(value: float, baseline: float) -> str:
    return f"{100 * value / baseline:.0f} %"


def row(*cells: object) -> str:
    return "| " + " | ".join(map(str, cells)) + " |"


def heading(*columns: str) -> str:
    return row(*columns) + "\n" + "|---" * len(columns) + "|"


def markdown(columns: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Returns a table, or nothing if it has no rows."""
    body = [row(*cells) for cells in rows]
    return "\n".join([heading(*columns), *body]) if body else ""

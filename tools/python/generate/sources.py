"""Writes the pages of errors, limits and metrics, from the C++ sources and the prose of docs/reference.toml."""

import math
import re
import sys
import tomllib
from collections.abc import Iterable

from .blocks import filled, sections
from .reference import code, option_rows, table
from .table import ROOT, Row

PROSE = tomllib.loads((ROOT / "docs/reference.toml").read_text())
# A running node omits the metrics that have no sample, so they are read where they are defined.
METRIC = re.compile(r'(counter\(\s*)?"((?:starling|process)_\w+)",((?:\s*"[^"]*")+),\s*(?:[\w:]*Type::(\w+))?')


def require_same(kind: str, defined: Iterable[str], described: Iterable[str]) -> None:
    """Exits unless the prose has an entry for each defined name, and no other."""
    if names := set(defined) ^ set(described):
        sys.exit(f"docs/reference.toml and the code have different {kind}: add or remove {', '.join(sorted(names))}")


def errors() -> str:
    numbers = re.findall(r"(?m)^  (\w+) = (\d+),", (ROOT / "src/base/error.hpp").read_text())
    cases = dict(re.findall(r"case (\w+):\s+return {(.*?)}", (ROOT / "src/base/error_table.hpp").read_text()))
    rows = {int(number) + 1: dict(re.findall(r'\.(\w+) = "?(\w+)', cases[name])) for name, number in numbers}
    prose = PROSE["errors"]
    require_same("errors", (row["name"] for row in rows.values()), prose)
    return table([{"Code": str(number), "Name": code(row["name"]),
                   "Retryable": "yes" if row.get("retryable") == "true" else "no", "HTTP": row["http_status"],
                   "Meaning": prose[row["name"]]["meaning"], "What to do": prose[row["name"]]["remedy"]}
                  for number, row in rows.items()])


def constant(placeholder: re.Match[str]) -> str:
    """Formats the value of {FILE NAME} or {FILE NAME bytes}, which must be a product of literals."""
    file, name, *is_size = placeholder[1].split()
    source = re.sub(r"std::\w+_t{([\d']+)}", r"\1", (ROOT / "src" / file).read_text())
    found = re.findall(rf"\b{name} = ([\d' *]+)(s?);", source)
    if len(found) != 1:
        sys.exit(f"docs/reference.toml needs src/{file} to define {name} once, as a product of literals")
    (product, seconds), = found
    value = math.prod(map(int, product.replace("'", "").split("*")))
    if not is_size:
        return f"{value:,} {seconds}".strip()
    if value >= 2**20:
        return f"{value / 2**20:g} MiB"
    return f"{value / 1024:g} KiB" if value > 4096 else f"{value:,} bytes"


def limits() -> str:
    columns = ("Item", "Limit", "Beyond the limit")
    return re.sub(r"{(.*?)}", constant, sections({
        heading: table([dict(zip(columns, row, strict=True)) for row in rows])
        for heading, rows in PROSE["limits"].items()}))


def metrics() -> str:
    source = "".join(file.read_text() for file in sorted(ROOT.glob("src/**/*.cpp")))
    defined = {name: (kind or ("counter" if counter else "gauge"), "".join(re.findall(r'"([^"]*)"', literals)))
               for counter, name, literals, kind in METRIC.findall(source)}
    groups = PROSE["metrics"]
    require_same("metrics", defined, (name for group in groups.values() for name in group))
    return sections({heading: table([
        {"Metric": code(name), "Type": defined[name][0], "Labels": code(*prose.get("labels", [])),
         "Meaning": f"{defined[name][1]} {prose.get('note', '')}".strip()} for name, prose in group.items()])
        for heading, group in groups.items()})


def pages(methods: list[Row]) -> dict[str, str]:
    options = table([{column: row[column] for column in ("Name", "Type", "Limits", "Meaning")}
                     for row in option_rows(methods) if row["Limits"]])
    return (filled("errors", errors=errors()) | filled("limits", limits=limits(), options=options)
            | filled("metrics", metrics=metrics()))

"""Checks the include graph.

The architecture page is the only list of modules and their dependencies. Its table names exactly the modules that each
module includes, and its diagram orders them. No files include each other in a cycle, and no folders of src and tools.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from graphlib import CycleError, TopologicalSorter
from itertools import pairwise
from posixpath import dirname, normpath
from typing import NamedTuple

PAGE = "docs/internals/architecture.md"
INCLUDE_PATH = ("src", "include", "tools", "tests")
QUOTED_INCLUDE = re.compile(r'^[ \t]*#\s*include\s+"([^"]+)"', re.MULTILINE)
# These reach every part of a node. Other code takes the collaborators that it needs.
PRIVATE_TO_NODE = ("src/node/cluster.hpp", "src/node/rooms.hpp")

Tree = dict[str, str]  # the text of each path
Graph = dict[str, set[str]]


class Include(NamedTuple):
    file: str
    header: str


class Architecture(NamedTuple):
    """The section "Modules" of the architecture page."""

    table: Graph  # the modules that each module includes
    row_of: dict[str, int]  # in the diagram, from the top
    arrows: set[tuple[str, str]]  # within a row


def read_architecture(page: str) -> Architecture:
    section = page.partition("## Modules\n")[2].partition("\n#")[0]
    cells = re.findall(r"^\| `(\w+)` \|.*\|(.*)\|$", section, re.MULTILINE)
    rows = section.partition("```\n")[2].partition("```")[0].splitlines()
    return Architecture(
        table={module: set(re.findall(r"\w+", included)) for module, included in cells},
        row_of={module: number for number, row in enumerate(rows) for module in re.findall(r"\w+", row)},
        arrows={arrow for row in rows for chain in row.split("|") for arrow in pairwise(re.findall(r"\w+", chain))})


def module_of(path: str) -> str:
    """Returns the module of a C++ file, or "" if it has none. The public headers belong to the client library."""
    if path.startswith("include/"):
        return "client"
    match = re.fullmatch(r"src/(\w+)/.*\.[ch]pp", path)
    return match[1] if match and match[1] != "precompiled" else ""


def includes_of(tree: Tree) -> Iterator[Include]:
    """Yields the includes of the tree's own files. Like the compiler, it looks beside the including file first."""
    for path in sorted(tree):
        if not path.endswith((".cpp", ".hpp", ".h")):
            continue
        for name in QUOTED_INCLUDE.findall(tree[path]):
            candidates = (normpath(f"{folder}/{name}") for folder in (dirname(path), *INCLUDE_PATH))
            if header := next((each for each in candidates if each in tree), None):
                yield Include(path, header)


def check_cycles(what: str, edges: dict[tuple[str, str], Include]) -> Iterator[str]:
    """Yields cycles that share no edge. `edges` gives one include as the evidence for each edge."""
    remaining = dict(edges)
    while True:
        sorter: TopologicalSorter[str] = TopologicalSorter()
        for source, target in remaining:
            sorter.add(target, source)
        try:
            sorter.prepare()
            return
        except CycleError as error:
            cycle = [remaining.pop(edge) for edge in pairwise(error.args[1])]
        steps = "; ".join(f"{file} includes {header}" for file, header in cycle)
        yield f"{cycle[0].file}: an include cycle between {what}: {steps}"


def check_table(table: Graph, modules: set[str], includes: list[Include]) -> Iterator[str]:
    """Yields the differences between the table and the source."""
    used: Graph = defaultdict(set)
    for file, header in includes:
        module, target = module_of(file), module_of(header)
        if not module or not target or module == target:
            continue
        if target not in used[module] and target not in table.get(module, ()):
            yield f"{file}: {module} may not include {target}: the table in {PAGE} does not list it"
        used[module].add(target)
    for module in sorted(modules - table.keys()):
        yield f"{PAGE}: the table lacks the module {module}"
    for module in sorted(table.keys() - modules):
        yield f"{PAGE}: there is no module {module}"
    for module in sorted(modules & table.keys()):
        for target in sorted(table[module] - used[module]):
            yield f"{PAGE}: {module} does not include {target}: remove it from the table"


def check_diagram(architecture: Architecture) -> Iterator[str]:
    """Yields the differences between the diagram and the table."""
    table, row_of, arrows = architecture
    for module in sorted(table.keys() ^ row_of.keys()):
        yield f"{PAGE}: {module} must be in both the diagram and the table"
    edges = {(module, target) for module in table for target in table[module]}
    for module, target in sorted(edges - arrows):
        if module in row_of and target in row_of and row_of[module] >= row_of[target]:
            yield f"{PAGE}: {module} includes {target}, which is not below it in the diagram"
    for module, target in sorted(arrows - edges):
        yield f"{PAGE}: the diagram has an unused arrow from {module} to {target}"


def check_includes(tree: Tree) -> list[str]:
    """Returns one message per broken rule."""
    architecture = read_architecture(tree[PAGE])
    includes = list(includes_of(tree))
    between_folders = {(dirname(each.file), dirname(each.header)): each for each in includes
                       if each.file.startswith(("src/", "tools/")) and dirname(each.file) != dirname(each.header)}
    return [
        *check_cycles("files", {(each.file, each.header): each for each in includes}),
        *check_cycles("folders", between_folders),
        *check_table(architecture.table, set(map(module_of, tree)) - {""}, includes),
        *check_diagram(architecture),
        *(f"{file}: {header} is private to src/node: include the parts that you need"
          for file, header in includes if header in PRIVATE_TO_NODE and module_of(file) != "node"),
    ]


def including(header: str) -> str:
    return f'#include "{header}"\n'


def example_page(diagram: str = "node\nring | base", more_rows: str = "") -> Tree:
    table = "| `node` | Dispatch | base |\n| `ring` | Placement | |\n| `base` | Ids | |\n"
    return {PAGE: f"## Modules\n```\n{diagram}\n```\n{table}{more_rows}"}


EXAMPLE_TREE = example_page() | {
    "src/base/id.hpp": "",
    "src/ring/ring.hpp": "",
    "src/node/rooms.hpp": including("base/id.hpp"),
    "src/node/cluster.hpp": including("node/rooms.hpp"),
    "src/node/node.hpp": including("node/cluster.hpp"),
    "src/node/part/a.hpp": including("node/rooms.hpp"),
    "tools/x/a/a.hpp": including("x/b/b.hpp"),
    "tools/x/b/b.hpp": including("x/top.hpp"),
    "tools/x/top.hpp": including("node/node.hpp"),
}
# For the self-test: a change to that tree, and a part of its only finding, or "" if there must be none.
INCLUDE_EXAMPLES: list[tuple[Tree, str]] = [
    ({}, ""),
    ({"src/base/id.hpp": including("base/id.hpp")}, "cycle between files"),
    ({"tests/x/a.hpp": including("b.hpp"), "tests/x/b.hpp": including("x/a.hpp")}, "cycle between files"),
    ({"src/node/x.cpp": including("node/part/a.hpp")}, "cycle between folders"),
    ({"tools/x/main.cpp": including("x/a/a.hpp")}, "cycle between folders"),
    ({"src/ring/x.cpp": including("node/node.hpp")}, "ring may not include node"),
    ({"src/ring/x.cpp": including("../base/id.hpp")}, "ring may not include base"),
    ({"src/ring/x.cpp": "// " + including("node/node.hpp")}, ""),
    ({"src/node/x.cpp": including("ring/ring.hpp")}, "node may not include ring"),
    ({"src/node/rooms.hpp": ""}, "node does not include base"),
    ({"src/new/x.cpp": ""}, "lacks the module new"),
    (example_page("node\nring | base | old", "| `old` | Gone | |\n"), "no module old"),
    (example_page("node\nbase"), "ring must be in both"),
    (example_page("node\nring | base | old"), "old must be in both"),
    (example_page("ring | base\nnode"), "not below it"),
    (example_page("ring | node | base"), "not below it"),
    (example_page("ring | node → base"), ""),
    (example_page("node\nring → base"), "unused arrow"),
    ({"tests/x.cpp": including("node/cluster.hpp")}, "private to src/node"),
    ({"tools/x/x.cpp": including("node/rooms.hpp")}, "private to src/node"),
]


def misjudged_include_examples() -> Iterator[str]:
    for change, expected in INCLUDE_EXAMPLES:
        found = check_includes(EXAMPLE_TREE | change)
        if [expected in line for line in found] != ([True] if expected else []):
            yield f"{change}: expected '{expected}', found {found}"

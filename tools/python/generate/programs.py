"""Writes the pages of commands and settings, from the help of the built kvcli and kvnode."""

import re
import runpy
import sys
import textwrap
from collections.abc import Iterator
from typing import Any

from lab.programs import program

from .blocks import filled, sections
from .reference import code, table
from .table import ROOT, Row

man = Row(**runpy.run_path(str(ROOT / "docs/man/page.py")))  # the man pages' parser of help


def help_of(name: str, *command: str) -> Any:
    return man.Help(man.said([program(name), *command], "--help"))


def escaped(text: str) -> str:
    """Escapes the characters of plain text that Markdown would interpret."""
    return re.sub(r"[\\|*<]", r"\\\g<0>", text)


def definitions(column: str, lines: list[str]) -> str:
    rows = [{column: code(term.replace(",--", ", --").replace("|", r"\|")), "Meaning": escaped(meaning)}
            for term, meaning in man.terms(lines)]
    return table(rows) if rows else ""


def command_parts(*command: str) -> Iterator[str]:
    """Yields the paragraphs about a command and its subcommands. Exits if a command has no example."""
    parsed, name = help_of("kvcli", *command), " ".join(command)
    parts = dict(parsed.sections)
    yield f"### {name}\n\n{escaped(parts[''][0])}."
    if not parsed.is_group():
        if "Examples" not in parts:
            sys.exit(f"'kvcli {name}' has no example: add one to tools/kvcli/grammar.cpp, and rebuild")
        yield f"Usage: `{parsed.usage}`"
        yield definitions("Argument or flag", parts.get("Arguments", []) + parts["Options"])
        yield escaped("\n".join(parts.get("Notes", [])).strip())
        yield "```bash\n" + textwrap.dedent("\n".join(parts["Examples"])).strip() + "\n```"
    for subcommand in parsed.commands():
        yield from command_parts(*command, subcommand)


def kvcli() -> dict[str, str]:
    parts = dict(help_of("kvcli").sections)
    groups = {heading: dict(man.terms(lines)) for heading, lines in parts.items() if heading.startswith("Commands")}
    extra = dict(man.Help((ROOT / "docs/man/kvcli.txt").read_text()).sections)
    return filled(
        "kvcli",
        index=table([{"Task": heading.removeprefix("Commands for ").capitalize(),
                      "Commands": ", ".join(f"[{name}](#{name})" for name in names)}
                     for heading, names in groups.items()]),
        flags=definitions("Flag", parts["Options"]),
        environment=definitions("Variable", extra["Environment"]) + "\n\n" + definitions("File", extra["Files"]),
        exit_codes=table([{"Code": number, "Meaning": meaning} for number, meaning in man.terms(parts["Exit codes"])]),
        commands=sections({heading: "\n\n".join(part for name in names for part in command_parts(name) if part)
                           for heading, names in groups.items()}))


def setting_row(term: str, text: str) -> dict[str, str]:
    name, form, *reloads = term.removeprefix("--").split()
    meaning, _, rest = text.partition(" Default: ")
    default, _, bounds = rest.removesuffix(".").partition("; ")
    if " Range: " in meaning:
        meaning, _, bounds = meaning.removesuffix(".").partition(" Range: ")
    return {"Setting": code(name), "Value": code(*form.split("|")) + (bounds and f"; {bounds}"),
            "Default": code(default) or "unset", "A change needs": "reload" if reloads else "restart",
            "Meaning": escaped(meaning)}


def pages() -> dict[str, str]:
    parts = dict(help_of("kvnode").sections)
    settings = sections({heading.strip("[]"): table([setting_row(*term) for term in man.terms(lines)])
                         for heading, lines in parts.items() if heading.startswith("[")})
    return kvcli() | filled("settings", flags=definitions("Flag", parts["Options"]), settings=settings)

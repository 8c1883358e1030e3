"""Reads the types of src/protocol/results and the JSON documents, with their comments and lists of fields."""

import re
from dataclasses import dataclass

from .table import ROOT

STRUCT = re.compile(r"((?:^/// .*\n)+)struct (\w+)(?: : (\w+))? \{(\};|(?s:.*?)^\};)", re.M)
ROW = re.compile(r"""(\w+)::fields\( |
                     (?:(RPC|HTTP)_)?FIELD\(\s* "(\w+)",\s+ ([\w<>]+),\s+ (\w+),\s+ (?:"([\d.]+)",)?
                     [^;]+?, ((?:\s+"[^"]*")+) \);""", re.X)


@dataclass
class Field:
    only: str  # "RPC" or "HTTP", or empty if both have it
    name: str
    type: str
    when: str
    since: str  # empty in the rows of a document
    meaning: str


@dataclass
class Type:
    description: str
    fields: list[Field]  # of a map
    words: list[str]  # of an enumeration


TYPES: dict[str, Type] = {}
LISTS: dict[str, list[Field]] = {}  # also has the Rows, which are no types


def read_fields(name: str, body: str) -> list[Field]:
    """Returns the rows of a list, with those of the lists that it includes."""
    rows = ROW.findall(body)
    if len(rows) != body.count("FIELD(") + body.count("::fields("):
        raise SystemExit(f"{name} has a row that cannot be read: write it as results/field.hpp shows")
    fields = []
    for included, only, field, kind, when, since, meaning in rows:
        text = "".join(re.findall('"(.*?)"', meaning))
        fields += LISTS[included] if included else [Field(only, field, kind, when, since, text)]
    return fields


def read_types(folder: str, headers: str) -> dict[str, Type]:
    """Adds the types of some headers to TYPES, and returns them."""
    text = "".join((ROOT / folder / f"{header}.hpp").read_text() for header in headers.split())
    types = {}
    for comment, name, base, body in STRUCT.findall(text):
        if name in LISTS:
            raise SystemExit(f"{folder} declares a second type {name}: give it another name")
        LISTS[name] = read_fields(name, body)
        if base != "Rows":
            words = re.findall(r'"(\w+)"', body) if base == "Word" else []
            types[name] = Type(" ".join(comment.replace("///", "").split()), LISTS[name], words)
    TYPES.update(types)
    return types


def unwrap(expression: str) -> tuple[str, str]:
    """Returns the two parts of a type such as "Array<Id>". The second is empty for a plain name."""
    outer, _, inner = expression.partition("<")
    return outer, inner.removesuffix(">")


RESULTS = read_types("src/protocol/results", "field plain atomic feed large backup node status cluster policy links")
HTTP_DOCUMENTS = read_types("src/gateway/http/json", "documents entries")
KVCLI_DOCUMENTS = read_types("tools/kvcli/documents", "keys atomic feed administration backup")

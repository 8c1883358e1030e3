"""Reads the types of src/protocol/results, with their comments and their lists of fields."""

import re
from dataclasses import dataclass

from .table import ROOT

FAMILIES = ("field", "plain", "atomic", "large", "backup", "node", "status", "cluster", "policy")  # in this order
STRUCT = re.compile(r"((?:^/// .*\n)+)struct (\w+)(?: : \w+)? \{(\};|(?s:.*?)^\};)", re.M)
ROW = re.compile(r"""(?:(RPC|HTTP)_)?FIELD\(\s* "(\w+)",\s+ ([\w<>]+),\s+ (\w+),\s+ "([\d.]+)",
                     [^,]+, [^,]+, ((?:\s+"[^"]*")+) \);""", re.X)


@dataclass
class Field:
    only: str  # "RPC" or "HTTP", or empty if both have it
    name: str
    type: str
    when: str
    since: str
    meaning: str


@dataclass
class Type:
    description: str
    fields: list[Field]  # of a map
    words: list[str]  # of an enumeration


def read_type(comment: str, name: str, body: str) -> Type:
    fields = [Field(only, field, kind, when, since, "".join(re.findall('"(.*?)"', meaning)))
              for only, field, kind, when, since, meaning in ROW.findall(body)]
    if len(fields) != body.count("FIELD("):
        raise SystemExit(f"results::{name} has a row that cannot be read: write it as results/field.hpp shows")
    return Type(" ".join(comment.replace("///", "").split()), fields, [] if fields else re.findall(r'"(\w+)"', body))


def unwrap(expression: str) -> tuple[str, str]:
    """Returns the two parts of a type such as "Array<Id>". The second is empty for a plain name."""
    outer, _, inner = expression.partition("<")
    return outer, inner.removesuffix(">")


TYPES = {name: read_type(comment, name, body) for family in FAMILIES
         for comment, name, body in STRUCT.findall((ROOT / f"src/protocol/results/{family}.hpp").read_text())}

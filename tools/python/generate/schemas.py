"""Makes the schemas of openapi.json from the lists of fields, and from the notation of docs/openapi.toml."""

import json
import re
import tomllib
from typing import Any

from . import results
from .table import ROOT

Json = dict[str, Any]

SOURCE = tomllib.loads((ROOT / "docs/openapi.toml").read_text())


def present(**members: Any) -> Json:
    return {name: value for name, value in members.items() if value}


def reference(kind: str, name: str) -> Json:
    return {"$ref": f"#/components/{kind}/{name}"}


def schema(short: Any) -> Any:
    """Expands the short notation of a schema, or of a list of them."""
    if isinstance(short, list):
        return [schema(item) for item in short]
    if isinstance(short, dict):
        own = {key: schema(value) if key in ("like", "items", "oneOf", "anyOf") else value
               for key, value in short.items()}
        return own.pop("like", {}) | own
    if short.endswith("[]"):
        return {"type": "array", "items": schema(short[:-2])}
    if short.startswith("{"):
        members = [member.strip().partition(": ") for member in short[1:-1].split(",")]
        return present(type="object", required=[name for name, _, _ in members if not name.endswith("?")],
                       properties={name.rstrip("?"): schema(kind) for name, _, kind in members})
    if " + " in short:
        return object_with([field for name in short.split(" + ") for field in results.LISTS[name]])
    if " | " in short:
        return either(*short.split(" | "))
    if short in ("string", "integer", "number", "boolean"):
        return {"type": short}
    return result_schema(short)


def result_schema(expression: str) -> Json:
    """Returns the schema of a type such as "Array<Id>". That of a map or an enumeration is a reference."""
    name, inner = results.unwrap(expression)
    if name == "Array":
        return {"type": "array", "items": schema(inner)}
    if name == "OrNil":
        value = schema(inner)
        return value | {"type": [value["type"], "null"]} if "type" in value else {"oneOf": [value, {"type": "null"}]}
    return schema(SOURCE["inline_schemas"][name]) if name in SOURCE["inline_schemas"] else reference("schemas", name)


def object_with(fields: list[results.Field]) -> Json:
    """Returns the schema of an object. It allows further members, because later releases add some."""
    sent = {field.name: field for field in fields if field.only != "RPC"}
    return present(type="object", required=[name for name, field in sent.items() if field.when == "always"],
                   properties={name: schema(field.type) | {"description": f"{field.meaning}."}
                               for name, field in sent.items()})


def either(first: str, second: str) -> Json:
    """Returns one object that has the fields of either list.

    Unlike oneOf, this needs no union type in a generated client. The `if` keeps it exact for validators.
    """
    one, other = object_with(results.LISTS[first]), object_with(results.LISTS[second])
    return {"type": "object", "required": [name for name in one["required"] if name in other["required"]],
            "properties": one["properties"] | other["properties"], "if": {"required": one["required"]},
            "then": {"not": {"required": other["required"]}}, "else": {"required": other["required"]}}


def definition(name: str) -> Json:
    """Returns the schema that a reference names."""
    kind = results.TYPES.get(name, results.Type("", [], []))
    if name in SOURCE["schemas"]:
        return present(description=kind.description) | schema(SOURCE["schemas"][name])
    if kind.words:
        return {"description": kind.description, "type": "string", "enum": kind.words}
    if kind.fields:
        return {"description": kind.description} | object_with(kind.fields)
    raise SystemExit(f"the type {name} has no schema: add one to docs/openapi.toml")


def definitions(document: Any) -> Json:
    """Returns the schemas that the document refers to, directly or through others, ordered by name."""
    found: Json = {}
    while missing := set(re.findall(r"#/components/schemas/(\w+)", json.dumps([document, found]))) - found.keys():
        found |= {name: definition(name) for name in missing}
    return dict(sorted(found.items()))

"""Writes docs/openapi.json from the methods, their results and docs/openapi.toml, which explains its own notation."""

import json
import re
import tomllib
from http import HTTPStatus
from typing import Any

from . import results
from .table import ROOT, Row

Json = dict[str, Any]

SOURCE = tomllib.loads((ROOT / "docs/openapi.toml").read_text())
MEDIA = {"json": "application/json", "ndjson": "application/x-ndjson", "text": "text/plain", "html": "text/html"}
# The schemas of the table's types. A query spells some differently.
TYPES = {"flag": "boolean", "integer": {"type": "integer", "format": "int64"}, "bytes": "string", "opaque": "string",
         "request_id": "string", "level": "level", "level_or_flag": {"oneOf": ["level", "boolean"]},
         "level_or_default": "DefaultLevel", "list": "string[]", "one_or_list": "string[]", "any": {}}
QUERY_PATTERNS = {"duration": "^[0-9]+(ms|s|m|h|d)$", "ttl": "^([0-9]+(ms|s|m|h|d)|0|never)$",
                  "checksum": "^[0-9a-fA-F]{1,8}$"}


def present(**members: Any) -> Json:
    return {name: value for name, value in members.items() if value}


def reference(kind: str, name: str) -> Json:
    return {"$ref": f"#/components/{kind}/{name}"}


def schema(short: Any) -> Any:
    """Expands the short notation of a schema, or of a list of them."""
    if isinstance(short, list):
        return [schema(item) for item in short]
    if isinstance(short, dict):
        own = {key: schema(value) if key in ("like", "items", "oneOf", "anyOf", "allOf") else value
               for key, value in short.items()}
        return own.pop("like", {}) | own
    if short.endswith("[]"):
        return {"type": "array", "items": schema(short[:-2])}
    if short.startswith("{"):
        members = [member.strip().partition(": ") for member in short[1:-1].split(",")]
        return present(type="object", required=[name for name, _, _ in members if not name.endswith("?")],
                       properties={name.rstrip("?"): schema(kind) for name, _, kind in members if kind})
    if short in ("string", "integer", "boolean", "object", "null"):
        return {"type": short}
    if short not in SOURCE["schemas"]:
        return result_schema(short)
    named = SOURCE["schemas"][short]
    return schema(named) if short.islower() else reference("schemas", short)


def result_schema(expression: str) -> Json:
    """Returns the schema of a type of src/protocol/results. That of a map is a reference."""
    name, inner = results.unwrap(expression)
    if name == "Array":
        return {"type": "array", "items": schema(inner)}
    if name == "OrNil":
        return {"oneOf": schema([inner, "null"])}
    if words := results.TYPES[name].words:
        return {"type": "string", "enum": words}
    return reference("schemas", name) if results.TYPES[name].fields else schema(SOURCE["simple_types"][name])


def add_maps(schemas: Json, user: Any) -> None:
    """Adds the schemas of the result maps that `user` refers to, directly or through others."""
    for name in re.findall(r"#/components/schemas/(\w+)", json.dumps(user)):
        if name in schemas:
            continue
        fields = [field for field in results.TYPES[name].fields if field.only != "RPC"]
        properties = {field.name: schema(field.type) | {"description": f"{field.meaning}."} for field in fields}
        schemas[name] = present(description=results.TYPES[name].description, type="object",
                                required=[field.name for field in fields if field.when == "always"],
                                properties=properties) | SOURCE["maps"].get(name, {})
        add_maps(schemas, properties)


def message(kind: str, short: Any, description: str = "") -> Json:
    """Expands one of the "responses" or "bodies", or its name."""
    if isinstance(short, str):
        named = SOURCE[kind][short]
        return message(kind, named, description) if short.islower() else reference(kind, short)
    content: Json = {}
    for key, value in short.items():
        if key == "raw":
            content |= dict.fromkeys(value.split(), {})
        elif key not in ("is", "headers"):
            content[MEDIA[key]] = {"schema": schema(value)}
    headers = {name: reference("headers", name) for name in short.get("headers", "").split()}
    return present(description=short.get("is", description), headers=headers, content=content)


def option_schema(option: Row) -> Json:
    if option.type == "choice":
        return {"enum": [choice for choice in option.choices if choice]}
    if option.type not in ("number", *QUERY_PATTERNS):
        return schema(TYPES[option.type])
    is_wide = option.max is None or option.max >= 2**31
    return {"type": "integer", "minimum": option.min,
            **present(maximum=option.max, default=option.fallback, format=is_wide and "int64")}


def json_body(method: Row, exact: Json) -> Json:
    members = {option.name: (schema(exact[option.name]) if option.name in exact else option_schema(option))
               | {"description": f"{option.help}."} for option in method.parameters + method.options}
    body = present(type="object", required=[option.name for option in method.parameters], properties=members)
    return {"json": body} if members else {}


def declare(parameters: Json, name: str, parameter: Json) -> Json:
    """Adds a parameter to the components, and returns a reference. If the name is taken, returns the parameter."""
    return reference("parameters", name) if parameters.setdefault(name, parameter) == parameter else parameter


def query_parameter(parameters: Json, name: str, option: Row, required: bool) -> Json:
    pattern = QUERY_PATTERNS.get(option.type)
    limit = f" At most {option.max:,} ms." if option.type == "duration" and option.max else ""
    return declare(parameters, SOURCE["required_parameters"].get(name, name) if required else name, {
        "name": name, "in": "query", **present(required=required), "description": f"{option.help}.{limit}",
        **({"explode": False} if option.type in ("list", "one_or_list") else {}),
        "schema": {"type": "string", "pattern": pattern} if pattern else option_schema(option)})


def path_parameter(parameters: Json, path: str, option: Row) -> Json:
    return declare(parameters, option.name, {
        "name": path[path.index("{") + 1:-1], "in": "path", "required": True, "schema": schema("string"),
        "description": f"{option.help}: the rest of the path, slashes too. %XX stands for any byte."})


def operation(parameters: Json, method: Row, route: Row, verb: str) -> Json:
    first = SOURCE["operations"].get(f"{route.verbs[0]} {route.path}", {})
    first = SOURCE["operations"].get(first.get("like"), {}) | first
    name = first.get("id", method.name.replace(".", "_")) + ("" if verb == route.verbs[0] else f"_{verb.lower()}")
    entry = first | {"id": name} | SOURCE["operations"].get(f"{verb} {route.path}", {})
    if route.format in ("json", "result", "listing"):
        entry["200"] = {"json": method.result} | entry.get("200", {})
    query = [query_parameter(parameters, one.name, one.option, one.option in method.parameters) for one in route.query]
    has_json = route.format == "json" and route.verbs[0] != "GET"  # fetch() refuses a GET with a body
    body = json_body(method, SOURCE["members"] | entry.get("members", {})) if has_json else {}
    responses = {status: message("responses", short, f"{HTTPStatus(int(status)).phrase}.")
                 for status, short in sorted(entry.items()) if status.isdigit()}
    return present(operationId=entry["id"], summary=entry.get("summary", method.help),
                   description=entry.get("description",
                                         route.smaller_store and "See docs/reference/smaller-stores.md."),
                   parameters=query + [reference("parameters", header) for header in entry.get("headers", "").split()],
                   requestBody=message("bodies", entry.get("body", body)),
                   responses=responses | {"default": reference("responses", "Error")})


def layout(value: Any, indent: str = "", label: str = "") -> str:
    """Returns JSON in which an array or object that fits on a line has one line."""
    line = indent + label + json.dumps(value)
    if len(line) < 120 or not isinstance(value, (dict, list)):
        return line
    if isinstance(value, dict):
        brackets, lines = "{}", [layout(item, indent + "  ", f'"{key}": ') for key, item in value.items()]
    else:
        brackets, lines = "[]", [layout(item, indent + "  ") for item in value]
    return "\n".join([indent + label + brackets[0], ",\n".join(lines), indent + brackets[1]])


def description(methods: list[Row]) -> str:
    parameters = {name: {"name": name, "in": "header", **header, "schema": schema("string")}
                  for name, header in SOURCE["request_headers"].items()}
    paths: Json = {}
    for method in methods:
        for route in method.routes:
            path = paths.setdefault(route.path, {})
            if route.path.endswith("}"):
                path["parameters"] = [path_parameter(parameters, route.path, route.path_parameter)]
            path |= {verb.lower(): operation(parameters, method, route, verb) for verb in route.verbs}
    if unknown := SOURCE["operations"].keys() - {f"{verb.upper()} {path}" for path in paths for verb in paths[path]}:
        raise SystemExit(f"docs/openapi.toml has routes that the table lacks: remove {', '.join(sorted(unknown))}")
    components = {
        "parameters": parameters, "headers": SOURCE["response_headers"], "securitySchemes": SOURCE["security_schemes"],
        "responses": {name: message("responses", short) for name, short in SOURCE["responses"].items()
                      if not name.islower()},
        "schemas": {name: schema(short) for name, short in SOURCE["schemas"].items() if not name.islower()}}
    add_maps(components["schemas"], [paths, components])
    return layout(SOURCE["document"] | {"paths": paths, "components": components}) + "\n"

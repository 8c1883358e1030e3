"""Writes docs/openapi.json from the methods, their results and docs/openapi.toml, which explains its own notation."""

import json
from http import HTTPStatus
from typing import Any

from .schemas import SOURCE, Json, definitions, present, reference, schema
from .table import Row

MEDIA = {"json": "application/json", "ndjson": "application/x-ndjson", "text": "text/plain", "html": "text/html"}
# The tag and the operation's name, by method.
NAMES = {method: (tag, name) for tag, group in SOURCE["tags"].items() for method, name in group["methods"].items()}


def declare(components: Json, kind: str, name: str, item: Json) -> Json:
    """Adds an item to the components, and returns a reference. If the name is taken, returns the item."""
    return reference(kind, name) if components[kind].setdefault(name, item) == item else item


def content(short: Json) -> Json:
    """Returns the media types of a response or a body, with their schemas."""
    schemas = dict.fromkeys(short.get("raw", "").split(), "binary")
    schemas |= {media: short[key] for key, media in MEDIA.items() if key in short}
    return {media: {"schema": schema(one)} for media, one in schemas.items()}


def response(components: Json, short: str | Json, verb: str, status: str) -> Json:
    """Expands a response, or the name of one."""
    if isinstance(short, str):
        named = response(components, SOURCE["responses"][short], verb, status)
        return declare(components, "responses", short + ("Head" if verb == "HEAD" else "Response"), named)
    return present(description=short.get("is") or f"{HTTPStatus(int(status)).phrase}.",
                   headers={name: reference("headers", name) for name in short.get("headers", "").split()},
                   content=verb != "HEAD" and content(short))


def option_schema(option: Row) -> Json:
    if option.type == "choice":
        return {"type": "string", "enum": [choice for choice in option.choices if choice]}
    if option.type not in ("number", "duration", "ttl"):
        return schema(SOURCE["option_types"][option.type])
    is_wide = option.max is None or option.max >= 2**31
    return {"type": "integer", "minimum": option.min,
            **present(maximum=option.max, default=option.fallback, format=is_wide and "int64")}


def request_body(method: Row, route: Row, entry: Json) -> Json:
    if "body" in entry:
        body = SOURCE["bodies"][entry["body"]]
        return present(description=body.get("is"), required=True, content=content(body))
    options = method.parameters + method.options
    if route.format != "json" or route.verbs[0] == "GET" or not options:  # fetch() refuses a GET with a body
        return {}
    exact = SOURCE["members"] | entry.get("members", {})
    members = {option.name: (schema(exact[option.name]) if option.name in exact else option_schema(option))
               | {"description": f"{option.help}."} for option in options}
    required = [option.name for option in method.parameters]
    return present(required=bool(required),
                   content=content({"json": present(type="object", required=required, properties=members)}))


def query_parameter(components: Json, name: str, option: Row, required: bool) -> Json:
    text = SOURCE["query_types"].get(option.type)
    limit = f"At most {option.max:,} ms." if option.type == "duration" and option.max else ""
    return declare(components, "parameters", f"required_{name}" if required else name, {
        "name": name, "in": "query", **present(required=required),
        "description": " ".join(filter(None, [f"{option.help}.", text and text["is"], limit])),
        **({"explode": False} if option.type in ("list", "one_or_list") else {}),
        "schema": {"type": "string", "pattern": text["pattern"]} if text else option_schema(option)})


def path_parameter(components: Json, path: str) -> Json:
    name = path[path.index("{") + 1:-1]
    return declare(components, "parameters", f"{name}_in_path", {
        "name": name, "in": "path", "required": True, "description": SOURCE["path_parameters"][name],
        "schema": schema("string")})


def header_parameter(components: Json, name: str) -> Json:
    return declare(components, "parameters", name, {
        "name": name, "in": "header", "description": SOURCE["request_headers"][name], "schema": schema("string")})


def entry_of(method: Row, route: Row) -> Json:
    """Returns a route's entry in [operations], with all that it inherits and all that follows from the table."""
    if method.name not in NAMES:
        raise SystemExit(f"{method.name} has a route but no operation name: add it to a tag in docs/openapi.toml")
    tag, name = NAMES[method.name]
    if route.smaller_store:
        tag = "smallerStores"
    elif not route.is_v2 and any(other.is_v2 for other in method.routes):
        tag, name = "v1", f"{name}V1"
    own = SOURCE["operations"].get(f"{route.verbs[0]} {route.path}", {})
    inherited = SOURCE["operations"][own["like"]] if "like" in own else {}
    entry = {"id": name, "tag": tag, "summary": method.help, "headers": ""} | inherited | own
    result = route.result or (route.format in ("json", "result", "listing") and method.result)
    if result and isinstance(entry.setdefault("200", {}), dict):
        entry["200"] = {"json": result} | entry["200"]
    if method.permission == "write" and method.effect in ("by_request_id", "once"):
        entry["headers"] += " Idempotency-Key"
        if route.format not in ("batch", "batch_delete", "pairs"):  # these report it for each item
            entry["422"] = "KeyReused"
    return entry


def operation(components: Json, method: Row, route: Row, verb: str) -> Json:
    entry = entry_of(method, route)
    query = [query_parameter(components, one.name, one.option, one.option in method.parameters) for one in route.query]
    responses = {status: entry[status] for status in sorted(entry) if status.isdigit()} | {"default": "Error"}
    needs = {"none": "no login", "login": "a login"}.get(method.permission, f"the permission `{method.permission}`")
    return present(operationId=entry["id"] + ("" if verb == route.verbs[0] else f"Via{verb.title()}"),
                   tags=[entry["tag"]], summary=entry["summary"],
                   description=f"{entry.get('description', '')} On a secured cluster, this needs {needs}.".lstrip(),
                   parameters=query + [header_parameter(components, name) for name in entry["headers"].split()],
                   requestBody=request_body(method, route, entry),
                   responses={status: response(components, short, verb, status) for status, short in responses.items()})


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
    routes = [(method, route) for method in methods for route in method.routes]
    if unknown := SOURCE["operations"].keys() - {f"{route.verbs[0]} {route.path}" for _, route in routes}:
        raise SystemExit(f"docs/openapi.toml has routes that the table lacks: remove {', '.join(sorted(unknown))}")
    routes.sort(key=lambda pair: list(SOURCE["tags"]).index(entry_of(*pair)["tag"]))
    components = {"securitySchemes": SOURCE["security_schemes"], "parameters": {},
                  "headers": SOURCE["response_headers"], "responses": {}}
    paths: Json = {}
    for method, route in routes:
        path = paths.setdefault(route.path, {})
        if route.path.endswith("}"):
            path["parameters"] = [path_parameter(components, route.path)]
        path |= {verb.lower(): operation(components, method, route, verb) for verb in route.verbs}
    components["schemas"] = definitions([paths, components])
    tags = [{"name": name, "description": tag["is"]} for name, tag in SOURCE["tags"].items()]
    return layout(SOURCE["document"] | {"tags": tags, "paths": paths, "components": components}) + "\n"

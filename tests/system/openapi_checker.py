"""Checks HTTP answers against docs/openapi.json. Unlike a client, it rejects every member that is not described."""

import json
from pathlib import Path

try:
    import jsonschema
except ImportError:
    jsonschema = None

TEXT = (Path(__file__).resolve().parents[2] / "docs/openapi.json").read_text()
# The headers that every response has, or that only browsers look at.
GENERAL = {"connection", "content-length", "content-type", "cache-control", "content-security-policy",
           "cross-origin-resource-policy", "x-content-type-options", "date", "vary"}


def closed(node):
    return {"additionalProperties": False} | node if node.get("type") == "object" else node


DESCRIPTION = json.loads(TEXT, object_hook=closed)
COMPONENTS = DESCRIPTION["components"]
# Anything matches StoredJson, so only a bare value may use it.
WITHOUT_STORED_JSON = {"schemas": COMPONENTS["schemas"] | {"StoredJson": False}}


def resolved(response):
    return COMPONENTS["responses"][response["$ref"].split("/")[-1]] if "$ref" in response else response


def operations():
    """Yields the route, verb and description of each operation."""
    for route, members in DESCRIPTION["paths"].items():
        yield from ((route, verb, operation) for verb, operation in members.items() if verb != "parameters")


def route_of(target):
    path = target.split("?")[0]
    return next(route for route in DESCRIPTION["paths"]
                if route == path or ("{" in route and path.startswith(route[:route.index("{")])))


def facts(route, verb, status, details):
    """Returns a tuple for a response, and one for each of its headers and media types."""
    # All operations share the default response, so any of them may show its details.
    owner = (status,) if status == "default" else (route, verb, status)
    return {(route, verb, status), *((*owner, detail.lower()) for detail in details)}


def promises():
    """Yields the facts of every response that is described."""
    for route, verb, operation in operations():
        for status, response in operation["responses"].items():
            response = resolved(response)
            yield from facts(route, verb, status, [*response.get("headers", ()), *response.get("content", ())])


def check(verb, target, status, headers, body):
    """Raises an exception unless the answer is as described. Returns its facts."""
    route, verb = route_of(target), verb.lower()
    responses = DESCRIPTION["paths"][route][verb]["responses"]
    assert str(status) in responses or int(status) >= 400, f"the status {status} is not described"
    status = str(status) if str(status) in responses else "default"
    response = resolved(responses[status])
    details = {name.lower() for name in headers} - GENERAL
    unknown = details - {name.lower() for name in response.get("headers", ())}
    assert not unknown, f"the headers {unknown} are not described"
    if body or "content" in response:
        media = headers["Content-Type"].split(";")[0]
        media = media if media in response["content"] else "*/*"
        details.add(media)
        components = COMPONENTS if "accept-ranges" in details else WITHOUT_STORED_JSON
        validator = jsonschema.Draft202012Validator(response["content"][media]["schema"] | {"components": components})
        if media.endswith("json"):
            for document in body.splitlines() if media == "application/x-ndjson" else [body]:
                validator.validate(json.loads(document))
    return facts(route, verb, status, details)

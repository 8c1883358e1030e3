"""Writes the Grafana dashboard, from the panels of dashboard.toml and the rules of alerts.yml."""

import json
import math
import re
import tomllib
from collections.abc import Iterator
from typing import Any

from .table import ROOT

Json = dict[str, Any]
Fields = dict[str, str]

MONITORING = ROOT / "configs/monitoring"
DATASOURCE = {"type": "prometheus", "uid": "${source}"}
JOB = 'job="starling"'
SITE = 'site=~"$site"'
METRIC = re.compile(r"\b(up|(?:starling|process)_\w+)\b(?:\{(.*?)\})?")
# Prometheus's default. Without it as a query's minimum step, Grafana assumes 15 s, and a rate's window has one sample.
SCRAPE_INTERVAL = "1m"
GRID_WIDTH, PANEL_HEIGHT, COLUMNS = 24, 8, 3


def read_rules() -> dict[str, Fields]:
    """Returns the fields and annotations of each alert, by its name."""
    rules = {}
    text = re.sub(r"(?m)^ *#.*\n", "", (MONITORING / "alerts.yml").read_text())
    for rule in text.split("- alert: ")[1:]:
        name, *parts = re.split(r"\n +(\w+):(?: \|)?", rule)
        rules[name] = {key: " ".join(value.split()).strip('"') for key, value in zip(parts[::2], parts[1::2])}
    return rules


def threshold(rule: Fields) -> float | None:
    """Returns the constant of the rule's first comparison, if any. For `a > 0.8 * b`, the panel must plot a / b."""
    found = re.search(r" (?:[<>]=?|==) ([\d.]+(?: \* [\d.]+)*)", rule["expr"])
    return math.prod(map(float, found[1].split(" * "))) if found else None


def describe(name: str, rule: Fields) -> str:
    """Returns Markdown that says when the alert fires, and what to do then."""
    duration = f" for {rule['for']}" if "for" in rule else ""
    remedy = re.sub(r"{{ \$labels\.(\w+) }}", r"the \1", rule["description"])
    condition = f"**{name}** ({rule['severity']}) fires when `{rule['expr']}` holds{duration}."
    return f"{condition}\n\n{remedy} See {rule['runbook']}."


def for_selected_nodes(metric: re.Match[str]) -> str:
    """Returns the metric with the dashboard's filter. The label `node` would not do, because it names a peer."""
    name, matchers = metric.groups()
    return name + "{" + ", ".join(filter(None, [JOB, SITE, 'instance=~"$node"', matchers])) + "}"


def graph(title: str, panel: Fields, rules: dict[str, Fields]) -> Json:
    """Returns Grafana's form of one table of dashboard.toml, without its position."""
    description = panel["about"]
    style: Json = {"axisSoftMin": 0, "showPoints": "never"}
    field: Json = {"unit": panel.get("unit", "none"), "color": {"mode": "palette-classic"}, "custom": style}
    if "unit" not in panel:
        field["decimals"] = 0
        style |= {"axisSoftMax": 1, "lineInterpolation": "stepAfter"}
    if "empty" in panel:
        field["noValue"] = panel["empty"]
    for alert in panel.get("alert", "").split():
        description += "\n\n" + describe(alert, rules[alert])
        if (limit := threshold(rules[alert])) is not None:
            steps = [{"color": "transparent", "value": None}, {"color": "red", "value": limit}]
            field["thresholds"] = {"mode": "absolute", "steps": steps}
            style |= {"thresholdsStyle": {"mode": "dashed"}, "axisSoftMax": 1.25 * limit or 1}  # keeps the line in view
    target = {"refId": "A", "expr": METRIC.sub(for_selected_nodes, panel["query"]),
              "legendFormat": panel.get("legend", "{{instance}}")}
    if "$__rate_interval" in panel["query"]:
        target["interval"] = SCRAPE_INTERVAL
    return {"type": "timeseries", "title": title, "description": description, "datasource": DATASOURCE,
            "targets": [target], "fieldConfig": {"defaults": field, "overrides": []},
            "options": {"tooltip": {"mode": "multi", "sort": "desc"}}}


def panels() -> Iterator[Json]:
    """Yields each row's heading and then its graphs, with their positions."""
    rules = read_rules()
    top = 0
    for heading, row in tomllib.loads((MONITORING / "dashboard.toml").read_text()).items():
        yield {"type": "row", "title": heading, "collapsed": False, "panels": [],
               "gridPos": {"x": 0, "y": top, "w": GRID_WIDTH, "h": 1}}
        top += 1
        graphs = [graph(title, panel, rules) for title, panel in row.items()]
        for first in range(0, len(graphs), COLUMNS):
            line = graphs[first:first + COLUMNS]
            width = GRID_WIDTH // len(line)
            for column, one in enumerate(line):
                yield one | {"gridPos": {"x": column * width, "y": top, "w": width, "h": PANEL_HEIGHT}}
            top += PANEL_HEIGHT


def selector(title: str, label: str, matchers: str) -> Json:
    """Returns a variable that selects among a label's values. "All" includes the targets without that label."""
    return {
        "name": title.lower(), "label": title, "type": "query", "datasource": DATASOURCE,
        "query": f"label_values(up{{{matchers}}}, {label})",  # `up` also lists the nodes that are down
        "multi": True, "includeAll": True, "allValue": ".*", "current": {"text": "All", "value": "$__all"},
        "refresh": 2,  # whenever the time range changes
        "sort": 1,  # alphabetically
    }


def grafana_json() -> str:
    """Returns the text of grafana.json."""
    source = {"name": "source", "label": "Prometheus", "type": "datasource", "query": "prometheus"}
    filters = [selector("Site", "site", JOB), selector("Node", "instance", f"{JOB}, {SITE}")]
    return json.dumps({
        "title": "Starling", "uid": "starling", "schemaVersion": 37, "version": 1,
        "refresh": "30s", "time": {"from": "now-3h", "to": "now"},
        "graphTooltip": 1,  # all graphs share the crosshair
        "templating": {"list": [source, *filters]},
        "panels": [{"id": number, **panel} for number, panel in enumerate(panels(), 1)],
    }, indent=1) + "\n"

"""Compares the Grafana dashboard with the alerts and the metrics. metrics_test.py runs its queries."""

import json
import pathlib
import re
import unittest

TOP = pathlib.Path(__file__).resolve().parent.parent.parent
BOARD = json.loads((TOP / "configs/monitoring/grafana.json").read_text())
GRAPHS = [panel for panel in BOARD["panels"] if panel["type"] != "row"]
RULES = {rule.split()[0]: rule.split("annotations:")[0]
         for rule in (TOP / "configs/monitoring/alerts.yml").read_text().split("- alert: ")[1:]}
FILTER = {'job="starling"', 'site=~"$site"', 'instance=~"$node"'}


def query(graph):
    [target] = graph["targets"]
    return target["expr"]


def selectors(promql):
    """Returns each metric's name with its label matchers."""
    found = re.findall(r"\b(up|starling_\w+|process_\w+)\b(?:{(.*?)})?", promql)
    return {(name, frozenset(re.findall(r'\w+[=!~]+".*?"', matchers))) for name, matchers in found}


def unfiltered(promql):
    return {(name, matchers - FILTER) for name, matchers in selectors(promql)}


def graphs_of(alert):
    return [graph for graph in GRAPHS if f"**{alert}**" in graph["description"]]


class Dashboard(unittest.TestCase):
    def test_every_alert_has_panels_that_plot_its_series(self):
        self.assertTrue(RULES)
        for alert, rule in RULES.items():
            with self.subTest(alert):
                self.assertTrue(graphs_of(alert), "add a panel to configs/monitoring/dashboard.toml")
                self.assertEqual(unfiltered(" ".join(map(query, graphs_of(alert)))), unfiltered(rule))

    def test_panels_draw_the_thresholds_of_their_alerts(self):
        lines = {alert: thresholds["steps"][-1]["value"] for alert in RULES for graph in graphs_of(alert)
                 if (thresholds := graph["fieldConfig"]["defaults"].get("thresholds"))}
        self.assertEqual(RULES.keys() - lines.keys(), {  # have no constant
            "StarlingRingsDiffer", "StarlingNoBackup", "StarlingClusterGone", "StarlingNoTargets"})
        for alert, value in {"NodeDown": 0, "IndexNearlyFull": 0.8, "TokenExpires": 14 * 24 * 3600}.items():
            self.assertEqual(lines["Starling" + alert], value)

    def test_every_metric_exists_and_is_filtered_by_node(self):
        listed = re.findall(r"(?m)^\| `(\w+)` \| (\w+) \|", (TOP / "docs/reference/metrics.md").read_text())
        known = {"up"} | {name + "_bucket" if kind == "histogram" else name for name, kind in listed}
        for graph in GRAPHS:
            with self.subTest(graph["title"]):
                self.assertIn("$node", query(graph))
                for name, matchers in selectors(query(graph)):
                    self.assertIn(name, known)
                    self.assertLessEqual(FILTER, matchers)


if __name__ == "__main__":
    unittest.main(verbosity=2)

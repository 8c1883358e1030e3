"""What a node measures, read by Prometheus itself, with the alerts and the board that come with the store."""

import json
import pathlib
import re
import subprocess
import urllib.parse
import urllib.request

import harness
from dashboard_test import GRAPHS, query
from prometheus import program

TOP = pathlib.Path(__file__).resolve().parent.parent.parent
MONITORING = TOP / "configs/monitoring"


def fetch(url):
    with urllib.request.urlopen(url, timeout=10) as answer:
        return answer.read().decode()


def expression(graph, nodes):
    """Returns a graph's query for the nodes that match a pattern, with a window that suits a test of seconds."""
    return query(graph).replace("$__rate_interval", "5s").replace("$site", ".*").replace("$node", nodes)


class MetricsTest(harness.SystemTest):
    def cluster_with_http(self):
        nodes = [self.node(f"node{i}", cluster__init="false", listen__http=f"127.0.0.1:{next(harness.PORTS)}").start()
                 for i in (1, 2, 3)]
        harness.found(nodes)
        return nodes

    def promtool(self, *words, **more):
        done = subprocess.run([program("promtool"), *words], capture_output=True, text=True, **more)
        self.assertEqual((done.returncode, done.stderr), (0, ""), done.stdout)

    def prometheus(self, nodes):
        """Scrapes them, and knows the alerts. Answers queries at the URL that is returned."""
        port = next(harness.PORTS)
        rules = (MONITORING / "alerts.yml").read_text()
        (self.root / "alerts.yml").write_text(re.sub(r"for: \w+", "for: 1s", rules))
        (self.root / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": "starling", "static_configs": [
                {"targets": [node.settings["listen.http"] for node in nodes]}]}]}))
        process = subprocess.Popen(
            [program("prometheus"), "--config.file=prometheus.yml", f"--web.listen-address=127.0.0.1:{port}",
             "--storage.tsdb.path=series"], cwd=self.root, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return f"http://127.0.0.1:{port}/api/v1"

    def ask(self, server, expr):
        answer = json.loads(fetch(f"{server}/query?" + urllib.parse.urlencode({"query": expr})))
        self.assertEqual(answer["status"], "success", expr)
        return answer["data"]["result"]

    def firing(self, server):
        alerts = json.loads(fetch(f"{server}/alerts"))["data"]["alerts"]
        return {alert["labels"]["alertname"] for alert in alerts if alert["state"] == "firing"}

    def test_the_alerts_tell_two_sites_apart(self):
        """Both have pods of the same names. Only east's nodes disagree, and only its link lags."""
        link = 'starling_link_lag_seconds{link="north", direction="from", '
        samples = {("starling_ring_epoch{", "west"): (3, 3), ("starling_ring_epoch{", "east"): (7, 8),
                   (link, "west"): (1, 2), (link, "east"): (1, 400)}
        series = [{"series": f'{metric}site="{site}", instance="db-{number}"}}', "values": f"{value}x10"}
                  for (metric, site), values in samples.items() for number, value in enumerate(values)]
        firing = {"expr": 'count by (alertname, site) (ALERTS{alertstate="firing"})', "eval_time": "9m",
                  "exp_samples": [{"labels": f'{{alertname="{alert}", site="east"}}', "value": 1}
                                  for alert in ("StarlingRingsDiffer", "StarlingLinkLagging")]}
        (self.root / "sites.yml").write_text(json.dumps({
            "rule_files": [str(MONITORING / "alerts.yml")],
            "tests": [{"interval": "1m", "input_series": series, "promql_expr_test": [firing]}]}))
        self.promtool("test", "rules", self.root / "sites.yml")

    def test_a_link_that_is_down_is_reported_although_restarts_reset_its_lag(self):
        link = '{link="west", direction="from"'
        values = {f"starling_link_lag_seconds{link}}}": "0+60x3 " * 4,
                  f'starling_link_state{link}, state="down"}}': "1 1 1 stale " * 4,
                  f'starling_link_state{link}, state="catching_up"}}': "_ _ _ 1 " + "stale _ _ 1 " * 3,
                  f"starling_link_clock_skew_seconds{link}}}": "-120x15",
                  "starling_homes_moving": "1x15", "starling_discarded_writes": "1x15"}
        firing = {"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": "14m",
                  "exp_samples": [{"labels": f'{{alertname="Starling{alert}"}}', "value": 1}
                                  for alert in ("LinkNotRunning", "SiteClocksDiffer", "HomeMoving", "WritesDiscarded")]}
        series = [{"series": name, "values": samples.strip()} for name, samples in values.items()]
        (self.root / "link.yml").write_text(json.dumps({
            "rule_files": [str(MONITORING / "alerts.yml")],
            "tests": [{"interval": "1m", "input_series": series, "promql_expr_test": [firing]}]}))
        self.promtool("test", "rules", self.root / "link.yml")

    def test_prometheus_reads_the_metrics_and_the_alerts_and_the_board_find_theirs(self):
        nodes = self.cluster_with_http()
        self.promtool("check", "rules", MONITORING / "alerts.yml")
        self.promtool("check", "metrics", input=fetch(f"http://{nodes[0].settings['listen.http']}/metrics"))
        server = self.prometheus(nodes)
        self.wait_until(lambda: len(self.ask(server, "starling_ready == 1")) == 3, tolerate=OSError)
        with nodes[0].connect() as client:
            for second in range(6):  # so that there are rates
                for call in (["put", "value", {}], ["get", {}], ["delete", {}]):
                    client.call(f"kv.{call[0]}", f"key{second}", *call[1:])
                client.call("kv.scan", {})
                harness.elapse(1, "one scrape interval, in which no alert may fire")
        for graph in GRAPHS:
            with self.subTest(graph["title"]):
                series = self.ask(server, expression(graph, ".*"))
                self.assertTrue(series or "noValue" in graph["fieldConfig"]["defaults"])
                labels = re.findall(r"{{(\w+)}}", graph["targets"][0]["legendFormat"])
                legends = {tuple(one["metric"][label] for label in labels) for one in series}
                self.assertEqual(len(legends), len(series), "two series have the same name")
                self.assertEqual(self.ask(server, expression(graph, "another-node")), [])
        self.assertLessEqual(self.firing(server), {"StarlingDiskFills"})  # others may fill this disk meanwhile

        nodes[2].kill()
        self.wait_until(lambda: {"StarlingNodeDown", "StarlingProblems"} <= self.firing(server))


if __name__ == "__main__":
    harness.main()

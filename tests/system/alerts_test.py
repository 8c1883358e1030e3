"""Runs every alert and every panel with promtool, on made-up samples at the manual's scrape interval.

Two sites have pods of the same names. Faults happen in the east, so the west must never be named.
"""

import dataclasses
import itertools
import json
import re
import subprocess
import tempfile
import unittest

import yaml

import prometheus
from dashboard_test import GRAPHS, TOP, query

ALERTS = TOP / "configs/monitoring/alerts.yml"
RULES = {rule["alert"]: rule for group in yaml.safe_load(ALERTS.read_text())["groups"] for rule in group["rules"]}
MANUAL = (TOP / "docs/operate/monitoring.md").read_text()
MINUTE, HOUR, DAY = 60, 3600, 86400
DEFAULT_INTERVAL = MINUTE  # of Prometheus, for scrapes and evaluations
GRAFANA_INTERVAL = 15  # the scrape interval that a data source assumes by default
NODES = list(itertools.product(("east", "west"), ("db-0", "db-1")))
ONSET = 10 * MINUTE
EVER_FIRED = 'group by (alertname, site) (last_over_time(ALERTS{alertstate="firing"}[9d]))'


@dataclasses.dataclass(frozen=True)
class Rate:
    """A series that changes steadily, and begins again at its first value after each `period` of seconds."""

    per_second: float
    first: float = 0
    period: float = float("inf")


def histogram(name, labels=""):
    return {f'{name}_bucket{{{labels}le="{bound}"}}': Rate(rate) for bound, rate in (("0.01", 9), ("+Inf", 10))}


LINK = 'link="north", direction="from"'
SHED = 'starling_events_total{event="shed_for_disk"}'
RESTORED = 'starling_events_total{event="row_restored"}'
FAILED = 'starling_requests_total{kind="get", outcome="UNAVAILABLE"}'
REFUSED = 'starling_requests_total{kind="get", outcome="DENIED"}'
MAJORITY, MINORITY = (f'starling_partitions_short{{left="{left}"}}' for left in ("majority", "minority"))
HINT_AGE = 'starling_hints_oldest_seconds{node="db-2"}'
TOKEN = 'starling_token_remaining_seconds{user="shop", token="new"}'
LAG, SUSPENDED, SKEW = (f"starling_link_{end}{{{LINK}}}" for end in ("lag_seconds", "suspended", "clock_skew_seconds"))
LINK_DOWN = f'starling_link_state{{{LINK}, state="down"}}'

# The series of a healthy node. None stands for an absent series.
HEALTHY = {
    "up": 1, "starling_ready": 1, "starling_problems": 0, 'starling_members{state="alive"}': 3,
    'starling_build_info{version="0.7.0"}': 1, "starling_uptime_seconds": Rate(1),
    "starling_failures_tolerated": 1, MAJORITY: 0, MINORITY: 0, "starling_ring_epoch": 3,
    'starling_requests_total{kind="get", outcome="done"}': Rate(100), FAILED: Rate(0), REFUSED: Rate(0),
    SHED: Rate(0, first=5), RESTORED: None, 'starling_events_total{event="key_expired"}': Rate(1),
    **histogram("starling_request_seconds", 'kind="get", '),
    **histogram("starling_peer_answer_seconds", 'node="db-2", '), **histogram("starling_loop_lateness_seconds"),
    'starling_hints{node="db-2"}': 0, HINT_AGE: 0, "starling_repair_oldest_verified_seconds": 600,
    "starling_actors": 3, "starling_context_entries": 3,
    "starling_data_bytes": 1e9, "starling_disk_free_bytes": Rate(0, first=1e10), "starling_disk_out_of_inodes": 0,
    "starling_index_entries": 100, "starling_index_capacity": 1000,
    "starling_storage_syncs_total": Rate(1), "starling_storage_sync_seconds_total": Rate(0.002),
    "starling_compactions_total": Rate(0.1), "starling_compaction_bytes_total": Rate(1e5),
    "starling_backup_age_seconds": HOUR, "starling_erasure_overdue_seconds": 0,
    "process_cpu_seconds_total": Rate(0.3), "process_resident_memory_bytes": 1e8, "starling_memory_limit_bytes": 1e9,
    "process_open_fds": 50, "process_max_fds": 1000, "starling_client_connections": 10,
    "starling_failed_logins_total": Rate(0), "starling_limited_requests_total": Rate(0),
    "starling_users_age_seconds": 1, TOKEN: 90 * DAY,
    "starling_certificate_remaining_seconds": 90 * DAY, "starling_unusable_credentials": 0,
    LAG: 1, f"starling_link_lag_bytes{{{LINK}}}": 0, SUSPENDED: 0, SKEW: 0,
    f'starling_link_state{{{LINK}, state="running"}}': 1, LINK_DOWN: None,
    "starling_homes_moving": 0, "starling_discarded_writes": 0,
}
GONE = dict.fromkeys(HEALTHY)


@dataclasses.dataclass
class Case:
    """The alert fires within `minutes` of `fault` on `nodes`. It fires neither for `harmless` nor after a blip."""

    minutes: int
    fault: dict
    harmless: dict = dataclasses.field(default_factory=dict)
    nodes: tuple = (NODES[0],)
    sites: tuple = ("east",)  # the alert's label
    fires_at_once: bool = False  # even for a blip


CASES = {
    "NodeDown": Case(2, GONE | {"up": 0}),
    "ClusterGone": Case(6, GONE, nodes=NODES[:2]),
    "NoTargets": Case(16, GONE, nodes=NODES, sites=("",)),
    "NotReady": Case(6, {"starling_ready": 0}),
    "Overloaded": Case(4, {SHED: Rate(100)}),
    "QuorumLost": Case(2, {MINORITY: 4}, {MAJORITY: 4}),
    "NoFailureTolerated": Case(16, {"starling_failures_tolerated": 0, MAJORITY: 4}, {"starling_failures_tolerated": 0}),
    "Problems": Case(6, {"starling_problems": 1}),
    "RequestsFail": Case(10, {FAILED: Rate(2)}, {FAILED: Rate(0.9), REFUSED: Rate(5)}),
    "RingsDiffer": Case(6, {"starling_ring_epoch": 4}),
    "DiskFills": Case(45, {"starling_disk_free_bytes": Rate(-3e5)}, {"starling_disk_free_bytes": Rate(-1e5)}),
    "DiskLow": Case(6, {"starling_data_bytes": 1.1e11}, {"starling_data_bytes": 0.9e11}),
    "DiskSlow": Case(15, {"starling_storage_sync_seconds_total": Rate(0.9)},
                     {"starling_storage_sync_seconds_total": Rate(0.4)}),
    "OutOfInodes": Case(2, {"starling_disk_out_of_inodes": 1}),
    "IndexNearlyFull": Case(6, {"starling_index_entries": 810}, {"starling_index_capacity": 0}),
    "MemoryHigh": Case(6, {"process_resident_memory_bytes": 9.1e8}, {"process_resident_memory_bytes": 8.9e8}),
    "Restarts": Case(12, {"starling_uptime_seconds": Rate(1, period=130)},
                     {"starling_uptime_seconds": Rate(1, period=400)}),
    "RowsLost": Case(1, {RESTORED: 1}, fires_at_once=True),
    "HintsStay": Case(1, {HINT_AGE: HOUR + 1}, {HINT_AGE: HOUR - 1}, fires_at_once=True),
    "RepairLate": Case(11, {"starling_repair_oldest_verified_seconds": 7 * HOUR},
                       {"starling_repair_oldest_verified_seconds": 5 * HOUR}),
    "ManyActors": Case(11, {"starling_actors": 2000}, {"starling_actors": 1999, "starling_context_entries": 99}),
    "BackupLate": Case(11, {"starling_backup_age_seconds": 27 * HOUR}, {"starling_backup_age_seconds": 25 * HOUR}),
    "NoBackup": Case(26 * 60 + 1, {"starling_backup_age_seconds": None}),
    "ErasureLate": Case(11, {"starling_erasure_overdue_seconds": 1}),
    "FewDescriptors": Case(6, {"process_open_fds": 810}, {"process_open_fds": 790}),
    "CertificateExpires": Case(2, {"starling_certificate_remaining_seconds": 29 * DAY},
                               {"starling_certificate_remaining_seconds": 31 * DAY}),
    "CredentialsUnusable": Case(6, {"starling_unusable_credentials": 1}),
    "LoginsFail": Case(15, {"starling_failed_logins_total": Rate(2)}, {"starling_failed_logins_total": Rate(0.9)}),
    "TokenExpires": Case(2, {TOKEN: 13 * DAY}, {TOKEN: 15 * DAY}),
    "UsersUnconfirmed": Case(2, {"starling_users_age_seconds": 601}, {"starling_users_age_seconds": 599}),
    "UserLimited": Case(12, {"starling_limited_requests_total": Rate(1)}),
    "LinkLagging": Case(2, {LAG: 301}, {LAG: 299}),
    "LinkSuspended": Case(11, {SUSPENDED: 1}),
    "LinkNotRunning": Case(11, {LINK_DOWN: 1}),
    "SiteClocksDiffer": Case(11, {SKEW: -2}, {SKEW: 0.9}),
    "HomeMoving": Case(3, {"starling_homes_moving": 1}),
    "WritesDiscarded": Case(2, {"starling_discarded_writes": 1}),
}


def samples(healthy, faulty, during, seconds, interval):
    """Yields a series in promtool's notation, with two steps per scrape. Scrapes lie halfway between evaluations."""
    level = healthy.first if isinstance(healthy, Rate) else None
    for time in range(interval // 2, seconds + interval, interval):
        value = faulty if time in during else healthy
        if isinstance(value, Rate):
            value = level = (level + value.per_second * interval) % value.period
        yield "_ stale" if value is None else f"_ {value:f}"


def scenario(fault, nodes, seconds, checks, *, lasts=DAY * 9, interval=DEFAULT_INTERVAL, metrics=HEALTHY):
    """Returns a test of promtool, in which the nodes' series take the values of `fault` from ONSET on."""
    assert fault.keys() <= HEALTHY.keys()
    series = []
    for (site, instance), metric in itertools.product(NODES, metrics):
        name, _, labels = metric.rstrip("}").partition("{")
        faulty = fault.get(metric, HEALTHY[metric]) if (site, instance) in nodes else HEALTHY[metric]
        series.append({
            "series": f'{name}{{job="starling", site="{site}", instance="{instance}", {labels}}}',
            "values": " ".join(samples(HEALTHY[metric], faulty, range(ONSET, ONSET + lasts), seconds, interval))})
    return {"interval": f"{interval * 500}ms", "input_series": series, "promql_expr_test": checks}


def expect(expression, seconds, *labels):
    """Returns a check that the expression has the value 1 for exactly these sets of labels."""
    return {"expr": expression, "eval_time": f"{seconds}s",
            "exp_samples": [{"labels": f"{{{one}}}", "value": 1} for one in labels]}


def site_label(site):
    return f'site="{site}"' if site else ""


class Monitoring(unittest.TestCase):
    def promtool(self, *tests, interval=DEFAULT_INTERVAL):
        with tempfile.NamedTemporaryFile("w") as file:
            json.dump({"rule_files": [str(ALERTS)], "evaluation_interval": f"{interval}s", "tests": tests}, file)
            file.flush()
            done = subprocess.run([prometheus.program("promtool"), "test", "rules", file.name],
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertFalse(done.returncode, done.stdout)

    def check(self, name, interval=DEFAULT_INTERVAL):
        alert, case = "Starling" + name, CASES[name]
        end = ONSET + case.minutes * MINUTE
        firing = f'group by (site) (ALERTS{{alertstate="firing", alertname="{alert}"}})'
        read = {"up", *re.findall(r"\w+", RULES[alert]["expr"])}  # other metrics would only slow the case down
        common = {"interval": interval, "metrics": [metric for metric in HEALTHY if metric.partition("{")[0] in read]}
        tests = [scenario(case.fault, case.nodes, end, [expect(firing, end, *map(site_label, case.sites))], **common),
                 scenario(case.harmless, case.nodes, end, [expect(EVER_FIRED, end)], **common)]
        if not case.fires_at_once:
            tests.append(scenario(case.fault, case.nodes, end, [expect(EVER_FIRED, end)], lasts=interval, **common))
        self.promtool(*tests, interval=interval)

    def test_the_manual_keeps_the_default_intervals(self):
        configurations = re.findall(r"(?s)```yaml\n(.*?)```", MANUAL)
        self.assertIn("scrape_configs", configurations[0])
        self.assertNotIn("_interval", "".join(configurations))

    def test_every_alert_has_a_case(self):
        self.assertCountEqual(["Starling" + name for name in CASES], RULES)

    def test_every_alert_has_the_severity_that_the_manual_gives(self):
        critical = re.findall(r"Starling\w+", "".join(re.findall(r"(?m)^\| `critical` .*", MANUAL)))
        self.assertEqual({alert: rule.get("labels", {}).get("severity") for alert, rule in RULES.items()},
                         dict.fromkeys(RULES, "warning") | dict.fromkeys(critical, "critical"))

    def test_every_alert_fires_for_its_fault_and_not_for_less(self):
        for name in CASES:
            with self.subTest(name):
                self.check(name)

    def test_rates_also_work_at_shorter_intervals(self):
        for name, interval in itertools.product(("Overloaded", "RequestsFail", "LoginsFail", "DiskSlow"), (10, 30)):
            with self.subTest(name, interval=interval):
                self.check(name, interval)

    def test_a_healthy_cluster_and_scaling_down_raise_no_alert(self):
        self.promtool(scenario(GONE, NODES[:1], HOUR, [expect(EVER_FIRED, HOUR)]))

    def test_an_overload_is_reported_despite_failed_scrapes_and_only_while_it_lasts(self):
        firing = 'group by (alertname) (ALERTS{alertstate="firing"})'
        checks = [expect(firing, ONSET + minute * MINUTE, 'alertname="StarlingOverloaded"') for minute in range(4, 10)]
        test = scenario({SHED: Rate(100)}, NODES[:1], HOUR, [*checks, expect(firing, ONSET + 12 * MINUTE)],
                        lasts=10 * MINUTE, metrics=[SHED, "up"])
        values = test["input_series"][0]["values"].split()
        values[5::6] = ["stale"] * len(values[5::6])  # every third scrape
        test["input_series"][0]["values"] = " ".join(values)
        self.promtool(test)

    def test_a_site_that_is_gone_is_reported_until_it_returns_or_for_a_day(self):
        firing, gone = 'group by (site) (ALERTS{alertstate="firing"})', (GONE, NODES[:2])
        self.promtool(
            scenario(*gone, HOUR, [expect(firing, ONSET + 21 * MINUTE)], lasts=20 * MINUTE, metrics=["up"]),
            scenario(*gone, DAY + HOUR, [expect(firing, DAY, 'site="east"'), expect(firing, DAY + HOUR)],
                     metrics=["up"]))

    def test_a_cluster_without_a_site_label_is_missed_too(self):
        up = {"series": 'up{job="starling", instance="db-0"}', "values": "1x9 stale"}
        check = expect(EVER_FIRED, 16 * MINUTE, 'alertname="StarlingClusterGone"')
        self.promtool({"interval": "1m", "input_series": [up], "promql_expr_test": [check]})

    def test_a_prometheus_that_never_had_a_target_says_so(self):
        check = expect(EVER_FIRED, HOUR, 'alertname="StarlingNoTargets"')
        self.promtool({"interval": "1m", "input_series": [], "promql_expr_test": [check]})

    def test_every_panel_has_numbers_with_the_default_data_source(self):
        end, checks = ONSET + 5 * MINUTE, []
        for graph in GRAPHS:
            step = graph["targets"][0].get("interval")
            assumed = int(step[:-1]) * {"s": 1, "m": MINUTE}[step[-1]] if step else GRAFANA_INTERVAL
            # Grafana's window is at least four times the query's step, or else the data source's interval.
            expression = query(graph).replace("$__rate_interval", f"{4 * assumed}s")
            expression = expression.replace("$site", "east").replace("$node", "db-0")
            checks.append(expect(f"group(({expression}) > -Inf)", end, ""))  # NaN is not drawn
        self.promtool(scenario({RESTORED: 1, LINK_DOWN: 1}, NODES[:1], end, checks))


if __name__ == "__main__":
    unittest.main(verbosity=2)

"""Zones, machines and the number of partitions, from the settings to the output of kvcli."""

import json
import os
import subprocess
from typing import Any
from unittest import mock

import harness


class Placement(harness.SystemTest):
    def cli(self, *words: str, succeeds: bool = True) -> str:
        command = [os.environ["KVCLI"], "--node", "{}:{}".format(*self.first.client), "--timeout", "30s", *words]
        done = subprocess.run(command, capture_output=True, text=True)
        self.assertEqual(done.returncode == 0, succeeds, done.stdout + done.stderr)
        return done.stdout if succeeds else done.stdout + done.stderr

    def found(self, settings: list[dict[str, Any]], *flags: str) -> str:
        nodes = [self.node(f"n{i}", cluster__init="false", **one).start() for i, one in enumerate(settings)]
        self.first = nodes[0]
        output = self.cli("cluster", "init", *flags, *(node.peer for node in nodes))
        for node in nodes:
            node.wait_for("ready:")
        return output

    def ring(self) -> Any:
        return json.loads(self.cli("--format", "json", "ring"))

    def test_a_held_join_is_explained_overridden_and_repaired(self) -> None:
        self.found([{"node__zone": zone, "cluster__partitions": 32} for zone in "aaabb"])
        lone = self.node("lone", cluster__seeds=self.first.peer).start()
        held = "the join of node 'lone' (no zone) is held"
        self.wait_until(lambda: held in lone.log_text())
        self.assertIn(held, self.cli("status", succeeds=False))
        self.assertIn(held, self.cli("cluster", "join", "lone", "--dry-run"))
        self.assertIn(held, self.cli("cluster", "join", "lone", "--wait", succeeds=False))
        self.cli("cluster", "join", "lone", "--allow-skew", "--wait")
        self.assertIn("the load is skewed: node 'lone' (no zone) gets 32", self.cli("status", succeeds=False))

        lone.stop()
        lone.settings["node.zone"] = "b"
        lone.start("ready:")
        self.wait_until(lambda: "still uses the earlier node.zone" in self.cli("status", succeeds=False))
        self.cli("cluster", "relabel", "--wait")
        self.assertIn("Partitions per node: 16 now", self.cli("cluster", "plan"))
        self.assertIn("nothing moves", self.cli("cluster", "relabel"))

    def test_the_machine_comes_from_the_setting_or_the_environment(self) -> None:
        with mock.patch.dict(os.environ, STARLING_MACHINE="a"):
            output = self.found([{}, {}, {}, {"node__machine": "b"}, {"node__machine": "c"}])
        self.assertIn("the load is skewed", output)
        ring = self.ring()
        for owners in ring["assignment"]:
            self.assertCountEqual([ring["members"][owner]["machine"] for owner in owners], "abc")
        self.assertRegex(self.cli("ring"), r"MACHINE\nn0 .* a\n")

    def test_commands_take_a_machine(self) -> None:
        self.found([{"node__machine": machine, "cluster__partitions": 32} for machine in "abcdabcd"])
        self.assertIn("Safe", self.cli("cluster", "can-stop", "d", "--wait"))
        self.assertRegex(self.cli("status"), r"\nd +2 of 2 +n3, n7\n")
        self.assertIn("Partners per node, at most: 3 now, 2 afterwards", self.cli("cluster", "plan", "--leave", "d"))
        self.cli("cluster", "leave", "machine:d", "--wait")
        self.assertCountEqual([member["machine"] for member in self.ring()["members"]], "abcabc")
        self.assertIn("nothing moves", self.cli("cluster", "regroup"))

    def test_nodes_divide_the_memory(self) -> None:
        limits = []
        for count in (1, 4):
            self.first = self.lone_node(f"one-of-{count}", node__per_machine=count)
            status = json.loads(self.cli("--format", "json", "status"))
            limits.append(status["members"][0]["usage"]["memory_limit_bytes"])
        self.assertEqual(limits[1], limits[0] // 4)

    def test_the_expected_size_decides_the_partitions(self) -> None:
        self.assertIn("1024 partitions", self.found([{"cluster__expected_nodes": 10}], "--expected-nodes", "200"))
        self.first = self.lone_node(cluster__expected_nodes=100)
        self.assertEqual(len(self.ring()["assignment"]), 512)

    def test_an_explicit_count_stays_and_is_reported_if_too_low(self) -> None:
        output = self.found([{"cluster__partitions": 2}] * 4, "--expected-nodes", "200")
        self.assertIn("cluster.partitions = 2 overrides the 1024 partitions", output)
        warning = "2 partitions limit the balance of 4 nodes: equal nodes get 1 or 2 each"
        self.assertIn(warning, output)
        self.assertIn(warning, self.cli("cluster", "plan"))
        self.assertIn(warning, self.cli("status"))


if __name__ == "__main__":
    harness.main()

"""`kvcli cluster reconcile` and `kvnode --check`, on real nodes."""

import json
import os
import subprocess

import harness


class Reconcile(harness.SystemTest):
    def reconcile(self, *words, code=0):
        nodes = ",".join("{}:{}".format(*node.client) for node in reversed(self.nodes))
        done = subprocess.run([os.environ["KVCLI"], "-n", nodes, "cluster", "reconcile", *words],
                              capture_output=True, text=True, timeout=harness.PATIENCE)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_it_creates_shrinks_and_grows_a_cluster(self):
        audit = self.root / "audit"
        for name in "abcd":
            self.node(name, cluster__installation="shop", cluster__partitions=16, security__audit_log=audit)
        for node in self.nodes:
            node.settings["cluster.seeds"] = ",".join(other.peer for other in self.nodes)
            node.start()
        self.assertIn("another installation", self.reconcile("a", "--init", "--installation", "old", code=1))
        self.assertIn("Reconciled: the members are a, b, c and d", self.reconcile("a,b,c,d", "--init", "--wait"))
        for key in range(50):
            self.nodes[0].call("kv.put", str(key), "v")
        self.assertIn("would decommission d", self.reconcile("a,b,c", "--dry-run"))
        self.assertEqual(json.loads(self.reconcile("a,b", "--dry-run", "-f", "json", code=5))["state"], "blocked")

        self.reconcile("a,b,c", "--wait", "--installation", "shop")
        self.wait_until(lambda: not self.nodes[3].runs())
        self.assertIn("'d' asks to join", self.reconcile("a,b,c,d", code=5))
        self.nodes[3].start()
        self.reconcile("a,b,c,d", "--wait")
        for key in range(50):
            self.assertEqual(self.nodes[3].call("kv.get", str(key))[b"values"], [b"v"])

        recorded = audit.read_text().count("cluster.reconcile")
        self.assertGreaterEqual(recorded, 3)
        self.reconcile("a,b,c,d")
        self.assertEqual(audit.read_text().count("cluster.reconcile"), recorded)

    def test_a_node_checks_its_files_without_starting(self):
        key = self.root / "key"
        command = [*self.node("a", security__cluster_key=key).command(), "--check"]
        missing = subprocess.run(command, capture_output=True, text=True, timeout=harness.PATIENCE)
        self.assertEqual(missing.returncode, 1)
        self.assertIn("cluster_key", missing.stderr)
        subprocess.run([os.environ["KVCLI"], "security", "init", key], check=True, capture_output=True)
        subprocess.run(command, check=True, timeout=harness.PATIENCE)


if __name__ == "__main__":
    harness.main()

"""Long commands finish although the only node that they were given leaves the cluster."""

import itertools
import json
import os
import signal
import subprocess

import harness
from lab.cluster import are_settled
from lab.programs import program

KEYS = 2000
NUMBERS = itertools.count()


class NodeLeaves(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.given, *self.others = self.cluster(4, cluster__partitions=16, transfer__grace="1s")
        self.given.call("kv.mput", [[f"key{i}", os.urandom(500)] for i in range(KEYS // 2)], {})
        self.given.call("kv.mput", [[f"key{i}", os.urandom(500)] for i in range(KEYS // 2, KEYS)], {})

    def begin(self, *words, wrapper=(), first_line=None, **options):
        """Starts kvcli at the node that will leave, and returns once it knows the ring."""
        log = self.root / f"kvcli{next(NUMBERS)}.log"
        command = [*wrapper, program("kvcli"), "--verbose", "-n", self.given.settings["listen.client"], *words]
        with log.open("w") as errors:
            process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=errors, text=True, **options)
        self.enterContext(process)
        self.addCleanup(process.kill)
        process.log = log
        if first_line:
            print(first_line, file=process.stdin, flush=True)
        self.wait_until(lambda: "the ring has epoch" in log.read_text(), log.read_text)
        return process

    def finish(self, process, text=None):
        output = process.communicate(text, harness.PATIENCE)[0]
        self.assertEqual(process.returncode, 0, process.log.read_text()[-3000:])
        return output

    def leave(self):
        self.others[0].call("cluster.leave", self.given.name, {"timeout_ms": 60_000})
        self.assertEqual(self.given.process.wait(harness.PATIENCE), 0)
        self.wait_until(lambda: are_settled(self.others))

    def back_up_while(self, event):
        backup = self.begin("backup", self.root / "backup", "--rate", "64KB")
        self.wait_until((self.root / "backup/backup.json").exists)
        event()
        self.assertIsNone(backup.poll(), "the backup ended too early for this test")
        self.finish(backup)
        self.assertEqual(json.loads((self.root / "backup/backup.json").read_text())["keys"], KEYS)

    def test_a_backup(self):
        self.back_up_while(self.leave)

    def test_a_backup_beside_a_new_node_at_the_same_address(self):
        def leave_and_start_empty():
            self.leave()
            self.given.settings |= {"node.data_dir": str(self.root / "empty"), "node.name": "empty"}
            self.given.start()

        self.back_up_while(leave_and_start_empty)

    def test_an_import_goes_by_the_clusters_clock_and_not_by_its_own(self):
        in_an_hour = self.given.call("node.info")[b"time_ms"] + 3_600_000
        a_day_ahead = ["env", "FAKETIME=+1d", "FAKETIME_DONT_FAKE_MONOTONIC=1",
                       "LD_PRELOAD=/usr/$LIB/faketime/libfaketime.so.1"]
        importing = self.begin("import", "-", wrapper=a_day_ahead, stdin=subprocess.PIPE)
        self.wait_until(lambda: importing.log.read_text().count("the ring has epoch") > 4)  # also the job's client
        self.leave()
        self.finish(importing, json.dumps({"key": "session", "values": ["v"], "expires_ms": [in_an_hour]}) + "\n")
        self.assertEqual(self.others[0].call("kv.get", "session", {})[b"values"], [b"v"])

    def test_commands_of_a_shell_that_began_before(self):
        shell = self.begin("shell", stdin=subprocess.PIPE, first_line="status")
        self.leave()
        lines = f"backup {self.root}/backup\nrestore {self.root}/backup\ncount ''\n"
        self.assertIn(str(KEYS), self.finish(shell, lines))
        self.assertNotIn("kvcli:", shell.log.read_text())

    def test_no_command_moves_to_a_new_cluster_at_the_same_addresses(self):
        shell = self.begin("shell", stdin=subprocess.PIPE, first_line="status")
        for node in self.nodes:
            node.kill()
        connected = shell.log.read_text().count("connected to")
        for node in self.nodes:
            node.settings["node.data_dir"] += "-new"
            node.start()
        self.wait_until(lambda: shell.log.read_text().count("connected to") > connected)
        harness.found(self.nodes)[0].call("kv.put", "k", "of the new cluster")
        shell.communicate("delete k\n", harness.PATIENCE)
        self.assertEqual(self.given.call("kv.get", "k", {})[b"values"], [b"of the new cluster"])
        self.assertIn("it belongs to cluster", shell.log.read_text())

    def test_reconciling_whose_node_dies_during_a_step(self):
        for node in self.others:
            node.stop()
            node.settings["transfer.rate"] = "64KiB"
            node.start("ready:")
        reconciling = self.begin("cluster", "reconcile", ",".join(node.name for node in self.others), "--wait")
        self.wait_until(lambda: "has begun" in reconciling.log.read_text(), reconciling.log.read_text)
        self.given.process.send_signal(signal.SIGSTOP)
        harness.elapse(2, "the next step is sent to the frozen node")
        self.given.kill()
        self.assertIn("Reconciled", self.finish(reconciling))

    def test_reconciling_without_that_node(self):
        wanted = ",".join(node.name for node in self.others)
        self.assertIn("Reconciled", self.finish(self.begin("cluster", "reconcile", wanted, "--wait")))

    def test_a_change_that_waits_for_its_leave(self):
        new = self.node("new", cluster__seeds=self.others[0].peer, cluster__join="manual").start()
        self.others[0].call("cluster.leave", self.given.name, {"timeout_ms": 60_000})
        self.finish(self.begin("cluster", "join", new.peer, "--wait"))
        self.assertTrue(are_settled([*self.others, new]))

    def test_a_repair(self):
        self.others[0].process.send_signal(signal.SIGSTOP)  # holds the command at its first request to that member
        repair = self.begin("--timeout", "120s", "repair", "now")
        self.wait_until(lambda: "cluster.members: done" in repair.log.read_text())
        repair.send_signal(signal.SIGSTOP)
        self.others[0].process.send_signal(signal.SIGCONT)
        self.leave()
        repair.send_signal(signal.SIGCONT)
        self.assertIn("Verified", self.finish(repair))

    def test_readers_and_a_lock(self):
        feed = self.begin("-b", "later", "feed", "read")
        items = self.begin("item", "watch", "chat", "--count", "1")
        lock = self.begin("lock", "job", "--", "cat", stdin=subprocess.PIPE)
        self.leave()
        self.others[0].call("kv.put", "k", "v", {"bucket": "later"})
        self.others[0].call("item.put", "chat", "1", "hello", {})
        self.assertEqual(feed.stdout.readline(), "put\tkey\tlater\t\tk\tv\n")
        self.assertEqual(self.finish(items), "1\thello\n")
        self.assertEqual(self.finish(lock, "held\n"), "held\n")


if __name__ == "__main__":
    harness.main()

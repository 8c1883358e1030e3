"""What an operator does with a server: asks it for help, and starts it wrong."""

import os
import shutil
import subprocess

import harness


class Operator(harness.SystemTest):
    def refused(self, *words, **how):
        """What kvnode says when it does not start."""
        ended = subprocess.run([harness.KVNODE, *words], capture_output=True, text=True, timeout=harness.PATIENCE,
                               cwd=self.root, **how)
        self.assertNotEqual(ended.returncode, 0)
        return ended.stderr

    def test_the_help_explains_each_key_and_the_printed_configuration_can_be_used(self):
        shown = subprocess.run([harness.KVNODE, "--help"], capture_output=True, text=True, check=True).stdout
        self.assertIn("--quorum.timeout DURATION", shown)
        self.assertIn("Default: 2s; from 10ms to 10m.", shown)
        self.assertIn("changes it later. Range: from 1 to 16.", " ".join(shown.split()))
        printed = [harness.KVNODE, "--print-config", "--node.name", "b"]
        text = subprocess.run(printed, capture_output=True, text=True, check=True).stdout
        self.assertIn('\nname = "b"\n', text)
        file = self.root / "printed.toml"
        file.write_text(text)
        again = subprocess.run([harness.KVNODE, "--print-config", "--config", file], capture_output=True, text=True)
        self.assertEqual(again.stdout, text)

    def test_what_other_stores_call_it_is_answered_with_the_flag(self):
        self.assertIn("Write --node.data_dir /srv/kv", self.refused("--data", "/srv/kv"))
        self.assertIn("Write --listen.client 127.0.0.1:4711", self.refused("--port", "4711"))
        self.assertIn("write --config kvnode.toml", self.refused("kvnode.toml"))
        self.assertIn("is a directory", self.refused("--config", str(self.root)))

    def test_a_second_node_on_a_port_of_the_first_is_told_what_it_needs(self):
        first = self.lone_node()
        for key, address in [("listen.client", "%s:%d" % first.client), ("listen.peer", first.peer)]:
            second = self.node("second", **{key: address})
            said = self.refused(*second.command()[1:])
            self.assertIn(f"cannot listen on {address}", said)
            self.assertIn("a directory and two ports of its own", said)

    def test_a_directory_that_may_not_be_written_is_named(self):
        if os.geteuid() != 0:
            self.skipTest("only root can be another user")
        self.root.chmod(0o755)
        locked = self.root / "locked"
        locked.mkdir(mode=0o700)
        node = self.node("other")
        for directory in locked, locked / "data":
            node.settings["node.data_dir"] = str(directory)
            copy = shutil.copy(harness.KVNODE, self.root)  # a clone in /root is closed to other users
            said = self.refused(*node.command()[1:], executable=copy, user="nobody", group="nogroup", extra_groups=[])
            self.assertIn(f"{directory}", said)
            self.assertIn("nobody", said)

    def test_a_node_that_was_installed_alone_joins_its_seeds_unless_it_has_stored_something(self):
        first = self.lone_node("db-1")
        with first.connect() as client:
            client.put("greeting", "hello")
        for name, has_stored in ("db-2", False), ("db-3", True):
            node = self.lone_node(name)
            if has_stored:
                with node.connect() as client:
                    client.put("own", "1")
            node.stop()
            node.settings["cluster.seeds"] = first.peer
            node.start("ready:")
            with node.connect() as client:
                self.assertEqual(client.value("greeting"), None if has_stored else b"hello")
                problems = str(client.call("cluster.status")[b"problems"])
                self.assertEqual("stays a single-node cluster" in problems, has_stored, problems)
        with first.connect() as client:
            self.wait_until(lambda: f"{node.peer} contacts this node" in str(client.call("cluster.status")))

    def test_the_plan_is_not_empty_while_a_node_waits_to_join_automatically(self):
        first, second = self.cluster(2)
        second.stop()  # without a majority the join cannot begin
        self.node("third", cluster__seeds=first.peer).start()
        with first.connect() as client:
            self.wait_until(lambda: client.call("cluster.status")[b"waiting"])
            self.assertGreater(client.call("cluster.plan", {})[b"moving"], 0)


if __name__ == "__main__":
    harness.main()

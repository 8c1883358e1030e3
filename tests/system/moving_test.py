"""Data directories that wake up elsewhere: moved with their node, or copied."""

import shutil

import harness
from lab.cluster import are_settled


class Moving(harness.SystemTest):
    def seeded_cluster(self):
        nodes = self.cluster(gossip__probe_period="200ms", gossip__probe_timeout="100ms")
        with nodes[0].connect() as client:
            client.put("k", "original", w=3)
        return nodes

    def copy_of(self, nodes, **settings):
        """The same directories on other ports, whose configuration still names the originals as seeds."""
        copies = []
        for node in nodes:
            copy = self.node("copy-of-" + node.name, cluster__init="false", **settings)
            shutil.copytree(node.directory / "data", copy.directory / "data")
            copies.append(copy)
        return copies

    def test_copies_beside_their_originals_end_and_say_how_to_be_a_cluster_of_their_own(self):
        nodes = self.seeded_cluster()
        for node in nodes:
            node.stop()
        seeds = ",".join(node.peer for node in nodes)
        copies = self.copy_of(nodes, cluster__seeds=seeds)
        for node in nodes:
            node.start()
        for node in nodes:
            node.wait_for("ready:")
        for _ in range(2):  # a service manager tries again
            for copy in copies:
                copy.launch()
            for copy in copies:
                self.assertNotEqual(copy.process.wait(harness.PATIENCE), 0)
                self.assertIn("cluster.fork", copy.log_text())
        self.assertTrue(all(node.runs() for node in nodes))

        for copy in copies:
            copy.settings["cluster.fork"] = "test"
            copy.settings["cluster.seeds"] = ",".join(copy.peer for copy in copies)
        for _ in range(2):  # the setting stays in the file
            for copy in copies:
                copy.start()
            for copy in copies:
                copy.wait_for("ready:")
            for copy in copies:
                copy.stop()
        for copy in copies:
            copy.start()
        for copy in copies:
            copy.wait_for("ready:")
        self.wait_until(lambda: are_settled(copies))  # they have only the seeds to find each other by
        with copies[0].connect() as fork, nodes[0].connect() as original:
            self.assertEqual(fork.value("k"), b"original")
            context = fork.get("k")[b"context"]
            fork.put("k", "fork", w=3, context=context)
            self.assertEqual(fork.value("k", r=3), b"fork")
            self.assertEqual(original.value("k", r=3), b"original")
            ids = [client.call("cluster.status")[b"cluster_id"] for client in (fork, original)]
            self.assertNotEqual(*ids)
            for client in (fork, original):
                self.assertEqual(len(client.call("cluster.status")[b"members"]), 3)

    def test_a_directory_on_another_disk_is_the_same_node_though_another_one_is_dead(self):
        nodes = self.seeded_cluster()
        nodes[2].kill()
        nodes[0].stop()
        shutil.move(nodes[0].directory / "data", nodes[0].directory / "old")
        shutil.copytree(nodes[0].directory / "old", nodes[0].directory / "data")
        nodes[0].settings["cluster.seeds"] = nodes[1].peer
        nodes[0].start("ready:")
        with nodes[1].connect() as client:
            self.wait_until(lambda: client.value("k", timeout_ms=2000) == b"original")
        self.assertNotIn("may lack writes", nodes[0].log_text())


if __name__ == "__main__":
    harness.main()

"""Where a node listens and where others reach it: wildcards, names, and names that cannot be looked up yet."""

import time

import harness


class Addresses(harness.SystemTest):
    def open_node(self, name, **settings):
        """Listens on all addresses, as in a container."""
        node = self.node(name, listen__insecure="true", **settings)
        for key in ("listen.client", "listen.peer"):
            node.settings[key] = node.settings[key].replace("127.0.0.1", "0.0.0.0")
        return node

    def member(self, node, name):
        with node.connect() as client:
            members = client.call("cluster.members")
        return next(member for member in members if member[b"name"] == name.encode())

    def test_nodes_that_listen_everywhere_find_each_other_by_the_names_that_they_announce(self):
        first = self.open_node("first")
        first.settings["announce.peer"] = first.peer.replace("127.0.0.1", "localhost")
        first.start("ready:")
        second = self.open_node("second", cluster__seeds=first.settings["announce.peer"])
        second.settings["announce.peer"] = second.peer.replace("127.0.0.1", "localhost")
        second.settings["announce.client"] = f"127.0.0.1:{second.client[1]}"
        second.start("ready:")
        with second.connect() as client:
            client.put("k", "v", w="all")
        self.assertEqual(self.member(first, "second")[b"peer"], second.peer.encode())
        self.assertEqual(self.member(second, "first")[b"client"], f"127.0.0.1:{first.client[1]}".encode())

    def test_a_node_whose_own_name_is_not_known_waits_for_it_and_can_be_stopped(self):
        node = self.open_node("waiting", announce__peer="db-1.invalid:4702")
        node.start("waits until db-1.invalid can be looked up")
        began = time.monotonic()
        self.assertEqual(node.stop(), 0)
        self.assertLess(time.monotonic() - began, 30)

    def test_wrong_addresses_are_refused_by_the_name_of_their_key(self):
        for key, value, words in (
            ("listen.peer", "127.0.0.1:0", "listen.peer"),
            ("announce.client", "0.0.0.0:4701", "announce.client: 0.0.0.0:4701 is no address that others can reach"),
            ("announce.peer", "10.0.0.300:4702", "neither an IP address nor a host name"),
            ("cluster.seeds", "db-1:port", "cluster.seeds"),
        ):
            node = self.node("wrong", **{key: value})
            node.launch()
            self.assertEqual(node.process.wait(harness.PATIENCE), 2)
            self.assertIn(words, node.log_text())


if __name__ == "__main__":
    harness.main()

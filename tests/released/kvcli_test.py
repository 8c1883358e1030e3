"""kvcli of either release at nodes of the other: what people type, and what scripts read."""

import itertools
import json
import os
import subprocess

import two_releases
from lab.ports import free_block
from programs import VERSION
from two_releases import RELEASED, TODAY

OK, ERROR, USAGE, NOT_FOUND, SIBLINGS = range(5)


def only_in(*versions):
    """Defines a test only for these releases."""
    return lambda test: test if VERSION in versions else None


class Kvcli(two_releases.TwoReleases):
    def use(self, kvcli, nodes):
        members = self.cluster(3, release=nodes)
        self.node("new", release=nodes, cluster__seeds=members[0].peer, cluster__join="manual").start()
        self.wait_until(lambda: self.is_waiting(members[1], "new"))
        self.say = lambda *words, code=OK: self.kvcli(kvcli, members[1], *words, code=code)
        self.use_keys()
        if not two_releases.programs.IS_FIRST:
            self.use_large_values_and_backups(nodes)
        self.look_at_the_cluster()
        self.price_changes()

    @only_in((0, 6))
    def test_a_name_means_its_whole_service_to_released_nodes_too(self) -> None:
        node = self.node("db", release=RELEASED, node__count=3, node__machine="host", cluster__partitions=16,
                         listen__client=f"127.0.0.1:{(port := free_block())}", listen__peer=f"127.0.0.1:{port + 1}",
                         listen__http="").start("3 of 3 nodes are ready")
        node.client = ("127.0.0.1", port)
        self.assertIn("Not safe", self.kvcli(TODAY, node, "cluster", "can-stop", "db", code=None))
        self.assertIn("db, db.2 and db.3", self.kvcli(TODAY, node, "cluster", "reconcile", "--wait", "db"))

    def test_count_and_clear_in_a_mixed_cluster(self) -> None:
        members = self.cluster(3, release=RELEASED)
        for upgraded in members:
            self.kvcli(TODAY, members[0], "-b", "b", "mput", "k1", "v", "k2", "v", "other", "v")
            self.assertEqual(self.kvcli(TODAY, members[0], "count", "b"), "3\n")
            self.assertIn("Deleted 2", self.kvcli(TODAY, members[0], "-b", "b", "delete", "--prefix", "k", "--yes"))
            upgraded.go_on_with(TODAY)
            self.wait_until(lambda: '"keys":1,' in self.kvcli(TODAY, upgraded, "-f", "json", "bucket", "list"))
            self.assertEqual(self.kvcli(RELEASED, upgraded, "-b", "b", "list"), "other\n")
            self.assertIn("Deleted 1", self.kvcli(TODAY, upgraded, "bucket", "clear", "b", "--yes"))

    def is_waiting(self, node, name):
        """All is well, but for the newcomer that waits for an operator."""
        with node.connect() as client:
            status = client.call("cluster.status")
        return ([waiting[b"name"] for waiting in status[b"waiting"]] == [name.encode()]
                and all(member[b"name"] for member in status[b"members"]))

    def use_large_values_and_backups(self, nodes: dict[str, str]) -> None:
        original, copy, backup = self.root / "original", self.root / "copy", self.root / "backup"
        original.write_bytes(os.urandom(9 << 20))
        self.say("put", "large", "--file", original)
        self.say("backup", backup)
        # Nodes before 0.3.0 cannot protect restored chunks from the sweep, so the restore is refused.
        if nodes is RELEASED:
            self.kvcli(TODAY, self.lone_node("older", release=RELEASED), "restore", backup,
                       code=ERROR if VERSION < (0, 3) else OK)
        empty = self.lone_node("empty", release=TODAY)
        self.kvcli(TODAY, empty, "restore", backup)
        self.kvcli(RELEASED, empty, "get", "large", "-o", copy)
        self.assertTrue(copy.read_bytes() == original.read_bytes())

    def use_keys(self):
        self.say("put", "greeting", "hello")
        self.assertEqual(self.say("get", "greeting"), "hello\n")
        self.say("put", "--blind", "greeting", "good day")
        self.assertEqual(sorted(self.say("get", "greeting", code=SIBLINGS).splitlines()), ["good day", "hello"])
        siblings = json.loads(self.say("-f", "json", "siblings", "greeting", code=SIBLINGS))
        self.assertEqual(sorted(siblings["values"]), ["good day", "hello"])
        self.say("resolve", "greeting", "hello, good day")
        self.assertEqual(self.say("get", "greeting"), "hello, good day\n")

        context = json.loads(self.say("-f", "json", "get", "greeting"))["context"]
        self.say("put", "greeting", "hi", "--context", context)
        self.say("-w", "all", "put", "--sloppy", "great", "1")
        self.assertEqual(sorted(self.say("list", "--prefix", "gre").splitlines()), ["great", "greeting"])
        self.say("-b", "names", "put", "ann", "2")
        self.assertEqual(self.say("-b", "names", "-r", "all", "get", "ann"), "2\n")
        self.say("delete", "greeting")
        self.say("get", "greeting", code=NOT_FOUND)
        self.say("exists", "greeting", code=NOT_FOUND)

    def test_todays_exports_from_released_nodes_and_imports_into_them(self):
        old = self.node("old", release=RELEASED).start("ready:")
        new = self.node("new", release=RELEASED).start("ready:")
        self.kvcli(TODAY, old, "-b", "names", "put", "ann", "1")
        self.kvcli(TODAY, old, "-b", "names", "put", "--blind", "ann", "2")
        self.kvcli(TODAY, old, "put", "k", "3")
        file = str(self.root / "f")
        if two_releases.programs.IS_FIRST:
            with self.assertRaisesRegex(AssertionError, "release 0.1.0.*--bucket"):  # it has no way to list all buckets
                self.kvcli(TODAY, old, "export", file)
        self.kvcli(TODAY, old, "export", file, "-b", "names", "-b", "")
        self.kvcli(TODAY, new, "import", file)
        self.assertEqual(self.kvcli(TODAY, new, "get", "k"), "3\n")
        siblings = self.kvcli(TODAY, new, "-b", "names", "get", "ann", code=SIBLINGS)
        self.assertEqual(sorted(siblings.splitlines()), ["1", "2"])

    def test_all_buckets_are_exported_while_nodes_are_upgraded(self):
        nodes = self.cluster(3, release=RELEASED)
        with nodes[0].connect() as client:
            for i in range(3):
                client.call("kv.mput", [[f"key{i}-{j}", "v"] for j in range(1000)], {"bucket": f"bucket {i}"})
        nodes[0].go_on_with(TODAY)
        lines = self.kvcli(TODAY, nodes[0], "export").splitlines()
        self.assertEqual(sum('"key":' in line for line in lines), 3000)

    def look_at_the_cluster(self):
        # A node that waits to be taken in is something to say, so the exit code is left to the program.
        for words in (["status"], ["cluster", "status"], ["ring"], ["repair", "status"]):
            shown = self.say(*words, code=None)
            self.assertIn("node1", shown, words)
            self.assertIn("node3", shown, words)
            self.assertIsInstance(json.loads(self.say("-f", "json", *words, code=None)), dict)
        self.say("repair", "now")

    def price_changes(self):
        for words in (["join", "new"], ["leave", "node1"], ["replace", "node1", "new"]):
            self.assertRegex(self.say("cluster", *words, "--dry-run"), r"\b(moves?|partitions)\b", words)
            priced = json.loads(self.say("-f", "json", "cluster", *words, "--dry-run"))
            self.assertGreater(priced["moving"], 0)
        self.assertEqual(json.loads(self.say("-f", "json", "cluster", "plan"))["moving"], 0)
        self.say("cluster", "join", "nwe", "--dry-run", code=NOT_FOUND)

    @only_in((0, 2), (0, 3))
    def test_the_released_one_neither_saves_nor_loads_without_the_atomic_keys(self):
        node = self.lone_node()
        self.kvcli(TODAY, node, "atomic", "put", "name", "ann")
        for command in ("backup", "export"):
            self.kvcli(TODAY, node, command, self.root / command)
        for command, file, fault in (("backup", "other", "newer kvcli"), ("export", "lines", "newer kvcli"),
                                     ("restore", "backup", "format 4"), ("import", "export", "atomic_version")):
            done = self.run_kvcli(RELEASED, node, command, self.root / file, code=None)
            self.assertNotEqual(done.returncode, OK)
            self.assertIn(fault, done.stderr)

    @only_in((0, 2), (0, 3))
    def test_the_released_one_exports_only_buckets_without_deadlines_and_lists_all(self):
        node = self.lone_node()
        for bucket, ttl in ("plain", []), ("expiring", ["--ttl", "1h"]):
            self.kvcli(TODAY, node, "-b", bucket, "put", "k", "v", *ttl)
            self.assertEqual(self.kvcli(RELEASED, node, "-b", bucket, "list", "--values"), "k\tv\n")
        self.assertIn('"key":"k"', self.kvcli(RELEASED, node, "export", "-b", "plain"))
        for selection in [], ["-b", "expiring"], ["-b", "plain", "-b", "expiring"]:
            self.assertIn("newer kvcli", self.run_kvcli(RELEASED, node, "export", *selection, code=ERROR).stderr)

    @only_in((0, 4))
    def test_the_released_one_logs_in_and_saves_and_loads_deadlines_and_atomic_keys(self):
        key = self.root / "cluster.key"
        subprocess.run([TODAY["kvcli"], "security", "init", key], check=True, capture_output=True)
        old, restored, imported = (self.lone_node(name, security__cluster_key=key) for name in ("a", "b", "c"))
        admin, login = ("--cluster-key", key), self.root / "shop.login"
        self.kvcli(TODAY, old, *admin, "user", "add", "shop", "--write-all", "-o", login)
        self.kvcli(RELEASED, old, "--login", login, "put", "k", "v", "--ttl", "1h")
        self.kvcli(TODAY, old, *admin, "backup", self.root / "of today")
        self.kvcli(RELEASED, old, "backup", "verify", self.root / "of today")
        self.kvcli(RELEASED, old, "--login", login, "atomic", "put", "name", "ann")
        for save, load, node in ("backup", "restore", restored), ("export", "import", imported):
            self.kvcli(RELEASED, old, *admin, save, self.root / save)
            self.kvcli(RELEASED, node, *admin, load, self.root / save)
            self.assertIn("expires_ms", self.kvcli(RELEASED, node, *admin, "export", "-b", ""))
            self.assertEqual(self.kvcli(RELEASED, node, *admin, "atomic", "get", "name"), "ann\n")
        self.kvcli(TODAY, old, *admin, "backup", self.root / "with receipts")
        refused = self.run_kvcli(RELEASED, old, "backup", "verify", self.root / "with receipts", code=2)
        self.assertIn("newer kvcli", refused.stderr)

    @only_in((0, 2), (0, 3), (0, 4), (0, 5), (0, 6))
    def test_the_released_one_saves_what_one_replica_lacks_though_reads_default_to_one(self):
        first, _, behind = self.cluster(quorum__read="one", handoff__max_hints=1, repair__rate="64KiB",
                                        cluster__partitions=4)
        behind.stop()
        with first.connect() as client:
            client.call("kv.mput", [[f"key{i}", os.urandom(10_000)] for i in range(400)], {})
        behind.start("ready:")
        self.kvcli(RELEASED, behind, "backup", self.root / "backup")
        self.assertEqual(json.loads((self.root / "backup/backup.json").read_text())["keys"], 400)
        self.assertEqual(self.kvcli(RELEASED, behind, "export").count('"key":'), 400)

    @only_in((0, 2), (0, 3), (0, 4))
    def test_the_released_one_refuses_encrypted_files_and_its_own_still_load(self) -> None:
        node, key = self.lone_node(cluster__partitions=4), self.root / "key"
        self.kvcli(TODAY, node, "put", "k", "v")
        self.kvcli(TODAY, node, "backup", "keygen", key)
        for save, load in ("backup", "restore"), ("export", "import"):
            self.kvcli(TODAY, node, save, self.root / save, "--encrypt-to", f"{key}.pub")
            self.assertIn("a newer", self.run_kvcli(RELEASED, node, load, self.root / save, code=USAGE).stderr)
            self.kvcli(RELEASED, node, save, self.root / f"old-{save}")
            empty = self.lone_node(load)
            self.kvcli(TODAY, empty, load, self.root / f"old-{save}", "--decrypt-with", key)
            self.assertEqual(self.kvcli(TODAY, empty, "get", "k"), "v\n")

    @only_in((0, 2), (0, 3), (0, 4))
    def test_the_released_programs_neither_save_nor_load_without_the_items(self) -> None:
        node, empty, older = self.lone_node(), self.lone_node("empty"), self.lone_node("older", release=RELEASED)
        with node.connect() as client:
            client.call("item.put", "chat", "1", "hello", {"bucket": "chats"})
        for bucket in ("chats", "plain"):
            self.kvcli(TODAY, node, "-b", bucket, "put", "k", "v")
        begun = self.root / "begun"
        for words in ["backup", self.root / "old"], ["export", begun], ["export", "-b", "plain", "-b", "chats"]:
            self.assertIn("sorted collections", self.run_kvcli(RELEASED, node, *words, code=ERROR).stderr)
        self.assertIn("export again", self.run_kvcli(TODAY, node, "export", "--resume", begun, code=USAGE).stderr)
        self.assertIn('"key":"k"', self.kvcli(RELEASED, node, "export", "-b", "plain"))
        self.assertEqual(self.kvcli(RELEASED, node, "-b", "chats", "list", "--values"), "k\tv\n")
        for save, load in ("backup", "restore"), ("export", "import"):
            self.kvcli(TODAY, node, save, self.root / save)
            self.assertIn("a newer", self.run_kvcli(RELEASED, empty, load, self.root / save, code=USAGE).stderr)
            self.assertIn("cannot hold", self.run_kvcli(TODAY, older, load, self.root / save, code=USAGE).stderr)
        begun.write_text((self.root / "export").read_text().splitlines()[1])
        self.assertIn("field 'collection'", self.run_kvcli(RELEASED, empty, "import", begun, code=USAGE).stderr)
        for target in (empty, older):
            self.assertNotIn('"key"', self.kvcli(TODAY, target, "export"))

    @only_in((0, 4))
    def test_the_released_one_does_not_call_a_bucket_with_items_cleared(self) -> None:
        node = self.lone_node()
        with node.connect() as client:
            client.call("item.put", "chat", "1", "hello", {"bucket": "chats"})
        for bucket in ("chats", "plain"):
            self.kvcli(TODAY, node, "-b", bucket, "put", "k", "v")
        refused = self.run_kvcli(RELEASED, node, "bucket", "clear", "chats", "--yes", code=ERROR)
        self.assertIn("sorted collections", refused.stderr)
        self.assertIn("Deleted 1", self.kvcli(RELEASED, node, "bucket", "clear", "plain", "--yes"))

    @only_in((0, 5), (0, 6))
    def test_watch_positions_and_encrypted_chains_pass_between_the_releases(self) -> None:
        key, position = self.root / "key", self.root / "position"
        node = self.lone_node(release=RELEASED, cluster__partitions=4)
        self.kvcli(RELEASED, node, "backup", "keygen", key)
        base: list[object] = []
        for number, (kvcli, kvnode) in enumerate(itertools.product((RELEASED, TODAY), repeat=2)):
            node.go_on_with(kvnode)
            self.kvcli(kvcli, node, "item", "put", "chat", str(number), "hello")
            watched = self.kvcli(kvcli, node, "item", "watch", "chat", "--position-file", position, "--count", "1")
            self.assertEqual(watched, f"{number}\thello\n")
            newest = self.root / f"backup {number}"
            self.kvcli(kvcli, node, "backup", newest, "--encrypt-to", f"{key}.pub", *base)
            base = ["--incremental", newest]
        empty = self.lone_node("empty")
        self.kvcli(TODAY, empty, "restore", newest, "--decrypt-with", key)
        self.assertEqual(self.kvcli(RELEASED, empty, "item", "list", "chat").split(), ["0", "1", "2", "3"])

    def test_the_released_one_at_todays_nodes(self):
        self.use(RELEASED, TODAY)

    def test_todays_at_released_nodes(self):
        self.use(TODAY, RELEASED)


if __name__ == "__main__":
    two_releases.main()

"""Finishing an upgrade and securing a cluster, with the nodes, clients and data of the release."""

import os
import subprocess
import sys
import tarfile
import unittest

import two_releases
from lab.cluster import are_settled
from redis_harness import RespClient  # on the path that two_releases sets
from two_releases import RELEASED, TODAY, harness, programs

FINISH = ("cluster", "upgrade", "finish", "--yes")
PACKAGE = programs.ROOT / "tests/released/30bae78"


def contents(directory):
    """Returns the data files. Any program writes its process id to the lock, and SQLite its index to -shm."""
    return {path: path.read_bytes() for path in directory.rglob("*")
            if path.is_file() and path.stat().st_size and not path.name.lower().endswith(("lock", "-shm"))}


class Case(two_releases.TwoReleases):
    def setUp(self):
        super().setUp()
        self.key = self.root / "cluster.key"
        subprocess.run([TODAY["kvcli"], "security", "init", self.key], check=True, capture_output=True)

    def restart(self, node, key=True, insecure=False):
        """Restarts the node with today's program and these security settings."""
        node.settings |= {"listen.insecure": str(insecure).lower()}
        node.settings |= {"security.cluster_key": str(self.key)} if key else {}
        node.go_on_with(TODAY)

    def finish(self, node, *login):
        """Finishes the upgrade, once the node has seen every member's new release."""
        self.wait_until(lambda: self.run_kvcli(TODAY, node, *login, *FINISH, code=None).returncode == 0)

    def is_finished(self, node):
        with node.connect() as client:
            status = client.call("cluster.status")
        self.assertEqual(status[b"upgrade_pending"], not status[b"upgrade_finished"])  # one step finishes all levels
        return status[b"upgrade_finished"]


class Finishing(Case):
    def test_it_is_refused_while_an_older_member_exists_and_a_downgrade_still_works(self):
        *upgraded, older = members = self.cluster(release=RELEASED)
        self.kvcli(RELEASED, older, "-w", "all", "put", "k", "v")
        for node in upgraded:
            node.go_on_with(TODAY)

        def is_refused_for_older():
            return f": node '{older.name}' must first" in self.run_kvcli(TODAY, upgraded[0], *FINISH, code=1).stderr

        self.wait_until(is_refused_for_older)
        older.stop()
        self.wait_until(is_refused_for_older)
        upgraded[0].go_on_with(TODAY)  # it has never seen the older member since its start
        self.wait_until(is_refused_for_older)

        older.release = TODAY
        older.start("ready:")
        self.assertFalse(any(map(self.is_finished, members)))
        for node in members:
            node.go_on_with(RELEASED)
        self.assertEqual(self.kvcli(RELEASED, older, "-r", "all", "get", "k"), "v\n")

    def test_user_add_before_it_names_the_remedy(self):
        node, login = self.lone_node(release=RELEASED), self.root / "shop.login"
        self.restart(node)
        add = ("--cluster-key", self.key, "user", "add", "shop", "--write", "carts", "-o", login)
        self.assertIn("kvcli cluster upgrade finish", self.run_kvcli(TODAY, node, *add, code=1).stderr)
        self.assertFalse(login.exists())
        self.finish(node, "--cluster-key", self.key)
        self.kvcli(TODAY, node, *add)

    def check_refuses_directory(self, node):
        """The released program ends with an error, after recording its start. Values that it cannot read survive."""
        self.kvcli(TODAY, node, "put", "k", "v", "--ttl", "1h")
        self.kvcli(TODAY, node, "atomic", "put", "name", "ann")
        for end in node.stop, node.kill:
            before = self.exported_keys(node)
            self.assertEqual(len(before), 2)
            end()
            node.release = RELEASED
            node.launch()
            self.assertFalse(node.says("ready:"), node.log_text())
            self.assertGreater(node.process.returncode, 0, node.log_text())
            node.release = TODAY
            node.start("ready:")
            self.assertEqual(self.exported_keys(node), before)
            self.kvcli(TODAY, node, "put", "k", "w", "--ttl", "1h")

    def exported_keys(self, node):
        return [line for line in self.kvcli(TODAY, node, "export").splitlines() if '"key":' in line]

    def check_leaves_log_alone(self, node):
        """The first release does not see a log, so it cannot refuse one. Today's then refuses the two engines."""
        node.stop()
        before = contents(node.directory / "data/starling.log")
        node.release = RELEASED
        node.start("ready:").stop()
        self.assertTrue(before and contents(node.directory / "data/starling.log") == before)
        node.release = TODAY
        node.launch()
        self.assertTrue(node.says("two storage engines"))

    def test_afterwards_the_released_node_refuses_the_directory(self):
        for number, settings in enumerate([{}] if programs.IS_FIRST else
                                          [{"storage__engine": "log"}, {"storage__engine": "sqlite"}]):
            with self.subTest(**settings):
                node = self.lone_node(f"upgraded{number}", release=RELEASED, **settings)
                node.go_on_with(TODAY)
                self.finish(node)
                self.assertTrue(self.is_finished(node))
                self.check_refuses_directory(node)

    def test_redis_commands_wait_for_it(self):
        node, port = self.lone_node(release=RELEASED), next(harness.PORTS)
        node.settings["listen.redis"] = f"127.0.0.1:{port}"
        node.go_on_with(TODAY)
        client = RespClient(port)
        self.addCleanup(client.close)
        for command in ("INCR n", "GET n", "SCAN 0"):
            self.assertRegex(client(*command.split()), b"^-.*kvcli cluster upgrade finish")
        self.finish(node)
        self.assertEqual(client("INCR", "n"), b":1")

    def test_a_cluster_of_new_nodes_begins_finished(self):
        for engine in "log", "sqlite":
            with self.subTest(engine=engine):
                node = self.lone_node(engine, storage__engine=engine)
                self.assertTrue(self.is_finished(node))
                if programs.IS_FIRST:
                    del node.settings["storage.engine"]  # it knows no engine "log"
                if programs.IS_FIRST and engine == "log":
                    self.check_leaves_log_alone(node)
                else:
                    self.check_refuses_directory(node)

    def test_a_cluster_with_an_older_founder_does_not(self):
        nodes = [self.node(f"node{i}", release=release, cluster__init="false").start()
                 for i, release in enumerate([TODAY, TODAY, RELEASED])]
        self.kvcli(TODAY, nodes[0], "cluster", "init", *(node.peer for node in nodes))
        for node in nodes:
            node.wait_for("ready:")
        self.assertFalse(self.is_finished(nodes[0]))
        self.kvcli(RELEASED, nodes[2], "-w", "all", "put", "k", "v")

    def test_afterwards_an_older_node_cannot_join(self):
        members = self.cluster()
        older = self.node("older", release=RELEASED, cluster__seeds=members[0].peer).start()
        self.wait_until(lambda: any("'older' cannot join" in self.kvcli(TODAY, node, "status", code=None)
                                    for node in members))
        self.assertNotEqual(self.run_kvcli(TODAY, members[0], "cluster", "join", older.peer, code=None).returncode, 0)
        self.wait_until(lambda: are_settled(members))
        older.kill()
        older.release = TODAY
        older.start("ready:")
        self.wait_until(lambda: are_settled([*members, older]))


class Clients(Case):
    def python(self, *arguments):
        """Runs Python with the released package."""
        with tarfile.open(PACKAGE / "python.tar.xz") as archive:
            archive.extractall(self.root)
        return subprocess.run([sys.executable, *arguments], env={**os.environ, "PYTHONPATH": str(self.root)},
                              capture_output=True, text=True, timeout=harness.PATIENCE)

    def test_they_work_until_the_node_is_secured_and_then_learn_why_not(self):
        node = self.lone_node()
        address = node.settings["listen.client"]
        for mode in "open", "mixed":
            self.restart(node, key=mode == "mixed", insecure=True)
            self.kvcli(RELEASED, node, "put", "k", mode)
            self.assertEqual(self.kvcli(RELEASED, node, "get", "k"), f"{mode}\n")
            self.assertIn(node.name, self.kvcli(RELEASED, node, "status", code=None))
            done = self.python(PACKAGE / "python_program.py", address, mode)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.restart(node)
        self.assertIn("TLS", self.run_kvcli(RELEASED, node, "get", "k", code=1, timeout="3s").stderr)
        done = self.python("-c", f"import starling; starling.Client('{address}', timeout=3).get('k')")
        self.assertRegex(done.stderr, "Refused: .*TLS")

    def test_todays_learn_that_a_released_node_has_no_tls(self):
        secured, login = self.lone_node(security__cluster_key=self.key), self.root / "shop.login"
        self.kvcli(TODAY, secured, "--cluster-key", self.key, "user", "add", "shop", "--read-all", "-o", login)
        older = self.lone_node("older", release=RELEASED)
        self.assertIn("TLS", self.run_kvcli(TODAY, older, "--login", login, "get", "k", code=7, timeout="3s").stderr)
        done = self.python("-c", f"import sys; sys.path.insert(0, '{programs.ROOT}/src/python'); import starling; "
                           f"starling.Client('{older.settings['listen.client']}', login='{login}').get('k')")
        self.assertIn("does not speak TLS", done.stderr)


class Data(Case):
    @unittest.skipIf(programs.IS_FIRST, "the first release has no large values")
    def test_a_released_cluster_is_upgraded_secured_and_read_whole(self):
        members = self.cluster(release=RELEASED)
        film, copy, login = self.root / "film", self.root / "copy", self.root / "reader.login"
        film.write_bytes(os.urandom(17 << 20))
        self.kvcli(RELEASED, members[0], "-b", "films", "put", "film", "--file", film)
        with members[0].connect() as client:
            for bucket in "", "carts":
                client.call("kv.mput", [[f"key{i}", os.urandom(i)] for i in range(300)], {"bucket": bucket})
            client.put("key1", "a sibling")
            client.call("kv.delete", "key2", {})

        def export(node, *login):
            lines = self.kvcli(TODAY, node, *login, "export", "-b", "", "-b", "carts").splitlines()
            return sorted(line for line in lines if '"key":' in line)

        before = export(members[0])
        self.assertEqual(len(before), 599)
        for settings in {"key": False}, {"insecure": True}, {}:
            for node in members:
                self.restart(node, **settings)
        self.finish(members[0], "--cluster-key", self.key)
        self.kvcli(TODAY, members[0], "--cluster-key", self.key, "user", "add", "reader", "--read-all", "-o", login)
        for node in members:
            self.assertEqual(export(node, "--login", login), before)
            self.kvcli(TODAY, node, "--login", login, "-b", "films", "get", "film", "-o", copy)
            self.assertTrue(copy.read_bytes() == film.read_bytes())
            copy.unlink()


if __name__ == "__main__":
    two_releases.main()

"""kvcli's commands for keys, users and the upgrade, and users in backups."""

import json
import os
import signal
import stat

import harness
import secured

OK, ERROR, USAGE, NOT_FOUND, DENIED = 0, 1, 2, 3, 7


def mode(path):
    return stat.S_IMODE(path.stat().st_mode)


class UsersTest(secured.SecuredTest):
    def users(self, node):
        lines = self.kvcli(node, "-f", "json", "user", "list").stdout.splitlines()
        return {user.pop("name"): user for user in map(json.loads, lines)}

    def logs_in(self, node, file):
        code = self.run_kvcli("-n", node.address, "-t", "30s", "--login", file, "ring", code=None).returncode
        self.assertIn(code, (OK, DENIED))
        return code == OK

    def files(self):
        return sorted(path.name for path in self.root.iterdir() if path.is_file() and path.suffix != ".pem")


class Keys(UsersTest):
    def test_a_key_is_private_and_never_overwritten(self):
        before = self.key.read_text()
        self.assertEqual(mode(self.key), 0o600)
        (self.root / "link").symlink_to("absent")
        for name in ("cluster.key", "link"):
            self.assertIn("exists", self.run_kvcli("security", "init", name, code=USAGE).stderr)
        self.assertIn("No such file", self.run_kvcli("security", "init", "absent/key", code=ERROR).stderr)
        self.assertEqual((self.key.read_text(), self.files()), (before, ["cluster.key"]))

    def test_the_certificate_is_printed_without_the_private_key(self):
        ca = self.kvcli(self.node("stopped"), "security", "ca").stdout
        self.assertIn("BEGIN CERTIFICATE", ca)
        self.assertNotIn("PRIVATE", ca)
        self.assertIn("--cluster-key", self.run_kvcli("security", "ca", code=USAGE).stderr)

    def test_a_wrong_file_is_named_with_the_cause(self):
        (self.root / "a.login").write_text('user = "a"\ntoken = "stl_hidden"\n')
        for flags, cause in [(("--login", "cluster.key"), "--cluster-key"), (("--cluster-key", "a.login"), "--login"),
                             (("--login", "absent"), "No such file"), (("--cluster-key", "absent"), "No such file")]:
            with self.subTest(flags):
                told = self.run_kvcli(*flags, "security", "ca", code=ERROR).stderr
                self.assertIn(flags[1], told)
                self.assertIn(cause, told)
                self.assertNotIn("stl_hidden", told)
        both = self.run_kvcli("--login", "a.login", "--cluster-key", self.key, "security", "ca", code=USAGE)
        self.assertIn("excludes", both.stderr)

    def test_login_files_follow_the_key_file(self):
        file = self.root / "a.login"
        file.write_text('user = "a"\ntoken = "stl_a"\n')
        file.chmod(0o640)
        (self.root / "link").symlink_to(file)
        both = self.root / "both.key"
        both.write_text(self.key.read_text() + self.new_key("new.key").read_text())
        self.run_kvcli("--cluster-key", both, "security", "update-login", "cluster.key", "link", code=ERROR)
        login = secured.Login(file)
        self.assertEqual((login.user, login.token, login.ca.count("BEGIN CERTIFICATE")), ("a", "stl_a", 2))
        self.assertEqual(mode(file), 0o640)
        self.assertTrue((self.root / "link").is_symlink())
        self.assertIn("PRIVATE", self.key.read_text())


class OneNode(UsersTest):
    def setUp(self):
        super().setUp()
        self.alone = self.lone_node()

    def told(self, *words, **options):
        done = self.kvcli(self.alone, *words, **options)
        self.assertNotIn("stl_", done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_the_documented_example(self):
        here = {"STARLING_NODE": self.alone.address}
        self.run_kvcli(*"--cluster-key cluster.key user add shop --read catalog --write carts -o shop.login".split(),
                       env=here)
        self.run_kvcli(*"--login shop.login -b carts put ann milk".split(), env=here)
        self.assertEqual(mode(self.root / "shop.login"), 0o600)
        self.assertIn("--login", self.run_kvcli("get", "ann", env=here, code=DENIED).stderr)
        here["STARLING_LOGIN"] = "shop.login"
        self.assertEqual(self.run_kvcli("-b", "carts", "get", "ann", env=here).stdout, "milk\n")
        self.run_kvcli("-b", "catalog", "put", "ann", "milk", env=here, code=DENIED)
        self.run_kvcli("user", "list", env=here, code=DENIED)
        self.run_kvcli("--cluster-key", self.key, "user", "list", env=here)  # a flag wins over the variable

    def test_bucket_names_are_literal(self):
        names = ["", "[x]", "a,b", "{}", "é"]
        flags = [word for name in names for word in ("--write", name)]
        self.assertIn("comma", self.told("user", "add", "odd", *flags, "--role", "monitor,backup", "-o", "odd.login"))
        user = self.users(self.alone)["odd"]
        self.assertEqual((user["write"], user["roles"]), (names, ["backup", "monitor"]))
        self.told("put", "k", "v", login=secured.Login(self.root / "odd.login"))

    def test_a_refused_change_leaves_no_file_and_overwrites_none(self):
        self.add_user(self.alone, "shop")
        self.add_user(self.alone, "other")
        before = {name: (self.root / name).read_text() for name in self.files()}
        for words, code in [("add shop -o again.login", ERROR), ("add cluster-key -o x", ERROR), ("add new", USAGE),
                            ("add new -o shop.login", USAGE), ("add new -o absent/x", ERROR),
                            ("add new --role root -o x", USAGE), ("rotate nobody -o x", NOT_FOUND),
                            ("rotate shop -o other.login", USAGE), ("rotate shop -o cluster.key", USAGE),
                            ("grant shop", USAGE), ("grant nobody --read-all", NOT_FOUND)]:
            with self.subTest(words):
                self.told("user", *words.split(), code=code)
        self.assertEqual({name: (self.root / name).read_text() for name in self.files()}, before)
        self.assertEqual(list(self.users(self.alone)), ["other", "shop"])
        self.assertTrue(self.logs_in(self.alone, "shop.login"))

    def test_rotation_replaces_the_login_file(self):
        old = self.root / "old.login"
        old.write_text(self.kvcli(self.alone, "user", "add", "ops", "--role", "admin", "-o", "-").stdout)
        (self.root / "ops.login").write_text(old.read_text())
        self.told("user", "rotate", "ops", "--keep-old", "-o", "ops.login")
        self.assertTrue(self.logs_in(self.alone, old) and self.users(self.alone)["ops"]["old_token_valid"])
        self.told("user", "rotate", "ops", "-o", "ops.login", login=secured.Login(self.root / "ops.login"))
        self.assertTrue(self.logs_in(self.alone, "ops.login"))
        self.assertFalse(self.logs_in(self.alone, old))
        self.assertEqual(self.files(), ["cluster.key", "old.login", "ops.login"])
        self.assertIn("Removed", self.told("user", "remove", "ops"))
        self.assertFalse(self.logs_in(self.alone, "ops.login"))
        self.assertIn("no user", self.told("user", "remove", "ops"))

    def test_dropping_the_old_token_keeps_the_new_one(self):
        self.told("user", "add", "ops", "--role", "admin", "-o", "old.login")
        self.told("user", "rotate", "ops", "--keep-old", "-o", "new.login")
        self.told("user", "drop-old-token", "ops")
        self.assertIn("no old token", self.told("user", "drop-old-token", "ops"))
        self.assertEqual([self.logs_in(self.alone, file) for file in ("old.login", "new.login")], [False, True])

    def test_a_file_saved_as_utf_16_works(self):
        self.told("user", "add", "ops", "--role", "admin", "-o", "ops.login")
        for flag, file in ("--login", self.root / "ops.login"), ("--cluster-key", self.key):
            file.write_text(file.read_text(), "utf-16")
            self.assertIn("BEGIN CERTIFICATE",
                          self.run_kvcli("-n", self.alone.address, flag, file, "security", "ca").stdout)

    def test_revoke_says_what_remains(self):
        self.add_user(self.alone, "shop", "--read", "a")
        self.assertIn("has --read a --write a", self.told("user", "grant", "shop", "--write", "a"))
        self.assertIn("still covered by --write a", self.told("user", "revoke", "shop", "--read", "a"))
        self.assertIn("did not have --write b", self.told("user", "revoke", "shop", "--write", "b"))
        self.assertIn("no permissions", self.told("user", "revoke", "shop", "--write", "a"))

    def test_one_bucket_suffices_for_every_data_command(self):
        writer = self.add_user(self.alone, "writer", "--write", "b")
        reader = self.add_user(self.alone, "reader", "--read", "b")
        film = os.urandom(1000) * 9000
        (self.root / "film").write_bytes(film)
        for login, lines in [(writer, ["put k v --trace", "put film --file film", "mput x 1 y 2", "resolve k w"]),
                             (reader, ["get k --trace", "exists k", "siblings k", "mget x y", "list", "export out",
                                       "get film -o copy"]),
                             (writer, ["delete film", "import out", "get film -o imported"])]:
            for line in lines:
                self.told("-b", "b", *line.split(), login=login)
        self.assertTrue((self.root / "copy").read_bytes() == (self.root / "imported").read_bytes() == film)
        self.assertIn("--bucket", self.told("export", "all", login=reader, code=DENIED))

    def test_the_shell_and_completion_use_the_login(self):
        self.assertIn("--read ''", self.told("shell", input="user add shop --read '' -o shop.login\nuser list\n"))
        for words, expected in [(["user", "grant", "s"], ["shop"]), (["user", "add", "x", "--role", "m"], ["monitor"]),
                                (["user", "add", "x", "-o", ""], ["files"]), (["--login", ""], ["files"])]:
            done = self.run_kvcli("complete", "--", "-n", self.alone.address, "--cluster-key", self.key, *words)
            self.assertEqual([line.split("\t")[0] for line in done.stdout.splitlines()], expected)

    def test_a_monitor_sees_the_security_status(self):
        monitor = self.add_user(self.alone, "monitor", "--role", "monitor")
        status = self.status(self.alone, login=monitor)
        self.assertTrue(status["upgrade_finished"])
        self.assertIn(f"secured, key {status['security']['key_fingerprints'][0]}",
                      self.told("status", "--wait", login=monitor))
        self.assertIn("already", self.told("cluster", "upgrade", "finish"))

    def test_plain_connections_warn_and_leave_the_exit_code(self):
        mixed = self.node("mixed").configure(insecure=True).start("ready:")
        self.assertIn("Warning: plain connections are allowed", self.run_kvcli("-n", mixed.address, "status").stdout)
        self.assertIn("NOT in this backup", self.run_kvcli("-n", mixed.address, "backup", "kept").stderr)


class ThreeNodes(UsersTest):
    def test_members_that_have_not_confirmed_are_named(self):
        nodes = self.cluster()
        self.kvcli(nodes[0], "repair", "now")  # contacts each node
        self.add_user(nodes[0], "shop")
        nodes[2].kill()
        self.assertIn("Not confirmed by node3", self.kvcli(nodes[0], "user", "remove", "shop").stderr)

    def test_the_token_of_a_change_in_doubt_is_kept(self):
        nodes = self.cluster()
        shop = self.add_user(nodes[0], "shop")
        for node in nodes[1:]:
            node.process.send_signal(signal.SIGSTOP)
        done = self.run_kvcli("-n", nodes[0].address, "-t", "2s", "--cluster-key", self.key, "user", "rotate", "shop",
                              "-o", "shop.login", code=None)
        self.assertNotEqual(done.returncode, OK)
        self.assertEqual(secured.Login(shop.path).token, shop.token)
        self.assertEqual((self.root / "shop.login.new").exists(), "IN_DOUBT" in done.stderr, done.stderr)


class Backups(UsersTest):
    def setUp(self):
        super().setUp()
        self.old = self.lone_node("old")
        self.shop = self.add_user(self.old, "shop", "--write", "carts")
        self.saver = self.add_user(self.old, "saver", "--role", "backup")
        (self.root / "film").write_bytes(os.urandom(1000) * 9000)
        self.kvcli(self.old, "-b", "carts", "put", "film", "--file", "film", login=self.shop)
        self.assertIn("2 users", self.kvcli(self.old, "backup", "kept", login=self.saver).stderr)

    def restore(self, node, *flags, **options):
        return self.kvcli(node, "restore", "kept", *flags, **options).stderr

    def test_old_logins_work_in_a_new_cluster(self):
        new = self.lone_node("new")
        self.assertIn("2 users not restored", self.restore(new, "--no-users"))
        self.assertIn("only a part", self.restore(new, "--prefix", "x"))
        self.assertIn("2 users restored: saver, shop", self.restore(new))
        self.kvcli(new, "-b", "carts", "get", "film", "-o", "copy", login=self.shop)
        unused = {"last_used_ms": None, "old_token_last_used_ms": None}  # each cluster records its own clients
        self.assertEqual(*({name: user | unused for name, user in self.users(one).items()} for one in (new, self.old)))
        self.assertIn("2 users there already", self.restore(new))

    def test_a_removed_user_returns_only_on_request(self):
        self.kvcli(self.old, "user", "remove", "shop")
        self.assertIn("removed from this cluster", self.restore(self.old, login=self.saver))
        self.assertIn("role admin", self.restore(self.old, "--users", login=self.saver, code=DENIED))
        self.kvcli(self.old, "user", "rotate", "saver", "-o", "rotated.login")
        self.restore(self.old, "--replace", "--yes")
        self.assertFalse(self.logs_in(self.old, self.shop.path))
        self.assertIn("not changed: saver", self.restore(self.old, "--users"))
        self.assertTrue(self.logs_in(self.old, self.shop.path))
        self.assertFalse(self.logs_in(self.old, self.saver.path))

    def test_an_open_cluster_gets_the_data_alone(self):
        plain = self.lone_node("open", secured=False)
        self.assertIn("2 users not restored", self.run_kvcli("-n", plain.address, "restore", "kept").stderr)

    def test_the_saved_users_are_private_and_verified(self):
        file = self.root / "kept/users.json"
        self.assertEqual(mode(file), 0o600)
        self.assertNotIn(self.shop.token, file.read_text())
        self.assertIn("2 users", self.run_kvcli("backup", "verify", "kept").stderr)
        file.write_text(file.read_text().replace("carts", "cards"))
        self.assertIn("users.json is damaged", self.run_kvcli("backup", "verify", "kept", code=ERROR).stderr)
        new = self.lone_node("new")
        self.assertIn("1 key restored", self.restore(new, code=ERROR))
        self.assertEqual(self.users(new), {})


if __name__ == "__main__":
    harness.main()

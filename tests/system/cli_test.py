"""kvcli as people and scripts use it, the example program, and kvbench, against real nodes."""

import base64
import json
import os
import pty
import select
import signal
import subprocess
import tempfile
import time
import unittest

import harness
from lab.cluster import Cluster

KVCLI = os.environ["KVCLI"]
KVBENCH = os.environ["KVBENCH"]
EXAMPLE = os.environ["EXAMPLE"]

OK, ERROR, USAGE, NOT_FOUND, SIBLINGS, UNAVAILABLE, TIMED_OUT, DENIED = range(8)


def address(node):
    return f"{node.client[0]}:{node.client[1]}"


class Cli:
    """kvcli that is told of one node."""

    def __init__(self, *nodes):
        self.environment = {**os.environ, "STARLING_NODE": ",".join(address(node) for node in nodes)}

    def run(self, *words, stdin=b""):
        patient = [] if "--timeout" in words else ["--timeout", "60s"]
        return subprocess.run([KVCLI, *patient, *words], input=stdin, capture_output=True, env=self.environment,
                              timeout=harness.PATIENCE)

    def text(self, *words, code=OK, stdin=b""):
        """Standard output, after checking the exit code."""
        done = self.run(*words, stdin=stdin)
        assert done.returncode == code, (words, done.returncode, done.stdout, done.stderr)
        return done.stdout.decode()

    def json(self, *words, code=OK):
        return json.loads(self.text("--format", "json", *words, code=code))


class Terminal:
    """kvcli's shell as a person has it."""

    def __init__(self, test, environment):
        self.test = test
        self.heard = ""
        self.master, slave = pty.openpty()
        self.shell = subprocess.Popen([KVCLI, "shell"], stdin=slave, stdout=slave, stderr=slave, env=environment)
        os.close(slave)

    def type(self, keys):
        os.write(self.master, keys)

    def hear(self, words):
        def has_heard():
            if words not in self.heard and select.select([self.master], [], [], 0.1)[0]:
                self.heard += os.read(self.master, 4096).decode(errors="replace")
            return words in self.heard
        harness.wait_until(has_heard, lambda: f"{words!r} is in {self.heard!r}", every=0.02)
        self.heard = self.heard.split(words, 1)[1]

    def leave(self):
        self.type(b"exit\n")
        self.test.assertEqual(self.shell.wait(harness.PATIENCE), OK)
        os.close(self.master)


class OneNode(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.alone = self.lone_node()
        self.cli = Cli(self.alone)

    def test_a_plain_put_replaces_and_a_blind_one_makes_a_sibling_that_resolve_settles(self):
        self.cli.text("put", "k", "one")
        self.cli.text("put", "k", "two")
        self.assertEqual(self.cli.text("get", "k"), "two\n")
        self.cli.text("put", "--blind", "k", "three")
        self.assertEqual(sorted(self.cli.text("get", "k", code=SIBLINGS).splitlines()), ["three", "two"])
        self.assertEqual(len(self.cli.json("siblings", "k", code=SIBLINGS)["values"]), 2)
        picked = self.cli.json("siblings", "k", code=SIBLINGS)["values"][1]
        self.cli.text("resolve", "k", "--pick", "2")
        self.assertEqual(self.cli.text("get", "k"), picked + "\n")
        self.cli.text("put", "--blind", "k", "four")
        self.cli.text("resolve", "k", "five")
        self.assertEqual(self.cli.text("get", "k"), "five\n")

    def test_a_context_replaces_what_it_has_seen_and_nothing_later(self):
        self.cli.text("put", "k", "one")
        seen = self.cli.json("get", "k")["context"]
        self.cli.text("put", "k", "two")
        self.cli.text("put", "k", "three", "--context", seen)
        self.assertEqual(sorted(self.cli.text("get", "k", code=SIBLINGS).splitlines()), ["three", "two"])
        self.cli.text("put", "another", "x", "--context", seen, code=ERROR)
        self.cli.text("put", "k", "x", "--context", "no base64!", code=ERROR)

    def test_exit_codes_tell_what_happened(self):
        self.cli.text("get", "nothing", code=NOT_FOUND)
        self.cli.text("siblings", "nothing", code=NOT_FOUND)
        self.assertEqual(self.cli.text("exists", "nothing", code=NOT_FOUND), "false\n")
        self.cli.text("put", "there", "x")
        self.assertEqual(self.cli.text("exists", "there"), "true\n")
        self.cli.text("delete", "there")
        self.cli.text("get", "there", code=NOT_FOUND)
        for wrong in ([], ["frobnicate"], ["get"], ["--timeout", "5", "get", "k"], ["-r", "two", "get", "k"],
                      ["resolve", "k"], ["mput", "k"], ["put", "k", "v", "--blind", "--context", "eA=="]):
            self.cli.text(*wrong, code=USAGE)

    def test_what_is_not_allowed_has_an_exit_code_of_its_own(self):
        done = self.cli.run("cluster", "init", self.alone.peer)
        self.assertEqual(done.returncode, DENIED, done.stderr)
        self.assertIn(b"already belongs to cluster", done.stderr)

    def test_a_trace_tells_what_each_node_did_beside_the_value(self):
        self.assertRegex(self.cli.run("put", "--trace", "k", "v").stderr.decode(), r"\d ms  \w+")
        done = self.cli.run("get", "--trace", "k")
        self.assertEqual(done.stdout, b"v\n")
        self.assertRegex(done.stderr.decode(), r"written \d{4}-(.|\n)* ms  ")
        told = self.cli.json("get", "--trace", "k")
        self.assertEqual((len(told["origins"]), told["values"]), (1, ["v"]))
        self.assertGreater(len(told["trace"]), 1)
        self.assertNotIn("trace", self.cli.json("get", "k"))

    def test_any_bytes_go_in_from_standard_input_and_come_out_again(self):
        value = bytes(range(256)) * 40
        self.cli.text("put", "bytes", "-", stdin=value)
        self.assertEqual(self.cli.run("--format", "raw", "get", "bytes").stdout, value)
        self.assertEqual(self.cli.json("get", "bytes")["values"], [{"base64": base64.b64encode(value).decode()}])
        self.cli.text("put", "text", "-", stdin="zwölf".encode())
        self.assertEqual(self.cli.json("get", "text")["values"], ["zwölf"])

    def test_many_keys_at_once(self):
        lines = "".join(f"key{i}\tvalue {i}\n" for i in range(500))
        self.cli.text("mput", "-", stdin=lines.encode())
        self.assertEqual(self.cli.text("mget", "key7", "key8"), "key7\tvalue 7\nkey8\tvalue 8\n")
        self.assertEqual(self.cli.text("mget", "key7", "nothing", code=NOT_FOUND), "key7\tvalue 7\n")
        self.cli.text("mget", "nothing", "k" * 70_000, code=ERROR)  # a failure outranks an absent key
        listed = self.cli.text("list").splitlines()
        self.assertEqual(sorted(listed), sorted(f"key{i}" for i in range(500)))
        self.assertEqual(sorted(self.cli.text("list", "--prefix", "key12", "--values").splitlines())[0], "key12\tvalue 12")
        self.assertEqual(len(self.cli.text("list", "--limit", "7").splitlines()), 7)
        self.cli.text("mput", "key7", "other", "key8", "other")
        self.assertEqual(self.cli.text("mget", "key7", "key8"), "key7\tother\nkey8\tother\n")

    def test_buckets_keep_keys_apart(self):
        self.cli.text("--bucket", "one", "put", "k", "1")
        self.cli.text("-b", "two", "put", "k", "2")
        self.assertEqual(self.cli.text("get", "k", "-b", "one"), "1\n")
        self.cli.text("get", "k", code=NOT_FOUND)

    def test_status_and_ring_tell_how_the_cluster_is(self):
        self.assertTrue(self.cli.text("status").startswith("All is well.\n"))
        self.assertEqual(self.cli.text("cluster", "status").split("KEYS")[0], self.cli.text("status").split("KEYS")[0])
        self.assertRegex(self.cli.text("status"), r"KEYS +DISK USED +DISK FREE +MEMORY +UPTIME\n\S+ +\d+ ")
        self.assertEqual(self.cli.json("status")["partitions_below_quorum"], 0)
        ring = self.cli.json("ring")
        self.assertEqual((len(ring["members"]), len(ring["assignment"])), (1, 256))
        self.assertEqual(self.cli.json("ring", "--key", "k")["replicas"], ["alone"])

    def redirected(self, line: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["sh", "-c", f'"$0" -t 60s {line}', KVCLI], input="get k\n", capture_output=True,
                              text=True, env=self.cli.environment, timeout=harness.PATIENCE)

    def test_lost_output_is_an_error(self) -> None:
        self.cli.text("put", "k", "v")
        self.cli.text("atomic", "put", "a", "v")
        for command in "get k", "-f json get k", "list", "mget k none", "atomic get a", "status", "--help", "shell":
            for target in ">/dev/full", ">&-":
                done = self.redirected(f"{command} {target}")
                self.assertEqual(done.returncode, ERROR, (command, target))
                self.assertIn("cannot be written", done.stderr)
        self.assertEqual(self.redirected("export >&-").returncode, USAGE)  # like any file that cannot be opened
        self.assertEqual(self.redirected("put k w >&-").returncode, OK)

    def test_lost_messages_change_no_result(self) -> None:
        self.cli.text("atomic", "put", "a", "v")
        for target in "2>/dev/full", "2>&-":
            for command, *result in (("atomic get a", OK, "v\n"), ("get k", NOT_FOUND, ""),
                                     ("put k v --context !", ERROR, "")):
                done = self.redirected(f"{command} {target}")
                self.assertEqual([done.returncode, done.stdout], result, (command, target))

    def test_unreadable_input_is_not_taken_for_empty(self) -> None:
        self.cli.text("put", "k", "v")
        for command in "put k -", "resolve k -", "mput -", "mget -", "atomic put a -", "import", "shell":
            for source in "</", "<&-":
                self.assertIn(self.redirected(f"{command} {source}").returncode, (ERROR, USAGE), (command, source))
        self.assertEqual(self.cli.text("get", "k"), "v\n")

    def test_a_node_alone_has_nothing_to_compare(self):
        self.assertIn("nothing to compare", self.cli.text("repair", "status"))
        self.assertEqual(self.cli.text("repair", "now"), "Verified: 0 copies hold the same.\n")
        self.assertEqual(self.cli.json("repair", "status")["peers"], [])

    def test_the_shell_runs_lines_and_remembers_the_last_failure(self):
        script = b"put k 'two words'\n# a remark\n\nget k\nget nothing\nget k\nexit\nget nothing\n"
        self.assertEqual(self.cli.text("shell", stdin=script, code=NOT_FOUND), "two words\ntwo words\n")
        self.assertIn("siblings", self.cli.text("shell", stdin=b"help\n"))

    def test_the_shell_changes_its_bucket(self):
        script = b"put k plain\nuse carts\nput k milk\nget k\nuse ''\nget k\n"
        self.assertEqual(self.cli.text("shell", stdin=script), "milk\nplain\n")
        self.assertIn("Change the bucket", self.cli.text("shell", stdin=b"help use\n"))
        self.cli.text("bucket", "set", "carts", "--ttl", "1h")
        shell = self.terminal()
        shell.type(b"use car\t\n")
        shell.hear("starling:carts> ")
        shell.type(b"get k\n")
        shell.hear("milk")
        shell.hear("starling:carts> ")
        shell.leave()

    def test_a_script_stops_at_a_use_that_fails(self):
        for line in b"use two words", b"use", b" use 'open":
            self.assertEqual(self.cli.text("shell", stdin=line + b"\nexists k\n", code=USAGE), "")

    def test_choosing_the_default_bucket_limits_the_shell_to_it(self):
        self.cli.text("shell", stdin=b"put k plain\nuse carts\nput k milk\n")
        for i, (flags, use) in enumerate([([], ""), ([], "use ''"), (["-b", ""], "")]):
            file = self.root / f"{i}.jsonl"
            self.cli.text(*flags, "shell", stdin=f"{use}\nexport {file}\n".encode())
            self.assertEqual(("plain" in file.read_text(), "milk" in file.read_text()), (True, i == 0))
        file = self.root / "carts.jsonl"
        self.cli.text("shell", stdin=f"use ''\nexport {file} -b carts\n".encode())
        self.assertEqual(("plain" in file.read_text(), "milk" in file.read_text()), (False, True))

    def test_a_stalled_node_is_awaited(self):
        self.cli.text("put", "k", "v")
        self.alone.freeze()
        with subprocess.Popen([KVCLI, "--verbose", "-t", "60s", "get", "k"], env=self.cli.environment,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE) as get:
            self.assertIn(b"no answer to the greeting", get.stderr.readline())
            self.alone.thaw()
            self.assertEqual(get.communicate()[0], b"v\n")

    def test_the_shell_completes_commands_and_keeps_a_history(self):
        shell = self.terminal()
        shell.type(b"put k completed\n")
        shell.hear("starling> ")
        shell.type(b"exis\t k\n")
        shell.hear("true")
        shell.hear("starling> ")
        shell.leave()
        self.assertIn("completed", (self.root / "starling" / "kvcli_history").read_text())

    def test_the_shell_takes_letters_of_every_language_whatever_the_locale(self):
        for i, locale in enumerate([{}, {"LANG": "C"}, {"LC_ALL": "xx_XX.UTF-8"}, {"LANG": "C.UTF-8"}]):
            shell = self.terminal(**locale)
            shell.type(f"put ville{i} Orléans-東京\n".encode())
            shell.hear("starling> ")
            shell.leave()
            self.assertEqual(self.cli.text("get", f"ville{i}"), "Orléans-東京\n", locale)

    def test_ctrl_c_drops_the_line_and_ends_a_command_but_not_the_shell(self):
        shell = self.terminal()
        shell.type(b"put k dropped\x03")
        shell.hear("starling> ")
        shell.type(b"put k kept\n")
        shell.hear("starling> ")
        shell.type(b"get k\n")
        shell.hear("kept")
        shell.hear("starling> ")
        shell.type(b"cluster status --wait\n")  # may have ended already, which must not matter
        shell.type(b"\x03")
        shell.hear("starling> ")
        shell.type(b"get k\n")
        shell.hear("kept")
        shell.leave()

    def terminal(self, **environment):
        """The shell at its first prompt."""
        plain = {name: value for name, value in self.cli.environment.items() if name not in ("LANG", "LC_ALL", "LC_CTYPE")}
        shell = Terminal(self, {**plain, "XDG_STATE_HOME": str(self.root), "TERM": "dumb", **environment})
        shell.hear("starling> ")
        return shell

    def test_lines_are_read_as_people_save_them(self):
        plain = "ville\tOrléans\nb\t2\n"
        windows = plain.replace("\n", "\r\n")
        saved = [windows.encode(), windows.encode("utf-8-sig"), windows.encode("utf-16"), plain.encode() + b"\n",
                 b"\xfe\xff" + windows.encode("utf-16-be"), b"\r\n" + windows.encode() + b"\t\r\n",
                 plain.replace("\n", "\r").encode()]
        for lines in saved:
            self.cli.text("mput", "ville", "-", "b", "-")
            self.cli.text("mput", "-", stdin=lines)
            self.assertEqual(self.cli.text("mget", "ville", "b"), plain, lines)
        self.assertEqual(self.cli.text("mget", "-", stdin="ville\r\nb\r\n\r\n".encode("utf-16")), plain)
        self.assertEqual(sorted(self.cli.text("list").splitlines()), ["b", "ville"])
        refused = [("a\t1\r\n".encode("utf-16-le"), "UTF-16"), (b"x\t1\ny;2\n", "line 2 has no tab")]
        for lines, cause in refused:
            done = self.cli.run("mput", "-", stdin=lines)
            self.assertEqual(done.returncode, USAGE)
            self.assertIn(cause, done.stderr.decode())
        self.assertEqual(sorted(self.cli.text("list").splitlines()), ["b", "ville"])
        self.cli.text("mput", "ville", "-", "b", "-")
        told = self.cli.run("mput", "-", stdin=windows.encode("cp1252"))  # a value may be any bytes
        self.assertEqual(told.returncode, 0)
        self.assertIn("line 1 is not UTF-8: --encoding windows-1252 reads 'Orléans'", told.stderr.decode())
        self.assertEqual(self.cli.run("get", "ville").stdout, "Orléans\n".encode("cp1252"))
        self.cli.text("mput", "--encoding", "windows-1252", "-", stdin=windows.encode("cp1252"))
        self.assertEqual(self.cli.text("mget", "ville", "b"), plain)

    def test_quotes_are_a_spreadsheets_where_that_is_said(self):
        lines = b'"a"\t"say ""hi"", twice"\r\nb\t"1\n2"\r\n'
        self.cli.text("mput", "--quoted", "-", stdin=lines)
        self.assertEqual(self.cli.text("mget", "--quoted", "-", stdin=b'"a"\r\nb\r\n'), 'a\tsay "hi", twice\nb\t1\n2\n')
        done = self.cli.run("mput", "-", stdin=b'j\t"json"\n')
        self.assertIn(b"line 1: quotes are taken as they are; --quoted", done.stderr)
        self.assertEqual(self.cli.text("get", "j"), '"json"\n')

    def test_values_arrive_as_typed(self):
        for value in ("[b,c,d]", "[]", "{}", "++", "", "a,b", '["x"]', "C:\\temp\\new"):
            self.cli.text("mput", "a", value, "after", "1")
            self.assertEqual(self.cli.text("mget", "a", "after"), f"a\t{value}\nafter\t1\n")
            self.cli.text("put", "a", value)
            self.assertEqual(self.cli.text("get", "a"), value + "\n")
        self.cli.text("put", "[x,y]", "1")
        self.assertEqual(self.cli.text("mget", "[x,y]"), "[x,y]\t1\n")
        self.assertEqual(sorted(self.cli.text("list").splitlines()), ["[x,y]", "a", "after"])

    def test_of_a_key_that_comes_twice_the_last_value_is_written(self):
        done = self.cli.run("mput", "y", "1", "z", "1", "y", "2")
        self.assertEqual(done.returncode, OK)
        self.assertIn(b"1 of 3 values", done.stderr)
        self.assertEqual(self.cli.text("mget", "y", "z"), "y\t2\nz\t1\n")
        self.cli.text("mput", "-", stdin=b"y\t3\ny\t4\n")
        self.assertEqual(self.cli.text("get", "y"), "4\n")

    def test_siblings_are_never_run_together(self):
        self.cli.text("put", "k", "1")
        self.assertEqual(self.cli.text("-f", "raw", "get", "k"), "1")
        self.cli.text("put", "--blind", "k", "2")
        done = self.cli.run("-f", "raw", "get", "k")
        self.assertEqual((done.returncode, done.stdout), (SIBLINGS, b""))
        self.assertIn(b"-f json", done.stderr)

    def test_the_shell_splits_lines_by_its_own_rule_and_explains_commands(self):
        script = b'\xef\xbb\xbfput path "C:\\temp\\new"\r\nput list [b,c]\r\nput none ""\r\nget path\r\nget list\nget none\n'
        self.assertEqual(self.cli.text("shell", stdin=script), "C:\\temp\\new\n[b,c]\n\n")
        self.assertIn("--blind", self.cli.text("shell", stdin=b"help put\n"))
        self.assertIn("Spaces separate words", self.cli.text("shell", stdin=b"help\n"))
        ville = "put ville Orléans\r\nget ville\r\n"
        for lines, code, stored in [("utf-16", USAGE, b""), ("utf-16-le", USAGE, b""), ("cp1252", 0, b"Orl\xe9ans\n")]:
            done = self.cli.run("shell", stdin=ville.encode(lines))
            self.assertEqual((done.returncode, done.stdout), (code, stored))
            self.assertIn(b"save", done.stderr.lower())
        done = self.cli.run("shell", stdin=b'put k "open\nexists k\n')
        self.assertIn(b'the closing " is missing', done.stderr)
        self.assertEqual(done.stdout, b"false\n")

    def test_the_example_program_does_what_it_says(self):
        done = subprocess.run([EXAMPLE, address(self.alone)], capture_output=True, text=True, timeout=harness.PATIENCE)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(done.stdout.splitlines()[-5:], [
            'the siblings: "bread, milk" "bread, eggs"',
            'resolved: "bread, milk, eggs"',
            'read from one replica: "bread, milk, eggs"',
            "keys that begin with a: 2",
            "after the remove: not there",
        ])


class ThreeNodes(harness.SystemTest):
    def test_nodes_can_be_named_by_host_name_and_port(self):
        nodes = [self.node(f"node{i}", cluster__init="false").start() for i in range(2)]
        names = [node.peer.replace("127.0.0.1", "localhost") for node in nodes]
        cli = Cli(nodes[0])
        cli.text("--node", f"localhost:{nodes[0].client[1]}", "cluster", "init", ",".join(names))
        cli.text("cluster", "leave", names[1], "--dry-run")
        self.assertIn("cannot be looked up", cli.run("cluster", "leave", "db-9.invalid:4702").stderr.decode())

    def test_a_cluster_founded_with_the_addresses_for_clients_is_answered_with_the_right_command(self):
        nodes = [self.node(f"node{i}", cluster__init="false").start() for i in range(2)]
        right = f"kvcli cluster init {nodes[0].peer} {nodes[1].peer}\n"
        for given in ([address(node) for node in nodes], [nodes[0].peer, address(nodes[1])]):
            done = Cli(nodes[0]).run("cluster", "init", *given)
            self.assertNotEqual(done.returncode, OK)
            self.assertIn(right, done.stderr.decode())
        Cli(nodes[0]).text(*right.split()[1:])

    def test_the_loss_of_nodes_is_told_and_survived(self):
        nodes = self.cluster()
        cli = Cli(*nodes)
        for i in range(20):
            cli.text("put", f"k{i}", "before")
        self.assertEqual(cli.text("repair", "now"), "Verified: 1536 copies hold the same.\n")
        self.assertIn("REPLICA", cli.text("repair", "status"))
        nodes[2].kill()
        survivors = Cli(nodes[0])
        for i in range(20):
            survivors.text("put", f"k{i}", "after")
            self.assertEqual(cli.text("get", f"k{i}"), "after\n")
        self.wait_until(lambda: self.status(survivors)["partitions_degraded"] > 0)
        self.assertEqual(self.status(survivors)["partitions_below_quorum"], 0)
        words = survivors.text("status", code=ERROR)
        self.assertTrue(words.startswith("Not all is well."), words)
        self.assertIn("→", words)
        nodes[1].kill()
        survivors.text("--timeout", "5s", "put", "k0", "x", code=UNAVAILABLE)
        self.assertRegex(survivors.run("--verbose", "--timeout", "1s", "get", "k0").stderr.decode(),
                         r"(?s)connected to .*kv.get: attempt 1 refused after \d+ ms at .*kv.get: failed after")
        self.assertEqual(survivors.text("-r", "one", "get", "k0"), "after\n")

    def test_a_sloppy_write_succeeds_with_two_of_three_replicas_down_and_says_so(self):
        nodes = {node.name: node for node in self.cluster(5)}
        cli = Cli(next(iter(nodes.values())))  # one of them: each learns the names of the others in its own time
        cli.text("put", "k", "before")
        self.wait_until(lambda: all(name in nodes for name in cli.json("ring", "--key", "k")["replicas"]))
        left, *away = [nodes[name] for name in cli.json("ring", "--key", "k")["replicas"]]
        for node in away:
            node.kill()
        cli = Cli(left)
        self.wait_until(lambda: json.loads(cli.run("-f", "json", "status").stdout)["partitions_below_quorum"] > 0)
        cli.text("--timeout", "1s", "put", "k", "strict", code=UNAVAILABLE)
        told = cli.run("put", "--sloppy", "k", "sloppy")
        self.assertEqual(told.returncode, OK, told.stderr)
        self.assertIn("other node", told.stderr.decode())
        self.assertEqual(cli.text("-r", "one", "get", "k"), "sloppy\n")
        for node in away:
            node.start()
            node.wait_for("ready:")
        for node in away:
            with node.connect(30) as client:
                self.wait_until(lambda: client.get("k", r=1)[b"values"] == [b"sloppy"])

    def test_a_node_joins_and_leaves_from_the_terminal(self):
        nodes = self.cluster()
        cli = Cli(nodes[0])
        new = self.node("node4", cluster__seeds=nodes[0].peer, cluster__join="manual").start()
        self.wait_until(lambda: [each["name"] for each in cli.json("status")["waiting"]] == ["node4"])
        self.wait_until(lambda: all(each["name"] for each in cli.json("status")["members"]))
        cli.text("-w", "all", "put", "big", "-", stdin=os.urandom(4_000_000))  # the node that is asked goes by what it has
        plan = cli.json("cluster", "join", "node4", "--dry-run")
        self.assertEqual(plan["moving"], 192)
        # A quarter of everything goes to the new node, which is three of its twelve quarters.
        self.assertAlmostEqual(sum(move["bytes"] for move in plan["moves"]), 3_000_000, delta=1_000_000)
        self.assertIn("replicas of partitions move, about ", cli.text("cluster", "join", "node4", "--dry-run"))
        self.assertEqual(cli.json("status")["epoch"], 1)
        self.assertIn("(did you mean 'node3'?)", cli.run("cluster", "leave", "nod3").stderr.decode())
        cli.text("cluster", "join", "node4", "--wait")
        self.assertEqual(sum(each["in_ring"] for each in cli.json("status")["members"]), 4)
        Cli(new).text("cluster", "leave", "node4", "--wait")
        self.assertEqual(new.process.wait(harness.PATIENCE), 0)
        self.wait_until(lambda: cli.run("status").returncode == OK)
        self.assertIn("Former members: node4 (left)", cli.text("status"))

    def test_a_read_of_nodes_that_hang_ends_in_time_and_says_so(self):
        nodes = self.cluster(gossip__probe_period="30s")  # they hang, and nobody has found out
        cli = Cli(nodes[0])
        cli.text("put", "k", "v")
        for node in nodes[1:]:
            node.process.send_signal(signal.SIGSTOP)  # a kill ends it all the same
        began = time.monotonic()
        done = cli.run("--timeout", "1s", "get", "k")  # after 1.75 s their connections are given up
        self.assertLess(time.monotonic() - began, 30)  # after 1 s, as soon as the machine lets it
        self.assertEqual(done.returncode, TIMED_OUT, done.stderr)
        self.assertIn(b"--timeout", done.stderr)
        self.assertEqual(done.stdout, b"")

    def status(self, cli):
        """Of a cluster that need not be well."""
        return json.loads(cli.run("-f", "json", "status").stdout)

    def test_a_benchmark_of_every_workload_sees_no_stale_read_and_no_error(self):
        nodes = self.cluster()
        common = [KVBENCH, "--nodes", ",".join(address(node) for node in nodes), "--keys", "2000", "--closed", "--json", "--timeout", "30s",
                  "--connections", "12", "--pipeline", "2", "--cpu-of", ",".join(str(node.process.pid) for node in nodes)]
        for workload in ["load", "put", "get", "a", "b", "c", "d", "f", "clear"]:
            done = subprocess.run([*common, "--workload", workload, "--operations", "2000"], capture_output=True, text=True,
                                  timeout=harness.PATIENCE)
            self.assertEqual(done.returncode, 0, (workload, done.stdout, done.stderr))
            report = json.loads(done.stdout)
            self.assertEqual((report["done"], report["errors"], report["stale_reads"]), (2000, {}, 0), workload)
            self.assertGreater(report["cpu_us_per_operation"], 0)

    def test_a_benchmark_sends_to_the_replicas_of_the_ring_that_a_join_has_made(self):
        cluster = Cluster(self.root, keys=0, **harness.UNHURRIED)
        self.addCleanup(cluster.close)
        bench = subprocess.Popen([KVBENCH, "--nodes", cluster.addresses(), "--workload", "load", "--rate", "200",
                                  "--connections", "3", "--pipeline", "64", "--every", "1s", "--json"],
                                 stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        self.addCleanup(bench.communicate)
        self.addCleanup(bench.kill)
        bench.stderr.readline()  # it has the ring of three nodes
        cluster.join()
        cluster.wait_until_settled()

        def count(name):
            return sum(node.call("node.stats").get(name, 0) for node in cluster.members)

        def none_of_many_writes_is_forwarded():
            forwarded, merged = count(b"request_forwarded"), count(b"peer_sent.merge_request.messages")
            self.wait_until(lambda: count(b"peer_sent.merge_request.messages") > merged + 200)
            return count(b"request_forwarded") == forwarded

        self.wait_until(none_of_many_writes_is_forwarded)

    def test_a_run_without_file_descriptors_for_its_loop_says_so(self):
        load = [KVBENCH, "--nodes", address(self.lone_node()), "--workload", "load", "--closed", "--keys", "10"]
        done = subprocess.run(["prlimit", "--nofile=14", *load], capture_output=True, text=True, timeout=harness.PATIENCE)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("too many open files", done.stderr.lower())

    def test_an_offer_that_cannot_be_kept_is_a_failure(self):
        nodes = self.cluster()
        offer = [KVBENCH, "--nodes", address(nodes[0]), "--workload", "get", "--rate", "50", "--time", "1s", "--keys", "100"]

        def kept():
            done = subprocess.run(offer, capture_output=True, text=True, timeout=harness.PATIENCE)
            self.assertIn(done.returncode, (0, 1), done.stderr)
            return done.returncode == 0

        self.wait_until(kept)  # a machine that stands still for a moment cannot keep it either
        nodes[1].kill()
        nodes[2].kill()
        self.assertFalse(kept())


class NoNode(unittest.TestCase):
    def test_without_a_node_the_error_says_how_to_start_one(self):
        nobody = f"127.0.0.1:{next(harness.PORTS)}"
        began = time.monotonic()
        done = subprocess.run([KVCLI, "-n", nobody, "--timeout", "60s", "get", "k"], capture_output=True, text=True,
                              timeout=harness.PATIENCE)
        self.assertLess(time.monotonic() - began, 30)  # at once, and not only when the time is up
        self.assertEqual(done.returncode, ERROR)
        self.assertIn("kvnode", done.stderr)
        self.assertEqual(done.stdout, "")

    def test_a_wrong_word_is_answered_with_the_one_that_was_meant(self):
        for words, meant in [(["del", "k"], "'delete'"), (["set", "k", "v"], "'put'"), (["rm", "k"], "'delete'"),
                             (["ls"], "'list'"), (["GET", "k"], "'get'"), (["gte", "k"], "'get'"),
                             (["cluster", "jion", "n"], "'join'"), (["get", "--tiemout", "5s", "k"], "'--timeout'"),
                             (["put", "k", "two", "words"], "quotes"), (["put", "k", "-v"], "'--'"),
                             (["-f", "yaml", "get", "k"], "table, json, raw"), (["resolve", "k", "--pick", "0"], "from 1 up"),
                             (["-t", "5", "get", "k"], "5s"), (["get"], "KEY"), (["cluster"], "init")]:
            done = subprocess.run([KVCLI, *words], capture_output=True, text=True, timeout=harness.PATIENCE)
            self.assertEqual((done.returncode, done.stdout), (USAGE, ""), words)
            self.assertIn(meant, done.stderr, words)

    def test_a_directory_is_no_configuration_file(self):
        with tempfile.TemporaryDirectory() as directory:
            done = subprocess.run([os.environ["KVNODE"], "--config", directory], capture_output=True, text=True, cwd=directory,
                                  timeout=harness.PATIENCE)
            self.assertEqual(done.returncode, 2)
            self.assertIn(f"{directory} is a directory", done.stderr)
            self.assertEqual(os.listdir(directory), [])

    def test_programs_tell_their_version(self):
        for program in (os.environ["KVNODE"], KVCLI, KVBENCH):
            told = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout
            self.assertRegex(told, rf"^{os.path.basename(program)} \d+\.\d+\.\d+\n$")


if __name__ == "__main__":
    harness.main()

"""Expiry, overwrite, bucket defaults, atomic keys and locks in kvcli and kvbench, against real nodes."""

import json
import os
import pathlib
import pty
import signal
import subprocess

import harness
from cli_test import ERROR, KVBENCH, KVCLI, NOT_FOUND, OK, SIBLINGS, UNAVAILABLE, USAGE, Cli

CONFLICT, IN_DOUBT, LOCK_LOST = 8, 9, 10
HOUR = 3_600_000


class CommandTest(harness.SystemTest):
    size = 1

    def setUp(self):
        super().setUp()
        self.cli = Cli(*(self.cluster(self.size) if self.size > 1 else [self.lone_node()]))

    def lines(self, *words):
        return [json.loads(line) for line in self.cli.text("-f", "json", *words).splitlines()]

    def hours_left(self, *words, code=OK):
        ttl = self.cli.json(*words, code=code).get("ttl_ms")
        return ttl and round(ttl / HOUR)


class PlainKeys(CommandTest):
    def test_reads_show_the_time_left_and_touch_changes_it(self):
        self.cli.text("put", "k", "v", "--ttl", "2d")
        for words in (["get", "k"], ["mget", "k"], ["siblings", "k"], ["list", "--values"]):
            self.assertEqual(self.hours_left(*words), 48, words)
        self.cli.text("touch", "k", "--ttl", "330m")
        done = self.cli.run("get", "k")
        self.assertEqual((done.stdout, done.stderr), (b"v\n", b"expires in 5 h\n"))
        self.cli.text("touch", "k", "--ttl", "never")
        self.assertIsNone(self.hours_left("get", "k"))
        self.cli.text("touch", "k", "--ttl", "50ms")
        self.wait_until(lambda: self.cli.run("get", "k").returncode == NOT_FOUND)
        self.cli.text("touch", "k", "--ttl", "1h", code=NOT_FOUND)

    def test_every_writing_command_overwrites_with_a_ttl(self):
        large = self.root / "large"
        large.write_bytes(bytes(9 << 20))
        for hours, words in enumerate([["put", "k", "v"], ["put", "k", "-"], ["put", "k", "--file", large],
                                       ["mput", "k", "v"], ["resolve", "k", "v"]], 1):
            self.cli.text("put", "k", "sibling", "--blind")
            self.cli.text(*words, "--replace", "--ttl", f"{hours}h")
            self.assertEqual(self.hours_left("get", "k"), hours, words)

    def test_resolve_keeps_the_deadline(self):
        self.cli.text("put", "k", "a", "--ttl", "1h")
        self.cli.text("put", "k", "b", "--ttl", "2h", "--blind")
        self.cli.text("resolve", "k", "c")
        self.assertEqual(self.hours_left("get", "k"), 2)
        self.cli.text("put", "k", "permanent", "--blind")
        self.assertRegex(self.cli.text("siblings", "k", code=SIBLINGS), "permanent +never")
        pick = self.cli.json("siblings", "k", code=SIBLINGS)["values"].index("c") + 1
        self.cli.text("resolve", "k", "--pick", str(pick))
        self.assertEqual(self.hours_left("get", "k"), 2)

    def test_bucket_defaults_apply_unless_the_command_names_its_own(self):
        self.cli.text("bucket", "set", "cache", "--conflicts", "latest", "--ttl", "1h", "-r", "1", "-w", "all")
        self.assertRegex(self.cli.text("bucket", "list"), "cache +0 +0 B +latest +1h +1 +all")
        self.assertNotIn("deadlines", self.cli.text("bucket", "set", "cache", "-r", "default"))
        self.assertEqual(self.lines("bucket", "list"),
                         [{"name": "cache", "keys": 0, "bytes": 0, "conflicts": "latest", "ttl_ms": HOUR,
                           "r": "default", "w": "all", "compression": "zstd"}])
        self.assertEqual(self.cli.text("complete", "--", "bucket", "set", "c").split(), ["cache"])
        self.cli.text("-b", "cache", "put", "k", "v")
        self.assertEqual(self.hours_left("-b", "cache", "get", "k"), 1)
        self.cli.text("-b", "cache", "put", "k", "v", "--ttl", "never")
        self.cli.text("-b", "cache", "resolve", "k", "w")
        self.assertIsNone(self.hours_left("-b", "cache", "get", "k"))

    def test_wrong_arguments_are_usage_errors(self):
        for line in ["put k v --ttl 10", "put k v --ttl 0s", "put k v --ttl 999999999999d", "touch k", "bucket set b",
                     "put k v --replace --blind", "put k v --replace --context AA==", "delete k --ttl 1h", "lock job",
                     "atomic put k v --if-absent --if-version 1", "atomic put k v --if-version -1", "atomic add k 1.5",
                     "atomic add k 9223372036854775808", "-w one atomic put k v", "atomic", "lock job echo -b x"]:
            self.cli.text(*line.split(), code=USAGE)

    def test_the_names_of_commands_are_valid_keys(self):
        self.cli.text("mput", "lock", "atomic", "touch", "bucket")
        self.assertEqual(self.cli.text("mget", "lock", "touch").split(), ["lock", "atomic", "touch", "bucket"])


class AtomicKeys(CommandTest):
    size = 3

    def test_conditions_decide_the_exit_code(self):
        version = self.cli.text("atomic", "put", "k", "a", "--if-absent", "--ttl", "1h").strip()
        refused = self.cli.json("atomic", "put", "k", "b", "--if-absent", code=CONFLICT)
        self.assertEqual((refused["applied"], refused["value"], refused["version"]), (False, "a", int(version)))
        self.cli.text("atomic", "put", "k", "-", "--if-version", version, "--keep-ttl", stdin=b"b\0")
        self.assertEqual(self.cli.text("-f", "raw", "atomic", "get", "k"), "b\0")
        self.assertEqual(self.hours_left("atomic", "get", "k"), 1)
        self.assertGreater(self.cli.json("atomic", "list")["version"], int(version))
        self.cli.text("get", "k", code=NOT_FOUND)
        self.cli.text("atomic", "add", "k", code=ERROR)
        self.cli.text("atomic", "put", "k", "-", stdin=bytes((1 << 20) + 1), code=ERROR)
        self.cli.text("atomic", "delete", "k", "--if-version", version, code=CONFLICT)
        self.cli.text("atomic", "delete", "k")
        self.cli.text("atomic", "delete", "k", code=NOT_FOUND)
        self.cli.text("atomic", "get", "k", code=NOT_FOUND)

    def test_counters_need_a_majority(self):
        script = b"atomic add n1\natomic add n1 -5\natomic add n2 010\n"
        self.assertEqual(self.cli.text("shell", stdin=script).split(), ["1", "-4", "10"])
        self.assertEqual(sorted(self.cli.text("atomic", "list", "--values").splitlines()), ["n1\t-4", "n2\t10"])
        self.assertEqual(len(self.lines("atomic", "list", "--limit", "1")), 1)
        self.wait_until(lambda: self.cli.text("complete", "--", "atomic", "get", "n").split() == ["n1", "n2"])
        self.nodes[0].kill()
        self.assertEqual(self.cli.text("atomic", "add", "n1"), "-3\n")
        self.nodes[1].kill()
        done = self.cli.run("--timeout", "1s", "atomic", "add", "n1")
        self.assertIn(done.returncode, (UNAVAILABLE, IN_DOUBT), done.stderr)

    def test_kvbench_does_what_it_reports(self):
        def bench(workload, *flags, keys=100):
            report = json.loads(subprocess.check_output(
                [KVBENCH, "--workload", workload, "--keys", str(keys), "--operations", "100", "--connections", "6",
                 "--timeout", "60s", "--closed", "--json", *flags], env=self.cli.environment))
            self.assertEqual([report[name] for name in ("done", "errors", "missing", "context_reads")], [100, {}, 0, 0])

        for workload in ("atomic-load", "atomic-put", "atomic-cas", "atomic-get"):
            bench(workload)
        bench("atomic-add", keys=1)
        self.assertEqual(self.cli.text("atomic", "get", "sum-000000000000"), "100\n")
        bench("put", "--replace", "--ttl", "1h", keys=1)
        self.assertEqual(self.hours_left("get", "key-000000000000"), 1)

    def test_kvbench_checks_the_items_of_collections(self) -> None:
        def bench(workload: str, *flags: str, keys: int = 100, connections: int = 6, code: int = 0,
                  **expected: int) -> None:
            done = subprocess.run(
                [KVBENCH, "--workload", workload, "--collections", "2", "--keys", str(keys), "--operations", str(keys),
                 "--connections", str(connections), "--timeout", "60s", "--closed", "--json", *flags],
                env=self.cli.environment, capture_output=True)
            self.assertEqual(done.returncode, code, done.stderr)
            wanted = {"done": keys, "missing": 0, "context_reads": 0} | expected
            self.assertEqual({name: json.loads(done.stdout)[name] for name in wanted}, wanted, workload)

        for workload in ("load", "e", "e", "get"):
            bench(workload, siblings=0)
        bench("put", connections=1, siblings=0)  # concurrent updates of an item would leave siblings
        bench("last", items=2000)
        bench("last", keys=102, code=1, wrong_ranges=102)
        bench("clear")
        bench("get", missing=100)
        # These replies need several pages.
        bench("load", "--bucket", "large", "--value-size", str(1 << 20), keys=6)
        bench("last", "--bucket", "large", keys=6, items=18)


def is_running(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(") ", 1)[1][0] != "Z"
    except OSError:
        return False


class Locks(CommandTest):
    def start(self, script, ttl="1h", **streams):
        holder = self.enterContext(subprocess.Popen(
            [KVCLI, "lock", "job", "--ttl", ttl, "--", "sh", "-c", script], env=self.cli.environment, cwd=self.root,
            text=True, **{"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **streams}))
        self.addCleanup(holder.kill)
        return holder

    def hold(self, ttl, on_term="echo terminated; exit 42"):
        """Returns kvcli, and the process id of a child of its command."""
        holder = self.start(f"trap '{on_term}' TERM; sleep 600 & echo $!; wait", ttl)
        return holder, int(holder.stdout.readline())

    def attempt(self, *command, code=OK):
        return self.cli.text("lock", "job", "--ttl", "1h", "--wait", "0s", "--", *command, code=code)

    def test_arguments_and_exit_status_pass_through_and_the_lock_is_released(self):
        words = ["--ttl", "[a,b]", "", "--", "get", "++", "-b", "{}", "%%"]
        self.assertEqual(self.attempt("printf", "%s\n", *words).splitlines(), words)
        self.attempt("sh", "-c", "exit 42", code=42)
        self.attempt("sh", "-c", "kill $$", code=128 + signal.SIGTERM)
        self.attempt(self.root / "missing", code=127)
        self.attempt(self.root, code=126)
        self.cli.text("atomic", "get", "job", code=NOT_FOUND)

    def test_holders_exclude_each_other_and_their_tokens_grow(self):
        script = "mkdir held && echo $STARLING_FENCING_TOKEN >> tokens && sleep 0.1 && rmdir held"
        self.assertEqual([holder.wait(harness.PATIENCE) for holder in [self.start(script) for _ in range(8)]], [OK] * 8)
        tokens = [int(line) for line in (self.root / "tokens").read_text().split()]
        self.assertEqual((len(tokens), tokens), (8, sorted(set(tokens))))

    def test_the_lease_is_renewed_and_signals_are_forwarded(self):
        holder, _ = self.hold("6s")
        harness.elapse(7, "the first lease runs out")
        self.assertEqual(self.attempt("echo", "ran", code=CONFLICT), "")
        holder.terminate()
        self.assertEqual(holder.wait(harness.PATIENCE), 42)
        self.attempt("true")

    def test_the_command_dies_with_kvcli(self):
        holder, child = self.hold("1h")
        holder.kill()
        self.wait_until(lambda: not is_running(child))

    def test_the_command_of_a_frozen_kvcli_is_gone_before_the_next_holder_runs(self):
        holder, child = self.hold("6s")
        holder.send_signal(signal.SIGSTOP)
        self.cli.text("lock", "job", "--", "true")
        self.assertFalse(is_running(child))
        holder.send_signal(signal.SIGCONT)
        self.assertEqual(holder.wait(harness.PATIENCE), LOCK_LOST)

    def test_a_command_that_ignores_sigterm_is_killed_when_the_cluster_is_lost(self):
        holder, child = self.hold("4s", on_term="")
        self.nodes[0].kill()
        self.assertEqual(holder.wait(harness.PATIENCE), LOCK_LOST)
        self.wait_until(lambda: not is_running(child))

    def test_an_overwritten_lock_stops_the_command_and_is_left_alone(self):
        holder, _ = self.hold("8s")
        self.cli.text("atomic", "put", "job", "other")
        self.assertEqual((holder.wait(harness.PATIENCE), holder.stdout.read()), (LOCK_LOST, "terminated\n"))
        self.assertEqual(self.cli.text("atomic", "get", "job"), "other\n")

    def test_the_command_can_read_the_terminal(self):
        master, slave = pty.openpty()
        for end in (master, slave):
            self.addCleanup(os.close, end)
        holder = self.start("read status; exit $status", preexec_fn=lambda: os.login_tty(slave))
        os.write(master, b"42\n")
        self.assertEqual(holder.wait(harness.PATIENCE), 42)


if __name__ == "__main__":
    harness.main()

"""kvcli export and import against real nodes: what goes out comes in again, whatever happens in between."""

import json
import os
import pty
import random
import resource
import signal
import socket
import subprocess
import threading

import harness

KVCLI = os.environ["KVCLI"]

OK, ERROR, USAGE, NOT_FOUND, SIBLINGS = range(5)


class Cli:
    """kvcli that is told of one node, in a directory of the test."""

    def __init__(self, node, directory):
        self.environment = {**os.environ, "STARLING_NODE": f"{node.client[0]}:{node.client[1]}"}
        self.directory = directory
        self.patience = "60s"

    def command(self, *words):
        return [KVCLI, "--timeout", self.patience, *words]

    def run(self, *words, code=OK, stdin=b""):
        done = subprocess.run(self.command(*words), input=stdin, capture_output=True, env=self.environment,
                              cwd=self.directory, timeout=harness.PATIENCE)
        assert done.returncode == code, (words, done.returncode, done.stdout[-2000:], done.stderr.decode())
        return done

    def told(self, *words, **more):
        return self.run(*words, **more).stderr.decode()


def everything(node):
    """All keys of all buckets with their values, as the protocol tells them."""
    found = {}
    with node.connect() as client:
        cursor = b""
        while True:
            page = client.call("kv.scan_all", {"limit": 1000, "cursor": cursor})
            for item in page[b"items"]:
                found[item[b"bucket"], item[b"key"]] = sorted(item[b"values"])
            cursor = page[b"cursor"]
            if not cursor:
                return found


class Gate:
    """Stands before a node. Lets so many bytes of its answers through, and the rest once it is opened."""

    def __init__(self, passes):
        self.passes = passes
        self.opened = threading.Event()
        self.shut = threading.Event()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = "%s:%d" % self.listener.getsockname()

    def stand_before(self, node):
        threading.Thread(target=self.let_in, args=[node], daemon=True).start()

    def let_in(self, node):
        while True:
            client, server = self.listener.accept()[0], socket.create_connection(node.client)
            for relay in ((client, server, lambda count: None), (server, client, self.hold)):
                threading.Thread(target=self.relay, args=relay, daemon=True).start()

    def relay(self, source, sink, before):
        while data := source.recv(4096):
            before(len(data))
            sink.sendall(data)
        sink.shutdown(socket.SHUT_WR)

    def hold(self, count):
        self.passes -= count
        if self.passes < 0:
            self.shut.set()
            self.opened.wait()


class ExportTest(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.old = self.lone_node("old")
        self.new = self.lone_node("new")
        self.out = Cli(self.old, self.root)
        self.into = Cli(self.new, self.root)

    def fill(self, node, count):
        with node.connect() as client:
            for begin in range(0, count, 1000):
                client.call("kv.mput", [[f"key{i}", f"value {i}"] for i in range(begin, min(begin + 1000, count))])

    def exported(self, name="f"):
        """The lines of an export that have keys, in no order."""
        lines = [json.loads(line) for line in (self.root / name).read_bytes().splitlines()]
        return sorted(json.dumps(line) for line in lines if "key" in line)

    def start(self, cli, *words, **more):
        process = subprocess.Popen(cli.command(*words), env=cli.environment, cwd=self.root, stderr=subprocess.PIPE,
                                   **more)
        self.addCleanup(process.kill)
        return process

    def interrupt(self, process):
        """Ctrl-C. What it says then."""
        process.send_signal(signal.SIGINT)
        _, words = process.communicate(timeout=harness.PATIENCE)
        self.assertEqual(process.returncode, ERROR, words)
        return words.decode()

    def test_keys_and_values_of_any_bytes_buckets_and_siblings_come_back_as_they_were(self):
        some = random.Random(7)
        texts = [b"", b"line\r\nend\n", b"\xef\xbb\xbf", "Orléans\t".encode()]
        with self.old.connect() as client:
            for i in range(300):
                key = some.randbytes(some.randint(1, 40)) if i % 3 else f"ключ {i}".encode()
                for _ in range(some.choice([1, 1, 1, 2, 5])):
                    value = some.choice([*texts, some.randbytes(50)])
                    client.call("kv.put", key, value, {"bucket": some.choice([b"", b"users", b"\xff\x01"])})
            client.call("kv.put", b"k" * 4096, bytes(8 * 1024 * 1024), {})
        self.out.run("export", "f")
        self.into.run("import", "f")
        self.assertEqual(everything(self.new), everything(self.old))
        self.assertGreater(max(len(values) for values in everything(self.new).values()), 1)
        self.assertIn("keys were there already with the same values", self.into.told("import", "f"))
        self.assertEqual(everything(self.new), everything(self.old))

    def test_an_import_writes_nothing_twice_when_the_node_stands_still_meanwhile(self):
        self.fill(self.old, 20_000)
        self.out.run("export", "f")
        self.into.patience = "500ms"
        importing = self.start(self.into, "import", "f")
        self.wait_until(lambda: len(everything(self.new)) > 100)
        self.new.process.send_signal(signal.SIGSTOP)
        harness.elapse(2, "the freeze outlasts the timeout of kvcli")
        self.new.process.send_signal(signal.SIGCONT)
        _, words = importing.communicate(timeout=harness.PATIENCE)
        self.assertEqual(importing.returncode, 0, words)
        there = everything(self.new)
        self.assertEqual([key for key, values in everything(self.old).items() if there.get(key) != values], [])

    def test_buckets_can_be_chosen_on_both_ways(self):
        for bucket in ("", "one", "two", "three"):
            self.out.run("-b", bucket, "put", "k", f"of {bucket}")
        self.assertEqual(len(self.out.run("export").stdout.splitlines()), 6)
        self.out.run("export", "f", "-b", "one", "-b", "", "--bucket=two")
        self.assertIn("2 keys of other buckets left out", self.into.told("-b", "two", "import", "f"))
        self.assertEqual(everything(self.new), {(b"two", b"k"): [b"of two"]})
        self.into.run("import", "f")
        self.assertEqual(set(everything(self.new)), {(b"", b"k"), (b"one", b"k"), (b"two", b"k")})

    def test_what_is_there_stays_unless_told_otherwise(self):
        lines = b"".join(b'{"key":"%s","values":["1","2"]}\n' % key for key in (b"new", b"same", b"other", b"some"))
        with self.new.connect() as client:
            for key, values in (("same", "12"), ("other", "13"), ("some", "1")):
                for value in values:
                    client.call("kv.put", key, value, {})
        words = self.into.told("import", "-", stdin=lines)
        self.assertIn("1 key written\n1 key was there already with the same values\n2 keys were there", words)
        self.assertIn("first in line 3", words)
        self.assertIn("1 of these has only some of the siblings, the first in line 4", words)
        expected = {"new": [b"1", b"2"], "same": [b"1", b"2"], "other": [b"1", b"3"], "some": [b"1"]}
        self.assertEqual(everything(self.new), {(b"", key.encode()): values for key, values in expected.items()})
        self.into.run("import", "--existing", "merge", "-", stdin=lines)
        expected |= {"other": [b"1", b"2", b"3"], "some": [b"1", b"2"]}
        self.assertEqual(everything(self.new), {(b"", key.encode()): values for key, values in expected.items()})
        counts = json.loads(self.into.run("-f", "json", "import", "--existing", "replace", "-", stdin=lines).stdout)
        self.assertEqual(counts, {"written": 1, "unchanged": 3, "skipped": 0, "failed": 0})
        self.assertEqual(set(map(tuple, everything(self.new).values())), {(b"1", b"2")})

    def test_an_export_that_was_killed_goes_on_where_it_was(self):
        with self.old.connect() as client:
            for i in range(120):
                client.call("kv.put", f"key{i}", f"{i}" + "x" * 200_000, {})
        self.out.run("export", "whole")
        whole = (self.root / "whole").read_bytes()
        for cut in (len(whole) - 1, len(whole) * 2 // 3, len(whole) // 2, 10_000, whole.index(b"\n") + 1):
            (self.root / "f").write_bytes(whole[:cut])
            self.assertIn("--resume", self.out.told("export", "f", code=USAGE))
            self.out.run("export", "--resume", "f")
            self.assertEqual(self.exported(), self.exported("whole"))
            self.assertEqual((self.root / "f").read_bytes().splitlines()[-1], b'{"end":{"keys":120}}')
        self.assertIn("complete: 120 keys", self.out.told("export", "--resume", "f"))
        self.assertIn("of cluster", self.into.told("export", "--resume", "f", code=USAGE))

    def test_ctrl_c_ends_an_export_so_that_it_can_go_on(self):
        gate = Gate(passes=500_000)
        node = self.lone_node("gated")
        gate.stand_before(node)
        self.fill(node, 30_000)
        cli = Cli(node, self.root)
        cli.environment["STARLING_NODE"] = gate.address
        exporting = self.start(cli, "export", "f")
        self.assertTrue(gate.shut.wait(harness.PATIENCE))
        exporting.send_signal(signal.SIGINT)
        gate.opened.set()
        _, words = exporting.communicate(timeout=harness.PATIENCE)
        self.assertEqual(exporting.returncode, ERROR, words)
        self.assertIn("'kvcli export --resume f' continues", words.decode())
        cli.run("export", "f", "--resume")
        self.assertEqual(len(self.exported()), 30_000)

    def test_an_import_that_was_interrupted_tells_from_which_line_to_go_on(self):
        lines = [b'{"key":"k%d","values":["v"]}\n' % i for i in range(100)]
        importing = self.start(self.into, "import", "-", stdin=subprocess.PIPE)
        importing.stdin.write(b"".join(lines[:60]))
        importing.stdin.flush()
        self.wait_until(lambda: len(everything(self.new)) == 60)
        self.assertIn("--from-line 61 continues", self.interrupt(importing))
        words = self.into.told("import", "--from-line", "61", "-", stdin=b"".join(lines))
        self.assertIn("40 keys written", words)
        self.assertEqual(len(everything(self.new)), 100)

    def test_a_node_that_is_started_again_is_waited_for(self):
        importing = self.start(self.into, "import", "-", stdin=subprocess.PIPE)
        for i in range(3):
            importing.stdin.write(b"".join(b'{"key":"k%d-%d","values":["v"]}\n' % (i, j) for j in range(100)))
            importing.stdin.flush()
            self.wait_until(lambda: len(everything(self.new)) >= 100 * i + 1)
            self.new.kill()
            importing.stdin.write(b'{"key":"k%d","values":["v"]}\n' % i)
            importing.stdin.flush()
            self.new.start("ready:")
        _, words = importing.communicate(timeout=harness.PATIENCE)
        self.assertEqual(importing.returncode, OK, words)
        self.assertEqual(len(everything(self.new)), 303)

    def test_an_export_that_windows_tools_have_saved_again_is_read(self):
        self.out.run("put", "ville", "Orléans")
        self.out.run("put", "-b", "b", "k", "two\r\nlines")
        self.out.run("export", "f")
        text = (self.root / "f").read_text(encoding="utf-8")
        windows = text.replace("\n", "\r\n")
        for i, saved in enumerate([windows.encode(), windows.encode("utf-8-sig"), windows.encode("utf-16"),
                                   b"\xfe\xff" + text.encode("utf-16-be"), text.strip().encode(),
                                   b"\r\n" + windows.encode() + b"\n"]):
            (self.root / "g").write_bytes(saved)
            self.into.run("import", "g")
            self.assertEqual(everything(self.new), everything(self.old), i)
            self.into.run("delete", "ville")
            self.into.run("delete", "-b", "b", "k")
        for encoding, code, cause in (("utf-16-le", USAGE, "UTF-16 without a byte-order mark"),
                                      ("latin-1", ERROR, "is not UTF-8 from byte")):
            self.assertIn(cause, self.into.told("import", "-", code=code, stdin=text.encode(encoding)))
        self.assertEqual(set(everything(self.new)), {(b"b", b"k")})

    def test_lines_that_fail_are_told_and_the_others_written(self):
        lines = [b'{"key":"a","values":["1"]}', b"b\t2", b'{"key":"","values":["1"]}', b'{"key":"c","valeu":"1"}', b"",
                 b'{"key":"d","values":["1"]}', b'{"key":"e","val']
        words = self.into.told("import", "-", code=ERROR, stdin=b"\n".join(lines))
        for expected in ("line 2 is no line of an export", "line 3, key \"\": a key has 1 to 4096 bytes",
                         "line 4 has a field 'valeu'", "line 7 is cut off", "2 keys written", "1 key failed"):
            self.assertIn(expected, words)
        self.assertEqual(set(everything(self.new)), {(b"", b"a"), (b"", b"d")})

    def test_a_file_that_is_no_export_is_refused_and_one_without_its_end_is_told(self):
        for text, cause in ((b"a\t1\nb\t2\n", "line 1 is no line of an export"),
                            (b"\x00\x01\x02" * 1000, "line 1 is no line"),
                            (b'{"users":[]}\n{"key":"a","values":["1"]}', "line 1 has no 'key'"),
                            (b'{"starling_export":2}\n', "version 2"), (b"", "the text is empty")):
            self.assertIn(cause, self.into.told("import", "-", code=USAGE, stdin=text))
        self.assertEqual(everything(self.new), {})
        self.assertIn("cannot be read", self.into.told("import", "nowhere", code=USAGE))
        self.fill(self.old, 10)
        self.out.run("export", "f")
        without_end = b"".join((self.root / "f").read_bytes().splitlines(keepends=True)[:-1])
        words = self.into.told("import", "-", code=ERROR, stdin=without_end)
        self.assertIn("after line 11 the end of the export is missing", words)
        self.assertEqual(everything(self.new), everything(self.old))

    def test_memory_is_bounded_however_large_the_values_are(self):
        with self.old.connect() as client:
            for i in range(40):
                client.call("kv.put", f"large{i}", random.randbytes(8_000_000), {})
        for cli, words in ((self.out, ("export", "f")), (self.into, ("import", "f")), (self.into, ("import", "f"))):
            process = self.start(cli, *words)
            _, status, usage = os.wait4(process.pid, 0)
            self.assertEqual(status, 0)
            self.assertLess(usage.ru_maxrss, 250_000, words)  # kB, of 320 MB
        self.assertEqual(everything(self.new), everything(self.old))

    def test_a_full_disk_is_told_and_leaves_no_file_that_looks_whole(self):
        self.fill(self.old, 10)
        for words in (["export", "/dev/full"], ["export"]):
            with open("/dev/full", "wb") as full:
                exporting = self.start(self.out, *words, stdout=full)
                _, told = exporting.communicate(timeout=harness.PATIENCE)
            self.assertEqual(exporting.returncode, ERROR, told)
            self.assertIn(b"cannot be written: No space left on device", told)
            self.assertIn(b"not all", told)

        def small_files():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)  # as a full disk, writes fail behind so many bytes
            resource.setrlimit(resource.RLIMIT_FSIZE, (150_000, 150_000))

        self.fill(self.old, 10_000)
        exporting = self.start(self.out, "export", "f", preexec_fn=small_files)
        _, told = exporting.communicate(timeout=harness.PATIENCE)
        self.assertEqual(exporting.returncode, ERROR, told)
        self.assertIn(b"'kvcli export --resume f' continues", told)
        self.assertIn("the end of the export is missing", self.into.told("import", "f", code=ERROR))
        self.out.run("export", "--resume", "f")
        self.assertEqual(len(self.exported()), 10_000)

    def test_an_export_goes_through_pipes(self):
        self.fill(self.old, 10)
        os.mkfifo(self.root / "pipe")
        exporting = self.start(self.out, "export", "pipe")
        self.into.run("import", "pipe")
        self.assertEqual(exporting.wait(harness.PATIENCE), OK)
        self.assertEqual(everything(self.new), everything(self.old))

    def test_an_import_at_a_terminal_asks_for_a_file(self):
        master, slave = pty.openpty()
        importing = self.start(self.into, "import", stdin=slave)
        _, told = importing.communicate(timeout=harness.PATIENCE)
        self.assertEqual((importing.returncode, b"name it" in told), (USAGE, True), told)
        os.close(slave)
        os.close(master)

    def test_a_terminal_shows_how_far_it_is(self):
        self.fill(self.old, 10)
        self.out.run("export", "f")
        master, slave = pty.openpty()
        importing = subprocess.Popen(self.into.command("import"), env=self.into.environment, stdin=subprocess.PIPE,
                                     stderr=slave)
        os.close(slave)
        for line in (self.root / "f").read_bytes().splitlines(keepends=True):
            importing.stdin.write(line)
            importing.stdin.flush()
            harness.elapse(0.2, "only a slow import shows its progress")
        importing.stdin.close()
        self.assertEqual(importing.wait(harness.PATIENCE), OK)
        self.assertRegex(os.read(master, 65536).decode(), r"\r\d+ keys, \d+ B")
        os.close(master)


if __name__ == "__main__":
    harness.main()

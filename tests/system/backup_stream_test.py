"""Backups as tar archives, through standard output and input."""

import gzip
import io
import json
import os
import pty
import subprocess
import tarfile

import harness
import secured

ERROR, USAGE = 1, 2
MIB = 1 << 20
ENCRYPT, DECRYPT = ("--encrypt-to", "key.pub"), ("--decrypt-with", "key")


def members(archive):
    with tarfile.open(fileobj=io.BytesIO(archive), mode="r:") as tar:
        return tar.getmembers()


class Streams(secured.SecuredTest):
    def setUp(self):
        super().setUp()
        self.run_kvcli("backup", "keygen", "key")
        self.source, self.target = self.start("source"), self.start("target")

    def start(self, name, partitions=4):
        return self.node(name, cluster__partitions=partitions).start("ready:")

    def command(self, node, *words):
        return [secured.KVCLI, "-n", node.address, "-t", "30s", "--cluster-key", str(self.key), *map(str, words)]

    def cli(self, node, *words, data=b"", code=0, **options):
        """Returns the output, and keeps the messages in `said`."""
        options = {"input": data, "stdout": subprocess.PIPE, **options}
        done = subprocess.run(self.command(node, *words), cwd=self.root, stderr=subprocess.PIPE,
                              timeout=harness.PATIENCE, **options)
        self.said = done.stderr.decode()
        self.assertEqual(done.returncode, code, (words, self.said))
        return done.stdout

    def content(self, node, *selection):
        lines = map(json.loads, self.cli(node, "export", *selection).splitlines())
        keys, pieces = [], []
        for line in lines:
            if "key" in line:
                pieces = []
                line |= {"values": sorted(line["values"]), "atomic_version": "atomic_version" in line}
                keys.append((str(line), pieces))
            elif "piece" in line:
                pieces.append(hash(str(line)))
        return sorted(keys)

    def fill_small(self):
        self.cli(self.source, "mput", *(f"secret-{i}" for i in range(80)))
        self.cli(self.source, "put", "session", "secret " * 500, "--ttl", "1h")
        self.cli(self.source, "atomic", "put", "lock", "secret")
        self.cli(self.source, "bucket", "set", "secret-seats", "--items", "atomic")
        rows = ({"collection": "chat", "key": "1", "values": ["secret"]},
                {"bucket": "secret-seats", "collection": "flight", "key": "12A", "values": ["a"], "atomic_version": 9})
        self.cli(self.source, "import", data="\n".join(map(json.dumps, rows)).encode())
        self.add_user(self.source, "secret-user", "--role", "backup")

    def put_large(self, node, key, *words, value=None):
        (self.root / "value").write_bytes(value or os.urandom(9 * MIB))
        self.cli(node, "put", key, "--file", "value", *words)

    def test_every_kind_of_data_passes_through_a_pipe_and_through_tar(self):
        self.fill_small()
        self.put_large(self.source, "film")
        self.put_large(self.source, "text", "-b", "other", value=b"secret " * (2 * MIB))
        saved = self.content(self.source)
        for name, encrypt, decrypt in ("plain", (), ()), ("encrypted", ENCRYPT, DECRYPT):
            before = set(self.root.iterdir())
            archive = self.cli(self.source, "backup", "-", *encrypt)
            self.assertEqual(set(self.root.iterdir()), before)
            self.assertEqual(b"secret" in archive, not encrypt)
            self.assertTrue(any(member.name.endswith(".1") for member in members(archive)))
            self.cli(self.source, "backup", "verify", "-", data=archive)
            self.cli(self.source, "backup", "verify", "-", *decrypt, data=archive)
            self.assertRegex(self.said, "44 keys .1 atomic., 2 items, .* and 1 user .* whole and sound")

            piped, extracted = self.start("piped-" + name), self.start("extracted-" + name, partitions=8)
            counts = json.loads(self.cli(piped, "-f", "json", "restore", "-", *decrypt, data=archive))
            self.assertIn("1 user restored", self.said)
            self.assertNotIn("may not free", self.said)
            self.assertEqual((counts["created"], self.content(piped)), (46, saved))

            (self.root / name).mkdir()
            subprocess.run(["tar", "-xC", self.root / name], input=archive, check=True)
            self.cli(extracted, "backup", "verify", name, *decrypt)
            self.cli(extracted, "restore", name, *decrypt)
            self.assertEqual(self.content(extracted), saved)
            self.cli(self.source, "backup", name + "+1", "--incremental", name, *encrypt)

    def test_each_mode_and_selection_acts_as_from_a_directory(self):
        self.fill_small()
        for _ in range(2):
            self.put_large(self.source, "film", "-b", "films", "--blind", value=os.urandom(8) * (MIB + 1))
        self.cli(self.source, "put", "brief", "x", "--ttl", "1s")
        self.cli(self.source, "atomic", "put", "brief", "x", "--ttl", "1s")
        (self.root / "backup.tar").write_bytes(self.cli(self.source, "backup", "-"))
        (self.root / "backup").mkdir()
        subprocess.run(["tar", "-xf", "backup.tar", "-C", "backup"], cwd=self.root, check=True)
        twin = self.start("twin")
        self.wait_until(lambda: "brief" not in str(self.content(self.source, "-b", "")), "the brief keys expire")
        for flags in ("--prefix secret-1", "--collection chat", "--dry-run", "", "--missing", "--replace",
                      "--exact --dry-run", "--exact --prefix b", "--exact", "--exact --min-ttl never"):
            results = []
            for node, backup in (self.target, "backup.tar"), (twin, "backup"):
                self.cli(node, "mput", "secret-2", "with " + flags, "extra", "x", "brief", "later")
                self.cli(node, "atomic", "put", "brief", "later")
                counts = self.cli(node, "-f", "json", "restore", backup, "--yes", *flags.split())
                results.append((counts, self.content(node, "-b", "", "-b", "secret-seats")))
            self.assertEqual(*results, flags)
        (film, pieces), = self.content(self.target, "-b", "films")
        (saved, saved_pieces), = self.content(self.source, "-b", "films")
        self.assertEqual((film, sorted(pieces)), (saved, sorted(saved_pieces)))

    def test_a_truncated_or_damaged_stream_fails_and_deletes_nothing(self):
        self.fill_small()
        self.cli(self.source, "put", "brief", "x")
        self.cli(self.source, "atomic", "put", "brief", "x")
        self.cli(self.target, "restore", "-", data=self.cli(self.source, "backup", "-"))
        self.cli(self.target, "put", "extra", "x")
        self.cli(self.source, "put", "brief", "y", "--ttl", "1s", "--replace")
        self.cli(self.source, "atomic", "put", "brief", "y", "--ttl", "1s")
        self.cli(self.source, "delete", "secret-0")
        archive = self.cli(self.source, "backup", "-", *ENCRYPT)
        self.wait_until(lambda: "brief" not in str(self.content(self.source)), "the brief keys expire")
        before = self.content(self.target)

        cuts = {1, len(archive) - 1024, len(archive) - 512, len(archive) - 1}
        cuts |= {at for one in members(archive) for at in (one.offset or 9, one.offset_data + one.size // 2)}
        broken = [(archive[:cut], "truncated") for cut in sorted(cuts)] + [(archive + archive, "after the end")]
        middle = next(one for one in members(archive) if one.name == "partition-00002")
        for at in middle.offset + 3, middle.offset_data + 26, middle.offset_data + middle.size // 2:
            broken.append((archive[:at] + bytes([archive[at] ^ 1]) + archive[at + 1:], "damaged"))
        for data, cause in broken:
            for words in ("backup", "verify", "-"), ("restore", "-"), ("restore", "-", "--exact", "--yes"):
                self.cli(self.target, *words, *DECRYPT, data=data, code=ERROR)
                self.assertIn(cause, self.said, len(data))
        self.assertEqual(self.content(self.target), before)

        self.cli(self.target, "restore", "-", *DECRYPT, data=gzip.compress(archive))
        self.assertNotIn("brief", str(self.content(self.target)))
        self.cli(self.target, "restore", "-", "--exact", "--yes", *DECRYPT, data=archive + bytes(10240))
        self.assertEqual(self.content(self.target), self.content(self.source))

    def test_a_large_value_is_restored_whole_or_not_at_all(self):
        self.put_large(self.source, "film")
        archive = self.cli(self.source, "backup", "-")
        self.cli(self.target, "put", "film", "older")
        self.cli(self.target, "restore", "-", "--replace", "--yes", data=archive[:-MIB // 2], code=ERROR)
        self.assertEqual(self.cli(self.target, "get", "film").strip(), b"older")
        self.cli(self.target, "restore", "-", "--replace", "--yes", data=archive)
        self.assertEqual(self.content(self.target), self.content(self.source))

    def test_a_value_that_is_replaced_while_it_is_streamed_is_restored_in_its_new_state(self):
        self.put_large(self.source, "film", value=os.urandom(MIB) * 24)
        with subprocess.Popen(self.command(self.source, "backup", "-"), stdout=subprocess.PIPE) as writer:
            archive = writer.stdout.read(MIB)  # the writer now waits within the value
            self.put_large(self.source, "film")
            self.cli(self.source, "reclaim")  # deletes the old chunks
            archive += writer.stdout.read()
        self.assertEqual((writer.returncode, archive.count(b"row ahead")), (0, 2))
        self.assertEqual(json.loads(self.cli(self.target, "-f", "json", "restore", "-", data=archive))["restored"], 1)
        self.assertEqual(self.content(self.target), self.content(self.source))

    def test_memory_does_not_grow_with_a_value(self):
        self.put_large(self.source, "film", value=os.urandom(MIB) * 200)
        writer = subprocess.Popen(self.command(self.source, "backup", "-"), stdout=subprocess.PIPE)
        # Any write to a file would end the restore.
        with subprocess.Popen(["prlimit", "--fsize=0", *self.command(self.target, "restore", "-")], stdin=writer.stdout,
                              stderr=subprocess.PIPE) as reader, writer:
            peaks = {}

            def ended():
                for process in writer, reader:
                    if process.poll() is None:
                        with open(f"/proc/{process.pid}/status") as status:
                            peaks.update({process: int(line.split()[1]) for line in status if "VmHWM" in line})
                return reader.poll() is not None

            self.wait_until(ended, "the restore ends")
        self.assertEqual((writer.returncode, reader.returncode), (0, 0))
        self.assertLess(max(peaks.values()) * 1024, 100 * MIB)

    def test_items_of_the_wrong_kind_stop_a_restore(self):
        self.fill_small()
        self.cli(self.target, "restore", "-", "--keep-defaults", data=self.cli(self.source, "backup", "-"), code=USAGE)
        self.assertIn("--items atomic", self.said)

    def test_mistakes_get_a_message(self):
        archive = self.cli(self.source, "backup", "-", *ENCRYPT)
        self.cli(self.source, "backup", "directory")
        repacked = subprocess.run(["tar", "-cC", self.root / "directory", "."], capture_output=True, check=True).stdout
        for words, data, code, cause in (
                (("restore", "-"), b"", USAGE, "is empty"), (("backup", "verify", "-"), b"", USAGE, "is empty"),
                (("restore", "-"), b"a letter", USAGE, "not an archive"), (("restore", "-"), repacked, ERROR, "tar -x"),
                (("restore", "-"), archive, USAGE, "--decrypt-with"),
                (("restore", "-", "--exact", *DECRYPT), archive, USAGE, "--yes"),
                (("backup", "-", "--incremental", "directory"), b"", USAGE, "need a directory")):
            self.assertFalse(self.cli(self.source, *words, data=data, code=code))
            self.assertIn(cause, self.said)
        unread, closed_pipe = os.pipe()
        os.close(unread)
        master, terminal = pty.openpty()
        for output, code, cause in ((closed_pipe, ERROR, "Broken pipe"), (terminal, USAGE, "binary"),
                                    (os.open("/dev/full", os.O_WRONLY), ERROR, "No space")):
            self.cli(self.source, "backup", "-", stdout=output, code=code)
            self.assertIn(cause, self.said)
            os.close(output)
        os.close(master)


if __name__ == "__main__":
    harness.main()

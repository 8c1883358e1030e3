"""Commands that are aimed at a plain key where an atomic one exists, and the reverse."""

import json
import pathlib
import subprocess
import sys

import harness
from lab.programs import program

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent.parent / "src/python"))
import starling  # noqa: E402

OK, NOT_FOUND = 0, 3


class OtherKind(harness.SharedCluster):
    def setUp(self):
        super().setUp()
        self.first = self.members[0]
        self.address = self.first.settings["listen.client"]
        with self.first.connect() as client:
            client.call("atomic.put", "a", "1", {"bucket": self.bucket})
            client.call("kv.put", "p", "1", {"bucket": self.bucket})

    def kvcli(self, command):
        return subprocess.run([program("kvcli"), "-n", self.address, "-b", self.bucket, *command.split()],
                              capture_output=True, text=True, timeout=harness.PATIENCE)

    def check_kvcli(self, note, *cases):
        """The lookup gives up after a second, so a busy machine may need several attempts."""
        for command, code, output in cases:
            with self.subTest(command):
                self.wait_until(lambda: note in self.kvcli(command).stderr)
                done = self.kvcli(command)
                self.assertEqual(done.returncode, code)
                self.assertRegex(done.stdout, f"^{output}$")

    def test_kvcli_names_the_other_kind_on_standard_error(self):
        for command in ("get none", "delete none", "put p 1", "list --prefix p", "atomic list --prefix a"):
            self.assertNotRegex(self.kvcli(command).stderr, "atomic key|plain key")
        self.check_kvcli("atomic key", ("get a", NOT_FOUND, ""), ("exists a", NOT_FOUND, "false"), ("delete a", OK, ""),
                         ("siblings a", NOT_FOUND, ""), ("touch a --ttl 1h", NOT_FOUND, ""), ("list", OK, "p"),
                         ("mget p a", NOT_FOUND, "p\t1"), ("count", OK, "1"), ("put a 2", OK, ""), ("mput a 3", OK, ""),
                         ("delete --prefix a --yes", OK, "Deleted .*"))
        self.check_kvcli("plain key", ("atomic get p", NOT_FOUND, ""), ("atomic delete p", NOT_FOUND, ""),
                         ("atomic list", OK, "a"), ("atomic add p 0", OK, "0"), ("atomic put p 2", OK, r"\d+"))

    def test_kvcli_names_the_other_kind_in_json(self) -> None:
        def other_kind(command: str, key: str) -> object:
            return json.loads(self.kvcli(f"-f json {command} {key}").stdout).get("other_kind")

        for kind, key, commands in (("atomic", "a", ("get", "mget", "siblings", "delete", "touch --ttl 1h")),
                                    ("plain", "p", ("atomic get", "atomic delete"))):
            for command in commands:
                self.wait_until(lambda: other_kind(command, key) == kind)
                self.assertIsNone(other_kind(command, "none"))

    def test_the_protocol_and_the_library_name_the_other_kind(self):
        options = {"bucket": self.bucket}
        with self.first.connect() as client:
            for kind, *call in ((b"atomic", "kv.delete", "a", options), (b"atomic", "kv.touch", "a", 1000, options),
                                (b"atomic", "kv.get", "a", {**options, "other_kind": True}),
                                (b"plain", "atomic.delete", "p", options)):
                self.wait_until(lambda: client.call(*call).get(b"other_kind") == kind)
            self.assertNotIn(b"other_kind", client.call("kv.delete", "none", options))
        with starling.Client(self.address, timeout=harness.PATIENCE) as connection:
            client = connection.bucket(self.bucket)
            self.wait_until(lambda: client.delete("a").other_kind and client.atomic_delete("p").other_kind)
            self.wait_until(lambda: client.mdelete(["a"])["a"].other_kind)
            self.assertFalse(client.delete("none").other_kind)
            self.assertEqual((client["p"], client.atomic_get("a").value), (b"1", b"1"))


if __name__ == "__main__":
    harness.main()

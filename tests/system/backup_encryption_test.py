"""Backups and exports that are encrypted to a public key."""

import base64
import ctypes.util
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
from typing import Any

import harness
import secured

ERROR, USAGE = 1, 2
ENCRYPT, DECRYPT = ("--encrypt-to", "a.key.pub"), ("--decrypt-with", "a.key")
OTHER = ("--encrypt-to", "b.key.pub")


def blocks_of(content: bytes) -> list[bytes]:
    """Returns a file's first line, and its blocks with their headers."""
    parts = [content[:(at := content.index(b"\n") + 1)]]
    while at < len(content):
        parts.append(content[at:at + 16 + int.from_bytes(content[at:at + 8], "little")])
        at += len(parts[-1])
    return parts


class Encryption(secured.SecuredTest):
    def setUp(self) -> None:
        super().setUp()
        for name in ("a.key", "b.key"):
            self.run_kvcli("backup", "keygen", name)
        self.source = self.start("source")
        self.cli("-b", "secret-bucket", "mput", *(f"secret-{i}" for i in range(80)))
        self.cli("atomic", "put", "secret-name", "secret-value")
        self.cli("bucket", "set", "secret-defaults", "--ttl", "1h")
        self.login = self.add_user(self.source, "secret-user", "--role", "backup")

    def start(self, name: str) -> Any:
        return self.node(name, cluster__partitions=4).start("ready:")

    def cli(self, *words: object, node: Any = None, **options: Any) -> str:
        return str(self.kvcli(node or self.source, *words, **options).stderr)

    def command(self, node: Any, *words: str) -> list[str]:
        return [secured.KVCLI, "-n", node.address, "-t", "30s", "--cluster-key", str(self.key), *words]

    def keys_in(self, export: str) -> list[str]:
        return [str({**line, "atomic_version": "atomic_version" in line})
                for line in map(json.loads, export.splitlines()) if "key" in line]

    def content(self, node: Any) -> list[str]:
        return self.keys_in(self.kvcli(node, "export").stdout)

    def assert_hidden(self, name: str) -> None:
        for path in (self.root / name, *(self.root / name).glob("*")):
            self.assertEqual(path.stat().st_mode & 0o77, 0, path)
            self.assertFalse(path.is_file() and b"secret" in path.read_bytes(), path)

    def test_a_chain_restores_everything_for_either_recipient(self) -> None:
        film = b"secret" + os.urandom(9_000_000)
        (self.root / "film").write_bytes(film)
        self.cli("put", "secret-film", "--file", "film")
        self.assertIn("42 keys (1 atomic)", self.cli("backup", "full", *ENCRYPT, *OTHER, login=self.login))
        self.cli("-b", "secret-bucket", "delete", "secret-0")
        self.cli("atomic", "put", "secret-name", "secret-later")
        self.assertIn("1 key (1 atomic)", self.cli("backup", "next", "--incremental", "full", *OTHER, *ENCRYPT))
        for name in ("full", "next"):
            self.assert_hidden(name)
            self.assertIn("content was NOT checked", self.cli("backup", "verify", name))
        self.assertRegex(self.cli("backup", "verify", "next", *DECRYPT), "41 keys .* 1 user .*whole and sound")
        standby = self.start("standby")
        self.cli("put", "extra", "value", node=standby)
        self.assertIn("--decrypt-with", self.cli("restore", "next", "--exact", "--yes", node=standby, code=USAGE))
        self.assertIn("41 keys would be created, 0 changed, 1 removed",
                      self.cli("restore", "next", "--exact", "--dry-run", *DECRYPT, node=standby))
        told = self.cli("restore", "next", "--exact", "--yes", node=standby, env={"STARLING_DECRYPT_WITH": "b.key"})
        self.assertRegex(told, '"secret-defaults" restored\n1 user restored')
        self.assertEqual(self.content(standby), self.content(self.source))
        imported = self.start("imported")
        with subprocess.Popen(self.command(standby, "export", *ENCRYPT), cwd=self.root, stdout=subprocess.PIPE) as pipe:
            self.assertIn("41 keys written", self.cli("import", *DECRYPT, node=imported, stdin=pipe.stdout, input=None))
        self.cli("get", "secret-film", "-o", "copy", node=imported)
        self.assertTrue((self.root / "copy").read_bytes() == film)

    def test_a_killed_backup_resumes_only_with_its_keys(self) -> None:
        first = self.root / "saved/partition-00000"
        with subprocess.Popen(self.command(self.source, "backup", "saved", "--rate", "800", *ENCRYPT),
                              cwd=self.root) as process:
            self.wait_until(first.exists)
            process.kill()
        self.assert_hidden("saved")
        before = first.read_bytes()
        for flags in ((), OTHER, (*ENCRYPT, *OTHER)):
            self.assertIn("pass the same keys", self.cli("backup", "saved", *flags, code=USAGE))
        shutil.copy(first, self.root / "saved/partition-00003")
        self.assertRegex(self.cli("backup", "saved", *ENCRYPT), "resuming.*\n41 keys")
        self.assertEqual(first.read_bytes(), before)
        self.assertIn("41 keys", self.cli("backup", "verify", "saved", *DECRYPT))

    def test_only_undamaged_files_with_the_same_writes_and_keys_are_shared(self) -> None:
        def shared(name: str, older: str, key: str = "a.key") -> int:
            self.cli("backup", name, "--share", older, "--encrypt-to", key + ".pub")
            self.cli("backup", "verify", name, "--decrypt-with", key)
            self.assert_hidden(name)
            return sum(path.stat().st_nlink > 1 for path in (self.root / name).iterdir())

        self.cli("backup", "plain")
        self.assertEqual(shared("mon", "plain"), 0)
        self.cli("-b", "secret-bucket", "put", "secret-0", "secret-X")
        self.assertEqual(shared("tue", "mon"), 3)
        damaged = bytearray((path := self.root / "tue/partition-00001").read_bytes())
        damaged[300] ^= 1
        path.write_bytes(damaged)
        self.assertEqual(shared("wed", "tue"), 3)
        self.assertEqual(shared("thu", "wed", "b.key"), 0)
        for words in (("--share", "wed"), ("--incremental", "wed"), ("--incremental", "wed", *OTHER),
                      ("--incremental", "plain", *ENCRYPT)):
            self.assertIn("but this run is", self.cli("backup", "refused", *words, code=USAGE))
        self.assertFalse((self.root / "refused").exists())
        metadata = json.loads((self.root / "plain/backup.json").read_text())
        (self.root / "plain/backup.json").write_text(json.dumps({**metadata, "ended": ""}))
        self.assertIn("plain is not encrypted", self.cli("backup", "plain", *ENCRYPT, code=USAGE))

    def test_each_kind_of_damage_is_named(self) -> None:
        for name, flags in (("saved", ENCRYPT), ("later", ENCRYPT), ("plain", ())):
            self.cli("backup", name, *flags)
        self.assertIn("given private key is", self.cli("restore", "saved", "--decrypt-with", "b.key", code=USAGE))
        self.assertIn("NOT encrypted", self.cli("backup", "verify", "plain", *DECRYPT))
        for name in ("partition-00001", "atomic-keys", "users", "buckets"):
            sound = (path := self.root / "saved" / name).read_bytes()
            line, start, data, *rest = blocks_of(sound)
            for content, cause in ((sound[:-20], "is truncated"), (b"".join([line, data, start, *rest]), "of order"),
                                   ((self.root / "saved/partition-00002").read_bytes(), "swapped"),
                                   ((self.root / "later" / name).read_bytes(), "belongs to another"),
                                   ((self.root / "plain/partition-00001").read_bytes(), "not encrypted")):
                path.write_bytes(content)
                for words in (("backup", "verify"), ("restore", "--exact", "--yes", *DECRYPT)):
                    self.assertRegex(self.cli(*words, "saved", code=ERROR), f"{name} .*{cause}")
            path.write_bytes(sound)
        path.unlink()
        self.assertIn("41 keys were there", self.cli("restore", "saved", "--keep-defaults", *DECRYPT))

    def test_an_export_resumes_without_the_private_key(self) -> None:
        with self.source.log_in(self.add_user(self.source, "writer", "--write-all")) as client:
            for batch in range(5):
                client.call("kv.mput", [[f"secret-{batch}-{i}", "v" * 3000] for i in range(500)], {})
            for i in range(90):
                client.call("atomic.put", f"secret-{i}", "v" * 60_000)
        self.cli("export", "saved", *ENCRYPT)
        self.assert_hidden("saved")
        expected = self.content(self.source)
        path = self.root / "saved"
        parts = blocks_of(path.read_bytes())
        notes = [i for i, block in enumerate(parts) if block[16:17] == b"\3"]
        self.assertGreater(len(notes), 2)
        for kept in notes[1:]:
            path.write_bytes(b"".join(parts[:kept + 2])[:-5])
            self.assertIn("is truncated", self.cli("backup", "verify", "saved", code=ERROR))
            for flags in ((), OTHER):
                self.assertIn("is encrypted", self.cli("export", "--resume", "saved", *flags, code=USAGE))
            self.assertIn(f"{len(expected)} keys exported", self.cli("export", "--resume", "saved", *ENCRYPT))
            self.assertTrue(path.read_bytes().startswith(b"".join(parts[:kept + 1])))
            self.assertTrue(self.keys_in(self.run_kvcli("backup", "decrypt", "saved", *DECRYPT).stdout) == expected)
        self.assertIn("already complete", self.cli("export", "--resume", "saved", *ENCRYPT))

    def test_the_notes_of_an_export_have_no_key_name(self) -> None:
        if not (library := ctypes.util.find_library("sodium")):
            self.skipTest("libsodium is not installed")
        with self.source.log_in(self.add_user(self.source, "writer", "--write-all")) as client:
            for i in range(200):
                client.call("kv.put", f"secret-{i}", "v" * 50_000)
        self.cli("export", "saved", *ENCRYPT)
        public = base64.b64decode((self.root / "a.key.pub").read_text().split(":")[1])[:32]
        secret = hashlib.blake2b(b"starling notes" + public, digest_size=32).digest()[:16]
        key = hashlib.blake2b(b"secret box " + secret, digest_size=32).digest()
        note = [block[34:-8] for block in blocks_of((self.root / "saved").read_bytes()) if block[16:17] == b"\3"][1]
        plain = ctypes.create_string_buffer(len(note))
        ctypes.CDLL(library).crypto_secretbox_open_easy(plain, note[24:], ctypes.c_uint64(len(note) - 24), note, key)
        self.assertRegex(json.loads(plain.value)["reached"]["cursor"], "^[0-9a-f]{48}$")

    def test_an_import_names_a_missing_key_or_end(self) -> None:
        self.cli("export", "saved", "-b", "secret-bucket", *ENCRYPT)
        self.assert_hidden("saved")
        self.assertIn("content was NOT checked", self.cli("backup", "verify", "saved"))
        self.assertIn("--decrypt-with", self.cli("import", "saved", code=USAGE))
        self.assertIn("is encrypted to key", self.cli("import", "saved", "--decrypt-with", "b.key", code=ERROR))
        os.truncate(self.root / "saved", (self.root / "saved").stat().st_size - 16)
        self.assertIn("saved is truncated", self.cli("import", "saved", *DECRYPT, code=ERROR))
        self.cli("export", "--resume", "saved", *ENCRYPT)
        self.assertIn("40 keys were there", self.cli("import", "saved", *DECRYPT))
        self.cli("export", "plain")
        self.assertIn("not encrypted", self.cli("export", "--resume", "plain", *ENCRYPT, code=USAGE))

    def test_key_files_work_however_they_were_saved_and_wrong_ones_are_named(self) -> None:
        private, public = ((self.root / name).read_text() for name in ("a.key", "a.key.pub"))
        for encoding in ("utf-8-sig", "utf-16"):
            for name, text in (("private", private), ("public", public)):
                (self.root / name).write_text(f"\n {text.strip()} # é\n", encoding=encoding, newline="\r\n")
            self.cli("backup", encoding, "--encrypt-to", "public")
            self.cli("backup", "verify", encoding, "--decrypt-with", "private")
        (self.root / "empty").touch()
        mistyped = "starling-public-key:" + base64.b64encode(os.urandom(36)).decode()
        for source, cause in (("a.key", "private key"), (private, "private key"), (mistyped, "mistyped"), ("", "empty"),
                              ("empty", "no key"), ("absent", "No such file"), ("cluster.key", "neither")):
            for told in (self.cli("backup", "refused", "--encrypt-to", source, code=USAGE),
                         self.cli("export", "refused", env={"STARLING_ENCRYPT_TO": source}, code=USAGE)):
                self.assertIn(cause, told)
                self.assertNotIn(private.split()[-1], told)
        self.assertFalse((self.root / "refused").exists())
        self.assertIn("cannot decrypt", self.cli("restore", "utf-16", "--decrypt-with", "public", code=USAGE))
        self.assertIn("not overwritten", self.cli("backup", "keygen", "a.key", code=USAGE))
        self.cli("backup", "verify", "utf-16", *ENCRYPT, code=USAGE)

    def test_the_scheduled_script_follows_a_new_key_but_never_drops_encryption(self) -> None:
        script = pathlib.Path(__file__).resolve().parents[2] / "configs/container/bin/starling-backup"

        def nightly(key: str = "") -> str:
            environment = {"PATH": f"{pathlib.Path(secured.KVCLI).parent}:{os.environ['PATH']}",
                           "STARLING_NODE": self.source.address, "STARLING_LOGIN": str(self.login.path),
                           **({"STARLING_ENCRYPT_TO": (self.root / f"{key}.key.pub").read_text()} if key else {})}
            done = subprocess.run(["sh", script, self.root, "1", "5"], env=environment, capture_output=True, text=True)
            return "failed" if done.returncode else "incremental" if "Z+" in done.stdout else "full"

        self.assertEqual(list(map(nightly, ("", "a", "a", "", "b"))), ["full", "full", "incremental", "failed", "full"])


if __name__ == "__main__":
    harness.main()

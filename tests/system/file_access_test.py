"""New backups are private, and rewritten files keep their owner, group, mode and ACL."""

import json
import os
import pathlib
import shutil
import struct
import subprocess
import unittest
from typing import Any

import harness
import secured

SERVICE, GROUP, COLLEAGUE = 61001, 61002, 61003
ACL = struct.pack("<I" + "HHi" * 5, 2, 1, 6, -1, 2, 4, COLLEAGUE, 4, 0, -1, 16, 4, -1, 32, 0, -1)  # u:COLLEAGUE:r
needs_root = unittest.skipUnless(os.geteuid() == 0, "only root can give files away")


def access(path: pathlib.Path) -> tuple[int, int, int, list[bytes]]:
    status = path.stat()
    return status.st_uid, status.st_gid, status.st_mode, [os.getxattr(path, name) for name in os.listxattr(path)]


class FileAccess(secured.SecuredTest):
    def setUp(self) -> None:
        super().setUp()
        self.alone = self.node("alone", cluster__partitions=4).start("ready:")
        self.file = self.add_user(self.alone, "shop", "--read-all").path
        (self.root / "link").symlink_to(self.file)
        self.other_key = self.new_key("other.key")

    def rewrite(self, code: int = 0, **options: Any) -> None:
        """Runs each command that rewrites a file, and checks that at most its content changes."""
        for key, words in ((self.key, ("user", "rotate", "shop", "-o")),
                           (self.other_key, ("security", "update-login")), (self.key, ("get", "k", "-o"))):
            before, text, names = access(self.file), self.file.read_text(), set(self.root.iterdir())
            if "get" not in words:
                self.kvcli(self.alone, "put", "k", text)
            told = self.kvcli(self.alone, *words, "link", key=key, code=code, **options).stderr
            self.assertEqual((access(self.file), set(self.root.iterdir())), (before, names), words)
            self.assertEqual((self.file.read_text() == text, "cannot be kept" in told), (code != 0, code != 0), told)
        self.kvcli(self.alone, "get", "k", login=secured.Login(self.file))

    def test_any_mode_stays(self) -> None:
        for mode in (0o400, 0o660, 0o644):
            self.file.chmod(mode)
            self.rewrite()

    def test_an_acl_is_neither_gained_nor_lost(self) -> None:
        try:
            os.setxattr(self.root, "system.posix_acl_default", ACL)
        except OSError:
            self.skipTest("the file system has no ACLs")
        self.rewrite()
        os.removexattr(self.root, "system.posix_acl_default")
        os.setxattr(self.file, "system.posix_acl_access", ACL)
        self.rewrite()

    @needs_root
    def test_root_keeps_the_owner_and_a_colleague_is_refused_before_the_token_changes(self) -> None:
        for path, mode in ((self.file, 0o660), (self.root, 0o770), (self.key, 0o640), (self.other_key, 0o640)):
            os.chown(path, SERVICE, GROUP)
            path.chmod(mode)
        self.rewrite()
        self.rewrite(code=1, user=COLLEAGUE, group=GROUP, executable=shutil.copy(secured.KVCLI, self.root))

    def test_backups_and_exports_are_private_whatever_the_umask(self) -> None:
        for command in ("backup", "export"):
            self.kvcli(self.alone, command, f"my-{command}", umask=0)
        for path in (*self.root.glob("my-*"), *self.root.glob("my-backup/*")):
            self.assertEqual(path.stat().st_mode & 0o777, 0o700 if path.is_dir() else 0o600, path)

    @needs_root
    def test_root_resumes_the_backup_and_export_of_a_service(self) -> None:
        saved, lines = self.root / "saved", self.root / "lines"
        self.kvcli(self.alone, "backup", saved)
        self.kvcli(self.alone, "export", lines)
        (saved / "backup.json").write_text(json.dumps({**json.loads((saved / "backup.json").read_text()), "ended": ""}))
        os.truncate(lines, lines.stat().st_size - 3)
        for path in (paths := [lines, saved, *saved.iterdir()]):
            os.chown(path, SERVICE, GROUP)
            path.chmod(0o750 if path.is_dir() else 0o640)
        before = list(map(access, paths))
        (saved / "partition-00002").unlink()
        self.kvcli(self.alone, "backup", saved)
        self.kvcli(self.alone, "export", "--resume", lines)
        self.assertEqual(list(map(access, paths)), before)

    @needs_root
    def test_only_its_owner_converts_the_data_of_a_node(self) -> None:
        self.alone.stop()
        for path in (paths := set((self.alone.directory / "data").rglob("*"))):
            os.chown(path, SERVICE, GROUP)
        done = subprocess.run([*self.alone.command(), "--convert-storage", "sqlite"], capture_output=True, text=True)
        self.assertIn("as that user", done.stderr)
        self.assertEqual(set((self.alone.directory / "data").rglob("*")), paths)


if __name__ == "__main__":
    harness.main()

"""Today's programs open the release's directories, backups, exports, key and login files, with all its features."""

import json
import tarfile

import two_releases
import secured  # on the path that two_releases sets
from make_features import ARCHIVE, ENGINES, FILM

VALUES = {"carts/ann": ["eggs", "milk"], "sessions/ann": ["eggs"], "/overwritten": ["eggs"], "/touched": ["stays"],
          "/film": [], "/lease": ["ann"], "/hits": ["17"]}
DENIED = 7


def keys_in(export):
    """Returns the lines of the keys by bucket and name, with siblings in order."""
    lines = [line for line in map(json.loads, export.splitlines()) if "key" in line]
    return {line.get("bucket", "") + "/" + line["key"]: {**line, "values": sorted(line["values"])} for line in lines}


class Features(secured.SecuredTest):
    def setUp(self):
        super().setUp()
        with tarfile.open(ARCHIVE) as archive:
            archive.extractall(self.root)

    def start(self, name, engine):
        """Starts a node with the key of that engine's files."""
        self.files = self.root / engine
        self.key = self.files / "cluster.key"
        return self.node(name, storage__engine=engine, cluster__partitions=8).start("ready:")

    def check_keys(self, node):
        """Values, deadlines and the versions of atomic keys are those that the release has exported."""
        saved = keys_in((self.files / "export.jsonl").read_text())
        del saved["/expired"]
        found = keys_in(self.kvcli(node, "export").stdout)
        self.assertEqual({name: line["values"] for name, line in found.items()}, VALUES)
        self.assertEqual({name for name, line in found.items() if "expires_ms" in line},
                         {"sessions/ann", "/touched", "/film", "/lease"})
        for name in "/lease", "/hits":
            self.assertGreaterEqual(found[name].pop("atomic_version"), saved[name].pop("atomic_version"))
        self.assertEqual(found, saved)
        self.kvcli(node, "get", "film", "-o", "film")
        self.assertTrue((self.root / "film").read_bytes() == FILM)
        self.assertEqual(self.kvcli(node, "atomic", "add", "hits", "1").stdout, "18\n")

    def check_users_and_defaults(self, node):
        shop, saver = (secured.Login(self.files / f"{name}.login") for name in ("shop", "saver"))
        self.kvcli(node, "-b", "carts", "put", "bob", "rice", login=shop)
        self.kvcli(node, "get", "touched", login=shop, code=DENIED)
        self.kvcli(node, "backup", f"backup of {node.name}", login=saver)
        self.kvcli(node, "-b", "sessions", "put", "ann", "rice")
        session = keys_in(self.kvcli(node, "export", "-b", "sessions").stdout)["sessions/ann"]
        self.assertEqual((session["values"], "expires_ms" in session), (["rice"], True))
        self.assertIn("latest", self.kvcli(node, "bucket", "list").stdout)

    def test_directories(self):
        for engine in ENGINES:
            with self.subTest(engine):
                node = self.start(engine, engine)
                self.check_keys(node)
                self.check_users_and_defaults(node)

    def test_directories_after_finishing_the_upgrade(self):
        for engine in ENGINES:
            with self.subTest(engine):
                node = self.start(engine, engine)
                self.assertEqual(self.status(node)["upgrade_pending"], two_releases.programs.NEEDS_FINISH)
                self.kvcli(node, "cluster", "upgrade", "finish", "--yes")
                self.assertFalse(self.status(node)["upgrade_pending"])
                self.check_keys(node)
                self.check_users_and_defaults(node)

    def test_backups(self):
        for engine in ENGINES:
            with self.subTest(engine):
                node = self.start(f"restored-{engine}", engine)
                self.run_kvcli("backup", "verify", self.files / "backup")
                self.kvcli(node, "restore", self.files / "backup")
                self.check_keys(node)
                self.check_users_and_defaults(node)

    def test_an_export(self):
        node = self.start("imported", "log")
        self.kvcli(node, "import", self.files / "export.jsonl")
        self.check_keys(node)


if __name__ == "__main__":
    two_releases.harness.main()

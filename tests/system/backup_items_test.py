"""Backups and exports keep the items of sorted collections."""

import json
from typing import Any

import harness
import secured
from backup_data_model_test import HOUR, call

ENCRYPT, DECRYPT = ("--encrypt-to", "key.pub"), ("--decrypt-with", "key")


class Items(secured.SecuredTest):
    def setUp(self) -> None:
        super().setUp()
        self.old, self.new = self.start("old", 4), self.start("new", 16)
        call(self.old, "item.put", "chat", "1", "<p>", content_type="text/html", ttl_ms=HOUR)
        call(self.old, "item.put", "chat", "1", "sibling")
        call(self.old, "item.put", "chat", "2", "hello")
        call(self.old, "item.put", b"\0\xff", b"\0", "binary", bucket="b")
        call(self.old, "kv.put", "chat", "plain", bucket="plain")

    def start(self, name: str, partitions: int) -> secured.Node:
        return self.node(name, secured=False, cluster__partitions=partitions).start("ready:")

    def cli(self, node: secured.Node, *words: object, code: int = 0) -> Any:
        return self.run_kvcli("-n", node.address, "--timeout", "30s", *words, code=code)

    def counts(self, node: secured.Node, *words: str) -> dict[str, int]:
        counted = json.loads(self.cli(node, "-f", "json", *words).stdout)
        return {name: count for name, count in counted.items() if count and name != "restored"}

    def content(self, node: secured.Node, *selection: str) -> set[str]:
        """Returns a text for each value, with its names, content type and deadline."""
        lines = map(json.loads, self.cli(node, "export", *selection).stdout.splitlines())
        return {str([field[i] if isinstance(field, list) else field for field in line.values()])
                for line in lines for i in range(len(line.get("values", [])))}

    def fill(self, count: int, value: str = "v") -> None:
        for first in range(0, count, 500):
            call(self.old, "item.mput", "big", [[f"{first + i:05}", value] for i in range(500)])

    def test_restore_modes_and_selections(self) -> None:
        saved = self.content(self.old)
        self.assertIn("1 key, 3 items", self.cli(self.old, "backup", "saved").stderr)
        self.assertEqual(json.loads((self.root / "saved/backup.json").read_text())["starling_backup"], 4)
        restore = self.new, "restore", "saved", "--yes"
        self.assertIn("1 key and 3 items would be created", self.cli(*restore, "--dry-run").stderr)
        self.assertIn("\n0 keys restored\n2 items were there already",
                      self.cli(self.old, "restore", "saved", "--collection", "chat").stderr)
        self.assertEqual(self.counts(*restore, "--collection", "chat", "--prefix", "2"), {"created": 1})
        self.assertEqual(self.counts(*restore, "--prefix", "ch"), {"created": 2, "unchanged": 1})
        self.assertEqual(self.counts(*restore, "--bucket", "b"), {"created": 1})
        self.assertEqual(self.content(self.new), saved)

        call(self.new, "item.delete", "chat", "1")
        call(self.new, "item.put", "chat", "2", "changed", replace=True)
        for collection in ("chat", "chat2"):
            call(self.new, "item.put", collection, "3", "added")
        call(self.new, "kv.put", "chat", "added")
        self.assertEqual(self.counts(*restore), {"unchanged": 2, "kept": 1, "still_deleted": 1})
        self.assertEqual(self.counts(*restore, "--missing"), {"unchanged": 2, "kept": 1, "created": 1})
        self.assertEqual(self.counts(*restore, "--replace"), {"unchanged": 3, "changed": 1})
        self.cli(*restore, "--exact", "--collection", "", code=2)
        self.assertEqual(self.counts(*restore, "--exact", "--collection", "chat"), {"unchanged": 2, "removed": 1})
        self.assertEqual(self.counts(*restore, "--exact"), {"unchanged": 4, "removed": 2})
        self.assertEqual(self.content(self.new), saved)

    def test_chains_whose_indexes_have_several_parts(self) -> None:
        self.run_kvcli("backup", "keygen", "key")
        self.fill(10_000)
        kinds = {"open": (), "secret": ENCRYPT}
        for name, key in kinds.items():
            self.assertIn("10003 items", self.cli(self.old, "backup", name, *key).stderr)
        part = call(self.old, "item.delete_range", "big", start="00600")
        while part[b"cursor"]:
            part = call(self.old, "item.delete_range", "big", start="00600", cursor=part[b"cursor"])
        self.fill(500, "sibling")
        for name, key in kinds.items():
            self.assertIn(" 500 items", self.cli(self.old, "backup", name + "1", "--incremental", name, *key).stderr)
            self.assertNotIn("item", self.cli(self.old, "backup", name + "2", "--incremental", name + "1", *key).stderr)
            self.assertIn(" 603 items", self.run_kvcli("backup", "verify", name + "2", *DECRYPT).stderr)
        self.cli(self.new, "restore", "secret2", *DECRYPT, "--missing")
        self.assertEqual(self.content(self.new), self.content(self.old))

        file = max((self.root / "open").iterdir(), key=lambda path: path.stat().st_size)
        content = bytearray(file.read_bytes())
        content[content.index(b"row index part") + 100] ^= 1
        file.write_bytes(content)
        self.assertIn(file.name, self.cli(self.old, "backup", "open3", "--incremental", "open2", code=1).stderr)

    def test_import(self) -> None:
        saved = self.content(self.old)
        self.assertRegex(" ".join(saved), r"'chat', '1', '<p>', 'text/html', \d{13}")
        self.assertIn("1 key and 3 items exported", self.cli(self.old, "export", "saved").stderr)
        self.assertIn("1 key and 2 items of other buckets", self.cli(self.old, "import", "saved", "-b", "b").stderr)
        self.assertEqual(self.counts(self.new, "import", "saved", "-b", "b"), {"written": 1})
        self.assertEqual(self.content(self.new), self.content(self.old, "-b", "unused", "-b", "b"))
        call(self.new, "item.put", "chat", "2", "changed")
        self.assertEqual(self.counts(self.new, "import", "saved"), {"written": 2, "unchanged": 1, "skipped": 1})
        self.assertRegex(self.cli(self.new, "import", "saved").stderr,
                         "1 key and 2 items were there already with the same values\n1 item was there already")
        self.assertRegex(self.cli(self.new, "import", "saved", "--existing", "replace").stderr, r"\d items? written")
        self.assertEqual(self.content(self.new), saved)

    def test_an_export_resumes_within_a_collection(self) -> None:
        self.run_kvcli("backup", "keygen", "key")
        self.fill(2000, "x" * 5000)
        for file, key in (self.root / "open", ()), (self.root / "secret", ENCRYPT):
            self.cli(self.old, "export", file, *key)
            file.write_bytes(file.read_bytes()[:-100_000])
            self.assertIn("1 key and 2003 items exported", self.cli(self.old, "export", file, "--resume", *key).stderr)
            self.assertIn("complete: 2004 keys and items", self.cli(self.old, "export", file, "--resume", *key).stderr)
            text = self.run_kvcli("backup", "decrypt", file, *DECRYPT).stdout if key else file.read_text()
            lines = [line for line in text.splitlines() if '"key":' in line]
            self.assertEqual((len(lines), len(set(lines))), (2004, 2004))

    def test_an_export_that_resumes_after_its_items_does_not_call_them_keys(self) -> None:
        header_and_items = self.cli(self.old, "export").stdout.splitlines(keepends=True)[:4]
        (self.root / "cut").write_text("".join(header_and_items) + '{"reached":{"keys":3,"bucket":1,"cursor":""}}\n')
        self.assertIn("4 keys and items exported", self.cli(self.old, "export", "cut", "--resume").stderr)

    def test_a_cluster_that_cannot_hold_collections_takes_nothing_but_other_buckets(self) -> None:
        odd = self.start("odd", 6)
        for save, load in ("backup", "restore"), ("export", "import"):
            self.cli(self.old, save, "saved-" + save)
            self.assertRegex(self.cli(odd, load, "saved-" + save, code=2).stderr, "cannot hold.*power of two")
        self.assertEqual(self.content(odd), set())
        self.assertEqual(self.counts(odd, "restore", "saved-backup", "-b", "plain", "--exact", "--yes"), {"created": 1})
        self.assertEqual(self.counts(odd, "import", "saved-export", "-b", "plain"), {"unchanged": 1})


if __name__ == "__main__":
    harness.main()

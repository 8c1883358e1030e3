"""Today's programs open the release's linked sites, feed positions, and backups with atomic items."""

import json
import tarfile

import data_nodes
import two_releases
from make_sites import ARCHIVE, west_and_east
from two_releases import TODAY

NOT_FOUND, SIBLINGS = 3, 4


class Sites(two_releases.TwoReleases):
    def setUp(self):
        super().setUp()
        with tarfile.open(ARCHIVE) as archive:
            archive.extractall(self.root)

    def start_sites(self):
        self.enterContext(data_nodes.addresses())
        sites = west_and_east(self.root, TODAY)
        for site in sites:
            self.addCleanup(site.close)
            site.start("ready:")
        self.wait_until(lambda: sites[0].kvcli("link", "wait", "--for", "60s"), tolerate=AssertionError)
        return sites

    def test_the_links_go_on_and_the_homes_stay(self):
        west, east = self.start_sites()
        for site in west, east:
            self.assertEqual(site.kvcli("get", "kept"), "from west\n")
            siblings = json.loads(site.kvcli("-f", "json", "siblings", "pending", code=SIBLINGS).splitlines()[0])
            self.assertCountEqual(siblings["values"], ["from east", "from west"])
            site.kvcli("get", "deleted", code=NOT_FOUND)
            self.assertEqual(site.kvcli("-b", "jobs", "item", "get", "queue", "first"), "job\n")
        self.assertIn("equal", east.kvcli("link", "verify"))
        for bucket, home, other, count in ("", west, east, 18), ("moved", west, east, 7), ("eastern", east, west, 4):
            self.assertIn("NOT_HOME", other.kvcli("-b", bucket, "atomic", "add", "hits", code=1))
            self.assertEqual(home.kvcli("-b", bucket, "atomic", "add", "hits"), f"{count}\n")

    def test_a_consumer_resumes_at_the_saved_position(self):
        west, _ = self.start_sites()
        lines = west.kvcli("-b", "", "-f", "json", "feed", "read", "--consumer", "search", "--position-file",
                           "position", "--once").splitlines()
        changes = {change["key"]: sorted(change["values"]) for change in map(json.loads, lines)}
        self.assertEqual((changes["pending"], changes["deleted"]), (["from east", "from west"], []))

    def test_a_backup_and_an_export_bring_atomic_items_and_versions_from_after_the_failover(self):
        self.assertEqual(json.loads((self.root / "backup/backup.json").read_text())["starling_backup"], 7)
        saved = [json.loads(line) for line in (self.root / "export.jsonl").read_text().splitlines()]
        [version] = [line["atomic_version"] for line in saved if line.get("bucket") == "moved" and "key" in line]
        for command, file in ("restore", "backup"), ("import", "export.jsonl"):
            with self.subTest(command):
                node = self.lone_node(command, cluster__partitions=8)
                self.kvcli(TODAY, node, "bucket", "set", "jobs", "--items", "atomic")
                self.kvcli(TODAY, node, command, self.root / file)
                self.assertEqual(self.kvcli(TODAY, node, "-b", "jobs", "item", "get", "queue", "first"), "job\n")
                self.assertEqual(self.kvcli(TODAY, node, "-b", "moved", "atomic", "get", "hits"), "6\n")
                self.assertGreater(node.call("atomic.put", "new", "v", {})[b"version"], version)


if __name__ == "__main__":
    two_releases.harness.main()

"""Backups of linked sites: of a standby with its copies of the atomic keys, and after a failover."""

import harness
import sites_harness
from lab.cluster import Cluster


class LinkBackup(sites_harness.SitesTest):
    def test_a_restore_names_the_atomic_data_that_it_leaves_out(self):
        west, east = self.sites(size=1, secured=False)
        west.kvcli("bucket", "set", "jobs", "--items", "atomic")
        west.kvcli("item", "put", "queue", "first", "job", "--bucket", "jobs")
        west.kvcli("atomic", "put", "owner", "saved")
        west.put("key", "saved")
        east.link_from(west)
        east.wait()
        backup = self.root / "backup"
        east.kvcli("backup", backup)

        west.kvcli("atomic", "put", "owner", "changed")
        west.put("key", "changed")
        east.wait()
        self.assertIn("at their home", east.kvcli("restore", backup, "--replace", "--yes", code=1).stderr)
        self.assertEqual(east.values("key"), ["saved"])

        new = self.site("new", size=1, secured=False)
        self.assertRegex(new.kvcli("restore", backup, code=1).stderr, "jobs.*--items atomic")
        new.kvcli("bucket", "set", "jobs", "--items", "atomic")
        new.kvcli("restore", backup)
        self.assertIn("job", new.kvcli("item", "get", "queue", "first", "--bucket", "jobs").stdout)

    def test_fencing_tokens_grow_in_a_new_cluster_after_a_failover(self):
        def take_lock(site):
            return int(site.kvcli("lock", "job", "--", "sh", "-c", "echo $STARLING_FENCING_TOKEN").stdout)

        west, east = self.sites(size=1, secured=False)
        east.link_from(west)
        east.wait()
        west.relay.cut()
        east.kvcli("link", "promote", "--all", "--force")
        east.put("key", "saved")
        backup, export = self.root / "backup", self.root / "export"
        east.kvcli("backup", backup)
        token = take_lock(east)

        restored = self.site("restored", size=1, secured=False)
        restored.kvcli("restore", backup, "--dry-run")
        self.assertLess(take_lock(restored), token)
        restored.kvcli("restore", backup)
        self.assertGreater(take_lock(restored), token)

        # A failover of another bucket has given this cluster a lead too, but not in the lock's bucket.
        mixed, north = (self.site(name, size=1, secured=False) for name in ("mixed", "north"))
        north.link_from(mixed)
        north.kvcli("link", "suspend", "mixed")
        north.kvcli("link", "promote", "other", "--force")
        north.kvcli("link", "resume", "mixed")
        harness.wait_until(lambda: "other" in mixed.kvcli("link", "list").stdout, "the failover is known")
        self.assertLess(take_lock(mixed), token)
        mixed.kvcli("restore", backup)
        self.assertGreater(take_lock(mixed), token)

        restored.kvcli("export", export)
        token = take_lock(restored)
        imported = self.site("imported", size=1, secured=True)
        imported.user = imported.key.add_user(imported.addresses(), "writer", "--write-all")
        with self.assertRaisesRegex(AssertionError, "NOT raised.*role admin"):
            Cluster.kvcli(imported, "import", export, as_user=True)
        self.assertEqual(imported.values("key"), ["saved"])
        imported.kvcli("import", export)
        self.assertGreater(take_lock(imported), token)


if __name__ == "__main__":
    harness.main()

"""Backups of a standby, which has only copies of the atomic keys."""

import harness
import sites_harness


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


if __name__ == "__main__":
    harness.main()

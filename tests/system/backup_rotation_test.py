"""starling-backup keeps the right backups despite wrong clocks, other files and a full disk."""

import fcntl
import json
import os
import pathlib
import shutil
import subprocess
import unittest

import harness
import secured

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "configs/container/bin/starling-backup"
FAKETIME = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)


class Rotation(secured.SecuredTest):
    def setUp(self):
        super().setUp()
        self.source = self.node("node", secured=False, cluster__partitions=4).start("ready:")
        self.backups = self.root / "nightly backups"
        self.backups.mkdir()

    def night(self, keep, increments=0, code=0, wrapper=(), **variables):
        self.source.call("kv.put", "k", os.urandom(5000), {"replace": True})
        variables |= {"PATH": f"{pathlib.Path(secured.KVCLI).parent}:{os.environ['PATH']}",
                      "STARLING_NODE": self.source.address}
        done = subprocess.run([*wrapper, SCRIPT, self.backups, str(keep), str(increments)], env=variables, text=True,
                              capture_output=True, timeout=harness.PATIENCE)
        self.assertEqual(done.returncode, code, done.stderr)
        self.said = done.stderr
        return pathlib.Path(done.stdout.strip())

    def night_on_a_full_disk(self, keep):
        self.night(keep, code=1, wrapper=["sh", "-c", 'trap "" XFSZ; ulimit -f 4; exec "$@"', "-"])
        self.assertFalse((self.backups / "unfinished").exists())

    def kept(self):
        return {path for path in self.backups.glob("backup-*") if path.is_dir()}

    @unittest.skipUnless(os.geteuid() == 0, "it changes the user")
    def test_a_run_as_root_does_not_stop_the_usual_user(self):
        as_nobody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
        if any(subprocess.run([*as_nobody, "test", "-x", path]).returncode for path in (SCRIPT, secured.KVCLI)):
            self.skipTest("other users cannot reach the programs")
        self.root.chmod(0o755)
        self.backups.chmod(0o777)
        self.night(1, wrapper=as_nobody)
        of_root = self.night(2)
        for _ in range(3):
            newest = self.night(1, wrapper=as_nobody)
            self.assertIn("another user", self.said)
            self.assertEqual(self.kept(), {of_root, newest})

    @unittest.skipUnless(FAKETIME, "libfaketime is missing")
    def test_one_run_with_a_wrong_clock_changes_no_order(self):
        for increments in 0, 1:
            taken = []
            for offset in "+0", "+9y", "+0", "-9y", "+0", "+0", "-9y", "+0":
                taken.append(self.night(1, increments, LD_PRELOAD=str(FAKETIME), FAKETIME=offset,
                                        FAKETIME_DONT_FAKE_MONOTONIC="1"))
                self.assertEqual(len(self.kept()), 2 if "+" in taken[-1].name else 1)
                self.run_kvcli("backup", "verify", taken[-1])
            self.assertEqual(sum("+" in path.name for path in taken), 4 * increments)

    def test_other_files_are_neither_judged_nor_deleted(self):
        others, taken = [self.backups / "backup-2027-by-hand"], []
        self.run_kvcli("-n", self.source.address, "backup", others[0])
        for _ in range(5):
            taken.append(self.night("01", 1))
            self.assertNotIn("damaged", self.said)
            others.append(pathlib.Path(shutil.make_archive(taken[-1], "tar", taken[-1])))
        self.assertEqual(["+" in path.name for path in taken], [False, True, False, True, False])
        self.assertEqual(set(self.backups.glob("backup-*")), {*others, taken[-1]})

    def test_the_base_of_a_manual_increment_stays(self):
        base, manual = self.night(1), self.backups / "before the upgrade"
        self.run_kvcli("-n", self.source.address, "backup", manual, "--incremental", base)
        self.night(1)
        self.assertIn("builds on it", self.said)
        self.run_kvcli("backup", "verify", manual)
        shutil.rmtree(manual)
        self.assertEqual({self.night(1)}, self.kept())

    def test_a_lower_number_frees_space_before_the_backup_but_never_the_last_sound_chain(self):
        taken = [self.night(4) for _ in range(4)]
        self.night_on_a_full_disk(4)
        self.assertEqual(self.kept(), set(taken))
        self.night_on_a_full_disk(3)
        self.assertEqual(self.kept(), set(taken[1:]))
        max(taken[3].glob("partition-*"), key=os.path.getsize).write_text("junk")
        self.night_on_a_full_disk(1)
        self.assertEqual(self.kept(), set(taken[2:]))
        self.run_kvcli("backup", "verify", taken[2])

    def test_a_chain_without_a_manifest_goes_in_its_turn(self):
        first, lost = self.night(2), self.night(2)
        (lost / "backup.json").unlink()
        third = self.night(2)
        self.assertEqual(self.kept(), {first, lost, third})
        fourth = self.night(2)
        self.assertEqual(set(self.backups.glob("backup-*")), {third, fourth})

    def test_a_chain_of_an_earlier_release_is_continued_and_rotated(self):
        manifest = self.night(1, 1) / "backup.json"
        manifest.write_text(json.dumps({k: v for k, v in json.loads(manifest.read_text()).items() if k != "sequence"}))
        self.assertIn("+", self.night(1, 1).name)
        self.assertEqual({self.night(1, 1)}, self.kept())

    def test_a_second_run_and_flags_that_do_not_apply_are_refused(self):
        with open(self.backups / ".lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.night(1, code=1)
        self.assertIn("still running", self.said)
        for flags in "", "--keep 0", "--keep -1", "--keep 1 --resume", "--keep 1 --incremental x", "--keep 1 y":
            self.run_kvcli("-n", self.source.address, "backup", "rotate", self.backups, *flags.split(), code=2)
        self.assertEqual(self.kept(), set())


if __name__ == "__main__":
    harness.main()

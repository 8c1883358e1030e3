"""Restores between a cluster and its fork lose nothing, whichever release made the fork or took the backup."""

import os
import shutil
import subprocess

import two_releases
from two_releases import RELEASED, TODAY

FILM = os.urandom(1000) * 9000


class Forks(two_releases.TwoReleases):
    def write(self, node, keys, value):
        with node.connect() as client:
            for error, _ in client.call("kv.mput", [[key, value] for key in keys], {"replace": True}):
                self.assertIsNone(error)

    def values(self, node, keys):
        """Returns the distinct results of reading the keys."""
        with node.connect() as client:
            return {tuple(sorted(got[b"values"])) for _, got in client.call("kv.mget", keys, {})}

    def keys(self, prefix):
        return [f"{prefix} {i}" for i in range(40)]

    def diverge(self, release):
        """Returns a cluster and its fork, which have both taken writes since."""
        origin = self.lone_node("origin", release=release, cluster__partitions=4)
        self.write(origin, self.keys("inherited"), "old")
        with origin.connect() as client:
            client.put("changed", "old")
        origin.stop()
        fork = self.node("fork", release=release, cluster__fork="staging")
        shutil.copytree(origin.directory / "data", fork.directory / "data")
        (self.root / "film").write_bytes(FILM)
        for node in origin, fork:
            node.start("ready:")
            self.write(node, self.keys(node.name), node.name)
            with node.connect() as client:
                client.put("both", node.name)
                client.call("atomic.put", node.name, node.name, {})
            self.kvcli(release, node, "put", f"film of {node.name}", "--file", self.root / "film")
        self.kvcli(release, origin, "put", "changed", "new")
        return origin, fork

    def check_restore(self, source, target, backup):
        for words, both in ([], (b"fork", b"origin")), ([], (b"fork", b"origin")), \
                           (["--replace", "--yes"], (source.name.encode(),)):
            self.kvcli(TODAY, target, "restore", backup, *words)
            self.assertEqual(self.values(target, self.keys("inherited")), {(b"old",)})
            self.assertEqual(self.values(target, ["both"]), {both})
            for name in source.name, target.name:
                self.assertEqual(self.values(target, self.keys(name)), {(name.encode(),)})
                self.assertEqual(self.kvcli(TODAY, target, "atomic", "get", name), name + "\n")
                self.kvcli(TODAY, target, "get", f"film of {name}", "-o", self.root / "copy")
                self.assertTrue((self.root / "copy").read_bytes() == FILM)

    def check_both_directions(self, origin, fork, release):
        for node in origin, fork:
            self.kvcli(release, node, "backup", self.root / f"of {node.name}")
        for node in origin, fork:
            if node.release is not TODAY:
                node.go_on_with(TODAY)
        self.check_restore(origin, fork, self.root / "of origin")
        self.check_restore(fork, origin, self.root / "of fork")

    def test_a_fork_of_today(self):
        self.check_both_directions(*self.diverge(TODAY), TODAY)

    def test_in_a_fork_of_today_later_writes_of_the_origin_replace_inherited_values(self):
        origin, fork = self.diverge(TODAY)
        self.kvcli(TODAY, origin, "backup", self.root / "backup")
        self.kvcli(TODAY, fork, "restore", self.root / "backup")
        self.assertEqual(self.values(fork, ["changed"]), {(b"new",)})

    def test_a_fork_and_backups_of_the_release(self):
        self.check_both_directions(*self.diverge(RELEASED), RELEASED)

    def test_a_streamed_backup_between_a_fork_and_an_origin_that_both_run_the_release(self):
        origin, fork = self.diverge(RELEASED)
        with open(self.root / "backup.tar", "wb") as archive:
            subprocess.run([TODAY["kvcli"], "-n", origin.settings["listen.client"], "backup", "-"], stdout=archive,
                           check=True)
        self.check_restore(origin, fork, self.root / "backup.tar")

    def test_a_fork_of_the_release_that_has_overwritten_its_colliding_writes(self):
        origin, fork = self.diverge(RELEASED)
        for node in origin, fork:
            node.go_on_with(TODAY)
        self.write(fork, self.keys("fork"), "fork")
        self.check_both_directions(origin, fork, TODAY)


if __name__ == "__main__":
    two_releases.main()

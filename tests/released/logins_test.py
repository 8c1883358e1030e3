"""Cluster keys, login files and printed authorities of each release work with the other's programs."""

import itertools
import os
import ssl
import subprocess
import sys
import tarfile

import two_releases
from two_releases import RELEASED, TODAY, harness, programs
from pki import Certificate  # on the path that two_releases sets
from secured import TlsClient

READ = "import sys, starling; assert starling.Client(sys.argv[1], login=sys.argv[2], timeout=60)['k'] == b'v'"


class Logins(two_releases.TwoReleases):
    def test_files_of_either_release_work_with_all_programs(self) -> None:
        with tarfile.open(programs.ROOT / "tests/released" / programs.RELEASE / "python.tar.xz") as archive:
            archive.extractall(self.root / "python")
        for number, (writer, server) in enumerate(itertools.product((RELEASED, TODAY), repeat=2)):
            key, login = self.root / f"{number}.key", self.root / f"{number}.login"
            subprocess.run([writer["kvcli"], "security", "init", key], check=True, capture_output=True)
            asking = {"security__client_ca": Certificate(self.root, "ca").file} if server is TODAY else {}
            node = self.lone_node(f"node{number}", release=server, security__cluster_key=key,
                                  http__allowed_hosts="kv.example.com", **asking)
            self.kvcli(writer, node, "--cluster-key", key, "user", "add", "shop", "--write-all", "-o", login)
            self.kvcli(writer, node, "--login", login, "put", "k", "v")
            for client, package in (RELEASED, self.root / "python"), (TODAY, programs.ROOT / "src/python"):
                self.assertEqual(self.kvcli(client, node, "--login", login, "get", "k"), "v\n")
                subprocess.run([sys.executable, "-c", READ, node.settings["listen.client"], login], check=True,
                               env={**os.environ, "PYTHONPATH": str(package)}, timeout=harness.PATIENCE)
                security = "--cluster-key", key, "security"
                self.assertIn("already", self.kvcli(client, node, *security, "update-login", login))
                tls = ssl.create_default_context(cadata=self.kvcli(client, node, *security, "ca"))
                for name in ("kv.example.com", "starling.cluster", "127.0.0.1"):
                    TlsClient(node.client, tls, name=name).close()
            other = self.node(f"other{number}", release=TODAY, security__cluster_key=key, cluster__seeds=node.peer)
            self.assertEqual(self.kvcli(RELEASED, other.start("ready:"), "--login", login, "get", "k"), "v\n")


if __name__ == "__main__":
    two_releases.main()

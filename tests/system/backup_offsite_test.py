"""Follows docs/operate/offsite.md with rclone, against a Garage server on this host."""

import os
import re
import shutil
import subprocess
import unittest

import harness
import manual_test
from manual_test import SOURCE, examples

PAGE = "docs/operate/offsite.md"
GARAGE = shutil.which("garage", path=f"{SOURCE / os.environ.get('BUILD', 'build')}/others/s3/bin:{os.environ['PATH']}")
ACCESS_KEY, SECRET_KEY = "GK" + "1" * 24, "2" * 64
SERVER_CONFIG = """
metadata_dir = "{root}/garage-metadata"
data_dir = "{root}/garage-data"
db_engine = "sqlite"
replication_factor = 1
rpc_bind_addr = "127.0.0.1:{rpc}"
rpc_public_addr = "127.0.0.1:{rpc}"
rpc_secret = "{secret}"
[s3_api]
s3_region = "eu-central-1"
api_bind_addr = "127.0.0.1:{s3}"
"""


@unittest.skipUnless(GARAGE and shutil.which("rclone") and shutil.which("jq"), "garage, rclone or jq is missing")
class Offsite(manual_test.Manual):
    def start_s3(self):
        """Returns the URL of a new server with the guide's bucket."""
        port, config = next(harness.PORTS), self.root / "garage.toml"
        config.write_text(SERVER_CONFIG.format(root=self.root, rpc=next(harness.PORTS), s3=port, secret="3" * 64))
        server = subprocess.Popen([GARAGE, "-c", config, "server"], stderr=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

        def garage(command):
            return subprocess.run([GARAGE, "-c", config, *command.split()], capture_output=True, text=True,
                                  check=True).stdout

        self.wait_until(lambda: garage("status"), "Garage answers", tolerate=subprocess.CalledProcessError)
        for command in (f"layout assign -z site -c 1G {garage('node id -q')[:16]}", "layout apply --version 1",
                        "bucket create starling-backups", f"key import --yes {ACCESS_KEY} {SECRET_KEY}",
                        f"bucket allow --read --write starling-backups --key {ACCESS_KEY}"):
            garage(command)
        return f"http://127.0.0.1:{port}"

    def install(self, name, text):
        (self.root / name).write_text(self.localized(text))
        (self.root / name).chmod(0o700)

    def test_nightly_backups_reach_s3_and_restore_into_a_new_cluster(self):
        node, new = self.lone_node("db-1", cluster__partitions=4), self.lone_node("new-1")
        self.environment = {name: value for name, value in self.environment.items()
                            if not re.match(r"(?i)AWS_|RCLONE_|.*_proxy$", name)}
        self.actual = {"db-1:4701,db-2:4701": node.settings["listen.client"],
                       "new-1:4701": new.settings["listen.client"],
                       "https://s3.example.com": self.start_s3(), "ACCESS_KEY": ACCESS_KEY, "SECRET_KEY": SECRET_KEY,
                       "/etc/starling": str(self.root), "/usr/local/bin": str(self.root),
                       "/run/lock/starling-offsite": str(self.root / "lock"), "keep=7": "keep=2", "= 64M": "= 5M"}
        keygen, nightly, listing, restore = examples(PAGE)
        self.follow(node, [keygen])
        self.install("rclone.conf", *self.blocks(PAGE, "ini"))
        self.install("starling-offsite", *self.blocks(PAGE, "bash"))
        self.store_carts(node)
        taken = [self.follow(node, [nightly])[0] for _ in range(2)]
        film = os.urandom(12 << 20)  # takes several parts
        (self.root / "film").write_bytes(film)
        self.shell(node, "kvcli -b carts put user0 --file film")
        taken += self.follow(node, [nightly])

        # One stream breaks off with an error, and one without.
        for ending in "exit 1", "exit 0":
            self.install("kvcli", f'#!/bin/sh\n[ "$2" = - ] || exec {manual_test.KVCLI} "$@"\n'
                                  f'{manual_test.KVCLI} "$@" | head -c 200000; {ending}\n')
            self.shell(node, f"PATH={self.root}:$PATH {nightly[1].split(maxsplit=5)[5]}", exit_codes=(1,))
        stored = self.shell(node, "rclone --config rclone.conf lsf -R --files-only offsite:starling-backups")
        self.assertEqual([f"offsite:starling-backups/{name}" for name in stored if name.endswith(".tar")], taken[1:])

        newest, = self.follow(node, [nightly])
        node.kill()
        self.actual["21975f842acba7e4/000031-20270131T033000Z.tar"] = newest.split("/", 1)[1]
        self.follow(new, [(language, self.localized(text)) for language, text in (listing, restore)])
        self.assertEqual(self.shell(new, "kvcli -b carts get user0 -o copy && kvcli -b carts get user7"), ["milk"])
        self.assertTrue((self.root / "copy").read_bytes() == film)


def load_tests(*_):
    """Leaves out the inherited tests of other pages."""
    return unittest.TestSuite(Offsite(name) for name in vars(Offsite) if name.startswith("test_"))


if __name__ == "__main__":
    harness.main()

"""The Debian package does in an empty Debian what packages of servers do there: with systemd, apt and its own user."""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import empty_debian
import harness

BUILD = pathlib.Path(os.environ["BUILD"])
SOURCE = pathlib.Path(__file__).resolve().parent.parent.parent
PACKAGE = "/files/starling.deb"
NEWER = "/files/newer.deb"
PYTHON = "/files/python3-starling.deb"
CHAOS = "/files/starling-chaos.deb"
QUICKLY = {"DPKG_DEB_COMPRESSOR_TYPE": "gzip", "DPKG_DEB_COMPRESSOR_LEVEL": "1"}  # how packages are compressed
# Starts the services $0-1 to $0-3 at $1.1 to $1.3, as a secured cluster.
SITE = """
kvcli security init /etc/starling/$0.key
chown starling /etc/starling/$0.key
for n in 1 2 3; do
  echo "$1.$n $0-$n" >>/etc/hosts
  cat >/etc/starling/$0-$n.toml <<END
node = {name = "$0-$n", machine = "$0-$n"}
listen = {client = "$1.$n:4701", peer = "$1.$n:4702", http = ""}
cluster = {init = false, partitions = 16}
quorum = {timeout = "10s"}
security = {cluster_key = "/etc/starling/$0.key"}
END
done
systemctl start $(seq -f kvnode@$0-%g 3)
kvcli -n $0-1 -t 60s --cluster-key /etc/starling/$0.key cluster init $(seq -f $1.%g:4702 3)
"""


def make_packages(files):
    """The package, the same as if of a later release, the client for Python, and kvchaos."""
    made = subprocess.run([SOURCE / "tools/package", "--no-build"], env={**os.environ, **QUICKLY, "BUILD": str(BUILD)},
                          stdout=subprocess.PIPE, text=True, check=True).stdout.split()
    package = next(path for path in made if re.search(r"/starling_[0-9.]+_\w+\.deb$", path))
    (files / "starling.deb").write_bytes(pathlib.Path(package).read_bytes())
    for name in ("python3-starling", "starling-chaos"):
        other = next(path for path in made if f"/{name}_" in path)
        (files / f"{name}.deb").write_bytes(pathlib.Path(other).read_bytes())
    changed = files / "newer"
    subprocess.run(["dpkg-deb", "-R", package, changed], check=True)
    control = changed / "DEBIAN/control"
    control.write_text(re.sub(r"(?m)^(Version: .*)$", r"\1+later", control.read_text()))
    subprocess.run(["dpkg-deb", "-b", changed, files / "newer.deb"], env={**os.environ, **QUICKLY}, check=True,
                   stdout=subprocess.DEVNULL)


class Package(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        files = tempfile.TemporaryDirectory(prefix="starling-package.")
        cls.addClassCleanup(files.cleanup)
        cls.files = pathlib.Path(files.name)
        make_packages(cls.files)
        cls.debian = empty_debian.EmptyDebian(BUILD / "empty-debian", cls.files)
        cls.debian.fetch("--no-install-recommends", PACKAGE, PYTHON, CHAOS)
        cls.addClassCleanup(cls.debian.shut_down)
        cls.debian.boot()

    def setUp(self):
        self.apt("install", PACKAGE)
        self.addCleanup(self.purge_all)

    def purge_all(self):
        """With the answer that an administrator would give to the question for the data."""
        self.does("sh", "-ec", "echo starling starling/purge_data boolean true | debconf-set-selections && "
                  "dpkg --purge starling && rm -rf /etc/starling")

    def does(self, *command):
        done = self.debian.run(*command)
        if done.returncode != 0:
            log = self.debian.run("journalctl", "--no-pager", "-n", "50", "-u", "kvnode").stdout
            self.fail(f"{command}: {done.stdout}{done.stderr}\n{log}")
        return done.stdout

    def apt(self, *command):
        return self.does("apt-get", "-q", "-y", "--no-install-recommends", *command)

    def serves(self, key, value):
        self.assertEqual(self.does("kvcli", "get", key), value + "\n")

    def test_put_and_get_work_right_after_the_installation(self):
        self.does("kvcli", "put", "greeting", "hello")
        self.serves("greeting", "hello")
        node = self.does("systemctl", "show", "--value", "-p", "MainPID", "kvnode").strip()
        self.assertEqual(self.does("stat", "-c", "%U", f"/proc/{node}").strip(), "starling")
        self.assertEqual(self.does("stat", "-c", "%U %a", "/var/lib/starling").strip(), "starling 700")
        self.assertIn("kvnode", self.does("systemctl", "list-unit-files", "--state=enabled"))

    def test_a_restart_and_an_upgrade_keep_what_is_stored_and_configured(self):
        self.does("kvcli", "put", "greeting", "hello")
        self.does("systemctl", "restart", "kvnode")
        self.serves("greeting", "hello")
        self.does("sed", "-i", 's/^# name = .*/name = "mine"/', "/etc/starling/kvnode.toml")
        before = self.does("systemctl", "show", "-p", "MainPID", "kvnode")
        self.apt("install", NEWER)
        self.assertNotEqual(self.does("systemctl", "show", "-p", "MainPID", "kvnode"), before)
        self.serves("greeting", "hello")
        self.assertIn("mine", self.does("kvcli", "status"))

    def test_a_reload_takes_over_what_has_changed_in_the_configuration(self):
        before = self.does("systemctl", "show", "-p", "MainPID", "kvnode")
        self.does("sed", "-i", 's/^timeout = .*/timeout = "3s"/', "/etc/starling/kvnode.toml")
        self.does("systemctl", "reload", "kvnode")
        harness.wait_until(lambda: "quorum.timeout" in self.does("journalctl", "-u", "kvnode", "--no-pager"),
                           patience=60)
        self.assertEqual(self.does("systemctl", "show", "-p", "MainPID", "kvnode"), before)
        self.does("kvcli", "put", "greeting", "hello")

    def test_a_removal_leaves_the_data_and_a_purge_takes_them_if_told_to(self):
        self.does("kvcli", "put", "greeting", "hello")
        self.apt("remove", "starling")
        self.assertNotEqual(self.debian.run("systemctl", "is-active", "kvnode").returncode, 0)
        self.apt("install", PACKAGE)
        self.serves("greeting", "hello")
        self.apt("purge", "starling")
        self.does("test", "!", "-e", "/etc/starling")
        self.apt("install", PACKAGE)
        self.serves("greeting", "hello")
        self.does("kvcli", "backup", "/var/backups/friday")
        self.purge_all()
        self.does("test", "!", "-e", "/var/lib/starling")
        self.apt("install", PACKAGE)
        self.does("kvcli", "restore", "/var/backups/friday")
        self.serves("greeting", "hello")

    def test_further_nodes_of_the_machine_join_the_first_and_are_upgraded_with_it(self):
        self.does("kvcli", "put", "greeting", "hello")
        manual = (SOURCE / "docs/reference/deployment.md").read_text()
        commands = manual.split("### Separate services")[1].split("```")[1].removeprefix("sh")
        self.does("sh", "-ec", commands.replace("sudo ", ""))
        self.apt("install", NEWER)
        for node in ("127.0.0.1", "127.0.0.2", "127.0.0.3"):
            self.assertEqual(self.does("kvcli", "-n", node + ":4701", "get", "greeting"), "hello\n")
        self.assertIn("All is well", self.does("kvcli", "status"))
        self.assertIn("MACHINE", self.does("kvcli", "ring"))
        self.assertIn("3 nodes share this machine's memory", self.does("journalctl", "-u", "kvnode"))

    def test_one_service_runs_several_nodes(self):
        self.does("kvcli", "put", "greeting", "hello")
        self.does("sed", "-i", "s/^count = .*/count = 3/", "/etc/starling/kvnode.toml")
        self.does("systemctl", "restart", "kvnode")
        self.does("kvcli", "cluster", "status", "--wait")
        self.does("systemctl", "reload", "kvnode")
        self.assertEqual(self.does("kvcli", "-n", "127.0.0.1:4721", "get", "greeting"), "hello\n")
        self.assertIn("of 3 nodes are ready", self.does("systemctl", "show", "--property=StatusText", "kvnode"))
        self.does("systemctl", "stop", "kvnode")
        self.assertEqual(self.does("systemctl", "show", "--property=Result", "kvnode"), "Result=success\n")

    def test_links_outlive_any_one_service(self):
        def at(site, *words):
            return self.does("kvcli", "-n", f"{site}-1,{site}-2,{site}-3", "-t", "60s",
                             "--cluster-key", f"/etc/starling/{site}.key", *words)

        self.does("sh", "-ec", SITE, "west", "127.0.2")
        self.does("sh", "-ec", SITE, "east", "127.0.3")
        links = (("west", "east"), ("east", "west"))
        for source, sink in links:
            at(source, "user", "add", sink, "--role", "link", "-o", f"/root/{sink}.login")
            at(sink, "link", "add", source, f"{source}-1", "--link-login", f"/root/{sink}.login")
        for number in "123":
            lost = [f"kvnode@west-{number}", f"kvnode@east-{number}"]
            self.does("sh", "-ec", 'systemctl kill --signal=KILL "$@"; systemctl stop "$@"', "sh", *lost)
            for source, _ in links:
                at(source, "put", source + number, "crossed")
            at("east", "link", "wait")
            for source, sink in links:
                self.assertEqual(at(sink, "get", source + number), "crossed\n")
            self.does("systemctl", "start", *lost)

    def test_a_start_that_takes_longer_than_systemd_waits_is_no_failure(self):
        self.does("systemctl", "stop", "kvnode")
        self.does("sh", "-c", "rm -r /var/lib/starling/* && mkdir -p /run/systemd/system/kvnode.service.d && "
                  "printf '[Service]\\nTimeoutStartSec=3s\\n' >/run/systemd/system/kvnode.service.d/hurry.conf && "
                  "sed -i 's/^init = .*/init = false/' /etc/starling/kvnode.toml && systemctl daemon-reload")
        self.addCleanup(self.does, "rm", "-r", "/run/systemd/system/kvnode.service.d")
        self.does("systemctl", "start", "kvnode")
        self.assertIn("in no cluster yet", self.does("systemctl", "status", "--no-pager", "kvnode"))
        self.does("kvcli", "cluster", "init", "127.0.0.1:4702")
        self.does("kvcli", "put", "greeting", "hello")

    def test_python_programs_use_the_node_and_a_removal_leaves_nothing(self):
        self.apt("install", PYTHON)
        self.does("python3", "-c", "import starling; starling.Client()['greeting'] = 'hello'")
        self.serves("greeting", "hello")
        self.apt("purge", "python3-starling")
        self.does("test", "!", "-e", "/usr/lib/python3/dist-packages/starling")

    def test_kvchaos_checks_a_cluster_of_its_own_and_the_installed_node(self):
        self.apt("install", CHAOS)
        self.addCleanup(self.apt, "purge", "starling-chaos")
        self.assertIn("PASSED", self.does("kvchaos", "--faults", "partition", "--workloads", "plain", "--time", "10"))
        self.assertIn("PASSED", self.does("kvchaos", "--attach", "127.0.0.1:4701,http://127.0.0.1:4703", "--time", "2"))

    def test_the_package_has_the_licence_of_llhttp(self):
        self.assertIn("Fedor Indutny", (self.files / "newer/usr/share/doc/starling/copyright").read_text())

    def test_lintian_finds_no_error(self):
        done = subprocess.run(["lintian", "--allow-root", "--fail-on", "error", self.files / "starling.deb",
                               self.files / "python3-starling.deb"], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


if __name__ == "__main__":
    if reason := empty_debian.missing():
        print("skipped:", reason)
        sys.exit(77)
    unittest.main(verbosity=2)

"""Runs the commands of docs/operate/install.md as written, on three hosts with their own network, /etc and /var/lib.

Shell functions replace sudo, apt, scp and systemctl. package_test.py covers the real package under systemd."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import harness
from lab.programs import SOURCE, program

HOSTS = {"db-1": "192.0.2.1", "db-2": "192.0.2.2", "db-3": "192.0.2.3"}
# Each block that starts with "# on HOST", as (HOST, commands).
STEPS = [step for page in ("docs/operate/install.md", "docs/operate/troubleshooting.md")
         for step in re.findall(r"(?s)```sh\n# on (.*?)\n(.*?)```", (SOURCE / page).read_text())]
ALONE = "the node that stayed alone"
KVCLI = "kvcli --cluster-key cluster.key"
ISOLATED = ["unshare", *(["--map-root-user"] if os.geteuid() else []), "--net", "--pid", "--kill-child", "--mount-proc"]
BOOT = """hostname $0; ip link set lo up; mount --bind $1/lib /var/lib; mount --bind $1/etc /etc
echo up; exec sleep infinity"""
COMMANDS = """
sudo() { "$@"; }
kvcli() { "$KVCLI" --timeout 60s "$@"; }
scp() { cp -p "$1" "../${2%:}/"; }
apt() {
  echo "starling:x:$(id -g):" >/etc/group
  "$KVNODE" --node.data_dir /var/lib/starling --print-config >/etc/starling/kvnode.toml
  systemctl start kvnode
}
systemctl() {
  case "$*" in
    "start kvnode")
      : >log
      flock --no-fork running "$KVNODE" --config /etc/starling/kvnode.toml $FLAGS &>>log &
      echo $! >pid
      until grep -q ready: log; do kill -0 $!; sleep 0.1; done ;;
    "stop kvnode") kill $(<pid); flock running true ;;
    "restart kvnode") systemctl stop kvnode; systemctl start kvnode ;;
    "reload kvnode") kill -HUP $(<pid) ;;
    *) false ;;
  esac
}
"""


class InstallGuide(harness.SystemTest):
    def setUp(self) -> None:
        super().setUp()
        self.namespaces: dict[str, int] = {}
        subprocess.run("ip link add switch up type bridge".split(), check=True)
        self.addCleanup(subprocess.run, "ip link delete switch".split(), check=True)
        for host in HOSTS:
            self.boot(host)

    def boot(self, host: str) -> None:
        home = self.root / host
        (home / "etc/starling").mkdir(parents=True)
        (home / "lib").mkdir()
        (home / "log").touch()
        (home / "etc/nsswitch.conf").write_text("hosts: files\ngroup: files\n")
        names = {**HOSTS, "localhost": "127.0.0.1", host: "127.0.1.1"}
        (home / "etc/hosts").write_text("".join(f"{address} {name}\n" for name, address in names.items()))
        holder = self.enterContext(subprocess.Popen(
            ["unshare", "--net", "--mount", "--uts", "sh", "-ec", BOOT, host, home], stdout=subprocess.PIPE))
        self.addCleanup(holder.kill)
        self.assertEqual(holder.stdout.readline(), b"up\n")
        self.namespaces[host] = holder.pid
        subprocess.run(f"ip link add to{holder.pid} up master switch type veth peer eth0 netns {holder.pid}".split(),
                       check=True)
        self.run_on(host, f"ip address add {HOSTS[host]}/24 dev eth0; ip link set eth0 up")
        self.addCleanup(self.run_on, host, "systemctl stop kvnode || true")

    def run_on(self, host: str, commands: str) -> str:
        """Runs shell commands, all of which must succeed, and returns their output."""
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.root / host),
                       "FLAGS": " ".join(f"--{key}={value}" for key, value in harness.UNHURRIED.items()),
                       **{name.upper(): str(Path(program(name)).resolve()) for name in ("kvnode", "kvcli")}}
        done = subprocess.run(
            ["nsenter", f"--target={self.namespaces[host]}", "--net", "--mount", "--uts", "bash", "-ec",
             f"cd; {COMMANDS}{commands}"],
            env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=harness.PATIENCE)
        log = (self.root / host / "log").read_text()
        self.assertEqual(done.returncode, 0, f"{host}: {commands}\n{done.stdout}{done.stderr}\n{log}")
        return done.stdout

    def follow(self, where: str, commands: str) -> str:
        return "".join(self.run_on(host, commands) for host in (HOSTS if where == "each host" else [where]))

    def members(self) -> list[str]:
        status = json.loads(self.run_on("db-1", f"{KVCLI} -f json status || true"))
        return [member["peer"] for member in status["members"] if member["in_ring"]]

    def test_the_guide_forms_one_cluster(self) -> None:
        *steps, leave = (step for step in STEPS if step[0] != ALONE)
        output = "".join(self.follow(*step) for step in steps)
        self.assertIn("\nmilk\n", output)
        self.assertIn("# TYPE starling_", output)
        self.assertNotIn("WAITS TO JOIN", output)
        peers = [f"{address}:4702" for address in HOSTS.values()]
        self.assertEqual(self.members(), peers)
        self.run_on("db-1", f"{KVCLI} cluster leave db-1:4702 --dry-run")  # a name that resolves to 127.0.1.1 here
        self.follow(*leave)
        self.assertEqual(self.members(), peers[:2])

    def test_a_node_that_was_written_to_is_reported_and_joins_with_its_data(self) -> None:
        install, share_key, configure = STEPS[:3]
        self.follow(*install)
        for host in HOSTS:
            self.run_on(host, f"kvcli put {host} early")
        self.follow(*share_key)
        self.follow(*configure)
        self.assertIn("loopback only", self.run_on("db-1", "cat log"))
        self.wait_until(lambda: "separate cluster" in self.run_on("db-1", f"{KVCLI} status || true"))
        for host in ("db-2", "db-3"):
            self.assertIn("kvcli export", self.run_on(host, f"! {KVCLI} status"))
            self.run_on(host, dict(STEPS)[ALONE])
        self.wait_until(lambda: "All is well" in self.run_on("db-1", f"{KVCLI} status --wait || true"))
        self.assertEqual(sorted(self.run_on("db-1", f"{KVCLI} list").split()), list(HOSTS))


if __name__ == "__main__":
    if os.getpid() != 1:
        probe = subprocess.run([*ISOLATED, "sh", "-ec", "ip link add type bridge; ip link add type veth; curl -V"],
                               capture_output=True, text=True)
        if probe.returncode != 0:
            print("skipped: needs network namespaces, ip and curl:", probe.stderr.strip())
            sys.exit(77)
        os.execvp("unshare", [*ISOLATED, sys.executable, *sys.argv])
    harness.main()

"""An empty Debian of this machine's release, booted with its own systemd and no network but a loopback."""

import functools
import os
import pathlib
import re
import shutil
import subprocess

from harness import PATIENCE, wait_until

ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive"}
# On the disk after every file, that takes many minutes: so it is made in memory.
BOOTSTRAP = """
mkdir -p "$1.new"
mount -t tmpfs -o size=2G starling-debian /mnt
mmdebstrap --quiet --mode=root --variant=minbase --include=init,usr-is-merged \
  --hook-dir=/usr/share/mmdebstrap/hooks/merged-usr --skip=cleanup/apt/lists,cleanup/reproducible "$2" /mnt/debian "$3"
cp -a /mnt/debian/. "$1.new"
mv "$1.new" "$1"
"""


def release():
    lines = pathlib.Path("/etc/os-release").read_text().splitlines()
    fields = dict(line.split("=", 1) for line in lines if "=" in line)
    return fields["VERSION_CODENAME"].strip('"') if fields.get("ID") == "debian" else None


@functools.cache
def mirror():
    """Where this machine has its own packages from."""
    sources = subprocess.run(["apt-get", "indextargets", "--format", "$(REPO_URI) $(RELEASE) $(COMPONENT)",
                              "Created-By: Packages"], capture_output=True, text=True, check=False).stdout
    found = (line.split() for line in sources.splitlines())
    return next((uri for uri, *rest in found if rest == [release(), "main"]), None)


def missing():
    """What keeps an empty Debian from being booted here, in words, or nothing."""
    if os.geteuid() != 0:
        return "only root may boot a container"
    for program in ("mmdebstrap", "systemd-nspawn", "dh"):
        if not shutil.which(program):
            return f"there is no {program}; `tools/setup deep` installs it"
    if subprocess.run(["unshare", "--mount", "--net", "true"], capture_output=True, check=False).returncode != 0:
        return "this machine lets nobody make a container"
    if not release() or not mirror():
        return "the configuration of apt names no mirror of Debian"
    return None


class EmptyDebian:
    """Kept in `kept` from one run to the next; what happens in it while it runs is in memory, and gone afterwards.
    The folder `files` is /files in it."""

    def __init__(self, kept, files):
        self.kept = kept
        self.files = files
        self.process = None
        if not kept.exists():
            shutil.rmtree(f"{kept}.new", ignore_errors=True)
            self.outside("unshare", "--mount", "sh", "-euc", BOOTSTRAP, "sh", str(kept), release(), mirror())

    @staticmethod
    def outside(*command):
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise RuntimeError(f"{command}: {done.stdout[-3000:]}{done.stderr[-3000:]}")
        return done.stdout

    def container(self, *options):
        return ["systemd-nspawn", "--quiet", "--register=no", "--keep-unit", f"--machine=starling-{os.getpid()}",
                f"--directory={self.kept}", f"--bind-ro={self.files}:/files",
                *(f"--setenv={name}={value}" for name, value in ENVIRONMENT.items()), *options]

    def fetch(self, *packages):
        """Gets what the packages depend on, while there is a network."""
        get = "apt-get install -y --download-only " + " ".join(packages)
        certificates = ["--bind-ro=/etc/ssl/certs"] if mirror().startswith("https:") else []
        self.outside(*self.container(*certificates, "sh", "-c",
                                     f"{get} || {{ rm -rf /var/lib/apt/lists/*; apt-get update && {get}; }}"))
        self.forget_other_packages()

    def forget_other_packages(self):
        """Each command of apt reads the whole list: it keeps what is installed or was fetched."""
        there = set(re.findall(r"(?m)^Package: (.*)$", (self.kept / "var/lib/dpkg/status").read_text()))
        there |= {path.name.split("_")[0] for path in (self.kept / "var/cache/apt/archives").glob("*.deb")}
        for index in (self.kept / "var/lib/apt/lists").glob("*_Packages"):
            entries = index.read_text().strip().split("\n\n")
            kept = [each for each in entries if each.split("\n", 1)[0].removeprefix("Package: ") in there]
            index.write_text("\n\n".join(kept) + "\n\n")

    def boot(self):
        self.process = subprocess.Popen(
            self.container("--boot", "--private-network", "--volatile=overlay"), stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

        def has_booted():
            if self.process.poll() is not None:
                raise RuntimeError("the empty Debian does not boot")
            return self.run("systemctl", "is-system-running", "--wait").stdout.strip() in ("running", "degraded")
        wait_until(has_booted, "the empty Debian has booted")

    def run(self, *command):
        """As root in it."""
        first = pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()
        if not first:
            return subprocess.CompletedProcess(command, 1, "", "it has not begun to boot")
        return subprocess.run(
            ["nsenter", f"--target={first[0]}", "--all", "--root", "--wd", "env", "-i",
             *(f"{name}={value}" for name, value in ENVIRONMENT.items()), *command],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE, check=False)

    def shut_down(self):
        if self.process:
            self.process.terminate()
            self.process.wait()

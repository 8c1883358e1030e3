"""Runs a command as the image would: with its user, entry point and files, but this machine's libraries."""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess

import harness
from chaos.programs import SOURCE, program
from containers.network import Host

CONFIGS = SOURCE / "configs/container"
IMAGE = dict(re.findall(r"(?m)^([A-Z]+) (.*)", (CONFIGS / "Containerfile").read_text()))
USER, GROUP = map(int, IMAGE["USER"].split(":"))
NEEDS = ("curl --version", "jq --version", "tini --version",
         f"bwrap --unshare-uts --ro-bind / / --dev /dev --proc /proc setpriv --reuid={USER} true")


class Container:
    def __init__(self, host: Host, hostname: str, environment: dict[str, str], mounts: dict[str, pathlib.Path],
                 arguments: list[str] | None) -> None:
        (host.etc / "starling/key").mkdir(parents=True, exist_ok=True)
        shutil.copy(CONFIGS / "kvnode.toml", host.etc / "starling")
        words = [*host.enter, "bwrap", "--unshare-uts", "--hostname", hostname, "--dev", "/dev", "--proc", "/proc"]
        for directory in ("/usr", "/bin", "/lib", "/lib64"):
            words += ["--ro-bind-try", directory, directory]
        words += ["--ro-bind", host.etc, "/etc", "--tmpfs", "/usr/local/bin", "--dir", IMAGE["WORKDIR"]]
        for path in (*(CONFIGS / "bin").iterdir(), program("kvnode"), program("kvcli")):
            words += ["--ro-bind", path, f"/usr/local/bin/{os.path.basename(path)}"]
        for target, source in mounts.items():
            words += ["--dir", target, "--bind", source, target]
        words += ["--remount-ro", "/", "--chdir", IMAGE["WORKDIR"],
                  "setpriv", f"--reuid={USER}", f"--regid={GROUP}", "--clear-groups", "--inh-caps=-all"]
        self.prefix = list(map(str, words))
        self.environment = {"PATH": "/usr/local/bin:/usr/bin:/bin", "TINI_SUBREAPER": "1", **environment}
        self.command = json.loads(IMAGE["ENTRYPOINT"]) + (arguments or json.loads(IMAGE["CMD"]))
        self.log = host.etc.with_suffix(f".{hostname}.log")
        self.start()

    def start(self) -> None:
        self.process = self.spawn(self.command)

    def spawn(self, command: list[str]) -> subprocess.Popen[bytes]:
        with self.log.open("ab") as log:
            return subprocess.Popen(self.prefix + command, env=self.environment, stdin=subprocess.DEVNULL, stdout=log,
                                    stderr=log)

    def run(self, *command: str) -> str:
        """Runs a further command in the container, which must succeed, and returns its output."""
        done = subprocess.run([*self.prefix, *command], env=self.environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=harness.PATIENCE)
        assert done.returncode == 0, f"{command} exits with {done.returncode}: {done.stdout}{done.stderr}"
        return done.stdout

    def stop(self, crash: bool = False) -> int:
        """Sends SIGTERM to the entry point, or SIGKILL to its child. Returns the exit code."""
        def child(parent: int) -> int:
            return int(pathlib.Path(f"/proc/{parent}/task/{parent}/children").read_text().split()[0])

        def signalled() -> bool:
            entry_point = child(self.process.pid)
            command = child(entry_point)
            os.kill(*((command, signal.SIGKILL) if crash else (entry_point, signal.SIGTERM)))
            return True

        harness.wait_until(lambda: self.process.poll() is not None or signalled(), tolerate=(IndexError, OSError))
        return self.process.wait(harness.PATIENCE)


def volume(path: pathlib.Path) -> pathlib.Path:
    """Creates the directory if it is missing, with the ownership that fsGroup gives a volume."""
    path.mkdir(parents=True, exist_ok=True)
    os.chown(path, 0, GROUP)
    path.chmod(0o2770)
    return path

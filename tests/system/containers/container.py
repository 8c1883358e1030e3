"""Runs a command as the image would: with its user, entry point and files, but this machine's libraries."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import threading
from collections.abc import Collection

import harness
from lab.programs import SOURCE, program
from containers.network import Host


class Image:
    """A Containerfile with the files beside it, and the programs."""

    def __init__(self, configs: pathlib.Path, *programs: str | pathlib.Path) -> None:
        self.settings = configs / "kvnode.toml"
        self.programs = [*(configs / "bin").iterdir(), *map(pathlib.Path, programs)]
        self.instructions = dict(re.findall(r"(?m)^([A-Z]+) (.*)", (configs / "Containerfile").read_text()))

    def __getitem__(self, instruction: str) -> str:
        return self.instructions[instruction]

    def command(self, arguments: list[str] | None = None, entry_point: list[str] | None = None) -> list[str]:
        if entry_point:
            return entry_point + (arguments or [])
        return json.loads(self["ENTRYPOINT"]) + (arguments or json.loads(self["CMD"]))


CONFIGS = SOURCE / "configs/container"
IMAGE = Image(CONFIGS, program("kvnode"), program("kvcli"))
USER, GROUP = map(int, IMAGE["USER"].split(":"))
AS_USER = ["setpriv", f"--reuid={USER}", f"--regid={GROUP}", "--clear-groups", "--inh-caps=-all"]
NEEDS = ("curl --version", "jq --version", "tini --version",
         f"bwrap --unshare-uts --unshare-pid --ro-bind / / --dev /dev --proc /proc setpriv --reuid={USER} true")
KILLED = 128 + signal.SIGKILL


class Container:
    """A running command. It is process 1 of its namespace, so all further commands end with it."""

    def __init__(self, host: Host, hostname: str, environment: dict[str, str], mounts: dict[str, pathlib.Path],
                 command: list[str], image: Image = IMAGE, read_only: Collection[str] = ()) -> None:
        for target in ("/etc/starling/key", *mounts):
            if target.startswith("/etc/"):
                (host.etc / target.removeprefix("/etc/")).mkdir(parents=True, exist_ok=True)
        shutil.copy(image.settings, host.etc / "starling")
        words = [*host.enter, "bwrap", "--unshare-uts", "--hostname", hostname, "--unshare-pid", "--as-pid-1",
                 "--dev", "/dev", "--proc", "/proc"]
        for directory in ("/usr", "/bin", "/lib", "/lib64"):
            words += ["--ro-bind-try", directory, directory]
        words += ["--ro-bind", host.etc, "/etc", "--tmpfs", "/usr/local/bin", "--dir", image["WORKDIR"]]
        for path in image.programs:
            words += ["--ro-bind", path, f"/usr/local/bin/{path.name}"]
        for target, source in mounts.items():
            words += ["--dir", target, "--ro-bind" if target in read_only else "--bind", source, target]
        words += ["--remount-ro", "/", "--chdir", image["WORKDIR"], *AS_USER, *command]
        self.environment = {"PATH": "/usr/local/bin:/usr/bin:/bin", "HOSTNAME": hostname, **environment}
        reading, writing = os.pipe()
        os.fchown(writing, USER, GROUP)  # as a runtime does, so that a hook can open /proc/1/fd/2
        self.process = subprocess.Popen(list(map(str, words)), env=self.environment, stdin=subprocess.DEVNULL,
                                        stdout=writing, stderr=writing)
        os.close(writing)
        self._lines: list[str] = []
        self._reader = threading.Thread(target=self._read, args=[reading], daemon=True)
        self._reader.start()

    def _read(self, pipe: int) -> None:
        with open(pipe, errors="replace") as output:
            for line in output:
                self._lines.append(line)

    def log(self) -> str:
        if not self.runs():
            self._reader.join()
        return "".join(self._lines)

    def runs(self) -> bool:
        return self.process.poll() is None

    def _first_process(self) -> int | None:
        """Waits until the namespaces are set up, and returns the id of their process 1, or None if it has ended."""
        def started() -> int | None:
            child = int(pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text())
            return None if pathlib.Path(f"/proc/{child}/comm").read_text().strip() in ("bwrap", "setpriv") else child

        pid = harness.wait_until(lambda: not self.runs() or started(), every=0.02, tolerate=(ValueError, OSError))
        return pid if self.runs() else None

    def _inside(self, *command: str) -> list[str]:
        """Returns the words that run a further command in the container. They fail if the container has ended."""
        if not (pid := self._first_process()):
            return ["false"]
        return ["nsenter", f"--target={pid}", "--mount", "--uts", "--net", "--pid", "--wd", *AS_USER, *command]

    def spawn(self, command: list[str]) -> subprocess.Popen[bytes]:
        return subprocess.Popen(self._inside(*command), env=self.environment, stdin=subprocess.DEVNULL,
                                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def attempt(self, *command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self._inside(*command), env=self.environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=harness.PATIENCE)

    def run(self, *command: str) -> str:
        """Runs a further command in the container, which must succeed, and returns its output."""
        done = self.attempt(*command)
        assert done.returncode == 0, f"{command} exits with {done.returncode}: {done.stdout}{done.stderr}"
        return done.stdout

    def send(self, number: signal.Signals) -> None:
        if pid := self._first_process():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    def stop(self, crash: bool = False) -> int:
        """Sends SIGTERM or SIGKILL to the entry point. Returns the exit code."""
        self.send(signal.SIGKILL if crash else signal.SIGTERM)
        return self.process.wait(harness.PATIENCE)


def volume(path: pathlib.Path) -> pathlib.Path:
    """Creates the directory if it is missing, with the ownership that fsGroup gives a volume."""
    path.mkdir(parents=True, exist_ok=True)
    os.chown(path, 0, GROUP)
    path.chmod(0o2770)
    return path

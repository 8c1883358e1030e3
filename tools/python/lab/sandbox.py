"""Runs kvchaos again as a child, in namespaces if possible, and cleans up however either of them ends."""

import os
import pathlib
import subprocess
import sys
import tempfile
import threading

from lab.programs import succeeds

NAMESPACES = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
# Waits for the end of its input, which even SIGKILL causes. A dying node may still create a file, hence the retry.
CLEANER = 'read -r _; kill -s KILL -- "-$1"; [ -z "$2" ] || rm -rf "$2" || { sleep 2; rm -rf "$2"; }'


def isolation() -> list[str]:
    """Returns a command prefix that creates namespaces here, or an empty one."""
    candidates = (NAMESPACES, [*NAMESPACES, "--user", "--map-root-user"])
    return next((prefix for prefix in candidates if succeeds(*prefix, "ip", "link", "set", "lo", "up")), [])


def is_isolated() -> bool:
    """Returns whether the child got its namespaces."""
    return os.getpid() == 1


def stop_request() -> threading.Event:
    """Returns an event that is set in the child when the user asks it to finish early."""
    requested = threading.Event()

    def watch() -> None:
        os.read(0, 1)
        requested.set()

    threading.Thread(target=watch, daemon=True).start()
    return requested


def await_exit(child: subprocess.Popen[bytes], finishes_early: bool) -> None:
    """Leaves the child unreaped, so that the id of its process group cannot be reused before the cleanup."""
    try:
        os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)
    except KeyboardInterrupt:
        if not finishes_early or not child.stdin:
            raise
        print("\nkvchaos: finishing early; press ctrl-C again to quit without a verdict", file=sys.stderr)
        child.stdin.close()
        await_exit(child, False)


def supervise(parent: pathlib.Path | None, *, keep: bool, isolate: bool, finishes_early: bool) -> int:
    """Repeats the command line after `--inside DIRECTORY`, and returns the child's exit status."""
    os.environ["PATH"] = os.environ.get("PATH", os.defpath) + ":/usr/sbin:/sbin"
    prefix = isolation() if isolate else []
    directory = os.path.abspath(tempfile.mkdtemp(prefix="starling-chaos-", dir=parent))
    command = [*prefix, sys.executable, sys.argv[0], "--inside", directory, *sys.argv[1:]]
    child = subprocess.Popen(command, stdin=subprocess.PIPE, start_new_session=True)
    cleaner = subprocess.Popen(["sh", "-c", CLEANER, "cleaner", str(child.pid), "" if keep else directory],
                               stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, start_new_session=True)
    try:
        await_exit(child, finishes_early)
    finally:
        cleaner.communicate()
        if keep:
            print(f"kvchaos: data and logs are in {directory}", file=sys.stderr)
    return child.wait()

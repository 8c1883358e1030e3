"""Locates and runs programs."""

import contextlib
import functools
import os
import pathlib
import shutil
import subprocess
import sys
from collections.abc import Iterator

SOURCE = pathlib.Path(__file__).resolve().parents[3]
IS_INSTALLED = not (SOURCE / "tools/kvchaos").exists()


def program(name: str) -> str:
    """Finds a program: by variable (such as $KVNODE), in the build, beside this script, or in $PATH."""
    named = os.environ.get(name.upper())
    built = SOURCE / os.environ.get("BUILD", "build") / "tools" / name
    beside = pathlib.Path(sys.argv[0]).parent / name
    places = [beside] if IS_INSTALLED and not os.path.isabs(os.environ.get("BUILD", "")) else [built, beside]
    found = named or next((str(path) for path in places if path.is_file()), None) or shutil.which(name)
    if not found:
        sys.exit(f"There is no {name} to run: install it, or say where it is with {name.upper()}=PATH.")
    return found


def execute(*words: object, stdin: str = "") -> str:
    """Runs a command and returns its output. Raises AssertionError with its message if it fails."""
    command = list(map(str, words))
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(command)}: {done.stderr.strip()}")
    return done.stdout


def succeeds(*words: object, stdin: str = "") -> bool:
    try:
        execute(*words, stdin=stdin)
    except (OSError, AssertionError):
        return False
    return True


@contextlib.contextmanager
def running(*words: object) -> Iterator[subprocess.Popen[bytes]]:
    """Runs a command in the background for the duration of the block."""
    with subprocess.Popen(list(map(str, words)), stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.terminate()


@functools.cache
def has_flag(path: str, flag: str) -> bool:
    return flag in execute(path, "--help")


def version(kvnode: str | None = None) -> str:
    return execute(kvnode or program("kvnode"), "--version").split()[-1]

"""Locates Starling's programs."""

import os
import pathlib
import shutil
import subprocess
import sys

SOURCE = pathlib.Path(__file__).resolve().parent.parent.parent


def program(name: str) -> str:
    """Finds a program: by variable (such as $KVNODE), in the build, beside this script, or in $PATH."""
    named = os.environ.get(name.upper())
    built = SOURCE / os.environ.get("BUILD", "build") / "tools" / name
    beside = pathlib.Path(sys.argv[0]).parent / name
    found = named or next((str(path) for path in (built, beside) if path.is_file()), None) or shutil.which(name)
    if not found:
        sys.exit(f"There is no {name} to run: install it, or say where it is with {name.upper()}=PATH.")
    return found


def version() -> str:
    """Returns kvnode's version."""
    told = subprocess.run([program("kvnode"), "--version"], capture_output=True, text=True, check=True)
    return told.stdout.split()[-1]

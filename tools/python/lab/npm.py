"""The npm tools that tools/setup installs, and the TypeScript package that they compile."""

import fcntl
import os
from pathlib import Path

from lab.programs import SOURCE, execute

MODULES = SOURCE / os.environ.get("BUILD", "build") / "npm/node_modules"


def tool(name: str) -> Path:
    return MODULES / ".bin" / name


def compile_package() -> None:
    """Brings dist/ up to date. Scripts in the checkout then find it under the name starling-kv."""
    source, compiled = SOURCE / "src/typescript", SOURCE / "dist/index.js"
    with (SOURCE / "package.json").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not compiled.exists() or any(file.stat().st_mtime > compiled.stat().st_mtime for file in source.iterdir()):
            execute(tool("tsc"), "--project", source, "--noCheck")

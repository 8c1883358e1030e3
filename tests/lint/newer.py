#!/usr/bin/python3
"""Runs a linter on the source files that are not exempt.

    newer.py ROOT LINTER BUILD    clang-format, clang-tidy, flake8, mypy, biome or tsc

older.txt lists the exempt files, which predate the linters; a shallow clone could not derive them from history.
Each line has a folder and its files, where `name.*` means name.cpp and name.hpp.
"""

import os
import subprocess
import sys
from pathlib import Path

from javascript import biome, tsc
from tidy import tidy

HERE = Path(__file__).resolve().parent
FOLDERS = ("src", "include", "tools", "tests", "docs")
CPP = (".cpp", ".hpp", ".h")
JAVASCRIPT = (".ts", ".mts", ".js", ".mjs", ".cjs")
# Data of an earlier release, and programs as its users wrote them.
NOT_OURS = ("tests/released/fbcf285/",)
# Checked strictly, because users rely on its types.
TYPED = "src/python/"
# Type-checked like other source.
TOOLS_IN_TESTS = ("tests/lint/", "tests/runner/")


def older() -> set[str]:
    """Returns the exempt files."""
    lines = [line.split() for line in (HERE / "older.txt").read_text().splitlines()]
    return {f"{folder}/{name.removesuffix('*')}{end}" for folder, *names in lines for name in names
            for end in (("cpp", "hpp") if name.endswith("*") else ("",))}


def is_python(path: Path) -> bool:
    if path.suffix or not os.access(path, os.X_OK):
        return path.suffix == ".py"
    return path.read_bytes()[:80].split(b"\n")[0].endswith(b"python3")


def newer(root: Path) -> list[str]:
    """Returns all other source files."""
    found = (path for folder in FOLDERS for path in sorted((root / folder).rglob("*")) if path.is_file())
    names = {str(path.relative_to(root)) for path in found if path.suffix in CPP + JAVASCRIPT or is_python(path)}
    return sorted(name for name in names - older() if not name.startswith(NOT_OURS))


def gone(root: Path) -> list[str]:
    """Returns the listed files that no longer exist."""
    return sorted(name for name in older() if not (root / name).is_file())


def lint(linter: str, files: list[str], build: Path) -> int:
    """Prints the linter's findings and returns its exit code."""
    cpp = [name for name in files if name.endswith(CPP)]
    python = [name for name in files if not name.endswith(CPP + JAVASCRIPT)]
    javascript = [name for name in files if name.endswith(JAVASCRIPT)]
    # Product tests are not type-checked.
    no_tests = [name for name in python if not name.startswith("tests/") or name.startswith(TOOLS_IN_TESTS)]
    match linter:
        case "clang-format":
            return subprocess.run([linter, "--dry-run", "-Werror", *cpp], check=False).returncode
        case "clang-tidy":
            # Tests are exempt from clang-tidy.
            return tidy(build, [name for name in cpp if not name.startswith("tests/")])
        case "biome":
            return biome(build, javascript)
        case "tsc":
            return tsc(build, [name for name in javascript if not name.startswith("tests/")])
        case "flake8":
            return subprocess.run([linter, "--max-line-length=120", *python], check=False).returncode
        case "mypy":
            package = [name for name in no_tests if name.startswith(TYPED)]
            others = [name for name in no_tests if not name.startswith(TYPED) and name.endswith(".py")]
            # Each script is checked alone, as __main__, because it may have the name of the package that it calls.
            scripts = [[name] for name in no_tests if not name.endswith(".py")]
            command = [linter, "--explicit-package-bases", "--follow-imports=silent"]
            environment = {**os.environ, "MYPYPATH": "tools/python:src/python:tests/lint:tests/runner"}
            return max(subprocess.run([*command, *one], env=environment, check=False).returncode
                       for one in (["--strict", *package], others, *scripts))
    sys.exit(f"newer: there is no linter {linter}")


def main() -> int:
    """Checks the working tree."""
    root, linter, build = sys.argv[1:]
    os.chdir(root)
    if not_there := gone(Path()):
        print("tests/lint/older.txt lists what is not there: take out", ", ".join(not_there))
        return 1
    files = newer(Path())
    print(f"{linter}: {len(files)} files are newer than the list", flush=True)
    try:
        return lint(linter, files, Path(build)) if files else 1
    except FileNotFoundError as missing:
        print(f"{missing.filename} is not installed; `tools/setup deep` does that")
        return 1


if __name__ == "__main__":
    sys.exit(main())

"""Runs clang-tidy on many files as one translation unit, because shared headers dominate its time.

The checks are in .clang-tidy. together.py ensures that the files' names do not clash.
"""

import hashlib
import json
import os
import shlex
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PROGRAM = "clang-tidy-22"
FOLDERS = ("src", "tools")
# The first includes the kernel's TCP header, which conflicts with libc's. The others have their own main().
ALONE = ("src/runtime/net/packets.cpp", "tools/kvcheck/main.cpp", "tools/python/generate/dump.cpp")
# The compiler flags that affect parsing.
WHAT_IS_READ = ("-I", "-iquote", "-isystem", "-D", "-std=")
# Marks the simulator's second build of the core.
NOT_THE_PRODUCT = "-DSTARLING_PLANTED_BUGS"
# Clang is faster with them.
HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}


def flags(build: Path, folder: str) -> list[str]:
    """Returns the flags used for a folder's files, including generated unity files."""
    inside = tuple(f"{place / folder}/" for place in (Path.cwd(), build.resolve()))
    found: dict[str, None] = {}
    for each in json.loads((build / "compile_commands.json").read_text()):
        if os.path.normpath(build.resolve() / each["file"]).startswith(inside):
            found |= dict.fromkeys(flag for flag in shlex.split(each["command"]) if flag.startswith(WHAT_IS_READ))
    found.pop(NOT_THE_PRODUCT, None)
    libgcc = subprocess.run(["g++", "-print-libgcc-file-name"], capture_output=True, text=True, check=True).stdout
    return [*found, f"--gcc-install-dir={Path(libgcc).parent}"]  # for the standard library of g++


def read_before(build: Path) -> tuple[Path, str]:
    """Returns the file that records the last clean state of the source, and the current state."""
    state = hashlib.sha256()
    for name in (".clang-tidy", "tests/lint/older.txt", "include", *FOLDERS):
        files = [Path(name)] if Path(name).is_file() else sorted(Path(name).rglob("*.?pp"))
        for file in files:
            state.update(f"{file} {hashlib.sha256(file.read_bytes()).hexdigest()}\n".encode())
    return build / "clang-tidy.passed", state.hexdigest()


def tidy(build: Path, files: list[str]) -> int:
    """Prints the findings and returns the exit code."""
    passed, state = read_before(build)
    if passed.exists() and passed.read_text() == state:
        return 0
    only = json.dumps([{"name": str(Path(name).resolve())} for name in files])

    def read(sources: list[str]) -> subprocess.CompletedProcess[str]:
        folder = sources[0].split("/")[0]
        with tempfile.NamedTemporaryFile("w", prefix=f"{folder}-", suffix=".cpp") as together:
            together.writelines(f'#include "{Path(name).resolve()}"\n' for name in sources)
            together.flush()
            return subprocess.run(
                ["nice", "-n", "19", PROGRAM, "--quiet", f"--config-file={Path.cwd()}/.clang-tidy",
                 f"--line-filter={only}", together.name, "--", *flags(build, folder), "-Wno-everything"],
                cwd=build, env={**os.environ, **HUGE_PAGES}, capture_output=True, text=True, check=False)

    sources = [name for name in files if name.endswith(".cpp") and name not in ALONE]
    groups = [[name for name in sources if name.startswith(f"{folder}/")] for folder in FOLDERS]
    with ThreadPoolExecutor(os.cpu_count()) as at_once:
        done = list(at_once.map(read, [*groups, *([name] for name in ALONE)]))
    for one in done:
        if one.returncode:
            print(one.stdout + one.stderr)
    code = max(one.returncode for one in done)
    if code == 0:
        passed.write_text(state)
    return code

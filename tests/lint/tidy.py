"""clang-tidy reads many files as one: most of its time goes into what all of them include.

What it looks for is in .clang-tidy. Two files that are read as one define no name twice, as together.py has it.
"""

import hashlib
import json
import os
import shlex
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PROGRAM = "clang-tidy-19"
FOLDERS = ("src", "tools")
# The kernel's header for TCP, which it needs, excludes the one that others include.
ALONE = ("src/runtime/net/packets.cpp",)
# Of the compiler's flags those that say what is included, and how it is read.
WHAT_IS_READ = ("-I", "-iquote", "-isystem", "-D", "-std=")
# The simulator's, which has the core a second time.
NOT_THE_PRODUCT = "-DSTARLING_PLANTED_BUGS"
# Clang is faster with them.
HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}


def flags(build: Path, folder: str) -> list[str]:
    """All that the build gives to files of the folder, or to those that it has made to compile them together."""
    inside = tuple(f"{place / folder}/" for place in (Path.cwd(), build.resolve()))
    found: dict[str, None] = {}
    for each in json.loads((build / "compile_commands.json").read_text()):
        if os.path.normpath(build.resolve() / each["file"]).startswith(inside):
            found |= dict.fromkeys(flag for flag in shlex.split(each["command"]) if flag.startswith(WHAT_IS_READ))
    found.pop(NOT_THE_PRODUCT, None)
    return list(found)


def read_before(build: Path) -> tuple[Path, str]:
    """Where the state of the source is kept that was found to be right, and the present one."""
    state = hashlib.sha256()
    for name in (".clang-tidy", "tests/lint/older.txt", "include", *FOLDERS):
        files = [Path(name)] if Path(name).is_file() else sorted(Path(name).rglob("*.?pp"))
        for file in files:
            state.update(f"{file} {hashlib.sha256(file.read_bytes()).hexdigest()}\n".encode())
    return build / "clang-tidy.passed", state.hexdigest()


def tidy(build: Path, files: list[str]) -> int:
    """The exit code; what is wrong in these files is printed."""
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

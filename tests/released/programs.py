#!/usr/bin/python3
"""The programs of a release: built once from the release's commit, and kept in ~/.cache/starling/released.

    programs.py             prints the folder that has them; ends with 77 and the reason if there is none

$RELEASE selects the release, here and in all tests of this folder; the default is the latest.
$STARLING_RELEASED may name a folder of ready programs, as COMMIT/kvnode.xz and COMMIT/kvcli.xz. A release that it has
is never compiled. A relative path starts at the repository's root.
"""

import fcntl
import lzma
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "starling/released"
VERSIONS = {"fbcf285": (0, 1), "30bae78": (0, 2), "35781eff": (0, 3), "6c04796": (0, 4), "795c022": (0, 5),
            "4ca82b0": (0, 6)}
RELEASE = os.environ.get("RELEASE", list(VERSIONS)[-1])
VERSION = VERSIONS[RELEASE]
IS_FIRST = RELEASE == "fbcf285"  # SQLite only, no Python package, and no scan over all buckets
NEEDS_FINISH = VERSION < (0, 7)  # `cluster upgrade finish` has something to enable in the release's clusters
PROGRAMS = ("kvnode", "kvcli")
# Names that clash when the first release's files are compiled together, with the files in which they are renamed.
NAMES_CLASH = {
    "goodbye_within": ["src/runtime/peer_link.cpp"],
    "has": ["src/ring/lineage.cpp"],
    "Filler": ["src/ring/lineage.cpp"],
    "mixing_seed": ["src/ring/plan.cpp"],
    "nodes_max": ["src/repair/descent.cpp"],
    "name_of": ["src/gateway/describe.cpp", "tools/cli/cluster_commands.cpp", "tools/cli/repair_commands.cpp"],
    "quoted": ["src/gateway/arguments.hpp", "src/gateway/arguments.cpp", "src/gateway/call.cpp"],
}
SKIPPED = 77  # the exit code by which Meson knows a test that cannot run here


class Missing(Exception):
    """Why the programs cannot be had on this machine."""


def runs(program: Path) -> bool:
    """Whether this machine has the libraries that the program was linked with."""
    try:
        return subprocess.run([program, "--help"], capture_output=True, check=False).returncode == 0
    except OSError:
        return False


def put(folder: Path, name: str, content: bytes) -> None:
    """In one step, so that a file which is there is a whole one."""
    half = folder / f"{name}.half"
    half.write_bytes(content)
    half.chmod(0o755)
    half.rename(folder / name)


def unpack(folder: Path) -> bool:
    """Takes the programs from $STARLING_RELEASED. Returns False if that lacks the release; exits if it is unusable."""
    if not (named := os.environ.get("STARLING_RELEASED")):
        return False
    if not (ROOT / named).is_dir():
        sys.exit(f"STARLING_RELEASED names {ROOT / named}, which is not a folder")
    packed = {name: ROOT / named / RELEASE / f"{name}.xz" for name in PROGRAMS}
    if not all(file.exists() for file in packed.values()):
        return False
    for name, file in packed.items():
        put(folder, name, lzma.decompress(file.read_bytes()))
        if not runs(folder / name):
            sys.exit(f"{file} does not run on this machine: unset STARLING_RELEASED to compile the release")
    return True


def run(*command: str | Path, **options: object) -> None:
    done = subprocess.run(command, capture_output=True, text=True, check=False, **options)
    if done.returncode != 0:
        raise Missing(f"'{' '.join(map(str, command))}' failed: {(done.stderr or done.stdout)[-1000:]}")


def configure(source: Path) -> None:
    """To be built soon: hardly optimised, without debug information, and all files of a target as one."""
    # The simulator takes single objects out of libraries.
    (source / "src/sim/meson.build").write_text("sim = disabler()\nsim_check = sim\n")
    (source / "tests/meson.build").write_text("")
    for name, files in NAMES_CLASH.items() if IS_FIRST else ():
        for file in files:  # strings and comments match the first alternative, and stay
            text = re.sub(rf'("(?:\\.|[^"\\\n])*"|//.*)|\b{name}\b', lambda found: found[1] or f"{name}_renamed",
                          (source / file).read_text())
            (source / file).write_text(text)
    run("meson", "setup", "build", "--unity=on", "--unity-size=100", "-Dwerror=false", "-Dbuildtype=custom",
        "-Doptimization=g", "-Dcpp_args=-g0", cwd=source)


def check_history() -> None:
    """Raises Missing unless git has the release."""
    if subprocess.run(["git", "-C", ROOT, "cat-file", "-e", f"{RELEASE}^{{commit}}"], capture_output=True,
                      check=False).returncode != 0:
        raise Missing(f"the git history has no commit {RELEASE}: run 'git fetch --unshallow'")


def build(folder: Path) -> None:
    """Minutes of compiling, once for each user of a machine."""
    check_history()
    print(f"building {', '.join(PROGRAMS)} of {RELEASE} in {folder}", file=sys.stderr, flush=True)
    source = folder / "source"
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir()
    run("git", "-C", ROOT, "archive", "--output", folder / "source.tar", RELEASE)
    run("tar", "-xf", folder / "source.tar", "-C", source)
    configure(source)
    run("ninja", "-C", "build", f"-j{os.cpu_count()}", *(f"tools/{name}" for name in PROGRAMS), cwd=source,
        env={**os.environ, "CCACHE_DISABLE": "1"})  # the programs are kept, so a cache would only cost time
    for name in PROGRAMS:
        put(folder, name, (source / "build/tools" / name).read_bytes())
    (folder / "source.tar").unlink()
    shutil.rmtree(source)


def folder_of_programs() -> Path:
    """A folder of the cache with programs that run here. Raises Missing."""
    folder = CACHE / RELEASE
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not all(runs(folder / name) for name in PROGRAMS) and not unpack(folder):
            build(folder)
    return folder


if __name__ == "__main__":
    try:
        print(folder_of_programs())
    except Missing as missing:
        print(f"skipped: {missing}")
        sys.exit(SKIPPED)

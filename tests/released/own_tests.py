#!/usr/bin/python3
"""Runs a release's own system tests, from git, against today's programs and libraries.

    own_tests.py --changed       the cases that have been edited or deleted since, where a break is most likely to hide
    own_tests.py --part 2/8      every eighth file, from the second on
    own_tests.py FILE...         these files, such as backup_test.py

The tests run in a tree that has the release's tests, harness and manual, and today's source and build. The release's
C++ examples are compiled against today's library. RELEASE/differences.toml lists what may differ, and why.
"""

import argparse
import ast
import os
import re
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path

import programs
from programs import RELEASE, ROOT

BUILD = (ROOT / os.environ.get("BUILD", "build")).resolve()
LISTED = tomllib.loads((ROOT / "tests/released" / RELEASE / "differences.toml").read_text())
FROM_RELEASE = ("tests", "docs", "tools/python")
# The programs that the tests find by these variables.
CPP_PROGRAMS = {
    "EXAMPLE": "docs/examples/example.cpp", "COUNTER": "docs/examples/counter.cpp",
    "SESSIONS": "docs/examples/sessions.cpp", "LOADER": "docs/examples/loader.cpp",
    "FAULT_DRIVER": "tests/system/fault_driver.cpp", "STEADY_WRITER": "tests/system/steady_writer.cpp",
    "CALL_COSTS": "tests/system/call_costs.cpp",
}
ARGUMENTS = {"crossings_test.py": ["--without", "upgrade"]}  # of files that are no unittest modules


def make_tree(tree: Path) -> None:
    programs.check_history()
    archive = subprocess.run(["git", "-C", ROOT, "archive", RELEASE, *FROM_RELEASE], capture_output=True, check=True)
    subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)
    (tree / "build").symlink_to(BUILD)
    # Node.js finds the package by the nearest package.json, and follows links before it looks.
    (tree / "package.json").write_bytes((ROOT / "package.json").read_bytes())
    for path in [*ROOT.iterdir(), *(ROOT / "tools").iterdir()]:
        link = tree / path.relative_to(ROOT)
        if not link.exists() and path.name not in ("dist", ".git"):
            link.symlink_to(path)


def compile_examples(tree: Path) -> dict[str, str]:
    """Returns the variables that name the programs."""
    library = BUILD / "src/client"
    for variable, source in CPP_PROGRAMS.items():
        subprocess.run([os.environ.get("CXX", "g++"), "-std=c++23", "-pthread", f"-I{ROOT}/include", tree / source,
                        "-o", tree / variable, f"-L{library}", f"-Wl,-rpath,{library}", "-lstarling"], check=True)
    return {variable: str(tree / variable) for variable in CPP_PROGRAMS}


def cases_in(file: Path) -> dict[str, str]:
    """Returns the code of each case, by CLASS.CASE. Comments and line breaks do not count."""
    module = ast.parse(file.read_text() if file.exists() else "")
    return {f"{group.name}.{case.name}": ast.dump(case) for group in module.body if isinstance(group, ast.ClassDef)
            for case in group.body if isinstance(case, ast.FunctionDef) and case.name.startswith("test_")}


def is_left_out(file: Path, case: str = "") -> bool:
    return file.name in LISTED["not_run"] or f"{file.name} {case.partition('.')[0]}" in LISTED["not_run"]


def changed_cases(file: Path) -> list[str]:
    today = cases_in(ROOT / "tests/system" / file.name)
    return [case for case, code in cases_in(file).items() if today.get(case) != code and not is_left_out(file, case)]


def run_file(file: Path, cases: list[str], environment: dict[str, str]) -> list[str]:
    """Runs these cases, or else all that apply. Returns a message for each outcome that is not as listed."""
    if not cases and any(is_left_out(file, case) for case in cases_in(file)):
        cases = [case for case in cases_in(file) if not is_left_out(file, case)]
    print(f"--- {file.name}", *cases, flush=True)
    done = subprocess.run([sys.executable, file, *ARGUMENTS.get(file.name, cases)], cwd=BUILD, env=environment,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
    print(done.stdout, flush=True)
    failed = {f"{file.name} {case}" for case in re.findall(r"(?m)^(?:FAIL|ERROR): \w+ \(\w+\.([\w.]+)\)", done.stdout)}
    if done.returncode not in (0, programs.SKIPPED) and not failed:
        return [f"{file.name} exits with {done.returncode}"]
    allowed = {name for name in LISTED["differences"]
               if name.split()[0] == file.name and (not cases or name.split()[1] in cases)}
    return ([f"{name} fails: keep the released behaviour, or say in differences.toml why no program breaks"
             for name in sorted(failed - allowed)] +
            [f"{name} passes: remove it from differences.toml" for name in sorted(allowed - failed)])


def part_of(text: str) -> slice:
    number, parts = map(int, text.split("/"))
    if not 1 <= number <= parts:
        raise ValueError(text)
    return slice(number - 1, None, parts)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    selection = parser.add_mutually_exclusive_group(required=True)
    selection.add_argument("--changed", action="store_true")
    selection.add_argument("--part", type=part_of)
    selection.add_argument("files", nargs="*", default=[], metavar="FILE")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="starling-own-tests.") as folder:
        tree = Path(folder)
        make_tree(tree)
        files = [file for file in sorted((tree / "tests/system").glob("*_test.py")) if not is_left_out(file)]
        if unknown := set(options.files) - {file.name for file in files}:
            parser.error(f"{RELEASE} has no system test {', '.join(sorted(unknown))} that applies")
        if options.changed:
            runs = {file: cases for file in files if (cases := changed_cases(file))}
        else:
            runs = {file: [] for file in (files[options.part] if options.part else files)
                    if options.part or file.name in options.files}
        environment = {**os.environ, "BUILD": str(BUILD), **(compile_examples(tree) if runs else {})}
        environment.pop("RELEASE", None)  # the release's tests know only earlier ones
        problems = [problem for file, cases in runs.items() for problem in run_file(file, cases, environment)]
    print(*problems, f"{len(runs)} files of {RELEASE} ran, with {len(problems)} unexpected outcomes", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except programs.Missing as missing:
        print(f"skipped: {missing}")
        sys.exit(programs.SKIPPED)

#!/usr/bin/python3
"""Runs a release's own system tests, from git, against today's programs and libraries.

    own_tests.py --changed       the cases that have been edited or deleted since, or whose helpers in the file have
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
BUILT_PROGRAMS = {name.upper(): str(BUILD / "tools" / name)
                  for name in ("kvnode", "kvcli", "kvbench", "kvcheck", "kvchaos")}
BUILT_PROGRAMS |= {"PLANTED_KVNODE": str(BUILD / "tests/kvnode-planted"), "COMPARE": str(ROOT / "tools/compare")}
FAILED_CASE = r"(?m)^(?:FAIL|ERROR): \w+ \(\w+\.([\w.]+)\)"
ARGUMENTS = {"crossings_test.py": ["--without", "upgrade"]}  # of files that are no unittest modules


def make_tree(tree: Path) -> None:
    programs.check_history()
    archive = subprocess.run(["git", "-C", ROOT, "archive", RELEASE, *FROM_RELEASE], capture_output=True, check=True)
    subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)
    (tree / "build").symlink_to(BUILD)
    # The release's description tells clients to skip unknown members. Only today's must name them all.
    checker = tree / "tests/system/openapi_checker.py"
    checker.write_text(checker.read_text().replace(", object_hook=closed", ""))
    # Node.js finds the package by the nearest package.json, and follows links before it looks.
    (tree / "package.json").write_bytes((ROOT / "package.json").read_bytes())
    for path in [*ROOT.iterdir(), *(ROOT / "tools").iterdir()]:
        link = tree / path.relative_to(ROOT)
        if not link.exists() and path.name not in ("dist", ".git"):
            link.symlink_to(path)


def compile_examples(tree: Path, files: list[Path]) -> dict[str, str]:
    """Compiles the programs that these tests mention. Returns the variables that name them."""
    library, text = BUILD / "src/client", "".join(file.read_text() for file in files).upper()
    needed = {variable: source for variable, source in CPP_PROGRAMS.items() if variable in text}
    for variable, source in needed.items():
        subprocess.run([os.environ.get("CXX", "g++"), "-std=c++23", "-pthread", f"-I{ROOT}/include", tree / source,
                        "-o", tree / variable, f"-L{library}", f"-Wl,-rpath,{library}", "-lstarling"], check=True)
    return {variable: str(tree / variable) for variable in needed}


def code_of(file: Path) -> tuple[dict[str, str], set[str]]:
    """Returns the code of each case by CLASS.CASE, and all other statements but the imports. Comments do not count."""
    cases, others = {}, set()
    for statement in ast.parse(file.read_text() if file.exists() else "").body:
        if isinstance(statement, ast.ClassDef):
            others.add(" ".join([statement.name, *map(ast.dump, statement.decorator_list + statement.bases)]))
            for member in statement.body:
                if isinstance(member, ast.FunctionDef) and member.name.startswith("test_"):
                    cases[f"{statement.name}.{member.name}"] = ast.dump(member)
                elif not is_docstring(member):
                    others.add(f"{statement.name} {ast.dump(member)}")
        elif not isinstance(statement, (ast.Import, ast.ImportFrom)) and not is_docstring(statement):
            others.add(ast.dump(statement))
    return cases, others


def is_docstring(statement: ast.stmt) -> bool:
    return isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)


def changed_cases(file: Path) -> list[str]:
    """Returns the names of the methods that differ today, or of all if the rest of their file does."""
    (cases, others), (cases_today, others_today) = code_of(file), code_of(ROOT / "tests/system" / file.name)
    return sorted({case.split(".")[1] for case, code in cases.items() if applies(file, case)
                   and (cases_today.get(case) != code or not others <= others_today)})


def applies(file: Path, case: str) -> bool:
    return f"{file.name} {case.split('.')[0]}" not in LISTED["not_run"]


def check_list(tree: Path) -> list[str]:
    entries = {**LISTED["differences"], **LISTED["not_run"]}
    return [f"differences.toml must name a file of the release, and give a reason, for '{name}'"
            for name, reason in entries.items() if not reason or not (tree / "tests/system" / name.split()[0]).exists()]


def run_file(file: Path, methods: list[str], environment: dict[str, str]) -> list[str]:
    """Runs the cases with these names, or else all that apply. Returns a message for each unexpected outcome."""
    cases = code_of(file)[0]
    classes = {case.split(".")[0] for case in cases if applies(file, case)}
    arguments = [] if all(applies(file, case) for case in cases) else sorted(classes)
    arguments += [word for method in methods for word in ("-k", f"*.{method}")]  # also finds those of mixins
    done = subprocess.run([sys.executable, file, *ARGUMENTS.get(file.name, arguments)], cwd=BUILD, env=environment,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
    if done.returncode == programs.SKIPPED:
        print(f"{file.name} ... skipped {done.stdout.strip().removeprefix('skipped: ')!r}", flush=True)
        return []
    failed = {f"{file.name} {case}" for case in re.findall(FAILED_CASE, done.stdout)}
    allowed = {name for name in LISTED["differences"]
               if name.split()[0] == file.name and (not methods or name.split(".")[-1] in methods)}
    problems = [f"{name} fails: keep the released behaviour, or say in differences.toml why no program breaks"
                for name in sorted(failed - allowed)]
    problems += [f"{name} passes: remove it from differences.toml" for name in sorted(allowed - failed)]
    if done.returncode != 0 and not failed or "\nRan 0 tests" in done.stdout:
        problems = [f"{file.name} ran no case to its end, and exits with {done.returncode}"]
    print(f"{done.stdout}\n{file.name} ... FAIL" if problems else f"{file.name} ... ok", flush=True)
    return problems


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
        files = [file for file in sorted((tree / "tests/system").glob("*_test.py"))
                 if file.name not in LISTED["not_run"]]
        if unknown := set(options.files) - {file.name for file in files}:
            parser.error(f"{RELEASE} has no system test {', '.join(sorted(unknown))} that applies")
        if options.changed:
            runs = {file: cases for file in files if (cases := changed_cases(file))}
        else:
            runs = {file: [] for file in (files[options.part] if options.part else files)
                    if options.part or file.name in options.files}
        environment = {**BUILT_PROGRAMS, **os.environ, "BUILD": str(BUILD), **compile_examples(tree, list(runs))}
        environment.pop("RELEASE", None)  # the release's tests know only earlier ones
        problems = check_list(tree)
        problems += [problem for file, cases in runs.items() for problem in run_file(file, cases, environment)]
    print(*problems, f"{len(runs)} files of {RELEASE} ran, with {len(problems)} unexpected outcomes", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except programs.Missing as missing:
        print(f"skipped: {missing}")
        sys.exit(programs.SKIPPED)

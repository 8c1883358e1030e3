"""Dispatches the command line. Modules are imported late, so that each command needs only its own dependencies."""

import argparse
import importlib.util
import os
import pathlib
import shutil
import signal
import sys
import tempfile

from chaos.arguments import MEASURING, parse, plan_of
from chaos.plan import RECIPES
from chaos.trial.verdict import EXIT_STATUS, judge
from lab import sandbox
from lab.programs import SOURCE, program


def check(history: pathlib.Path, report: pathlib.Path | None) -> int:
    verdict = judge(history)
    print(verdict, flush=True)
    if report:
        from chaos.report.page import render

        report.write_text(render(history, verdict), encoding="utf-8")
    return EXIT_STATUS[verdict.result]


def save_evidence(directory: pathlib.Path, history: pathlib.Path) -> None:
    saved = pathlib.Path(tempfile.mkdtemp(prefix="kvchaos-failed-", dir=directory.parent))
    shutil.copy(history, saved)
    for log in directory.glob("*/log"):
        shutil.copy(log, saved / f"{log.parent.name}.log")
    print(f"kvchaos: the history and the logs are in {saved}", file=sys.stderr)


def run_inside(arguments: argparse.Namespace) -> int:
    if login := os.environ.pop("STARLING_LOGIN", None):  # only --attach may use it
        arguments.login = arguments.login or pathlib.Path(login)
    if (SOURCE / "tools/kvchaos").exists():  # an installation has the client beside kvchaos
        sys.path.insert(1, str(SOURCE / "src/python"))
    if arguments.recipe in MEASURING:
        from measure.recipes.run import run as measure

        return measure(arguments)
    if arguments.recipe == "sites":
        from chaos.sites.run import run as check_sites

        return check_sites(arguments)
    from chaos.trial.run import run

    program("kvcheck")  # fail before the run if it is missing
    history = arguments.history or arguments.inside / "history.jsonl"
    run(plan_of(arguments), arguments.inside, history)
    status = None
    try:
        status = check(history, arguments.report)
        return status
    finally:
        if status != 0 and not arguments.keep:
            save_evidence(arguments.inside, history)


def dispatch(arguments: argparse.Namespace) -> int:
    if arguments.report and not importlib.util.find_spec("matplotlib"):
        raise ModuleNotFoundError(name="matplotlib")
    if arguments.recipe == "check":
        return check(arguments.saved, arguments.report)
    if arguments.inside:
        return run_inside(arguments)
    has_history = arguments.recipe in RECIPES
    isolate = (has_history and not arguments.attach) or arguments.recipe in ("sites", "link")
    return sandbox.supervise(arguments.dir, keep=arguments.keep, isolate=isolate, finishes_early=has_history)


def main() -> int:
    try:
        return dispatch(parse())
    except KeyboardInterrupt:
        return 128 + signal.SIGINT
    except ModuleNotFoundError as missing:
        message = f"Python lacks {missing.name}; on Debian, 'apt install python3-{missing.name}' brings it"
    except SystemExit as exiting:
        if not isinstance(exiting.code, str):
            raise
        message = exiting.code  # a program is missing
    except (OSError, ValueError) as error:
        message = str(error)
    print(f"kvchaos: {message}", file=sys.stderr)
    return 2

"""Every feature against every event, on real nodes. The rows and columns are in crossings/."""

import argparse
import concurrent.futures
import os
import pathlib
import shutil
import sys
import tempfile
import time
import traceback

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path += [str(ROOT / folder) for folder in ("tools/python", "src/python", "tests/released")]
from crossings import feed, links, restore_events, typescript  # noqa: E402, F401
from crossings.cluster import Column  # noqa: E402
from crossings.events import EVENTS, Unavailable  # noqa: E402
from crossings.features import FEATURES  # noqa: E402
from lab.programs import succeeds  # noqa: E402

ISOLATED = ["unshare", *(["--map-root-user"] if os.geteuid() else []), "--mount"]


def run_column(name, features, size):
    """Returns the failure of each feature that failed, and the seconds taken."""
    began = time.monotonic()
    column = Column(name, pathlib.Path(tempfile.mkdtemp(prefix=f"starling-{name}.")), features, size)
    with column.cleanup:
        try:
            cluster = EVENTS[name](column)
            cluster.verify()
            cluster.heal()
            cluster.verify(r="one")
            column.each_feature(lambda feature: feature.check_healed(cluster))
            cluster.write()
            cluster.verify()
        except Unavailable:
            shutil.rmtree(column.root)
            raise
        except Exception:
            column.failures = {feature.name: traceback.format_exc() for feature in features} | column.failures
    if column.failures:
        print(f"{name}: data and logs are in {column.root}", flush=True)
    else:
        shutil.rmtree(column.root)
    return column.failures, time.monotonic() - began


def report(event, features, failures, seconds):
    """Prints each cell of a column, and returns how many are wrong."""
    wrong, printed = 0, set()
    for feature in features:
        failure = failures.get(feature.name)
        print(f"{feature.name} x {event} ... {'FAILED' if failure else 'ok'}")
        wrong += bool(failure)
        if failure and failure not in printed:
            printed.add(failure)
            print(failure)
    print(f"{event} took {seconds:.0f} s\n", flush=True)
    return wrong


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("events", nargs="*", metavar="EVENT", help=f"{', '.join(EVENTS)}; all by default")
    parser.add_argument("--without", action="append", default=[], choices=EVENTS, metavar="EVENT")
    parser.add_argument("--nodes", type=int, choices=(3, 4), default=3)
    parser.add_argument("--linked", action="store_true", help="link each cluster with another site")
    parser.add_argument("--jobs", type=int, default=4, help="events that run at a time")
    options = parser.parse_args()
    if unknown := set(options.events) - set(EVENTS):
        parser.error(f"there is no event {', '.join(unknown)}")
    events = [event for event in options.events or EVENTS if event not in options.without]
    features = [*FEATURES, links.LINKS] if options.linked else FEATURES
    wrong, skipped, failed = 0, [], []
    with concurrent.futures.ProcessPoolExecutor(options.jobs) as pool:
        columns = {event: pool.submit(run_column, event, features, options.nodes) for event in events}
        for event, column in columns.items():
            try:
                if column.result()[0]:
                    failed.append(event)
                else:
                    wrong += report(event, features, *column.result())
            except Unavailable as reason:
                skipped.append(f"{event}, because {reason}")
    for event in failed:  # last, because the test runner shows only the end of the output
        wrong += report(event, features, *columns[event].result())
    print(f"{len(features) * (len(events) - len(skipped))} cells ran, {wrong} failed")
    if skipped:
        print(f"skipped: {'; '.join(skipped)}")
    return 1 if wrong else 77 if skipped else 0


if __name__ == "__main__":
    if "CROSSINGS_ISOLATED" not in os.environ and succeeds(*ISOLATED, "true"):
        os.execvpe(ISOLATED[0], [*ISOLATED, sys.executable, *sys.argv], {**os.environ, "CROSSINGS_ISOLATED": "1"})
    sys.exit(main())

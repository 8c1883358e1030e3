"""Injects faults into a real cluster under load, and checks what its clients saw.

Checked recipes:

    kvchaos quick      some faults of each kind, in about two minutes
    kvchaos network    partitions, packet loss, delay and silent connections
    kvchaos disks      full, slow, damaged, wiped and rolled-back disks
    kvchaos members    joins, leaves, key rotation, backup and restore, with kills and partitions
    kvchaos upgrade    a rolling upgrade from --upgrade-from, with kills and partitions
    kvchaos zones      three zones, 20 ms apart: local reads, one round trip per write, and the loss of a zone
    kvchaos sites      two linked clusters, 160 ms apart: a cut, the loss of a machine and of a site, and their return
    kvchaos soak       all faults but the upgrade and the loss of a zone, for 30 minutes
    kvchaos --attach ADDRESSES    no faults, on an existing cluster
    kvchaos check HISTORY         checks a saved history

Measuring recipes:

    kvchaos storm      nodes are killed, frozen, restarted, added and removed at random, for --time seconds
    kvchaos kills      one node, two or all three are killed every few seconds, for --time seconds
    kvchaos changes    from three nodes to six and back, one replaced, one killed in the middle of each change
    kvchaos outage     a node is dead while others take --missed writes, and comes back
    kvchaos transfer   a node joins without client load, against a copy of the same rows by SQLite
    kvchaos backup     five nodes are saved while they serve, lost as a whole, and restored to three
    kvchaos deletes    all keys are deleted, and their tombstones go when every replica has seen that
    kvchaos upload     a value of --size goes in and out, against three synced copies of its file
    kvchaos uploads    eight such values go in and out at once, beside small requests
    kvchaos peak       replicas are compared and a node joins, at 70 % of the highest rate
    kvchaos overload   two and ten times the capacity, with the disk, the CPU or the link as the --limit
    kvchaos link       two sites, 160 ms apart: catching up with --keys, and the delay, bytes and CPU of a write
    kvchaos costs      what gets, puts, a scan, starts and a join take with --keys values of --bytes
    kvchaos expiry     3,000 new keys a second expire after 10 s; memory, disk use and p99 must stay flat for 10 minutes
    kvchaos atomic-expiry         the same with atomic keys
    kvchaos collection            --keys items of one collection heal, move, are saved and partly deleted

Exit status: 0 if the run passed, 1 for a violation, 2 if it could not run, 3 if the checker could not decide."""

import argparse
import math
import os
import pathlib
import shlex
import shutil
import string
import sys
from collections.abc import Callable

from chaos.plan import FAULTS, RECIPES, WORKLOADS, Plan
from lab.programs import version

EXPIRING = ("expiry", "atomic-expiry")
MEASURING = ("storm", "kills", "changes", "outage", "transfer", "backup", "deletes", "upload", "uploads", "peak",
             "costs", "collection", "overload", "link", *EXPIRING)
MEASURING_DEFAULTS = {"keys": 100_000, "bytes": 100, "missed": 200_000, "time": 60, "size": 128, "seed": 1, "node": []}
OWN_DEFAULTS = {**dict.fromkeys(EXPIRING, {"time": 600}), "link": {"bytes": 1024}}
OF_EVERY_RUN = {"rate", "seed", "time", "dir", "keep"}
OF_CHECKED_RUNS = OF_EVERY_RUN | {"workloads", "history", "report"}
FLAGS = {
    "check": {"report"},
    "--attach": OF_CHECKED_RUNS | {"attach", "bucket", "login"},
    **dict.fromkeys(RECIPES, OF_CHECKED_RUNS | {"node", "secured", "faults", "cluster_size", "upgrade_from",
                                                "zones", "zone_delay"}),
    **dict.fromkeys(MEASURING, OF_EVERY_RUN | {"secured", *MEASURING_DEFAULTS}),
    **dict.fromkeys(EXPIRING, OF_EVERY_RUN - {"seed"} | {"bytes", "node"}),
    "collection": {"keys", "bytes", "node", "dir", "keep"},
    "overload": {"limit", "kind", "time", "node", "report", "dir", "keep"},
    "sites": OF_EVERY_RUN | {"node"},
    "link": OF_EVERY_RUN - {"seed"} | {"keys", "bytes", "node", "tcp"},
}


class Version(argparse.Action):
    def __call__(self, parser: argparse.ArgumentParser, *_: object, **__: object) -> None:
        print("kvchaos", version())
        parser.exit()


def setting(text: str) -> tuple[str, str]:
    key, value = text.split("=", 1)
    return key, value


def duration(text: str) -> float:
    unit = {"s": 1, "m": 60, "h": 3600}.get(text[-1:])
    seconds = float(text[:-1]) * unit if unit else float(text)
    if not 0 <= seconds < math.inf:
        raise ValueError(text)
    return seconds


def some_of(known: tuple[str, ...]) -> Callable[[str], tuple[str, ...]]:
    def names(text: str) -> tuple[str, ...]:
        for name in text.split(","):
            if name not in known:
                raise argparse.ArgumentTypeError(f"'{name}' is unknown; choose from {', '.join(known)}")
        return tuple(name for name in known if name in text.split(",") and name != "none")

    return names


def output_file(text: str) -> pathlib.Path:
    path = pathlib.Path(text)
    if not os.access(path.parent, os.W_OK) or (path.exists() and not path.is_file()):
        raise argparse.ArgumentTypeError(f"'{text}' must be a regular file in a writable directory")
    return path


def new_file(text: str) -> pathlib.Path:
    path = output_file(text)
    if path.exists() and path.stat().st_size > 0:
        raise argparse.ArgumentTypeError(f"'{text}' exists, and may hold another run; delete it or name a new file")
    return path


def directory(text: str) -> pathlib.Path:
    if not os.path.isdir(text):
        raise argparse.ArgumentTypeError(f"'{text}' is not a directory; create it first")
    return pathlib.Path(text)


def executable(text: str) -> str:
    if not (found := shutil.which(text)):
        raise argparse.ArgumentTypeError(f"'{text}' is not an executable file")
    return found


def grammar() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="kvchaos", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("recipe", nargs="?", metavar="RECIPE", help="one of those above")
    add("saved", nargs="?", metavar="HISTORY", type=pathlib.Path, help="the file to check")
    add("--faults", type=some_of((*FAULTS, "none")), metavar="A,B",
        help=f"instead of the recipe's: {', '.join(FAULTS)}, or none")
    add("--workloads", type=some_of(WORKLOADS), metavar="A,B", help=f"only some of {', '.join(WORKLOADS)}")
    add("--seed", type=int, help="random seed; 1 by default")
    add("--time", type=duration, help="how long to run, like 90 or 10m; scales the phases of measuring recipes")
    add("--rate", type=int, help="requests per second: 100 when checking, 1000 when measuring, or measured for peak")
    add("--report", type=output_file, metavar="FILE", help="write an HTML report")
    add("--history", type=new_file, metavar="FILE", help="save the history, as JSON lines")
    add("--cluster-size", type=int, choices=range(3, 16), metavar="N", help="number of nodes to begin with, 3 to 15")
    add("--zones", type=int, choices=range(2, 16), metavar="N", help="spread the nodes over this many zones")
    add("--zone-delay", type=int, metavar="MS", help="round-trip time between two zones, 0 to 300 milliseconds")
    add("--upgrade-from", type=executable, metavar="KVNODE", help="the older program that the nodes begin with")
    add("--node", type=setting, action="append", metavar="KEY=VALUE",
        help="a setting for all nodes, such as storage.engine=sqlite")
    add("--secured", action="store_true", help="use TLS on all ports, and run the load as a user with only its buckets")
    add("--attach", metavar="ADDRESSES", help="HOST:PORT,... of an existing cluster; add http://HOST:PORT to use HTTP")
    add("--login", type=pathlib.Path, metavar="FILE", help="the login file for --attach; $STARLING_LOGIN by default")
    add("--bucket", help="the bucket for --attach; a new one by default")
    add("--keys", type=int, help="number of keys to preload when measuring")
    add("--bytes", type=int, help="value size when measuring")
    add("--missed", type=int, help="writes missed in outage")
    add("--size", type=int, help="size of a large value in upload and uploads, in MiB")
    add("--tcp", choices=("cubic", "bbr"), help="the congestion control in link; this machine's by default")
    add("--limit", choices=("disk", "cpu", "link"), help="the resource that overload throttles; disk by default")
    add("--kind", action="append", metavar="KIND", help="a kind of request in overload; all by default. Repeatable",
        choices=("put", "overwrite", "atomic", "batch", "get", "large", "query", "scan", "redis", "http"))
    add("--dir", type=directory, help="directory for the nodes' temporary data")
    add("--keep", action="store_true", help="leave data and logs there; with --attach, leave the keys")
    add("--version", action=Version, nargs=0, help="print the version of kvnode")
    add("--inside", type=pathlib.Path, help=argparse.SUPPRESS)  # see lab/sandbox.py
    for abbreviation, name in (("--se", "seed"), ("--r", "rate"), ("--b", "bytes")):  # unambiguous in earlier releases
        add(abbreviation, type=int, dest=name, help=argparse.SUPPRESS)
    add("--l", type=pathlib.Path, dest="login", help=argparse.SUPPRESS)
    add("--h", action="help", help=argparse.SUPPRESS)
    return parser


def zones_error(arguments: argparse.Namespace) -> str | None:
    recipe = RECIPES[arguments.recipe]
    zones = arguments.zones or recipe.zones
    if zones > (arguments.cluster_size or recipe.size):
        return "--zones exceeds the number of nodes; raise --cluster-size"
    if arguments.zone_delay is not None and not (zones and 0 <= arguments.zone_delay <= 300):
        return "--zone-delay takes 0 to 300 milliseconds, and needs --zones"
    if zones and "node.zone" in dict(arguments.node or ()):
        return "--node cannot set node.zone in a run with zones: kvchaos chooses it for each node"
    return None


def parse() -> argparse.Namespace:
    parser = grammar()
    arguments = parser.parse_intermixed_args()
    if arguments.recipe is None and (arguments.attach or arguments.faults is not None):
        arguments.recipe = "quick"
    if arguments.recipe not in FLAGS:
        parser.error(f"choose a recipe: {', '.join([*RECIPES, 'sites', 'check', *MEASURING])}")
    mode = "--attach" if arguments.attach and arguments.recipe in ("quick", "soak") else arguments.recipe
    given = {name for name, value in vars(arguments).items() if value is not None and value is not False}
    if unused := given - FLAGS[mode] - {"recipe", "saved", "inside"}:
        parser.error(f"--{min(unused).replace('_', '-')} does not apply to {mode}")
    if (mode == "check") != ("saved" in given):
        parser.error("name one recipe, or 'check' and a history file")
    history = arguments.saved or arguments.history
    if history and arguments.report and history.resolve() == arguments.report.resolve():
        parser.error("--report would overwrite the history; name another file")
    if mode in RECIPES and "upgrade" in (arguments.faults or RECIPES[mode].faults) and not arguments.upgrade_from:
        parser.error("an upgrade needs --upgrade-from, the kvnode of an older release")
    if mode in RECIPES and (error := zones_error(arguments)):
        parser.error(error)
    if mode in (*MEASURING, "sites"):
        defaults = MEASURING_DEFAULTS | OWN_DEFAULTS.get(mode, {})
        vars(arguments).update({name: value for name, value in defaults.items() if name not in given})
    if mode in MEASURING:
        return arguments
    if arguments.time == 0 or (arguments.rate is not None and arguments.rate < 1):
        parser.error("--time and --rate must be positive")
    elif any(key.startswith("listen.") or key in ("node.name", "node.data_dir") for key, _ in arguments.node or ()):
        parser.error("--node cannot set listeners, names or directories: kvchaos chooses them for each node")
    return arguments


def plan_of(arguments: argparse.Namespace) -> Plan:
    recipe = RECIPES[arguments.recipe]
    words = ["kvchaos", *sys.argv[3:], *(["--seed", "1"] if arguments.seed is None else [])]
    variables = [f"{name}={shlex.quote(os.environ[name])}" for name in ("STARLING_PLANTED_BUG", "KVNODE")
                 if os.environ.get(name)]
    return Plan(
        command=" ".join([*variables, shlex.join(words)]), seed=1 if arguments.seed is None else arguments.seed,
        faults=recipe.faults if arguments.faults is None else arguments.faults,
        workloads=arguments.workloads or WORKLOADS, size=arguments.cluster_size or recipe.size,
        seconds=arguments.time or recipe.seconds, every_fault=arguments.time is None, rate=arguments.rate or 100,
        zones=tuple(f"zone-{letter}" for letter in string.ascii_lowercase[:arguments.zones or recipe.zones]),
        zone_delay=recipe.zone_delay if arguments.zone_delay is None else arguments.zone_delay,
        secured=arguments.secured, keep=arguments.keep, settings=dict(arguments.node or ()),
        upgrade_from=arguments.upgrade_from, attach=arguments.attach, bucket=arguments.bucket, login=arguments.login)

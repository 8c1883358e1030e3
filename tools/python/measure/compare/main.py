"""Measures Starling beside Redis Cluster, Valkey and etcd: the same load, in turns, on this machine.

    tools/compare                            the usual loads; the tables are printed in the end, in Markdown
    tools/compare --stores log redis         only these two
    tools/compare --stores log valkey        against Valkey with the same durability: three copies and WAITAOF
    tools/compare --stores log tls           the cost of TLS and permissions
    tools/compare --against OLD/kvnode       an older build of Starling too
    tools/compare --atomic                   atomic keys, expiry, overwrite and the Redis port
    tools/compare --atomic --only write,     atomic against plain writes, and the delay of a watch
    tools/compare --cold                     Starling alone, with ten times more data than cache
    tools/compare --redis-port               the Redis port against one redis-server with a replica
    tools/compare --collections              sorted collections against etcd's range reads and against plain keys
    tools/compare --counts                   instructions and allocations per operation, which a busy machine can count
    tools/compare --counts --record-budget   makes them the budget that the tests enforce
    tools/compare --write-docs               regenerates the figures of docs/reference/performance.md and README.md
    tools/compare --cold --write-docs        regenerates only that mode's figures; likewise the other modes
    tools/compare --all --write-docs --against OLD/kvnode      regenerates the figures of all modes

Redis and etcd are Debian's. They are unpacked into build/others, not installed: no service starts, none is touched.
Valkey is conda-forge's, which `tools/setup deep` puts there too, or else the valkey-server in $PATH."""

import argparse
import pathlib
import shutil
import sys

from lab.programs import SOURCE

STORES = ["log", "sqlite", "redis", "etcd"]
DOCS_STORES = ["log", "tls", "before-sync", "redis", "valkey", "etcd"]
MODE_DEFAULTS: dict[str, dict[str, float]] = {
    "counts": {"rounds": 1},
    "redis-port": {"keys": 20_000, "time": 1.0},
    "collections": {"keys": 1_000_000, "time": 1.0},
    "cold": {"keys": 500_000, "time": 1.5},
}
# The options of each mode, besides --rounds, --dir and --write-docs.
MODE_OPTIONS = {"counts": ("against", "record_budget", "profiles"), "all": ("against",),
                **dict.fromkeys(("redis-port", "collections", "cold"), ("keys", "time"))}


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError
    return int(text)


def seconds(text: str) -> float:
    if not 0.5 <= float(text) <= 3600:
        raise ValueError
    return float(text)


def new_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="compare", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--stores", nargs="*", default=STORES, metavar="STORE",
                        choices=[*STORES, "valkey", "tls", "before-sync", "large-cache", "small-cache"],
                        help="which: log and sqlite are Starling's engines, redis, etcd; these four if nothing is "
                             "said. valkey has three copies, and waits until two are synced; "
                             "tls is the log in a secured cluster, with a restricted user; "
                             "before-sync is the log with storage.send_before_sync, large-cache the log with "
                             "a storage.cache that holds all of it, small-cache with one of 256 MiB")
    parser.add_argument("--against", type=pathlib.Path, metavar="KVNODE", help="an older kvnode")
    parser.add_argument("--atomic", action="store_true",
                        help="instead of the usual loads: expiry, overwrite, atomic keys and redis-benchmark, beside "
                             "plain writes and reads, and always the delay of a watch. redis-benchmark sends no WAIT, "
                             "so Redis Cluster answers it with one synced copy")
    modes = parser.add_mutually_exclusive_group()
    modes.add_argument("--cold", dest="mode", action="store_const", const="cold",
                       help="instead: requests, backup, export, restarts and joins while the nodes' files are evicted "
                            "from the page cache, with --keys values of 1 KiB and with a tenth of them. Needs fio, and "
                            "10 kB of disk per key. Changes the defaults to --keys 500000 --time 1.5")
    modes.add_argument("--redis-port", dest="mode", action="store_const", const="redis-port",
                       help="instead: redis-benchmark, also pipelined, against three nodes and against a redis-server "
                            "with a replica and appendfsync always. Changes the defaults to --keys 20000 --time 1")
    modes.add_argument("--collections", dest="mode", action="store_const", const="collections",
                       help="instead: YCSB's workload E against etcd, the last 20 of --keys items against a get, and "
                            "puts of items against plain ones. Changes the defaults to --keys 1000000 --time 1")
    modes.add_argument("--counts", dest="mode", action="store_const", const="counts",
                       help="instead: the instructions and allocations of each operation, over three nodes. Needs "
                            "valgrind. Changes the default to --rounds 1, unless it records the budget")
    modes.add_argument("--all", dest="mode", action="store_const", const="all",
                       help="the usual loads and then the four modes above, each with its own defaults. Stops at the "
                            "first that fails")
    parser.add_argument("--record-budget", action="store_true", help="with --counts: rewrite tests/system/budget.json")
    parser.add_argument("--profiles", type=pathlib.Path, metavar="DIR",
                        help="with --counts: leave each operation's profiles there, for callgrind_annotate")
    parser.add_argument("--keys", type=positive, default=200_000, help="number of keys to preload (200000)")
    parser.add_argument("--rounds", type=positive, default=3, help="rounds to take the median of (3)")
    parser.add_argument("--time", type=seconds, default=4, help="seconds that each load lasts (4)")
    parser.add_argument("--no-values", action="store_true", help="leave out values of other sizes than 100 bytes")
    parser.add_argument("--only", nargs="+", default=[], metavar="TEXT",
                        help="run only the loads whose name contains one of these, like '1 MiB', and no outage")
    parser.add_argument("--dir", type=pathlib.Path, default=pathlib.Path("/var/tmp"),
                        help="on the disk that is to be measured; nothing stays there (/var/tmp)")
    parser.add_argument("--write-docs", nargs="?", type=pathlib.Path, const=SOURCE, metavar="TREE",
                        help="run the loads of docs/reference/performance.md, and write their figures there and into "
                             "README.md, in this source tree or in TREE. Changes the defaults to --keys 50000 "
                             f"--time 1 --stores {' '.join(DOCS_STORES)}")
    return parser


def parse(words: list[str]) -> list[argparse.Namespace]:
    """Returns the arguments of each run that the command line asks for."""
    parser = new_parser()
    defaults = vars(parser.parse_args([]))
    parsed = vars(parser.parse_args(words, argparse.Namespace(**dict.fromkeys(defaults))))
    given = {name: value for name, value in parsed.items() if value is not None}

    def options_of(mode: str) -> tuple[str, ...]:
        return (*MODE_OPTIONS[mode], "rounds", "dir", "write_docs")

    def usual_run() -> argparse.Namespace:
        own = {"stores": DOCS_STORES, "keys": 50_000, "time": 1} if "write_docs" in given else {}
        return argparse.Namespace(**defaults | own | given)

    def run_of(mode: str) -> argparse.Namespace:
        own = {} if "record_budget" in given else MODE_DEFAULTS[mode]
        options = {name: value for name, value in given.items() if name in options_of(mode)}
        return argparse.Namespace(**defaults | own | options | {"mode": mode})

    mode = given.pop("mode", None)
    if mode and given.keys() - options_of(mode):
        parser.error(f"--{mode} takes only " + ", ".join(f"--{name.replace('_', '-')}" for name in options_of(mode)))
    if not mode and given.keys() & {"record_budget", "profiles"}:
        parser.error("--record-budget and --profiles need --counts")
    if mode in ("cold", "collections") and run_of(mode).keys < 1000:
        parser.error(f"--{mode} needs --keys 1000 or more")
    if "write_docs" in given and (given.keys() & {"atomic", "no_values"} or {*usual_run().stores} - {*DOCS_STORES}):
        parser.error(f"--write-docs takes neither --atomic nor --no-values, and no stores but {', '.join(DOCS_STORES)}")
    if mode == "all":
        return [usual_run(), *map(run_of, MODE_DEFAULTS)]
    return [run_of(mode) if mode else usual_run()]


def main() -> int:
    runs = parse(sys.argv[1:])
    arguments = runs[0]
    for tool in ("valgrind", "fio") if len(runs) > 1 else ():  # now, instead of after the first runs
        if not shutil.which(tool):
            sys.exit(f"compare: --all needs {tool}; on Debian, 'apt install {tool}' brings it")
    if arguments.against and not arguments.against.is_file():
        sys.exit(f"compare: there is no program {arguments.against}")
    if not arguments.dir.is_dir():
        sys.exit(f"compare: there is no directory {arguments.dir}")
    try:
        from measure.compare.run import run
    except ModuleNotFoundError as missing:
        sys.exit(f"compare: Python lacks {missing.name}; on Debian, 'apt install python3-{missing.name}' brings it")
    for arguments in runs:
        if status := run(arguments):
            return status
    return 0

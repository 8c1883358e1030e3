"""Measures Starling beside Redis Cluster and etcd: the same load, in turns, on this machine.

    tools/compare                            all of it; the tables are printed in the end, in Markdown
    tools/compare --stores log redis         only these two
    tools/compare --stores log tls           the cost of TLS and permissions
    tools/compare --against OLD/kvnode       an older build of Starling too
    tools/compare --atomic                   atomic keys, expiry, overwrite and the Redis port
    tools/compare --atomic --only write,     atomic against plain writes, and the delay of a watch
    tools/compare --cold                     Starling alone, with ten times more data than cache
    tools/compare --redis-port               the Redis port against one redis-server with a replica
    tools/compare --collections              sorted collections against etcd's range reads and against plain keys
    tools/compare --write-docs               regenerates the figures of docs/reference/performance.md and README.md
    tools/compare --cold --write-docs        regenerates only that mode's figures; likewise --redis-port, --collections

Redis and etcd are Debian's. They are unpacked into build/others, not installed: no service starts, none is touched."""

import argparse
import pathlib
import sys

from lab.programs import SOURCE

STORES = ["log", "sqlite", "redis", "etcd"]
DOCS_STORES = ["log", "tls", "before-sync", "redis"]
MODE_DEFAULTS = {"cold": {"keys": 500_000, "time": 1.5}, "redis-port": {"keys": 20_000, "time": 1.0},
                 "collections": {"keys": 1_000_000, "time": 1.0}}


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError
    return int(text)


def seconds(text: str) -> float:
    if not 0.5 <= float(text) <= 3600:
        raise ValueError
    return float(text)


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="compare", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--stores", nargs="*", choices=[*STORES, "tls", "before-sync", "large-cache", "small-cache"],
                        default=STORES, metavar="STORE",
                        help="which: log and sqlite are Starling's engines, redis, etcd; these four if nothing is "
                             "said. tls is the log in a secured cluster, with a restricted user; "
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
    given = parser.parse_args()
    if given.mode:
        if given.stores is not STORES or given.against or given.atomic or given.no_values or given.only:
            parser.error(f"--{given.mode} takes only --keys, --rounds, --time, --dir and --write-docs")
        if given.mode in ("cold", "collections") and given.keys < 1000:
            parser.error(f"--{given.mode} needs --keys 1000 or more")
        parser.set_defaults(stores=[], **MODE_DEFAULTS[given.mode])
    elif given.write_docs:
        parser.set_defaults(stores=DOCS_STORES, keys=50_000, time=1)
    arguments = parser.parse_args()
    if arguments.write_docs and (arguments.atomic or arguments.no_values or set(arguments.stores) - set(DOCS_STORES)):
        parser.error(f"--write-docs takes neither --atomic nor --no-values, and no stores but {', '.join(DOCS_STORES)}")
    return arguments


def main() -> int:
    arguments = parse()
    if arguments.against and not arguments.against.is_file():
        sys.exit(f"compare: there is no program {arguments.against}")
    if not arguments.dir.is_dir():
        sys.exit(f"compare: there is no directory {arguments.dir}")
    try:
        from measure.compare.run import run
    except ModuleNotFoundError as missing:
        sys.exit(f"compare: Python lacks {missing.name}; on Debian, 'apt install python3-{missing.name}' brings it")
    return run(arguments)

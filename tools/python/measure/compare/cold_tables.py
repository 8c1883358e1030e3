"""The loads and tables of the cold run, and the cost model that follows from them."""

import statistics
import textwrap

from measure.compare.loads import Load
from measure.tables import markdown, number, percent, ratio

BLOCKS = ("cold-requests", "cold-latency", "cold-growth", "cold-json", "cost-model")
KEY_BYTES, VALUE_BYTES = 16, 1024
READERS = 16
MIB = 1 << 20

GET = Load("get", "get")
DEEP_GET = Load("get, 12 connections, 16 deep", "get", connections=12, pipeline=16)
OVERWRITE = Load("overwrite", flags=("--replace",))
BULK = {"backup": "Backup", "export": "Export", "join": "Join of a fourth node", "start": "Start after a clean stop",
        "trees": "Start after `kill -9`, until Merkle trees are compared"}


class Samples:
    """The measurements at one size."""

    def __init__(self, keys: int):
        self.keys = keys
        self.data_bytes = keys * (KEY_BYTES + VALUE_BYTES)
        self.cache_mib = max(1, self.data_bytes // 10 // MIB)
        self.failed = 0  # requests
        self.values: dict[tuple[str, str], list[float]] = {}

    def add(self, name: str, **figures: float) -> None:
        for figure, value in figures.items():
            self.values.setdefault((name, figure), []).append(value)

    def __getitem__(self, name_and_figure: tuple[str, str]) -> float:
        return statistics.median(self.values[name_and_figure])


def requests(small: Samples, large: Samples) -> str:
    def row(run: Samples, load: Load) -> list[str]:
        warm, cold = f"warm {load.name}", f"cold {load.name}"
        return [load.name, f"{run.keys:,}", number(run[warm, "rate"]), number(run[cold, "rate"]),
                percent(run[cold, "rate"], run[warm, "rate"]), number(run[warm, "cpu"]), number(run[cold, "cpu"]),
                number(run[cold, "reads"])]

    disk, during = large[f"disk {READERS}", "rate"], large["during join", "rate"]
    get, deep = (percent(large[f"cold {load.name}", "rate"], disk) for load in (GET, DEEP_GET))
    return markdown(
        ["", "Keys", "Warm, per s", "Cold, per s", "Cold to warm", "Warm CPU, µs", "Cold CPU, µs", "Disk reads each"],
        (row(run, load) for load in (GET, DEEP_GET, OVERWRITE) for run in (small, large))) + (
        f"\n\nFailed requests in the whole run: {small.failed + large.failed:,}. With {large.keys:,} keys:\n\n"
        f"- By `fio`, the disk gives one thread {number(large['disk 1', 'rate'])} random reads of 4 KiB per "
        f"second, and {READERS} threads {number(disk)}.\n"
        f"- Cold gets, which need one read each, reach {get} of the latter, and {deep} if pipelined.\n"
        f"- While a fifth node joins, cold gets keep {percent(during, large['before join', 'rate'])} of their rate: "
        f"{number(during)} per second.")


def latency(run: Samples) -> str:
    def times(name: str) -> str:
        return " and ".join(number(run[name, share]) for share in ("p50", "p99"))

    return f"With {run.keys:,} keys, their p50 and p99 are:\n\n" + "\n".join(
        f"- {label}: {times(f'{kind} beside warm')} ms beside warm gets, {times(f'{kind} beside cold')} ms beside "
        "cold gets." for kind, label in (("read", "Cached read"), ("write", "Write of a new key")))


def growth(small: Samples, large: Samples) -> str:
    def row(label: str, name: str, figure: str, unit: str, scale: int = 1) -> list[str]:
        return [label, *(number(run[name, figure] / scale, unit) for run in (small, large)),
                number(ratio(large[name, figure], small[name, figure]), "×"),
                ", ".join(number(run[name, "read"]) for run in (small, large) if name in BULK)]

    times = {"load": "Writing all keys", **BULK, "crash": "Start after `kill -9`, until ready",
             "during join": "Join of a fifth node, beside gets"}
    sizes = {"disk": "Files of a node", "memory": "Memory of a node after a start, without huge pages",
             "peak": "Peak memory of a node"}
    return markdown(["", *(f"{run.keys:,} keys, cache of {run.cache_mib} MiB" for run in (small, large)), "Growth",
                     "Bytes read per byte needed"],
                    [*(row(label, name, "seconds", " s") for name, label in times.items()),
                     *(row(label, "node", figure, " MiB", MIB) for figure, label in sizes.items())])


def compression(random: Samples, documents: Samples) -> str:
    if not documents.values:
        return "JSON documents were not measured: this `kvbench` lacks `--values`."
    disk = documents["node", "disk"]
    return (f"{documents.keys:,} JSON documents of 1 KiB take {number(disk / MIB)} MiB of a node's disk, "
            f"{percent(disk, random['node', 'disk'])} of what incompressible values take.")


def cost_model(small: Samples, large: Samples) -> str:
    """Takes memory and disk per key from the difference of the sizes, which cancels the fixed costs."""
    memory, disk = ((large["node", figure] - small["node", figure]) / (large.keys - small.keys)
                    for figure in ("memory", "disk"))
    per_key = markdown(["Per key that a node holds, or that is copied", "Cost"], [
        ["Memory without the cache", f"{memory:.0f} bytes"],
        ["Disk", f"Key and stored value + {disk - KEY_BYTES - VALUE_BYTES:.0f} bytes; plan twice that for compaction"],
        *([label, f"{number(large[name, 'cpu'])} µs of CPU over all nodes, "
                  f"{large[name, 'read'] * (KEY_BYTES + VALUE_BYTES):,.0f} bytes read"]
          for name, label in BULK.items())])
    per_request = markdown(["Per request, over all nodes", "CPU, µs", "Disk reads", "Bytes between nodes"], (
        [name.capitalize(), *(number(large[name, figure]) for figure in ("cpu", "reads", "sent"))]
        for name in ("warm get", "cold get", "warm overwrite", "cold overwrite")))
    copies, gets, overwrites = 3e9, 100_000, 20_000
    cpu, reads, sent = (gets * large["cold get", figure] + overwrites * large["cold overwrite", figure]
                        for figure in ("cpu", "reads", "sent"))
    example = (f"These figures come from {large.keys:,} keys per node. By extrapolation, a billion such keys with "
               f"{gets:,} gets and {overwrites:,} overwrites per second, all cold, need "
               f"{copies * memory / (1 << 30):,.0f} GiB for indexes, {2 * copies * disk / 1e12:.1f} TB of disk, "
               f"{round(reads, -3):,.0f} disk reads per second, {cpu / 1e6:.0f} cores and {sent / 1e6:.0f} MB/s "
               "between nodes.")
    return "\n\n".join([per_key, per_request, textwrap.fill(example, 120)])


def blocks(small: Samples, large: Samples, documents: Samples) -> dict[str, str]:
    return dict(zip(BLOCKS, (requests(small, large), latency(large), growth(small, large),
                             compression(small, documents), cost_model(small, large)), strict=True))

"""Plots latency, throughput and status over time, with the faults as bands."""

import io
import math
from typing import Any

import matplotlib  # type: ignore[import]
from matplotlib.axes import Axes  # type: ignore[import]
from matplotlib.figure import Figure  # type: ignore[import]

Record = dict[str, Any]

POINTS_MAX = 300
OUTCOME_COLORS = {"done": "#4c9a6a", "in_doubt": "#e69f00", "refused": "#c62828"}
STYLE = {"svg.fonttype": "none", "font.size": 9, "axes.spines.top": False, "axes.spines.right": False}


def plot_faults(lanes: Axes, others: list[Axes], faults: list[Record], statuses: list[Record],
                colors: dict[str, str]) -> None:
    kinds = list(dict.fromkeys(fault["kind"] for fault in faults))
    for number, fault in enumerate(faults):
        color = colors.get(fault["kind"], "#777777")
        lanes.barh(kinds.index(fault["kind"]), fault["ended"] - fault["began"], 0.7, fault["began"], color=color,
                   gid=f"fault-{number}")
        for axes in others:
            axes.axvspan(fault["began"], fault["ended"], color=color, alpha=0.13, linewidth=0, zorder=0)
    warnings = [(poll["at"], later["at"] - poll["at"]) for poll, later in zip(statuses, statuses[1:])
                if not poll["healthy"]]
    lanes.broken_barh(warnings, (len(kinds) - 0.15, 0.3), color="#555555")
    labels = [*kinds, "status warns"] if statuses else kinds
    lanes.set_yticks(range(len(labels)), labels)
    lanes.set_ylim(len(labels) - 0.4, -0.6)


def plot_latency(axes: Axes, times: list[float], intervals: list[list[Record]]) -> None:
    latencies = [[1000 * (attempt["ended"] - attempt["began"]) for attempt in attempts if attempt["outcome"] == "done"]
                 for attempts in intervals]
    for percent, label, color in ((99, "p99", "#8796a5"), (50, "median", "#1c2733")):
        axes.plot(times, [sorted(each)[len(each) * percent // 100] if each else math.nan for each in latencies],
                  label=label, color=color, linewidth=1.2)
    axes.set(yscale="log", ylabel="Latency, ms")
    axes.yaxis.set_major_formatter("{x:g}")


def plot_throughput(axes: Axes, times: list[float], intervals: list[list[Record]], width: int) -> None:
    rates = [[sum(attempt["outcome"] == outcome for attempt in attempts) / width for attempts in intervals]
             for outcome in OUTCOME_COLORS]
    axes.stackplot(times, rates, labels=[outcome.replace("_", " ") for outcome in OUTCOME_COLORS],
                   colors=OUTCOME_COLORS.values(), step="mid", alpha=0.85)
    axes.set(ylabel="Requests per second", xlabel="Seconds", xlim=(0, len(times) * width))


def chart(attempts: list[Record], faults: list[Record], statuses: list[Record], colors: dict[str, str]) -> str:
    """Returns an SVG element. A kind of fault that `colors` lacks is gray."""
    end = max((attempt["ended"] for attempt in attempts), default=0)
    width = int(end / POINTS_MAX) + 1
    intervals: list[list[Record]] = [[] for _ in range(int(end / width) + 1)]
    for attempt in attempts:
        intervals[int(attempt["ended"] / width)].append(attempt)
    times = [(index + 0.5) * width for index in range(len(intervals))]
    heights = [0.3 + 0.17 * len({fault["kind"] for fault in faults}), 1.8, 1.8]
    with matplotlib.rc_context(STYLE), io.StringIO() as svg:
        figure = Figure(figsize=(11, sum(heights) + 0.7), constrained_layout=True)
        lanes, latency, throughput = figure.subplots(3, sharex=True, gridspec_kw={"height_ratios": heights})
        plot_faults(lanes, [latency, throughput], faults, statuses, colors)
        plot_latency(latency, times, intervals)
        plot_throughput(throughput, times, intervals, width)
        for axes in (latency, throughput):
            axes.legend(loc="upper left", bbox_to_anchor=(1, 1), frameon=False)
        figure.savefig(svg, format="svg")
        return "<svg" + svg.getvalue().partition("<svg")[2]

"use strict";
// The requests of the whole cluster: their rate, their latency, and how many fail or are shed.

const LOAD_PERIOD_SECONDS = 10; // over which the status counts
const CHART_MS = 10 * 60 * 1000;
const CHART_GAP_MS = 30 * 1000;

/** The loads since the page was opened. @type {(Load & {at: number})[]} */
const loads = [];

/** @param {number} count */
const perSecond = (count) => brief.format(count / LOAD_PERIOD_SECONDS);

/**
 * Returns the latest figures above a chart of them.
 * @param {string} label
 * @param {(value: number) => string} format
 * @param {[keyof Load, string][]} series each with its caption
 */
function chart(label, format, series) {
  const latest = loads[loads.length - 1];
  const span = Math.max(latest.at - loads[0].at, 1);
  const highest = Math.max(...loads.flatMap((load) => series.map(([field]) => load[field] ?? 0)));
  const figures = series.map(([field, caption]) => {
    const amount = html("b", {}, latest[field] === undefined ? "–" : format(latest[field]));
    return html("p", { class: "figure" }, amount, html("span", { class: `key ${field}` }), caption);
  });
  const lines = series.map(([field]) => {
    if (!loads.some((load) => load[field])) return false;
    const points = loads.flatMap(({ at, [field]: value }) =>
      value === undefined ? [] : `${(1000 * (at - loads[0].at)) / span} ${100 - (94 * value) / highest}`,
    );
    const area = field === "requests" && points.length > 1 && `M0 100L${points.join("L")}V100Z`;
    return [area && svg("path", { class: "area", d: area }), svg("path", { class: field, d: `M${points.join("L")}` })];
  });
  const frame = { class: "chart", viewBox: "0 0 1000 100", preserveAspectRatio: "none", role: "img" };
  const scale = [`${lasting(span)} ago`, highest > 0 && `up to ${format(highest)}`, "now"].map((text) =>
    html("span", {}, text),
  );
  return html(
    "figure",
    {},
    html("div", { class: "figures" }, figures),
    svg("svg", { ...frame, "aria-label": label }, lines),
    html("figcaption", {}, scale),
  );
}

/** Returns a sentence if a node has lately shed or failed requests. @param {ShownNode} node */
function refusalsAt({ name, usage }) {
  const { shed = 0, failed = 0 } = usage?.load ?? {};
  if (shed + failed === 0 && !usage?.overload) return false;
  const counts = [shed > 0 && `shed ${counted(shed, "request")}`, failed > 0 && `failed ${counted(failed, "request")}`];
  const what = counts.filter(Boolean).join(" and ") || "shed requests of other nodes";
  const cause = usage?.overload ? `: ${usage.overload} is the limit` : "";
  return html("li", {}, html("b", {}, name), ` ${what} in the last ${LOAD_PERIOD_SECONDS} s${cause}.`);
}

/** @param {Load | undefined} load @param {ShownNode[]} nodes */
function showLoad(load, nodes) {
  if (!load) return show("requests", note("No node has reported its requests."));
  const at = performance.now();
  // The page does not measure while it is hidden, and a line across that gap would be made up.
  if (at - (loads.at(-1)?.at ?? at) > CHART_GAP_MS) loads.length = 0;
  loads.push({ ...load, at });
  while (loads[0].at < at - CHART_MS) loads.shift();
  const rates = chart("Requests a second", perSecond, [
    ["requests", "requests a second"],
    ["shed", "shed a second"],
    ["failed", "failed a second"],
  ]);
  const latencies = chart("Latency", latency, [
    ["p50_us", "median latency"],
    ["p99_us", "99th percentile"],
  ]);
  show(
    "requests",
    html("div", { class: "pair" }, rates, latencies),
    html("ul", {}, nodes.map(refusalsAt)),
    note(coverage(nodes)),
  );
}

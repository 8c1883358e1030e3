"use strict";
// Requests per second and their times, from the differences between two looks at /metrics.

const UNMEASURED = "other";  // requests that change the cluster or, like this page, ask for its state
const KEPT_MS = 10 * 60 * 1000;
const SMOOTHED_MS = 10 * 1000;

/// Of the text that Prometheus reads: so many requests were answered, and so many within each time.
function readCounters(text, at) {
  const counters = { at, requests: 0, failed: 0, below: new Map() };
  for (const [, name, labels, value] of text.matchAll(/^(starling_request\w+)\{(.*)\} (\S+)$/gm)) {
    const label = key => labels.match(new RegExp(`(?:^|,)${key}="([^"]*)"`))?.[1];
    if (label("kind") === UNMEASURED) continue;
    if (name === "starling_requests_total") {
      counters.requests += Number(value);
      if (label("outcome") !== "done") counters.failed += Number(value);
    } else if (name === "starling_request_seconds_bucket") {
      const bound = label("le") === "+Inf" ? Infinity : Number(label("le"));
      counters.below.set(bound, (counters.below.get(bound) ?? 0) + Number(value));
    }
  }
  return counters;
}

/// The time within which this part of the requests between two looks was answered; evenly spread within a bucket.
function quantile(part, before, after) {
  const bounds = [...after.below.keys()].sort((a, b) => a - b);
  const within = bound => after.below.get(bound) - (before.below.get(bound) ?? 0);
  const all = bounds.length ? within(Infinity) : 0;
  if (!(all > 0)) return undefined;
  let [low, fewer] = [0, 0];
  for (const bound of bounds) {
    const count = within(bound);
    if (count >= part * all)
      return bound === Infinity ? low : low + (bound - low) * (part * all - fewer) / Math.max(count - fewer, 1);
    [low, fewer] = [bound, count];
  }
  return low;
}

/// What was between two looks.
function measured(before, after) {
  const seconds = (after.at - before.at) / 1000;
  return {
    at: after.at,
    rate: (after.requests - before.requests) / seconds,
    failing: (after.failed - before.failed) / seconds,
    p50: quantile(0.5, before, after),
    p99: quantile(0.99, before, after),
  };
}

class Measures {
  #looks = [];
  points = [];

  take(text, at) {
    const look = readCounters(text, at);
    const last = this.#looks.at(-1);
    if (last && look.requests < last.requests) this.#looks = [];  // the node was started anew, and counts from 0
    this.#looks.push(look);
    while (this.#looks.length > 2 && this.#looks[1].at <= at - SMOOTHED_MS) this.#looks.shift();
    if (this.#looks.length > 1) this.points.push(measured(this.#looks[0], look));
    while (this.points.length && this.points[0].at < at - KEPT_MS) this.points.shift();
  }
}

/// Lines over the time that was measured, the newest at the right.
function chart(points, label, inWords, lines) {
  const from = points[0].at;
  const span = Math.max(points.at(-1).at - from, 1);
  const highest = Math.max(...points.flatMap(point => lines.map(({ of }) => point[of] ?? 0)));
  const x = point => (1000 * (point.at - from) / span).toFixed(1);
  const y = value => (100 - 94 * value / (highest || 1)).toFixed(1);
  const drawn = lines.flatMap(({ of, filled: isFilled }) => {
    const there = points.filter(point => point[of] !== undefined);
    if (there.length < 2) return [];
    const line = `M${there.map(point => `${x(point)} ${y(point[of])}`).join("L")}`;
    const area = `${line}L${x(there.at(-1))} 100L${x(there[0])} 100Z`;
    return [isFilled && svg("path", { class: "area", d: area }), svg("path", { class: `line ${of}`, d: line })];
  });
  return html("figure", {},
    svg("svg", { class: "chart", viewBox: "0 0 1000 100", preserveAspectRatio: "none", role: "img", "aria-label": label },
      drawn.filter(Boolean)),
    html("figcaption", {}, html("span", {}, `${lasting(span)} ago`), html("span", {}, `up to ${inWords(highest)}`),
      html("span", {}, "now")));
}

function showRequests(points) {
  const now = points.at(-1);
  if (!now) return show("requests", html("p", { class: "note" }, "Measuring …"));
  const figure = (kind, number, words) =>
    html("p", { class: "figure" }, html("b", {}, number), html("span", { class: `key ${kind}` }), words);
  const hasFailures = points.some(point => point.failing > 0);
  const time = seconds => (seconds === undefined ? "–" : timed(seconds));
  show("requests",
    html("div", {},
      html("div", { class: "figures" }, figure("rate", brief.format(now.rate), "requests a second"),
        hasFailures ? figure("failing", brief.format(now.failing), "of them fail") : ""),
      chart(points, "Requests a second", rate => brief.format(rate), [{ of: "rate", filled: true }, ...(hasFailures ? [{ of: "failing" }] : [])])),
    html("div", {},
      html("div", { class: "figures" }, figure("p50", time(now.p50), "half are faster (p50)"),
        figure("p99", time(now.p99), "99 % are faster (p99)")),
      chart(points, "Times of requests", timed, [{ of: "p99" }, { of: "p50" }])));
}

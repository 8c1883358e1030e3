"use strict";
// The ring, drawn: a track for each node, and on it the partitions that the node has a replica of.

const CENTRE = 200;
const [INNERMOST, OUTERMOST] = [92, 194];
const GAP = 0.16; // radians at the top, where the numbers of the nodes are

/** @param {number} radius @param {number} angle */
const onCircle = (radius, angle) =>
  `${(CENTRE + radius * Math.sin(angle)).toFixed(2)} ${(CENTRE - radius * Math.cos(angle)).toFixed(2)}`;
/** @param {number} partition @param {number} partitions */
const angleOf = (partition, partitions) => GAP / 2 + ((2 * Math.PI - GAP) * partition) / partitions;

/** Returns a track's partitions as arcs, neighbours as one. @param {number} radius @param {boolean[]} has */
function arcs(radius, has) {
  let path = "";
  for (let first = 0; first < has.length; ++first) {
    if (!has[first]) continue;
    let end = first;
    while (end < has.length && has[end]) ++end;
    const [from, to] = [angleOf(first, has.length), angleOf(end, has.length)];
    path += `M${onCircle(radius, from)}A${radius} ${radius} 0 ${to - from > Math.PI ? 1 : 0} 1 ${onCircle(radius, to)}`;
    first = end;
  }
  return path;
}

/** Returns for each member which partitions it has, and which it is getting. @param {Ring} ring */
function holdings(ring) {
  const none = () => ring.members.map(() => new Array(ring.partitions).fill(false));
  const [has, gets] = [none(), none()];
  for (const [partition, replicas] of ring.assignment.entries())
    for (const member of replicas) has[member][partition] = true;
  for (const { partition, present, next } of ring.moving)
    for (const member of next) {
      if (present.includes(member)) continue;
      gets[member][partition] = true;
      has[member][partition] = false;
    }
  return { has, gets };
}

/**
 * @param {ShownNode} node @param {number} radius @param {number} width
 * @param {{has: boolean[], gets: boolean[]}} partitions
 */
function drawTrack(node, radius, width, { has, gets }) {
  const tone = node.tone === "bad" ? "gone" : node.tone === "warn" ? "unsure" : "here";
  return svg(
    "g",
    { class: `track ${tone}`, "data-node": node.id },
    svg("circle", { class: "base", cx: CENTRE, cy: CENTRE, r: radius }),
    svg("path", {
      class: "has",
      d: arcs(radius, has),
      "stroke-width": (tone === "gone" ? width * 0.3 : width).toFixed(1),
    }),
    svg("path", { class: "gets", d: arcs(radius, gets), "stroke-width": width.toFixed(1) }),
    width > 6 ? svg("text", { x: CENTRE, y: CENTRE - radius, dy: "0.36em" }, String(node.number)) : "",
  );
}

/** Returns the figure in the middle of the ring, and its caption. @param {Ring} ring @param {Change | null} change */
function ringFigure(ring, change) {
  if (!change) return [plain.format(ring.partitions), "partitions"];
  const arrived = change.newcomers.reduce((sum, replica) => sum + replica.arrived, 0);
  const all = change.newcomers.reduce((sum, replica) => sum + replica.arriving, arrived);
  return all ? [`${Math.floor((100 * arrived) / all)} %`, "has arrived"] : [plain.format(change.moving), "moving"];
}

/** @param {Ring} ring @param {ShownNode[]} nodes @param {Change | null} change */
function showRing(ring, nodes, change) {
  if (!ring.partitions) return show("ring", note("There is no ring yet."));
  const { has, gets } = holdings(ring);
  const pitch = Math.min(24, (OUTERMOST - INNERMOST) / nodes.length);
  const nodeOf = new Map(nodes.map((node) => [node.id, node]));
  const tracks = ring.members.map((member, i) => {
    const node = nodeOf.get(member.id);
    return (
      node && drawTrack(node, OUTERMOST - pitch * (node.number - 0.5), pitch * 0.72, { has: has[i], gets: gets[i] })
    );
  });
  const [figure, caption] = ringFigure(ring, change);
  const label = `${ring.partitions} partitions on ${counted(nodes.length, "node")}, a track for each node`;
  /** @param {string} kind @param {string} meaning */
  const mark = (kind, meaning) => html("span", {}, html("i", { class: `mark ${kind}` }), meaning);
  show(
    "ring",
    svg(
      "svg",
      { viewBox: "0 0 400 400", role: "img", "aria-label": label },
      tracks,
      svg("text", { class: "middle", x: CENTRE, y: CENTRE - 2 }, figure),
      svg("text", { class: "below", x: CENTRE, y: CENTRE + 20 }, caption),
    ),
    html(
      "p",
      { id: "legend", class: "note" },
      html("span", {}, "Each circle is a node, each mark on it a partition that it keeps."),
      nodes.some((node) => node.tone === "bad") && mark("gone", "is down"),
      change !== null && mark("gets", "on its way"),
    ),
  );
}

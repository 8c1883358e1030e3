"use strict";
// The members: their state, lag and resources.

/**
 * `dissenting` are the members that see this one otherwise than the answering node does.
 * @typedef {Member & {number: number, tone: "good" | "warn" | "bad", dissenting: {name: string}[]}} ShownNode
 */

/** @param {Member[]} members @param {string} id */
const memberName = (members, id) => visible(members.find((member) => member.id === id)?.name || id);

/** @param {Member} member */
function toneOf({ state, disconnected }) {
  if (state === "suspect" || disconnected) return "warn";
  return state === "alive" ? "good" : "bad";
}

/** Returns the members in the order of their names. @param {Status} status @param {Ring} ring @returns {ShownNode[]} */
function nodesOf(status, ring) {
  const standings = new Map(ring.members.map((member) => [member.id, member.standing]));
  const members = status.members.filter((member) => member.in_ring || (member.self && !status.partitions));
  members.sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }) || a.id.localeCompare(b.id));
  return members.map((member, i) => {
    const tone = toneOf(member);
    // Members do not report a suspect as missed, so their reports say nothing about it.
    const dissenting = (member.state === "suspect" ? [] : status.others)
      .filter((other) => other.node !== member.id && other.missed.includes(member.id) === (tone === "good"))
      .map((other) => ({ name: memberName(members, other.node) }));
    const standing = standings.get(member.id) ?? "active";
    return { ...member, name: member.name || member.id, number: i + 1, tone, dissenting, standing };
  });
}

/** Says which members a sum of their reports covers. @param {ShownNode[]} nodes */
function coverage(nodes) {
  const silent = nodes.filter((node) => !node.usage);
  const older = nodes.filter((node) => node.usage && !node.usage.load);
  const counting = nodes.length - silent.length - older.length;
  if (counting === nodes.length) return counting > 1 ? `Counted at all ${counting} nodes.` : "";
  const reasons = [
    silent.length > 0 && `${withVerb(silent, "has", "have")} not reported`,
    older.length > 0 && `${withVerb(older, "runs", "run")} an older release`,
  ];
  return `Counted at ${counting} of ${counted(nodes.length, "node")}: ${reasons.filter(Boolean).join("; ")}.`;
}

/** @param {ShownNode} node */
function stateCell({ state, tone, disconnected, dissenting, standing }) {
  const [singular, plural] = tone === "good" ? ["does not reach", "do not reach"] : ["reaches", "reach"];
  return [
    html("span", { class: `state ${tone}` }, state),
    disconnected && small("no connection"),
    dissenting.length > 0 && small(`${withVerb(dissenting, singular, plural)} it`),
    standing !== "active" && small(standing),
  ];
}

/** Returns each member's partitions by its id, as "192" or "192 → 154". @param {Ring} ring */
function partitionCounts(ring) {
  const lists = ring.assignment.map((replicas) => ({ present: replicas, next: replicas }));
  for (const move of ring.moving) lists[move.partition] = move;
  const counts = ring.members.map(({ id }) => ({ id, now: 0, later: 0 }));
  for (const { present, next } of lists) {
    for (const member of present) ++counts[member].now;
    for (const member of next) ++counts[member].later;
  }
  return new Map(counts.map(({ id, now, later }) => [id, now === later ? `${now}` : `${now} → ${later}`]));
}

/** Returns one command for all nodes that wait to join. @param {Status} status @param {ShownNode[]} nodes */
function joinAdvice({ waiting }, nodes) {
  // A node with a member's name or address is meant to replace that member, which the problems explain.
  const joiners = waiting.filter(({ name, peer }) => !nodes.some((node) => node.name === name || node.peer === peer));
  if (joiners.length === 0) return false;
  joiners.sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  const words = joiners.map(({ name, node }) => {
    const isUnique = joiners.filter((other) => other.name === name).length === 1;
    return isUnique && /^\w[\w.:-]*$/.test(name) ? name : node; // the id is safe in any shell
  });
  const command = html("code", {}, `kvcli cluster join ${words.join(" ")}`);
  return html(
    "p",
    {},
    `${withVerb(joiners, "waits", "wait")} to join. Unless that begins automatically, run `,
    command,
  );
}

/** @param {Status} status @param {Ring} ring @param {ShownNode[]} nodes */
function showMembers(status, ring, nodes) {
  const partitions = partitionCounts(ring);
  const rows = nodes.map((node) => [
    String(node.number),
    [
      printable(node.name),
      small(node.self ? "this node" : `peer ${node.peer}`),
      node.machine && small(`on ${node.machine}`),
    ],
    stateCell(node),
    partitions.get(node.id) ?? "–",
    node.lag ? [counted(node.lag.hints, "hint"), small(`for ${lasting(node.lag.age_ms)}`)] : "–",
  ]);
  const columns = { "": "number", Name: "name", State: "", Partitions: "amount optional", Lag: "amount" };
  show("members", table(columns, rows), joinAdvice(status, nodes));

  const self = status.members.find((member) => member.self)?.name ?? "this node";
  const others = status.others.length;
  const isDisputed = nodes.some((node) => node.dissenting.length > 0);
  const isAgreed = others > 0 && !isDisputed && nodes.every((node) => node.state !== "suspect");
  show(
    "whose",
    `This is how ${self} sees them. `,
    isDisputed && "Some nodes see them otherwise. ",
    isAgreed && `${counted(others, "other node")} ${others === 1 ? "agrees" : "agree"}. `,
    `A node lags while others keep hints for it: writes that it has missed. ${coverage(nodes)}`,
  );
}

/** @param {ShownNode[]} nodes */
function showUsage(nodes) {
  const rows = nodes.map(({ name, usage }) => {
    if (!usage) return [name, "–", "–", "–", "–", "–"];
    return [
      name,
      usage.load ? perSecond(usage.load.requests) : "–",
      plain.format(usage.keys),
      [sized(usage.data_bytes), usage.disk_free_bytes !== undefined && small(`${sized(usage.disk_free_bytes)} free`)],
      [sized(usage.memory_bytes), small(`of ${sized(usage.memory_limit_bytes)}`)],
      lasting(usage.uptime_seconds * 1000),
    ];
  });
  const columns = {
    Name: "name",
    "Requests/s": "amount optional",
    Keys: "amount",
    "Disk used": "amount",
    Memory: "amount",
    Uptime: "amount optional",
  };
  show("usage", table(columns, rows), note("A node's keys include its items and the chunks of large values."));
}

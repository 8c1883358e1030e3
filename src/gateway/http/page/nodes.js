"use strict";
// The nodes, as the one that serves this page sees them.

const WORDS = { alive: "alive", suspect: "does not answer", dead: "down", left: "stopped" };

function nodesOf(status, ring, repair) {
  const peers = new Map((repair?.peers ?? []).map(peer => [peer.node, peer]));
  const standings = new Map(ring.members.map(member => [member.id, member.standing]));
  const others = status.others ?? [];
  const nameOf = id => status.members.find(member => member.id === id)?.name || id;
  const isShown = member => member.in_ring || (member.self && !status.partitions);
  const members = status.members.filter(isShown).map(member => {
    const peer = peers.get(member.id);
    const isCut = member.state === "alive" && peer?.reachable === false;
    const tone = member.state === "alive" && !isCut ? "good" : member.state === "suspect" || isCut ? "warn" : "bad";
    // Those who see it otherwise than this node does.
    const dissenting = others.filter(other => other.node !== member.id && !member.self &&
      other.missed.includes(member.id) === (tone === "good")).map(other => nameOf(other.node));
    return { ...member, dissenting, owed: peer?.hints_owed ?? 0, owedFor: peer?.owed_for_ms, tone,
      name: member.name || member.id, standing: standings.get(member.id) ?? "active",
      words: isCut ? "alive, but not reached" : WORDS[member.state] };
  });
  members.sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }) || a.id.localeCompare(b.id));
  return members.map((member, i) => ({ ...member, number: i + 1 }));
}

function dissent({ dissenting, tone }) {
  if (!dissenting.length) return "";
  const [one, many] = tone === "good" ? ["does not reach", "do not reach"] : ["reaches", "reach"];
  return html("small", { class: "dissent" }, `${listed(dissenting)} ${dissenting.length === 1 ? one : many} it`);
}

function showUsage(nodes) {
  const titles = ["Keys", "Disk", "Memory", "Uptime"];
  const cells = usage => [
    plain.format(usage.keys),
    [sized(usage.data_bytes), "disk_free_bytes" in usage ? html("small", {}, `${sized(usage.disk_free_bytes)} free`) : ""],
    [sized(usage.memory_bytes), html("small", {}, `of ${sized(usage.memory_limit_bytes)}`)],
    lasting(usage.uptime_seconds * 1000)];
  const row = ({ name, usage }) => html("tr", {}, html("th", { scope: "row" }, name),
    (usage ? cells(usage) : titles.map(() => "–")).map(cell => html("td", { class: "amount" }, cell)));
  show("usage", html("table", {},
    html("thead", {}, html("tr", {}, html("th", { scope: "col" }, "Name"),
      titles.map(title => html("th", { scope: "col", class: "amount" }, title)))),
    html("tbody", {}, nodes.map(row))));
}

function showMembers({ status, ring, nodes }) {
  showUsage(nodes);
  const shares = new Map(ring.members.map(member => [member.id, 0]));
  for (const replicas of ring.assignment)
    for (const member of replicas) shares.set(ring.members[member].id, shares.get(ring.members[member].id) + 1);
  const row = node => html("tr", { "data-node": node.id },
    html("td", { class: "number" }, String(node.number)),
    html("th", { scope: "row" }, html("span", {}, node.name), html("small", {}, node.self ? "this node" : node.peer),
      node.machine ? html("small", {}, `on ${node.machine}`) : ""),
    html("td", {}, html("span", { class: `state ${node.tone}` }, node.words), dissent(node),
      node.standing === "active" ? "" : html("small", {}, node.standing)),
    html("td", { class: "amount share" }, plain.format(shares.get(node.id) ?? 0)),
    html("td", { class: "amount" }, node.owed ? plain.format(node.owed) : "–",
      node.owedFor === undefined ? "" : html("small", {}, `for ${lasting(node.owedFor)}`)));
  const column = (words, kind) => html("th", { scope: "col", class: kind }, words);
  show("members", html("table", {},
    html("thead", {}, html("tr", {}, column("", "number"), column("Name"), column("State"), column("Partitions", "amount share"),
      column("Hints", "amount"))),
    html("tbody", {}, nodes.map(row))));
  const self = nodes.find(node => node.self)?.name ?? "this node";
  const waiting = status.waiting.map(joiner =>
    `${joiner.name || joiner.node} would like to join: kvcli cluster join ${joiner.name || joiner.node}. `);
  const agreeing = nodes.some(node => node.dissenting.length) ? "Some nodes see them otherwise, as it says there. " :
    status.others?.length ? `${capital(counted(status.others.length, "other node"))} ${status.others.length === 1 ? "agrees" : "agree"}. ` : "";
  show("whose", ...waiting, `This is how ${self} sees them. ${agreeing}` +
    "Hints are writes that a node missed: it gets them when it is back.");
}

"use strict";
// Asks the node that serves this page, again and again, and shows what it says.

const EVERY_MS = 2000;
const REPAIR_EVERY_MS = 6000;  // its answer is the longest
const SHARED_PORT = 409;  // the status of /metrics where several nodes answer
const measures = new Measures();
const known = { nodes: [], repairAt: -Infinity, bucketsAt: -Infinity };

/// fetch() refuses a relative path if the page's own address has a user and a password.
const ownUrl = path => new URL(path, location.origin);

async function ask(path, tolerated) {
  const response = await fetch(ownUrl(path), { cache: "no-store", signal: AbortSignal.timeout(10_000) });
  known.refused = response.status === 401 || response.status === 403;
  if (!response.ok && response.status !== tolerated) throw new Error(`${path} answers ${response.status}`);
  return response;
}
const askJson = async path => (await ask(path)).json();

function middleOf({ status, ring }) {
  const change = status.change;
  if (!change) return [plain.format(ring.partitions), "partitions"];
  const arrived = change.newcomers.reduce((sum, newcomer) => sum + newcomer.arrived, 0);
  const all = change.newcomers.reduce((sum, newcomer) => sum + newcomer.arrived + newcomer.arriving, 0);
  return all ? [`${Math.floor(100 * arrived / all)} %`, "has arrived"] : [plain.format(change.moving), "moving"];
}

function showRingOfNodes() {
  const { status, ring, nodes, sought } = known;
  showRing(ring, nodes, middleOf(known), ring.partitions === sought?.of ? sought.partition : undefined);
  const marks = [["gone", "is down", nodes.some(node => node.tone === "bad")], ["gets", "on its way", status.change],
    ["place", "your key", sought]];
  if (!ring.partitions) return show("legend");
  show("legend", html("span", {}, "Each circle is a node, each mark on it a partition that it keeps."),
    marks.filter(([, , isThere]) => isThere).map(([mark, words]) => html("span", {}, html("i", { class: `mark ${mark}` }), words)));
}

/// The node asks every member, so large clusters are asked less often, and the rest of the page does not wait.
function refreshBuckets(status) {
  if (!status.ready) return showBuckets();
  if (performance.now() < known.bucketsAt + EVERY_MS * status.members.length) return;
  known.bucketsAt = performance.now();
  askJson("/v1/bucket/list").then(showBuckets, () => showBuckets());
}

async function look() {
  const status = await askJson("/v1/cluster/status");
  const isRepairDue = status.ready && performance.now() >= known.repairAt + REPAIR_EVERY_MS;
  const [ring, repair, metrics] = await Promise.all([askJson("/v1/cluster/ring"),
    isRepairDue ? askJson("/v1/repair/status") : known.repair, ask("/metrics", SHARED_PORT)]);
  if (isRepairDue) known.repairAt = performance.now();
  refreshBuckets(status);
  known.isShared = !metrics.ok;
  measures.take(await metrics.text(), performance.now());
  Object.assign(known, { status, ring, repair, nodes: nodesOf(status, ring, repair), answered: new Date() });
}

function showAll() {
  const { status, nodes, repair, answered } = known;
  const self = status.members.find(member => member.self)?.name ?? "";
  document.title = self ? `${self} – Starling` : "Starling";
  show("who", self);
  show("when", `as of ${answered.toLocaleTimeString()}`);
  showVerdict(verdictOf(status, nodes), status.problems);
  showChange(status.change, nodes);
  showRingOfNodes();
  showMembers(known);
  showCollections(status.collections);
  show("backup", status.backup_age_ms === undefined ? "No complete backup is recorded." :
    `The last complete backup began ${lasting(status.backup_age_ms)} ago.`);
  if (known.isShared)
    show("requests", html("p", { class: "note" }, "Several nodes share this port. See their own ports for requests."));
  else showRequests(measures.points);
  showRepair(repair, status);
}

function showSilence() {
  const since = known.answered ? `What is below is from ${known.answered.toLocaleTimeString()}.` : "";
  const headline = known.refused ? "This node refuses the login. Reload, and use a token with the role monitor." :
    "This node does not answer. Is it running?";
  showVerdict({ tone: "bad", headline, lead: since }, []);
}

async function goOn() {
  if (!document.hidden) {
    const isThere = await look().then(() => true, () => false);
    if (isThere) showAll();
    else showSilence();
  }
  setTimeout(goOn, EVERY_MS);
}

byId("look-up").addEventListener("submit", async event => {
  event.preventDefault();
  const [bucket, key] = [byId("bucket").value, byId("key").value];
  try {
    const found = await lookUp(bucket, key);
    const { ring, nodes } = known;
    const partition = partitionOf(tokenOf(bucket, key), ring.partitions);
    known.sought = { partition, of: ring.partitions };
    const replicas = ring.assignment[partition].map(member => nodes.find(node => node.id === ring.members[member].id));
    show("found", foundElements(found, partition, replicas.filter(Boolean), nodes));
    showRingOfNodes();
  } catch (error) {
    show("found", html("p", { class: "error" }, sentence(error.message)));
  }
});

goOn();

"use strict";
// The view of the cluster, from its status and its ring.

const EVENTS_SHOWN = 6;
const SILENCE_MS = 3000; // after this time without an answer, the page stops vouching for what it shows

/** When the node last answered. @type {Date | undefined} */
let statusTime;

/** Returns the status. A request makes the node poll the members, so their reports may need a second one. */
async function readStatus() {
  /** @type {Status} */
  let status = await ask("/v1/cluster/status");
  for (const ms of [50, 350]) {
    if (status.members.every((member) => !member.in_ring || toneOf(member) !== "good" || member.usage)) break;
    await pause(ms);
    status = await ask("/v1/cluster/status");
  }
  return status;
}

/** @param {ClusterEvent[]} events */
function showEvents(events) {
  const items = events.map(({ time_ms, text }) => {
    const time = new Date(time_ms);
    const day = time.toDateString() !== new Date().toDateString() && small(time.toLocaleDateString());
    return html("li", {}, html("time", {}, time.toLocaleTimeString(), day), html("span", {}, sentence(text)));
  });
  show("events", items.length > 0 ? foldedList(items.reverse(), EVENTS_SHOWN, "earlier") : note("None are recorded."));
}

/** @param {CollectionSize[]} collections */
function showLargestCollections(collections) {
  byId("collections").hidden = collections.length === 0;
  const rows = collections.map(({ bucket, name, items, bytes }) => {
    const collection = name
      ? link({ bucket: toName(bucket), collection: toName(name) }, printable(name))
      : html("i", {}, "no read permission");
    return [[bucketName(bucket), " / ", collection], brief.format(items), sized(bytes)];
  });
  show("collections-body", table({ Name: "name", Items: "amount", Size: "amount" }, rows));
}

/** Returns a status whose names can go into any sentence. @param {Status} status @returns {Status} */
function withVisibleNames(status) {
  /** @template {{name: string}} T @param {T} one */
  const named = (one) => ({ ...one, name: visible(one.name) });
  return {
    ...status,
    members: status.members.map((member) => ({ ...named(member), machine: visible(member.machine ?? "") })),
    waiting: status.waiting.map(named),
    links: status.links?.map(named),
    homes: status.homes?.map((home) => ({ ...home, site: visible(home.site) })),
  };
}

/** @param {Status} reported @param {Ring} ring */
function showCluster(reported, ring) {
  const status = withVisibleNames(reported);
  const nodes = nodesOf(status, ring);
  byId("details").hidden = false;
  showVerdict(verdictOf(status, ring, nodes), findingsOf(status, nodes));
  showChange(status.change, nodes);
  showRing(ring, nodes, status.change);
  showMembers(status, ring, nodes);
  showLinks(status);
  showLoad(status.load, nodes);
  showEvents(status.events ?? []);
  showRepair(status, nodes);
  showUsage(nodes);
  const age = status.backup_age_ms;
  const backup =
    age === undefined ? "No complete backup is recorded." : `The last complete backup began ${lasting(age)} ago.`;
  show("backup", status.partitions > 0 && backup);
  showLargestCollections(status.collections ?? []);
}

/** Says that the figures on the page are no longer current. @param {unknown} [error] */
function showOutdated(error) {
  const lead = statusTime ? `What is below is from ${statusTime.toLocaleTimeString()}.` : "";
  showVerdict({ tone: "bad", headline: explanation(error), lead }, []);
}

/** Reads and shows the cluster. Returns false if the user may not see it. */
async function refreshCluster() {
  /** @type {[Status, Ring]} */
  let answers;
  const silence = setTimeout(showOutdated, SILENCE_MS);

  try {
    answers = [await readStatus(), await ask("/v1/cluster/ring")];
  } catch (error) {
    const isDenied = error instanceof Refusal && (error.status === 401 || error.status === 403);
    if (isDenied) {
      byId("details").hidden = true;
      showVerdict({ tone: "warn", headline: "This login may not see the status.", lead: error.message }, []);
    } else {
      showOutdated(error);
    }
    return !isDenied;
  } finally {
    clearTimeout(silence);
  }
  statusTime = new Date();
  showSource(answers[0].members.find((member) => member.self)?.name ?? "");
  showCluster(...answers);
  return true;
}

/** Names the node that has just answered. @param {string} name */
function showSource(name) {
  document.title = `${printable(name).textContent} – Starling`;
  show("who", printable(name));
  show("when", `as of ${new Date().toLocaleTimeString()}`);
}

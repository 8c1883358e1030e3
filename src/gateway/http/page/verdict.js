"use strict";
// One sentence on how the cluster is, and what to do.

const names = nodes => listed(nodes.map(node => node.name));
const are = (nodes, one, many) => (nodes.length === 1 ? one : many);

/// What clients notice while replicas are away.
function served({ partitions, partitions_below_quorum: below, partitions_degraded: degraded, failures_tolerated }) {
  if (below === partitions) return "Until then reads and writes at a majority fail.";
  if (below > 0) return `Until then reads and writes at a majority fail for ${Math.ceil(100 * below / partitions)} % of the keys.`;
  if (degraded === 0) return "";
  return "Every key can still be read and written: a majority of its replicas is there." +
    (failures_tolerated === 0 ? " Stop no other node." : "");
}

function verdictOf(status, nodes) {
  const self = nodes.find(node => node.self)?.name ?? "This node";
  const first = status.problems[0];
  if (!status.ready)
    return { tone: "warn", headline: `${self} does not serve yet.`, lead: first ? sentence(first.advice) : "" };
  const away = nodes.filter(node => !node.self && node.tone !== "good");
  const tone = status.partitions_below_quorum > 0 ? "bad" : "warn";
  if (nodes.length > 1 && 2 * away.length >= nodes.length)
    return { tone: "bad", headline: `${self} reaches ${nodes.length - away.length} of ${nodes.length} nodes. Check the network first.`,
      lead: served(status) };
  const inState = state => away.filter(node => node.state === state);
  const [down, stopped, silent, cut] = ["dead", "left", "suspect", "alive"].map(inState);
  if (down.length + stopped.length > 0) {
    const gone = [...down, ...stopped];
    const how = down.length ? "down" : "stopped";
    return { tone, lead: served(status),
      headline: `${names(gone)} ${are(gone, "is", "are")} ${how}. Start ${are(gone, "it", "them")} again.` };
  }
  if (silent.length)
    return { tone, headline: `${names(silent)} ${are(silent, "does", "do")} not answer. Wait a few seconds.`, lead: served(status) };
  if (cut.length)
    return { tone, headline: `${self} has no connection to ${names(cut)}. Check the network between them.`, lead: served(status) };
  if (first) return { tone, headline: sentence(first.what), lead: sentence(first.advice) };
  if (status.change) return { tone: "busy", ...changeInWords(status.change, nodes) };
  if (status.warnings)
    return { tone: "warn", headline: "All nodes serve. Check the placement and settings.", lead: status.warnings.map(sentence).join(" ") };
  const copies = Math.min(status.replicas, nodes.length);
  return { tone: "good", headline: "All is well. There is nothing to do.",
    lead: nodes.length === 1 ? "This node is a cluster of its own: others can join it." :
      `${counted(nodes.length, "node")} keep every key ${copies === 2 ? "twice" : `${copies} times`}.` };
}

function changeInWords(change, nodes) {
  const those = ids => nodes.filter(node => ids.includes(node.id));
  const [joining, leaving] = [those(change.joining), those(change.leaving)];
  const parts = [joining.length && `${names(joining)} ${are(joining, "is", "are")} joining`,
    leaving.length && `${names(leaving)} ${are(leaving, "is", "are")} leaving`].filter(Boolean);
  return { headline: `${parts.join(" and ") || "Partitions are moving"}. There is nothing to do.`,
    lead: "The nodes go on by themselves, and every key can be read and written meanwhile." };
}

const problemElement = ({ what, advice }) =>
  html("li", {}, html("span", {}, sentence(what)), " ", html("span", { class: "advice" }, sentence(advice)));

/// The most important problems come first, as in kvcli status.
function showVerdict({ tone, headline, lead }, problems) {
  byId("verdict").dataset.tone = tone;
  show("headline", headline);
  show("lead", lead);
  const told = problems.filter(({ what, advice }) => sentence(what) !== headline && sentence(advice) !== lead)
    .map(problemElement);
  show("problems", told.slice(0, 2));
  byId("more").hidden = told.length <= 2;
  show("further-count", `${told.length - 2} more`);
  show("further", told.slice(2));
}

"use strict";
// One sentence on how the cluster is, and what to do.

const HEADLINE_LENGTH_MAX = 100;

/** @typedef {{tone: "good" | "warn" | "bad", headline: string, lead: string}} Verdict */

/** Says what clients notice while replicas are away. @param {Status} status */
function quorumSentence({ partitions, partitions_below_quorum: below, partitions_degraded, failures_tolerated }) {
  if (below > 0) return `${below} of ${partitions} partitions lack a quorum at this node: requests that need one fail.`;
  if (partitions_degraded === 0) return "";
  return `Every key still has a quorum of its replicas.${failures_tolerated === 0 ? " Stop no other node." : ""}`;
}

/**
 * Returns the headline for members that this node misses, if there are any.
 * @param {Status} status @param {ShownNode[]} nodes @param {string} self
 */
function outageHeadline(status, nodes, self) {
  const away = nodes.filter((node) => !node.self && node.tone !== "good");
  if (away.length === 0) return "";
  const gone = away.filter((node) => node.tone === "bad" && (node.state === "left" || node.dissenting.length === 0));
  if (2 * away.length >= nodes.length && away.some((node) => node.state !== "left"))
    return `${self} reaches ${nodes.length - away.length} of ${nodes.length} nodes. Check the network first.`;
  if (gone.length > 0) {
    const wereStopped = gone.every((node) => node.state === "left");
    const what = wereStopped ? `${withVerb(gone, "was", "were")} stopped.` : `${withVerb(gone, "is", "are")} down.`;
    const successors = [...status.waiting, ...status.members.filter((member) => member.state === "alive")];
    const isReplaced = gone.some(
      ({ standing, name, peer }) =>
        standing === "leaving" || successors.some((one) => one.name === name || one.peer === peer),
    );
    return isReplaced ? what : `${what} Start ${gone.length === 1 ? "it" : "them"} again.`;
  }
  const suspects = away.filter((node) => node.state === "suspect");
  if (suspects.length > 0) return `${withVerb(suspects, "does", "do")} not answer. Wait a few seconds.`;
  return `${self} has no connection to ${listed(away.map((node) => node.name))}.`;
}

/** Returns a verdict on what only other members notice. @param {ShownNode[]} nodes @returns {Verdict | undefined} */
function remoteTrouble(nodes) {
  const missed = nodes.find((node) => node.dissenting.length > 0);
  if (missed) {
    const headline = `${withVerb(missed.dissenting, "does", "do")} not reach ${missed.name}.`;
    return { tone: "warn", headline, lead: "If this lasts, check the network between them." };
  }
  const failing = nodes.filter(({ usage }) => usage?.load?.failed || usage?.load?.shed);
  if (failing.length === 0) return undefined;
  const headline = `${withVerb(failing, "has", "have")} failed or shed requests.`;
  return { tone: "warn", headline, lead: "The counts are below. The clients' errors name the cause." };
}

/** @param {Status} status @returns {Verdict | undefined} */
function linkTrouble({ links = [] }) {
  const link = links.find(({ state }) => state !== "running");
  if (!link) return undefined;
  const way = link.direction === "from" ? "from" : "to";
  const headline = `The link ${way} ${link.name} is ${link.state.replace("_", " ")}.`;
  return { tone: "warn", headline, lead: "This cluster itself is well." };
}

/** @param {Change} change @param {ShownNode[]} nodes @returns {Verdict} */
function changeVerdict(change, nodes) {
  const parts = /** @type {const} */ (["joining", "leaving"]).flatMap((standing) => {
    const moving = nodes.filter((node) => change[standing].includes(node.id));
    return moving.length > 0 ? `${withVerb(moving, "is", "are")} ${standing}` : [];
  });
  const lead = "The change runs by itself, and every key can be read and written meanwhile.";
  return { tone: "good", headline: `${parts.join(" and ") || "Partitions are moving"}.`, lead };
}

/** @param {Status} status @param {Ring} ring @param {ShownNode[]} nodes @returns {Verdict} */
function verdictOf(status, ring, nodes) {
  const self = status.members.find((member) => member.self)?.name ?? "This node";
  const first = status.problems.at(0);
  if (!status.ready) {
    const headline = `${self} does not serve${status.partitions ? "" : " yet"}.`;
    return { tone: "warn", headline, lead: sentence(first?.advice ?? "") };
  }
  const tone = status.partitions_below_quorum > 0 ? "bad" : "warn";
  const outage = outageHeadline(status, nodes, self);
  if (outage) return { tone, headline: outage, lead: quorumSentence(status) };
  if (first && first.what.length > HEADLINE_LENGTH_MAX)
    return { tone, headline: "Not all is well.", lead: quorumSentence(status) };
  if (first) return { tone, headline: sentence(first.what), lead: sentence(first.advice) };
  const trouble = remoteTrouble(nodes) ?? linkTrouble(status);
  if (trouble) return trouble;
  if (status.change) return changeVerdict(status.change, nodes);

  const silent = nodes.filter((node) => !node.usage);
  if (silent.length > 0)
    return { tone: "good", headline: "No problem is known.", lead: `${withVerb(silent, "has", "have")} not reported.` };
  const lagging = nodes.filter((node) => node.lag);
  const layout =
    nodes.length === 1
      ? "This node is a cluster of its own: others can join it."
      : `${nodes.length} nodes keep ${counted(ring.assignment[0].length, "replica")} of each key.`;
  const lead = lagging.length > 0 ? `${layout} ${withVerb(lagging, "is", "are")} catching up.` : layout;
  return { tone: "good", headline: "All is well.", lead };
}

/** Returns problems, then warnings. @param {Status} status @param {ShownNode[]} nodes @returns {Problem[]} */
function findingsOf(status, nodes) {
  const warnings = (status.warnings ?? []).map((warning) => ({ what: `Warning: ${warning}`, advice: "" }));
  const releases = [...new Set(nodes.map((node) => node.release).filter(Boolean))].sort();
  if (releases.length > 1)
    warnings.push({
      what: `An upgrade is half done: the nodes run ${listed(releases)}`,
      advice: "Upgrade the others too, one after the other",
    });
  else if (status.upgrade_pending)
    warnings.push({
      what: "The upgrade is not finished",
      advice: "'kvcli cluster upgrade finish' enables the new features, and rules out a downgrade",
    });
  return [...status.problems, ...warnings];
}

/** @param {Verdict} verdict @param {Problem[]} findings the most important first */
function showVerdict({ tone, headline, lead }, findings) {
  byId("verdict").dataset.tone = tone;
  show("headline", headline);
  show("lead", lead);
  const items = findings
    .filter(({ advice }, i) => i > 0 || !lead || sentence(advice) !== lead)
    .map(({ what, advice }) =>
      html("li", {}, sentence(what), " ", html("span", { class: "advice" }, sentence(advice))),
    );
  show("problems", foldedList(items, 2, "more"));
}

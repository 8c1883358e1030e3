"use strict";
// What moves by itself: changes of the ring, hints and repair.

function newcomerElement(newcomer, nodes) {
  const nameOf = id => nodes.find(node => node.id === id)?.name ?? id;
  const all = newcomer.arriving + newcomer.arrived;
  const waits = newcomer.waits_for.length && `It waits for ${listed(newcomer.waits_for.map(nameOf))}: start ${newcomer.waits_for.length === 1 ? "it" : "them"} again. `;
  return html("li", {},
    html("label", {}, html("b", {}, nameOf(newcomer.node)),
      html("progress", { max: Math.max(all, 1), value: newcomer.arrived }),
      html("span", {}, `${newcomer.arrived} of ${counted(all, "partition")}`)),
    html("p", { class: "note" }, waits || "", newcomer.silent ? "It has not reported yet: does it run, and can it be reached?" :
      `${counted(newcomer.rows, "key")}, ${sized(newcomer.bytes)} fetched`));
}

function showChange(change, nodes) {
  byId("change").hidden = !change;
  if (!change) return;
  const stage = change.stage === "read_old" ?
    "First of two stages: the new owners fetch what there is. Reads still go to the old ones." :
    "Second of two stages: reads go to the new owners.";
  show("change-body",
    html("p", {}, `${counted(change.moving, "partition")} ${change.moving === 1 ? "has" : "have"} been moving for ${lasting(change.since_ms)}. ${stage}`),
    html("ul", { class: "newcomers" }, change.newcomers.map(newcomer => newcomerElement(newcomer, nodes))));
}

function showRepair(repair, { change, garbage }) {
  if (!repair) return show("repair", html("dt", {}, "Known when the node serves"));
  const owed = repair.peers.reduce((sum, peer) => sum + peer.hints_owed, 0);
  const copies = repair.partitions.flatMap(partition => partition.copies);
  const differing = copies.filter(copy => copy.differs).length;
  const verified = copies.filter(copy => copy.verified_ms_ago !== undefined);
  const oldest = Math.max(...verified.map(copy => copy.verified_ms_ago));
  const remedy = change ? "new owners are still fetching theirs" : "this is being repaired";
  const fact = (name, words, more) => [html("dt", {}, name), html("dd", {}, words, more ? html("small", {}, more) : "")];
  show("repair",
    fact("Hints", owed ? `${counted(owed, "write")} kept for nodes that missed them` : "No node has missed a write"),
    copies.length === 0 ? [] : [
      fact("Compared", verified.length < copies.length ? `${plain.format(verified.length)} of ${counted(copies.length, "copy", "copies")}` :
        `All ${counted(copies.length, "copy", "copies")} that other nodes have too`,
        `${verified.length ? `the longest ago ${lasting(oldest)}; ` : ""}each is due every ${lasting(repair.interval_ms)}`),
      fact("Differences", differing ? `${counted(differing, "copy", "copies")} differed; ${remedy}` : "None found"),
    ],
    fact("Fetched", repair.rows_pulled ? `${counted(repair.rows_pulled, "key")}, ${sized(repair.bytes_pulled)}` : "Nothing had to be"),
    fact("Garbage", garbage.length ? garbage.map(one => html("div", {}, sentence(one.text))) : "None"));
}

"use strict";
// What moves by itself: ring changes, hints and repair.

/** @param {PendingReplica} replica @param {ShownNode[]} nodes */
function transferItem(replica, nodes) {
  const all = replica.arriving + replica.arrived;
  const sources = replica.waits_for.map((id) => memberName(nodes, id));
  const progress = html("progress", { max: Math.max(all, 1), value: replica.arrived });
  const arrived = html("span", {}, `${plain.format(replica.arrived)} of ${counted(all, "partition")}`);
  return html(
    "li",
    {},
    html("label", {}, html("b", {}, memberName(nodes, replica.node)), progress, arrived),
    note(
      replica.silent ? "It has not reported yet." : `${counted(replica.rows, "row")}, ${sized(replica.bytes)} fetched.`,
      sources.length > 0 && ` It waits for ${listed(sources)}.`,
    ),
  );
}

/** @param {Change | null} change @param {ShownNode[]} nodes */
function showChange(change, nodes) {
  byId("change").hidden = !change;
  if (!change) return;
  const [stage, readers] = change.stage === "read_old" ? [1, "old"] : [2, "new"];
  const transfers = change.newcomers.map((replica) => transferItem(replica, nodes));
  show(
    "change-body",
    html(
      "p",
      {},
      `${counted(change.moving, "partition")} ${change.moving === 1 ? "moves" : "move"}. `,
      `Stage ${stage} of 2, for ${lasting(change.since_ms)}: writes go to both, reads to the ${readers} owners.`,
    ),
    html("ul", { class: "newcomers" }, transfers),
  );
}

/** @param {Status} status @param {ShownNode[]} nodes */
function showRepair({ garbage, change }, nodes) {
  if (!nodes.some((node) => node.usage?.repair)) return show("repair", note("No node has reported yet."));
  /** @param {keyof RepairSummary} field */
  const sum = (field) => nodes.reduce((total, node) => total + (node.usage?.repair?.[field] ?? 0), 0);
  const none = nodes.every((node) => node.usage?.repair) ? "None" : "None reported";
  const hints = garbage.find(({ kind }) => kind === "hints");
  const others = garbage.filter((one) => one !== hints).map(({ text }) => html("div", {}, sentence(text)));
  const differing = [counted(sum("differing"), "comparison"), change ? small("expected while partitions move") : ""];
  const facts = [
    fact("Hints", hints ? sentence(hints.text.replace(/^Hints: /, "")) : none),
    sum("pairs") > 0 && [
      fact(
        "Verified in time",
        `${plain.format(sum("verified"))} of ${counted(sum("pairs"), "comparison")}`,
        small("each replica of a partition with each other one"),
      ),
      fact("Differing", sum("differing") > 0 ? differing : "None found"),
      fact("Fetched", sized(sum("fetched_bytes")), small("by repair, since the nodes started")),
    ],
    fact("Garbage", others.length > 0 ? others : none),
  ];
  show("repair", html("dl", {}, facts), note(coverage(nodes)));
}

"use strict";
// The buckets, largest first.

const BUCKETS_SHOWN = 20;

function bucketName(name) {
  if (name === "") return html("i", {}, "default");
  return typeof name === "string" ? html("bdi", {}, name) : [name.base64, html("small", {}, "in base64")];
}

function showBuckets(list) {
  const note = text => html("p", { class: "note" }, text);
  if (!list) return show("buckets", note("The node cannot list the buckets now."));
  const largest = [...list.buckets].sort((a, b) => b.bytes - a.bytes).slice(0, BUCKETS_SHOWN);
  const others = list.buckets.length - largest.length;
  const row = ({ name, keys, bytes }) => html("tr", {}, html("th", { scope: "row" }, bucketName(name)),
    [plain.format(keys), sized(bytes)].map(cell => html("td", { class: "amount" }, cell)));
  const table = html("table", {},
    html("thead", {}, html("tr", {}, html("th", { scope: "col" }, "Name"),
      ["Keys", "Size"].map(title => html("th", { scope: "col", class: "amount" }, title)))),
    html("tbody", {}, largest.map(row)));
  show("buckets",
    largest.length ? [table, note("Approximate, and counted once for all replicas.")] : note("No bucket has data."),
    others ? note(`kvcli bucket list shows ${counted(others, "smaller bucket")} too.`) : "",
    list.warning ? note(sentence(list.warning)) : "");
}

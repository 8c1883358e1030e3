"use strict";
// The buckets and collections, largest first.

const BUCKETS_SHOWN = 20;

function bucketName(name) {
  if (name === "") return html("i", {}, "default");
  return typeof name === "string" ? html("bdi", {}, name) : [name.base64, html("small", {}, "in base64")];
}

/// Each row is a name, followed by an amount for each title.
function sizeTable(titles, rows) {
  return html("table", {},
    html("thead", {}, html("tr", {}, html("th", { scope: "col" }, "Name"),
      titles.map(title => html("th", { scope: "col", class: "amount" }, title)))),
    html("tbody", {}, rows.map(([name, ...amounts]) => html("tr", {}, html("th", { scope: "row" }, name),
      amounts.map(cell => html("td", { class: "amount" }, cell))))));
}

/// A collection has no name for a user who may not read its bucket.
function showCollections(collections = []) {
  byId("collections").hidden = !collections.length;
  show("collections-body", sizeTable(["Items", "Size"], collections.map(({ bucket, name, items, bytes }) =>
    [[bucketName(bucket), " / ", name ? bucketName(name) : html("i", {}, "hidden")], brief.format(items), sized(bytes)])));
}

function showBuckets(list) {
  const note = text => html("p", { class: "note" }, text);
  if (!list) return show("buckets", note("The node cannot list the buckets now."));
  const largest = [...list.buckets].sort((a, b) => b.bytes - a.bytes).slice(0, BUCKETS_SHOWN);
  const others = list.buckets.length - largest.length;
  const hasItems = largest.some(bucket => bucket.items);
  const table = sizeTable(hasItems ? ["Keys", "Items", "Size"] : ["Keys", "Size"],
    largest.map(({ name, keys, items = 0, bytes }) =>
      [bucketName(name), ...(hasItems ? [keys - items, items] : [keys]).map(plain.format), sized(bytes)]));
  show("buckets",
    largest.length ? [table, note("Approximate, and counted once for all replicas.")] : note("No bucket has data."),
    others ? note(`kvcli bucket list shows ${counted(others, "smaller bucket")} too.`) : "",
    list.warning ? note(sentence(list.warning)) : "");
}

"use strict";
// Other sites: the links in both directions, the consumers of the feed, and the homes of atomic keys.

/** @param {SiteLink} link */
function linkRow({ name, direction, state, lag_ms, lag_bytes, partitions_behind, partitions_unreported }) {
  const way = { from: "From", to: "To", feed: "Feed to" }[direction];
  const trouble = ["down", "suspended", "refused"].includes(state) ? "bad" : "warn";
  const bound = partitions_behind + partitions_unreported > 0 ? "at least " : "";
  const isInformed = state === "running" || (direction !== "from" && !bound);
  return [
    `${way} ${name}`,
    html("span", { class: `state ${state === "running" ? "good" : trouble}` }, state.replace("_", " ")),
    lag_ms === undefined ? "unknown" : bound + lasting(lag_ms),
    lag_bytes > 0 || isInformed ? sized(lag_bytes) : "unknown",
  ];
}

/** @param {Home[]} homes */
function homesNote(homes) {
  const others = homes.length === 1 ? "all buckets" : "other buckets";
  const entries = homes.map(({ bucket, site, moving }, i) => [
    i > 0 && "; ",
    bucket === undefined ? others : bucketName(bucket),
    site === "here" ? " here" : ` at ${site}`,
    moving && " (moving)",
  ]);
  return note("Homes of atomic keys: ", entries, ".");
}

/** @param {Status} status */
function showLinks({ links = [], homes }) {
  byId("links").hidden = links.length === 0;
  const columns = { Link: "name", State: "", Lag: "amount", Waiting: "amount" };
  show("links-body", table(columns, links.map(linkRow)), homes && homesNote(homes));
}

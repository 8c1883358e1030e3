"use strict";
// The frame of the data browser: its path, tabs and search form. It reads only when the user asks.

/** @typedef {{view: View, body: Child, defaults?: Child, entry?: Entry}} DataScreen */

/** @type {View} */
let shownView = {};
/** The key in that view. @type {Entry | undefined} */
let shownEntry;
let dataLoading = new AbortController();

/** @param {string} href @param {string} title @param {boolean} isCurrent */
const tab = (href, title, isCurrent) => html("a", { href, "aria-current": isCurrent && "page" }, title);

/** @param {View} view */
function showTrail({ bucket, kind, collection, key }) {
  /** @type {[View, Child][]} */
  const steps = [[{}, "Buckets"]];
  if (bucket !== undefined)
    steps.push([{ bucket, kind: collection ? "collections" : kind }, bucketName(fromName(bucket))]);
  if (collection) steps.push([{ bucket, collection }, printable(fromName(collection))]);
  show("data-title", key ? printable(fromName(key)) : steps.pop()?.[1]);
  show(
    "trail",
    steps.map(([view, name]) => [link(view, name), " / "]),
  );
}

/** @param {View} view */
function listingTabs(view) {
  const { bucket, collection, prefix, reverse } = view;
  if (bucket === undefined || view.key) return [];
  if (collection)
    return [
      tab(addressOf({ bucket, collection, prefix }), "Ascending", !reverse),
      tab(addressOf({ bucket, collection, prefix, reverse: "1" }), "Descending", Boolean(reverse)),
    ];
  return Object.entries(KINDS).map(([kind, { title }]) =>
    tab(
      addressOf({ bucket, kind }),
      kind === "atomic" && isRedisBucket(view) ? "Redis keys" : title,
      kind === view.kind,
    ),
  );
}

/** @param {View} view */
function searchFields(view) {
  /** @param {string} label @param {string} id @param {Attributes} [more] */
  const field = (label, id, more) => html("label", {}, label, html("input", { id, name: id, ...more }));
  const open = html("button", { id: "open" }, "Open");
  if (view.key) return [];
  if (view.bucket === undefined)
    return [field("Bucket", "bucket", { placeholder: "default" }), field("Key", "key", { placeholder: "all" }), open];
  if (kindOf(view) === KINDS.collections) return [field("Collection", "key"), open];
  open.className = "quiet";
  const value = oneLine(fromName(view.prefix ?? "")).textContent;
  return [field("Prefix or key", "key", { value }), html("button", { id: "filter" }, "Filter"), open];
}

/** @param {SubmitEvent} event */
function onSearch(event) {
  event.preventDefault();
  const fields = new FormData(/** @type {HTMLFormElement} */ (event.target));
  const input = /** @type {HTMLInputElement} */ (byId("key"));
  // The field shows the bytes of a binary prefix as escapes.
  const name = input.value === input.defaultValue ? (shownView.prefix ?? "") : toName(input.value);
  const view = { ...shownView, bucket: shownView.bucket ?? toName(String(fields.get("bucket"))), from: undefined };
  const opens = name !== "" && event.submitter?.id === "open";
  const address = addressOf(opens ? childView(view, name) : { ...view, prefix: name || undefined, after: undefined });
  if (address === location.hash) refreshData();
  else location.hash = address;
}

/** @param {DataScreen} screen */
function showData({ view, body, defaults, entry }) {
  shownView = view;
  shownEntry = entry;
  showTrail(view);
  show("defaults", defaults);
  show("kinds", listingTabs(view));
  show("search", searchFields(view));
  show("found", body);
}

/** @param {View} view @param {Promise<NodeInfo>} node @param {AbortSignal} signal @returns {Promise<DataScreen>} */
function readScreen(view, node, signal) {
  if (view.bucket === undefined) return bucketsScreen(view);
  return view.key ? keyScreen(view, node) : listingScreen(view, signal);
}

/** Returns the view in the page's address. The keys of a Redis bucket are atomic by default. @returns {View} */
function addressedView() {
  const view = viewAt(location.hash);
  return view.key && !view.collection && isRedisBucket(view) ? { kind: "atomic", ...view } : view;
}

/** Reads and shows the view in the page's address. Returns false if the user has moved on meanwhile. */
async function refreshData() {
  dataLoading.abort();
  dataLoading = new AbortController();
  const { signal } = dataLoading;
  const view = addressedView();
  for (const file of offeredFiles.splice(0)) URL.revokeObjectURL(file);
  byId("found").ariaBusy = "true";
  try {
    /** @type {Promise<NodeInfo>} */
    const info = ask("/v1/node/info");
    const [screen, node] = await Promise.all([readScreen(view, info, signal), info]);
    if (signal.aborted) return false;
    showSource(node.name);
    showData(screen);
  } catch (error) {
    if (signal.aborted) return false;
    show("when");
    showData({ view, body: html("p", { class: "error", role: "alert" }, explanation(error)) });
  }
  byId("found").ariaBusy = "false";
  return true;
}

"use strict";
// Pages of a bucket's keys or collections, and of a collection's items.

const KEYS_PER_PAGE = 25;
const LISTED_BYTES = 120; // of each value
const SEARCH_MS = 3000; // after this time, a search that has not filled its page waits for the user

/** @type {Record<string, {title: string, noun: string, path: string, order: string}>} */
const KINDS = {
  plain: { title: "Plain keys", noun: "plain key", path: "/v2/kv", order: "In the order of their hashes." },
  atomic: { title: "Atomic keys", noun: "atomic key", path: "/v2/atomic", order: "In the order of their hashes." },
  collections: {
    title: "Collections",
    noun: "collection",
    path: "/v2/collections",
    order: "Shorter names come first.",
  },
};
const ITEMS = { noun: "item", path: "/v2/items", order: "In the order of their sort keys." };

/** @param {View} view */
const kindOf = ({ collection, kind = "" }) => (collection ? ITEMS : KINDS[Object.hasOwn(KINDS, kind) ? kind : "plain"]);

/** @param {View} view */
const isRedisBucket = ({ bucket = "" }) => /^redis(\d|1[0-5])$/.test(bucket);

/** Returns the view of a name in a listing. @param {View} view @param {Name} name @returns {View} */
function childView(view, name) {
  const { bucket, kind, collection } = view;
  return kindOf(view) === KINDS.collections ? { bucket, collection: name } : { bucket, kind, collection, key: name };
}

/**
 * Returns a page. The node limits its work for each request, so a page may take several.
 * @param {View} view @param {AbortSignal} signal
 */
async function readPage(view, signal) {
  const { bucket, collection, prefix, reverse } = view;
  const preview = kindOf(view) === KINDS.collections ? undefined : LISTED_BYTES;
  const deadline = performance.now() + SEARCH_MS;
  const items = [];
  let after = view.after;
  do {
    signal.throwIfAborted();
    const query = queryOf({ bucket, collection, prefix, reverse, preview, after, limit: KEYS_PER_PAGE - items.length });
    /** @type {EntryPage} */
    const page = await ask(`${kindOf(view).path}?${query}`);
    items.push(...page.items);
    after = toName(page.after);
  } while (after && items.length < KEYS_PER_PAGE && performance.now() < deadline);
  return { items, after };
}

/** @param {View} view @param {EntryPage} page */
function listingBody(view, { items, after }) {
  const { noun, order } = kindOf(view);
  const first = view.after !== undefined && { ...view, after: undefined };
  const pages = pager(first, after !== "" && { ...view, after }, items.length > 0 ? "Next page" : "Keep searching");
  if (items.length === 0) {
    const what = `${first ? "further " : ""}${noun}s${view.prefix ? " with this prefix" : ""}`;
    return [html("p", {}, after ? `The search has found no ${what} so far.` : `There are no ${what}.`), pages];
  }
  const hasValues = kindOf(view) !== KINDS.collections;
  const rows = items.map((item) => [
    link(childView(view, toName(item.key)), printable(item.key)),
    ...(hasValues ? entryCells(item) : []),
  ]);
  const columns = {
    [view.collection ? "Sort key" : "Key"]: "name",
    Value: "preview",
    Size: "amount optional",
    Expires: "amount",
  };
  return [
    html("div", { class: "listing" }, table(hasValues ? columns : { Collection: "name" }, rows)),
    note(order),
    pages,
  ];
}

/** @param {View} asked @param {AbortSignal} signal @returns {Promise<DataScreen>} */
async function listingScreen(asked, signal) {
  const isChosen = asked.kind !== undefined || asked.collection !== undefined;
  let view = isChosen ? asked : { ...asked, kind: isRedisBucket(asked) ? "atomic" : "plain" };
  let page = await readPage(view, signal);
  for (const kind of Object.keys(KINDS)) {
    if (isChosen || page.items.length > 0 || kind === view.kind) continue;
    // The tab of that kind shows the error, for example that an upgrade is not finished.
    const other = await readPage({ ...asked, kind }, signal).catch(() => undefined);
    if (other?.items.length) [view, page] = [{ ...asked, kind }, other];
  }
  return { view, body: listingBody(view, page), defaults: await bucketDefaults(view) };
}

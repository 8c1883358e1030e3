"use strict";
// One key or item: its values, what its context covers, and its replicas.

const PREVIEW_BYTES = 4096; // of each value, until the user asks for all

/**
 * Returns the version vector in a context. It follows a MAC of 16 bytes: the format, then each writer's id and number.
 * @param {string} context
 */
function versionsOf(context) {
  const bytes = rawBytes({ base64: context });
  let at = 16;
  const number = () => {
    let [value, factor] = [0, 1];
    for (; at < bytes.length; factor *= 128) {
      const byte = bytes[at++];
      value += (byte % 128) * factor;
      if (byte < 128) return value;
    }
    return NaN;
  };
  if (bytes[at++] !== 1) return [];
  const versions = [];
  for (let left = number(); left > 0 && at + 8 < bytes.length; --left) {
    const writer = [...bytes.slice(at, at + 8)].reverse().map(hex).join("");
    at += 8;
    versions.push({ writer, writes: number() });
  }
  return versions;
}

/** @param {View} view @returns {Promise<Entry>} */
async function readEntry(view) {
  const { bucket, collection, key = "" } = view;
  const preview = view.whole ? undefined : PREVIEW_BYTES;
  if (kindOf(view) !== KINDS.plain)
    return ask(`${kindOf(view).path}/-?${queryOf({ bucket, collection, key, preview })}`);
  // Only a batch has a trace.
  const request = { method: "POST", body: JSON.stringify([{ key: fromName(key) }]) };
  /** @type {{items: (Entry & {error?: {message: string}})[]}} */
  const { items } = await ask(`/v2/batch/get?${queryOf({ bucket, preview, trace: 1 })}`, request);
  if (items[0].error) throw new Refusal(items[0].error.message);
  return items[0];
}

/**
 * Returns the changes of one item. Unlike a plain key, an item is read without the origins of its values.
 * @param {View} view @param {Record<string, Name | number>} since @returns {Promise<ItemChanges>}
 */
const watchItem = ({ bucket, collection, key }, since) =>
  ask(`/v2/collections/watch?${queryOf({ bucket, collection, start: key, end: `${key}%00`, keys: 1, ...since })}`);

/** Returns links to the keys of other kinds, and to the collection, that have this key's name. @param {View} view */
function namesakes(view) {
  const { bucket, key = "" } = view;
  const others = view.collection ? [] : Object.keys(KINDS).filter((kind) => KINDS[kind] !== kindOf(view));
  /** @param {View} other */
  const exists = async (other) => {
    if (other.key) return (await readEntry(other)).found;
    /** @type {EntryPage} */
    const page = await ask(`${ITEMS.path}?${queryOf({ ...other, keys: 1, limit: 1 })}`);
    return page.items.length > 0;
  };
  const links = others.map(async (kind) => {
    const other = childView({ bucket, kind }, key);
    const label = `${kind === "atomic" ? "An" : "A"} ${KINDS[kind].noun} has this name`;
    return (await exists(other).catch(() => false)) && html("p", {}, link(other, label), ".");
  });
  return Promise.all(links);
}

/** @param {Entry} entry @param {View} view */
function entryHeading(entry, view) {
  const { noun } = kindOf(view);
  const count = contentsOf(entry).length;
  if (!entry.found) return `There is no such ${noun}`;
  if (count > 1) return `${count} siblings, written without knowledge of each other`;
  return redisSummary(entry) ?? `The value of this ${view.collection && entry.version ? "atomic item" : noun}`;
}

/** @param {Entry} entry @param {View} view @param {Ring} ring */
function entryFacts({ found, type, ttl_ms, version, context }, view, ring) {
  const partition = partitionOf(view, ring.partitions);
  const replicas = ring.assignment[partition].map((index) => {
    const { id, name, state } = ring.members[index];
    return `${visible(name || id)}${state === "alive" ? "" : ` (${state})`}`;
  });
  const writers = (found && context && !version ? versionsOf(context) : []).map(({ writer, writes }) =>
    html("div", {}, "covers writer ", writerId(writer), ` up to its write ${plain.format(writes)}`),
  );
  return html(
    "dl",
    {},
    type && fact("Expires", expiry(ttl_ms)),
    Boolean(version) && fact("Version", String(version)),
    fact("Replicas", replicas.join(", "), small(`partition ${partition}`)),
    writers.length > 0 && fact("Context", writers),
  );
}

/** @param {TraceStep[]} trace @param {Ring} ring */
function traceDetails(trace, ring) {
  const rows = trace.map(({ after_us, node, what }) => [
    memberName(ring.members, node),
    visibleMessage(what),
    latency(after_us),
  ]);
  const summary = html("summary", {}, `Read in ${latency(trace.at(-1)?.after_us ?? 0)}: what each node did`);
  return html("details", {}, summary, table({ Node: "name", Step: "", After: "amount" }, rows));
}

/** @param {View} view @param {Promise<NodeInfo>} node @returns {Promise<DataScreen>} */
async function keyScreen(view, node) {
  const position = view.collection && (await watchItem(view, { from_now: 1 }).catch(() => undefined))?.position;
  const entry = { ...(await readEntry(view)), position };
  /** @type {Ring} */
  const ring = await ask("/v1/cluster/ring");
  const mayWrite = (await node).writable_buckets?.map(toName).includes(view.bucket ?? "") ?? true;
  const cards = contentsOf(entry).map((content, i) => valueCard(content, view, mayWrite && valueActions(entry, i)));
  const body = [
    html("h2", {}, entryHeading(entry, view)),
    !entry.found && (await namesakes(view)),
    entry.type ? redisElements(entry, view) : html("ul", { class: "values" }, cards),
    mayWrite && entry.found && keyActions(entry),
    entryFacts(entry, view, ring),
    entry.trace && traceDetails(entry.trace, ring),
  ];
  return { view, body, entry };
}

"use strict";
// Values, in a row of a listing and in full. Whatever their content type says, they are shown as text.

const CHARACTERS_SHOWN = 200_000; // more would stall the browser
const ELEMENTS_PER_PAGE = 500;

/** The columns of each Redis type, and its word for an element. */
const REDIS_TYPES = {
  hash: { noun: "field", titles: ["Field", "Value"] },
  set: { noun: "member", titles: ["Member"] },
  zset: { noun: "member", titles: ["Member", "Score"] },
  list: { noun: "element", titles: ["Index", "Element"] },
};

/** The addresses of the files that the present view offers. @type {string[]} */
const offeredFiles = [];

/** Returns the values of a key of any kind, each with its TTL and origin. @param {Entry} entry @returns {Content[]} */
const contentsOf = ({ values, origins, value, ttl_ms }) =>
  values?.map((one, i) => ({ ...one, origin: origins?.[i] })) ?? (value ? [{ ...value, ttl_ms }] : []);

/** Returns the time until all values have expired, or 0 for never. @param {Content[]} contents */
function longestTtl(contents) {
  const ttls = contents.map((content) => content.ttl_ms ?? 0);
  return ttls.includes(0) ? 0 : Math.max(0, ...ttls);
}

/** @param {Content} content */
const bytesOf = ({ text, base64 = "" }) => rawBytes(text ?? { base64 });

/** @param {Entry} entry */
const lengthOf = (entry) => entry.length ?? entry.elements?.length ?? 0;

/** @param {Entry} entry */
const redisSummary = (entry) =>
  entry.type && `Redis ${entry.type} of ${counted(lengthOf(entry), REDIS_TYPES[entry.type].noun)}`;

/** Returns the cells of a listed key: its value in brief, its size, and when all of it expires. @param {Entry} entry */
function entryCells(entry) {
  if (entry.type) return [html("i", {}, redisSummary(entry)), "–", expiry(entry.ttl_ms)];
  const contents = contentsOf(entry);
  return [
    contents.length === 1 ? valuePreview(contents[0]) : html("em", {}, counted(contents.length, "sibling")),
    sized(contents.reduce((sum, content) => sum + content.size, 0)),
    expiry(longestTtl(contents)),
  ];
}

/** @param {Content} content */
function valuePreview({ text, path, size, truncated }) {
  if (text) return html("code", {}, oneLine(text), truncated && "…");
  if (size === 0) return html("i", {}, "empty");
  return html("i", {}, path ? "large value" : "binary");
}

/**
 * Returns a link that saves a value which is large, or else completely loaded.
 * @param {Content} content @param {View} view
 */
function saveLink(content, { key = "" }) {
  const { path, size } = content;
  const href = path ?? URL.createObjectURL(new Blob([bytesOf(content)], { type: "application/octet-stream" }));
  if (!path) offeredFiles.push(href);
  return html("a", { href, download: printable(fromName(key)).textContent ?? "value" }, `Save its ${sized(size)}`);
}

/** @param {Content} content @param {View} view @param {Child} buttons */
function valueCard(content, view, buttons) {
  const { path, base64, size, truncated, origin, content_type: type } = content;
  const text = base64
    ? Array.from(rawBytes({ base64: base64.slice(0, CHARACTERS_SHOWN) }), hex).join(" ")
    : (content.text ?? "");
  const isCut = truncated || text.length > CHARACTERS_SHOWN;
  const json = isCut || base64 ? undefined : indentedJson(text);
  const layout =
    json && json !== text && link({ ...view, raw: view.raw ? undefined : "1" }, view.raw ? "Indent" : "Show as stored");
  const action = truncated
    ? link({ ...view, whole: "1" }, `Load all ${sized(size)}`)
    : (path || base64 || view.whole) && saveLink(content, view);
  return html(
    "li",
    {},
    text
      ? html("pre", { tabindex: 0 }, (!view.raw && json) || text.slice(0, CHARACTERS_SHOWN), isCut && "…")
      : html("p", {}, valuePreview(content)),
    layout,
    action,
    small(
      sized(size),
      base64 && ", binary, in hexadecimal",
      isCut && ", shown in part",
      type && [" · ", printable(type)],
    ),
    small(content.ttl_ms ? `Expires ${expiry(content.ttl_ms)}` : "Never expires"),
    origin &&
      small(
        `Written ${new Date(origin.written_ms).toLocaleString()}: write ${plain.format(origin.write)} of the writer `,
        writerId(origin.writer),
      ),
    buttons,
  );
}

/** @param {string} id */
const writerId = (id) => html("span", { title: id }, id.slice(0, 6));

/** Returns a page of a Redis collection. @param {Entry} entry @param {View} view */
function redisElements(entry, view) {
  const { type = "list", elements = [] } = entry;
  const from = Number(view.from) || 0;
  const rows = elements.slice(from, from + ELEMENTS_PER_PAGE).map((element, i) => {
    const cells = type === "list" ? [from + i, element] : [element];
    // The first column has the names.
    const [name, ...rest] = cells.flat().map((cell) => (typeof cell === "number" ? String(cell) : cell));
    return [printable(name), ...rest.map(oneLine)].map((cell) => html("code", {}, cell));
  });
  const end = from + rows.length;
  const columns = Object.fromEntries(REDIS_TYPES[type].titles.map((title) => [title, ""]));
  const next = end < lengthOf(entry) && { ...view, whole: "1", from: view.whole && String(end) };
  return [
    rows.length > 0 && html("div", { class: "elements" }, table(columns, rows)),
    rows.length > 0 &&
      rows.length < lengthOf(entry) &&
      note(`${plain.format(from + 1)} to ${plain.format(end)} are shown.`),
    pager(from > 0 && { ...view, from: undefined }, next, view.whole ? "Next page" : "Load all"),
  ];
}

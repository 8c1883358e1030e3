"use strict";
// Names of buckets, keys and collections, and links to them.

/** @typedef {string} Name Any bytes, percent-encoded. It is safe in a query, and in the page's own address. */

/**
 * A view of the data. It is all in the page's address, after "#data?".
 * @typedef {object} View
 * @property {Name} [bucket] without it, the list of buckets
 * @property {string} [kind] "plain", "atomic" or "collections"; without it, the first kind that has data
 * @property {Name} [collection]
 * @property {Name} [key] without it, a listing
 * @property {Name} [prefix]
 * @property {Name} [after] where the listing's page begins
 * @property {string} [reverse]
 * @property {string} [whole] the user has asked for the whole value
 * @property {string} [raw] the user has asked for JSON as it is stored
 * @property {string} [from] the first row to show of the buckets, or of a Redis collection
 */

/** @param {Bytes} bytes @returns {Uint8Array<ArrayBuffer>} */
const rawBytes = (bytes) =>
  typeof bytes === "string"
    ? new TextEncoder().encode(bytes)
    : Uint8Array.from(atob(bytes.base64), (letter) => letter.charCodeAt(0));

/** @param {number} byte */
const hex = (byte) => byte.toString(16).padStart(2, "0");

/** @param {Bytes} bytes @returns {Name} */
const toName = (bytes) =>
  String.fromCharCode(...rawBytes(bytes)).replace(/[^\w.~:/-]/g, (letter) => `%${hex(letter.charCodeAt(0))}`);

/** @param {Name} name @returns {Bytes} */
function fromName(name) {
  try {
    return decodeURIComponent(name);
  } catch {
    return { base64: btoa(name.replace(/%([\da-f]{2})/gi, (_, digits) => String.fromCharCode(parseInt(digits, 16)))) };
  }
}

/** Returns a query of the parameters that are set. @param {Record<string, Name | number | undefined>} parameters */
const queryOf = (parameters) =>
  Object.entries(parameters)
    .flatMap(([name, value]) => (value === undefined ? [] : `${name}=${value}`))
    .join("&");

/** @param {View} view */
const addressOf = (view) => ["#data", queryOf(view)].filter(Boolean).join("?");

/** Returns the view in an address, which someone may have typed. @param {string} address @returns {View} */
function viewAt(address) {
  const parameters = [...address.matchAll(/[?&](\w+)=([^&]*)/g)];
  return Object.fromEntries(parameters.map(([, name, value]) => [name, toName(fromName(value))]));
}

/** @param {View} view @param {Child[]} children */
const link = (view, ...children) => html("a", { href: addressOf(view) }, children);

const CONTROLS = /([\p{Cc}\p{Bidi_Control}\u200b\ufeff]+)/u;
/** Characters without a glyph, and every blank but a single ordinary space inside a name. */
const INVISIBLE = /(^ +| +$| {2,}|(?:(?![ \p{Cs}])[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800\ufffc])+)/u;

/** Returns the pattern of the characters by which a name can differ from one that looks the same. @param {Bytes} name */
function hiddenIn(name) {
  if (typeof name !== "string") return /(^ +| +$| {2,}|[^ -~]+)/;
  // A letter with a separate accent looks like the composed letter.
  return name === name.normalize() ? INVISIBLE : new RegExp(INVISIBLE.source.replace("{Z}", "{Z}\\p{M}"), "u");
}

/** Returns a name with the bytes of its hidden characters escaped as in kvcli. @param {Bytes} bytes */
function visible(bytes, hidden = hiddenIn(bytes)) {
  const isText = typeof bytes === "string";
  /** @type {Record<number, string>} */
  const short = { 9: "\\t", 10: "\\n", 13: "\\r" };
  const parts = (isText ? bytes : atob(bytes.base64)).split(hidden);
  const shown = parts.map((part, i) => {
    if (i % 2 === 0) return part;
    const escaped = [...rawBytes(isText ? part : { base64: btoa(part) })].map(
      (byte) => short[byte] ?? `\\x${hex(byte)}`,
    );
    return ESCAPE_MARK + escaped.join("") + ESCAPE_MARK;
  });
  return shown.join("");
}

/** Does the same for a node's message, which has most names in quotes. @param {string} text */
const visibleMessage = (text) => visible(text.replace(/(?<=^|[ (])'([^']*)'/g, (_, name) => `'${visible(name)}'`));

/** Returns a visible name as an element. @param {Bytes} bytes @param {RegExp} [hidden] */
const printable = (bytes, hidden) => html("bdi", {}, visible(bytes, hidden));

/** Returns a value or an input on one line. Its blanks and emoji stay as they are. @param {Bytes} bytes */
const oneLine = (bytes) => printable(bytes, typeof bytes === "string" ? CONTROLS : undefined);

/** @param {Bytes} name */
const bucketName = (name) => (name === "" ? html("i", {}, "default") : printable(name));

/** Returns the links to other pages of a list. @param {View | false} first @param {View | false} next */
const pager = (first, next, nextLabel = "Next page") =>
  html(
    "nav",
    { class: "pager", "aria-label": "Pages" },
    next && link(next, nextLabel),
    first && link(first, "First page"),
  );

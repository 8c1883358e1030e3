"use strict";
// The requests that change a key. Each carries the context or version of a read, so it replaces only what that read saw.
// For the same reason a new TTL rewrites the value: a touch has no context, and could expire a concurrent write.

/**
 * A change that the user is preparing.
 * @typedef {object} Draft
 * @property {keyof typeof ACTIONS} action
 * @property {View} view
 * @property {Entry} seen the state that the change replaces
 * @property {Content} [content] the value whose type, line ends and deadline it keeps; a delete has none
 * @property {number} index of that value in `seen`, or -1 if it is not there
 * @property {Write} [inDoubt] a request with an unknown outcome
 */
/** @typedef {{path: string, options: RequestInit & {body?: Uint8Array}, firstSent: number}} Write */

const CONTENT_TYPE_BYTES_MAX = 4096; // proxies refuse long headers

/** Returns a value's content type as a header, which has one character for each byte. @param {Content} content */
const typeHeader = ({ content_type = "" }) => String.fromCharCode(...rawBytes(content_type));

/** Returns whether a put would keep a value's content type. @param {Content} content */
function keepsType(content) {
  const type = typeHeader(content);
  return type.length <= CONTENT_TYPE_BYTES_MAX && !/^[ \t]|[ \t]$|^application\/x-www-form-urlencoded/.test(type);
}

/** Returns whether the page can write a value again exactly. @param {Content} content */
const isRewritable = (content) => keepsType(content) && !content.truncated && !content.path;

/** Returns the line end of a text, or undefined if it has several kinds. @param {string} text */
function lineEndOf(text) {
  const ends = new Set(text.match(/\r\n|\r|\n/g));
  return ends.size > 1 ? undefined : ([...ends][0] ?? "\n");
}

/** Returns whether a value survives a text area, which turns every line end into LF. @param {Content} content */
const isEditable = ({ text }) => text !== undefined && text.length <= CHARACTERS_SHOWN && Boolean(lineEndOf(text));

/** Returns a string that is equal for two reads of one value. @param {Content} content */
const identityOf = ({ size, text, base64, content_type, origin }) =>
  JSON.stringify([size, text, base64, content_type, origin]);

/** Returns whether nobody has written a draft's key since its read. @param {Draft} draft @param {Entry} present */
async function isUnchanged({ view, seen }, present) {
  /** @param {Entry} entry */
  const values = (entry) => contentsOf(entry).map(identityOf).join();
  if (seen.version !== present.version || values(seen) !== values(present)) return false;
  if (!view.collection || !seen.found || seen.version || seen.context === present.context) return true;
  // Any write to the partition changes a context, so only a watch can tell whether this item was written.
  if (!seen.position) return false;
  const { items, more } = await watchItem(view, { position: toName(seen.position), timeout: "1s" }).catch((error) => {
    if (error.errorName !== "POSITION_EXPIRED") throw error;
    return { items: [], more: true };
  });
  return items.length === 0 && !more;
}

/** Returns whether a key looks as it would after a write. @param {Entry} entry @param {Write} write */
function showsResult(entry, { options: { body } }) {
  if (!body) return !entry.found;
  const [only, other] = contentsOf(entry);
  return !other && only?.size === body.length && bytesOf(only).every((byte, i) => byte === body[i]);
}

/**
 * Makes a draft replace a later state of its key. If its own value is gone, it continues the longest-lived one.
 * @param {Draft} draft @param {View} view @param {Entry} seen
 */
function rebase(draft, view, seen) {
  const contents = contentsOf(seen);
  const own = contents.findIndex((one) => draft.content && identityOf(one) === identityOf(draft.content));
  const index = own >= 0 ? own : contents.findIndex((one) => (one.ttl_ms ?? 0) === longestTtl(contents));
  Object.assign(draft, { view, seen, index, content: contents[index] ?? draft.content });
}

/** Returns the parameters that keep a value's deadline. @param {Entry} entry @param {number} index */
function keptTtl(entry, index) {
  if (entry.version) return { keep_ttl: 1 };
  const ms = contentsOf(entry)[index]?.ttl_ms;
  return { ttl: ms ? `${ms}ms` : "never" };
}

/**
 * Returns the request for a draft. It can be sent repeatedly, and counts once.
 * @param {Draft} draft @param {Entry} present @param {string} text @param {string} ttl empty to keep the deadline
 * @returns {Write}
 */
function writeOf({ action, view, seen, content, index }, present, text, ttl) {
  const { bucket, collection, key } = view;
  const isAtomic = seen.version !== undefined;
  const headers = new Headers({
    // crypto.randomUUID() needs TLS or localhost.
    "Idempotency-Key": Array.from(crypto.getRandomValues(new Uint8Array(16)), hex).join(""),
    ...(isAtomic ? { "If-Match": `"${seen.version}"` } : { "Starling-Context": String(seen.context) }),
  });
  const path = `${(isAtomic ? KINDS.atomic : kindOf(view)).path}/-?${queryOf({ bucket, collection, key })}`;
  const firstSent = Date.now();
  if (!content) return { path, options: { method: "DELETE", headers }, firstSent };

  if (content.content_type) headers.set("Content-Type", typeHeader(content));
  const body = ACTIONS[action].hasText
    ? rawBytes(text.replaceAll("\n", lineEndOf(content.text ?? "") ?? "\n"))
    : bytesOf(content);
  // Without replace=false, a bucket whose conflicts are "latest" would drop a concurrent write.
  const terms = {
    replace: isAtomic ? undefined : "false",
    ...(ttl ? { ttl: toName(ttl) } : keptTtl(present, index)),
  };
  return { path: `${path}&${queryOf(terms)}`, options: { method: "PUT", headers, body }, firstSent };
}

/** Returns whether a write that failed with this error may have been applied. @param {unknown} error */
const leavesDoubt = (error) =>
  !(error instanceof Refusal) || (error.errorName ? error.errorName === "IN_DOUBT" : (error.status ?? 0) >= 500);

"use strict";
// The requests that change a key. Each carries the context or version of a read, so it replaces only what that read saw.
// For the same reason a new TTL rewrites the value: a touch has no context, and could expire a concurrent write.

/**
 * A change that the user is preparing.
 * @typedef {object} Draft
 * @property {keyof typeof ACTIONS} action
 * @property {View} view
 * @property {Entry} seen the state that the change replaces
 * @property {Content} [content] the value that it starts from; a delete has none
 * @property {Write} [inDoubt] a request with an unknown outcome
 */
/** @typedef {{path: string, options: RequestInit}} Write */

const CONTENT_TYPE_BYTES_MAX = 4096; // proxies refuse long headers

/** Returns a value's content type as a header, which has one character for each byte. @param {Content} content */
const typeHeader = ({ content_type = "" }) => String.fromCharCode(...rawBytes(content_type));

/** Returns whether the page has all bytes of a value, and a put would keep its type. @param {Content} content */
function isRewritable(content) {
  const type = typeHeader(content);
  const keepsType =
    type.length <= CONTENT_TYPE_BYTES_MAX && !/^[ \t]|[ \t]$|^application\/x-www-form-urlencoded/.test(type);
  return keepsType && !content.truncated && !content.path;
}

/** Returns the line end of a text, or undefined if it has several kinds. @param {string} text */
function lineEndOf(text) {
  const ends = new Set(text.match(/\r\n|\r|\n/g));
  return ends.size > 1 ? undefined : ([...ends][0] ?? "\n");
}

/** Returns whether a value survives a text area, which turns every line end into LF. @param {Content} content */
const isEditable = ({ text }) => text !== undefined && text.length <= CHARACTERS_SHOWN && Boolean(lineEndOf(text));

/** Returns a string that is equal for equal values, or for equal previews of them. @param {Content} content */
const identityOf = ({ size, text, base64, content_type }) => JSON.stringify([size, text, base64, content_type]);

/** Compares two reads of a key. Their contexts differ whenever another key of the partition was written. */
function isUnchanged(/** @type {Entry} */ seen, /** @type {Entry} */ present) {
  /** @param {Entry} entry */
  const values = (entry) => contentsOf(entry).map(identityOf).sort().join();
  return seen.version === present.version && values(seen) === values(present);
}

/**
 * Returns the parameters that keep a value's deadline. If that value is gone, they keep the key's.
 * @param {Content} content @param {Entry} present
 */
function keptTtl(content, present) {
  if (!present.found) return {};
  if (present.version) return { keep_ttl: 1 };
  const same = contentsOf(present).filter((other) => identityOf(other) === identityOf(content));
  const ms = longestTtl(same.length > 0 ? same : contentsOf(present));
  return { ttl: ms ? `${ms}ms` : "never" };
}

/**
 * Returns the request for a draft. It can be sent repeatedly, and counts once.
 * @param {Draft} draft @param {Entry} present @param {string} text @param {string} ttl empty to keep the deadline
 * @returns {Write}
 */
function writeOf({ action, view, seen, content }, present, text, ttl) {
  const { bucket, collection, key } = view;
  const isAtomic = seen.version !== undefined;
  const headers = new Headers({
    // crypto.randomUUID() needs TLS or localhost.
    "Idempotency-Key": Array.from(crypto.getRandomValues(new Uint8Array(16)), hex).join(""),
    ...(isAtomic ? { "If-Match": `"${seen.version}"` } : { "Starling-Context": String(seen.context) }),
  });
  const path = `${(isAtomic ? KINDS.atomic : kindOf(view)).path}/-?${queryOf({ bucket, collection, key })}`;
  if (!content) return { path, options: { method: "DELETE", headers } };

  if (content.content_type) headers.set("Content-Type", typeHeader(content));
  const body = ACTIONS[action].hasText
    ? rawBytes(text.replaceAll("\n", lineEndOf(content.text ?? "") ?? "\n"))
    : bytesOf(content);
  // Without replace=false, a bucket whose conflicts are "latest" would drop a concurrent write.
  const terms = {
    replace: isAtomic ? undefined : "false",
    ...(ttl ? { ttl: toName(ttl) } : keptTtl(content, present)),
  };
  return { path: `${path}&${queryOf(terms)}`, options: { method: "PUT", headers, body } };
}

/** Returns whether a write that failed with this error may have been applied. @param {unknown} error */
const leavesDoubt = (error) =>
  !(error instanceof Refusal) || (error.errorName ? error.errorName === "IN_DOUBT" : (error.status ?? 0) >= 500);

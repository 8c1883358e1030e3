"use strict";
// Formats quantities in the units of kvcli (src/base/words.hpp).

const plain = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const brief = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });

/** @param {number} number @param {string} noun */
const counted = (number, noun) => `${plain.format(number)} ${noun}${number === 1 ? "" : "s"}`;

/** Returns "a, b and c", abbreviated beyond eight names. @param {string[]} names */
function listed(names) {
  const shown = names.length > 8 ? [...names.slice(0, 7), `${names.length - 7} more`] : names;
  return new Intl.ListFormat("en-GB").format(shown);
}

/**
 * Returns the names with the verb that fits their number: "a is", or "a and b are".
 * @param {{name: string}[]} nodes @param {string} singular @param {string} plural
 */
const withVerb = (nodes, singular, plural) =>
  `${listed(nodes.map((node) => node.name))} ${nodes.length === 1 ? singular : plural}`;

/** Makes a sentence of a node's message. @param {string} text */
const sentence = (text) =>
  visibleMessage(text).replace(/^./u, (first) => first.toUpperCase()) + (/[^.!?]$/.test(text) ? "." : "");

/** Returns "812 B", "3.4 kB" or "20 GB". @param {number} bytes */
function sized(bytes) {
  if (bytes < 1000) return `${bytes} B`;
  const power = Math.floor(Math.log10(bytes) / 3);
  const amount = bytes / 1000 ** power;
  return `${amount.toFixed(amount < 10 ? 1 : 0)} ${"kMGTP"[power - 1]}B`;
}

/** Returns "40 s", "12 min", "3 h" or "5 d", rounded down. @param {number} ms */
function lasting(ms) {
  const seconds = Math.floor(ms / 1000);
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 120 * 60) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 48 * 3600) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} d`;
}

/** @param {number} us */
const latency = (us) => (us < 1e6 ? `${brief.format(us / 1000)} ms` : `${brief.format(us / 1e6)} s`);

/** Returns when a value with this time left expires. @param {number | undefined} ms */
function expiry(ms) {
  if (!ms) return "never";
  return ms < 1000 ? `in ${ms} ms` : `in ${lasting(ms)}`;
}

/** Returns a bucket's TTL exactly, as `kvcli bucket set` takes it. @param {number | undefined} ms */
function ttlSetting(ms) {
  if (!ms) return "never";
  for (const [unit, length] of Object.entries({ d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000 }))
    if (ms % length === 0) return `${ms / length}${unit}`;
  return `${ms}ms`;
}

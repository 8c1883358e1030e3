// Sort keys. sort-keys.json has Python's keys, each as its hex digits, its kinds and the texts of its parts.
import { deepEqual, equal, throws } from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { sortKey } from "starling-kv";

const { decode, encode } = sortKey;
const KINDS = {
  int: [BigInt, BigInt],
  float: [Number, (text) => Number(text.replace("inf", "Infinity"))],
  str: [String, String],
  bytes: [Uint8Array, Uint8Array.fromHex],
  datetime: [Temporal.Instant, Temporal.Instant.from],
};
const hexOf = (key) => Buffer.from(key, key.isWellFormed() ? "utf8" : "latin1").toString("hex");
const comparable = (value) => value.epochNanoseconds ?? value;

test("the keys are those of Python", () => {
  for (const [hex, kinds, texts] of JSON.parse(readFileSync("sort-keys.json"))) {
    const each = (make) => (Array.isArray(kinds) ? kinds.map((kind, n) => make(kind, texts[n])) : make(kinds, texts));
    const value = each((kind, text) => KINDS[kind][1](text));
    equal(hexOf(encode(value)), hex);
    const decoded = decode(
      encode(value),
      each((kind) => KINDS[kind][0]),
    );
    deepEqual([decoded].flat().map(comparable), [value].flat().map(comparable));
  }
});

test("a time is rounded down, and zero has no sign", () => {
  equal(encode(new Date(-1)), "1969-12-31T23:59:59.999000Z");
  equal(encode(Temporal.Instant.fromEpochNanoseconds(-1n)), "1969-12-31T23:59:59.999999Z");
  deepEqual(decode("1969-12-31T23:59:59.999999Z", Date), new Date(-1));
  equal(encode(-0), encode(0));
});

test("other values and keys are refused", () => {
  for (const value of [NaN, 2n ** 63n, -(2n ** 63n) - 1n, new Date(NaN), new Date("+010000-01-01"), new Date("0000")])
    throws(() => encode(value), RangeError);
  for (const value of [true, null, undefined, {}, [[1]], Array(1), "🐦".slice(0, 1)])
    throws(() => encode(value), TypeError);
  const wrong = [
    [BigInt, "42", "", "9".repeat(19)],
    [Number, "f".repeat(16), "f".repeat(17), "BFF0000000000000"],
    [Date, "2026-03-01", "2026-02-30T12:00:00.000000Z", "2026-03-01T12:00:00.000Z", "2026-03-01T12:00:00.000-01Z"],
    [[String], "a", "a b ", "! "],
    [[String, String], "a "],
  ];
  for (const [kind, ...keys] of wrong) for (const key of keys) throws(() => decode(key, kind), /not a sort key/);
  for (const kind of [Boolean, "int", undefined]) throws(() => decode("a", kind), TypeError);
});

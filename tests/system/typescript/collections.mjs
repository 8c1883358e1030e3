// Watches, mirrors and pages of collections, also with items that the bucket cannot decode or merge.
import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { test } from "node:test";
import { bytes, Client, json, sortKey } from "starling-kv";
import { addresses, all, range, until } from "./support.mjs";

const db = new Client(addresses, { timeout: 60_000 });
const texts = (raw) => raw.map((value) => Buffer.from(value).toString()).sort();

/** Returns a collection of JSON in which "b" is not JSON, and "c" has siblings. */
async function damaged(name, options) {
  const plain = db.collection(name);
  await plain.putMany(Object.entries({ a: "1", b: "{", d: "4" }));
  for (const value of ["2", "3"]) await plain.put("c", value, { context: "" });
  return db.bucket("", { codec: json(), ...options }).collection(name);
}

function checkDamaged([a, b, c, d]) {
  deepEqual([a.value, a.error, d.value, d.error], [1, undefined, 4, undefined]);
  deepEqual([b.key, texts(b.raw), c.key, texts(c.raw)], ["b", ["{"], "c", ["2", "3"]]);
  throws(() => b.value, { name: "TypeError", message: /cannot decode "b"/ });
  throws(() => c.value, { name: "Refused", code: "TOO_MANY_SIBLINGS" });
  for (const copy of [() => ({ ...b }), () => JSON.stringify(b)]) throws(copy, (error) => error === b.error);
}

async function take(watch, count) {
  const changes = [];
  for await (const change of watch) if (changes.push(change) === count) break;
  return changes;
}

test("a watch passes unreadable items, and their context repairs them", async () => {
  const items = await damaged("watch");
  const changes = await take(items.watch(), 4);
  checkDamaged(changes);
  const [a, , c, { position }] = changes;
  deepEqual(Object.keys(a).sort(), ["context", "deleted", "key", "position", "value"]);
  await items.put("c", 5, { context: c.context });
  for await (const change of items.watch({ position })) if (change.key === "c" && !change.error) break;
  equal(await items.get("c"), 5);
});

test("a merge that throws does not end a watch", async () => {
  const merge = () => JSON.parse("no merge");
  const [, , c, d] = await take((await damaged("merge", { merge })).watch(), 4);
  deepEqual([c.error.name, texts(c.raw), d.value], ["SyntaxError", ["2", "3"], 4]);
  const [, , merged] = await take((await damaged("merged", { merge: (all) => Math.max(...all) })).watch(), 4);
  equal(merged.value, 3);
});

test("the watch of an atomic key passes an unreadable value", async () => {
  await db.atomic.put("unreadable", "{");
  const watch = db.bucket("", { codec: json() }).atomic.watch("unreadable");
  const state = (await watch.next()).value;
  throws(() => state.value, TypeError);
  deepEqual(texts(state.raw), ["{"]);
  await db.atomic.put("unreadable", "1", { ifVersion: state.version });
  equal((await watch.next()).value.value, 1);
});

test("queries and pages pass unreadable items", async () => {
  const items = await damaged("query");
  checkDamaged(await all(items.query()));
  checkDamaged((await items.page()).items);
  await db.put("not json", "{");
  await rejects(db.bucket("", { codec: json() }).getMany(["not json"]), TypeError);
});

test("a mirror holds unreadable items until they are repaired", async () => {
  const items = await damaged("mirror");
  using mirror = await items.mirror();
  checkDamaged(Array.from(mirror.keys(), (key) => mirror.entry(key)));
  deepEqual([mirror.get("d"), mirror.has("b")], [4, true]);
  throws(() => mirror.get("b"), TypeError);
  throws(() => [...mirror], TypeError);
  await items.delete("b");
  await items.put("c", 3);
  await until(() => !mirror.has("b") && !mirror.entry("c").error);
  deepEqual([...mirror.values()], [1, 3, 4]);
});

test("a mirror has its range in the order of the bytes, until it is closed", async () => {
  for (const bucket of [db, db.bucket("atomic")]) {
    const [items, stop] = [bucket.collection("ordered"), new AbortController()];
    const empty = await items.mirror({ signal: stop.signal });
    equal(empty.size, 0);
    const keys = [...range(1100).map((n) => `b${1000 + n}`), "\uffff", "🐦", "\udcff"];
    await items.putMany(["a", ...keys].reverse().map((key) => [key, "v"]));
    const mirror = await items.mirror({ start: "b" });
    deepEqual([...new Map(mirror).keys()], keys);
    await until(() => empty.size === keys.length + 1);
    mirror.close();
    stop.abort();
    for (const closed of [mirror, empty]) throws(() => closed.get("a"), { name: "Refused", code: "ABORTED" });
    await rejects(items.mirror({ signal: stop.signal }), { code: "ABORTED" });
  }
});

test("another client continues at a page's cursor", async () => {
  const keys = range(25).map((n) => sortKey.encode(BigInt(n - 10)));
  await db.collection("pages").putMany(keys.map((key) => [key, "v"]));
  for (const reverse of [false, true]) {
    const [found, options] = [[], { start: keys[1], end: keys[24], reverse }];
    let cursor;
    do {
      const page = await new Client(addresses).collection("pages").page({ ...options, limit: 10, cursor });
      ok(page.items.length <= 10);
      found.push(...page.items.map(({ key }) => key));
      cursor = page.cursor;
    } while (cursor !== undefined);
    deepEqual(reverse ? found.toReversed() : found, keys.slice(1, 24));
    ({ cursor } = await db.collection("pages").page({ ...options, limit: 10 }));
    const rest = await all(db.collection("pages").query({ ...options, cursor }));
    deepEqual(
      rest.map(({ key }) => key),
      found.slice(10),
    );
  }
  await rejects(db.collection("pages").page({ cursor: "?" }), { name: "Refused", code: "INVALID" });
});

test("sort keys that are not UTF-8 are keys and bounds", async () => {
  const items = db.bucket("", { codec: bytes }).collection("binary");
  const tuples = [0, 0x20, 0x7f, 0x80, 0xff].map((byte) => ["é", Uint8Array.of(byte), 1n]);
  const keys = tuples.map((tuple) => sortKey.encode(tuple));
  for (const key of keys) await items.put(key, Uint8Array.of(1));
  const found = async (range) => (await all(items.query(range))).map(({ key }) => key);
  deepEqual(await found({ prefix: sortKey.encode(["é"]) }), keys);
  deepEqual(await found({ prefix: sortKey.encode(tuples[3].slice(0, 2)) }), [keys[3]]);
  deepEqual(await found({ start: keys[2], end: keys[4] }), keys.slice(2, 4));
  using mirror = await items.mirror({ start: keys[3] });
  deepEqual(
    Array.from(mirror.keys(), (key) => sortKey.decode(key, [String, Uint8Array, BigInt])),
    tuples.slice(3),
  );
});

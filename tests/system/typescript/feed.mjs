// The change feed of a cluster that has the consumer "search", and Redis collections in the bucket "redis0".
import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { bytes, Client, json } from "starling-kv";
import { addresses, all, nodes, range } from "./support.mjs";

const db = new Client(addresses, { timeout: 60_000 });

/** Reads until it has caught up, and returns the last change of each key in the order of their ids. */
async function read(source, options) {
  const batches = await all(source.feed({ ...options, once: true }));
  deepEqual(
    batches.map(({ more }) => more),
    batches.map((batch) => batch !== batches.at(-1)),
  );
  const latest = new Map(batches.flatMap(({ changes }) => changes.map((change) => [change.id, change])));
  return { changes: [...latest.keys()].sort().map((id) => latest.get(id)), position: batches.at(-1).position, batches };
}

test("keys, items and atomic keys of one name differ, and any bytes are a name", async () => {
  const [bucket, name] = [db.bucket("kinds\udcff"), "\0\udcfe"];
  await bucket.put(name, "plain", { ttl: 600_000 });
  const { version } = await bucket.atomic.put(name, "atomic");
  await bucket.collection("c\udc80").put(name, "item");
  const { changes, position } = await read(bucket, { consumer: "search" });
  deepEqual(
    changes.map((one) => [one.bucket, one.collection, one.key, one.atomic, one.value, one.version]),
    [
      ["kinds\udcff", "", name, false, "plain", undefined],
      ["kinds\udcff", "", name, true, "atomic", version],
      ["kinds\udcff", "c\udc80", name, false, "item", undefined],
    ],
  );
  deepEqual(
    changes.map(({ ttl }) => ttl > 0),
    [true, false, false],
  );
  await bucket.delete(name, { context: changes[0].context });
  const later = (await read(bucket, { consumer: "search", position })).changes.find(({ id }) => id === changes[0].id);
  deepEqual([later.deleted, later.expired, later.value, later.error], [true, false, undefined, undefined]);
});

test("a client reads all buckets or one, also the default bucket", async () => {
  await db.put("scope", "1");
  await db.bucket("atomic").collection("c").put("scope", "2");
  const found = async (source, options) =>
    (await read(source, options)).changes.filter(({ key }) => key === "scope").map((one) => [one.bucket, one.value]);
  deepEqual(await found(db, { codec: json() }), [
    ["", 1],
    ["atomic", 2],
  ]);
  deepEqual(await found(db, { bucket: "atomic" }), [["atomic", "2"]]);
  deepEqual(await found(db, { bucket: "" }), [["", "1"]]);
  deepEqual(await found(db.bucket("", { codec: json() })), [["", 1]]);
});

test("unreadable values, siblings and large values do not end the feed", async () => {
  const [bucket, large] = [db.bucket("hard"), randomBytes(9_000_000)];
  await db.bucket("hard", { codec: bytes }).put("binary", Uint8Array.of(255));
  await bucket.upload("large", large, { contentType: "video/mp4" });
  for (const value of ["a", "b"]) await bucket.put("siblings", value, { context: "" });
  const [binary, film, siblings] = (await read(bucket)).changes;
  throws(() => binary.value, TypeError);
  throws(() => film.value, /large value/);
  throws(() => siblings.value, { code: "TOO_MANY_SIBLINGS" });
  deepEqual([[...binary.raw[0]], siblings.raw.map(String).sort()], [[255], ["a", "b"]]);
  const [{ size, contentType, body }] = film.raw;
  deepEqual([size, contentType, Buffer.concat(await all(body)).equals(large)], [large.length, "video/mp4", true]);
  equal((await read(db, { bucket: "hard", merge: (values) => values.sort().join() })).changes[2].value, "a,b");
  const keys = (await read(bucket, { keysOnly: true })).changes;
  deepEqual(
    keys.map(({ value, deleted }) => [value, deleted]),
    Array(3).fill([undefined, false]),
  );
});

test("Redis collections come with their elements", async () => {
  const { changes } = await read(db.bucket("redis0"));
  deepEqual(
    changes.map(({ redis }) => redis),
    [
      { type: "hash", elements: [["field", "\udcff"]] },
      { type: "list", elements: ["b", "a"] },
      { type: "set", elements: ["inf"] },
      {
        type: "zset",
        elements: [
          ["low", -Infinity],
          ["middle", 1.5],
          ["top", Infinity],
        ],
      },
    ],
  );
  throws(() => changes[0].value, /Redis hash/);
  const [hash] = (await read(db.bucket("redis0"), { keysOnly: true })).changes;
  deepEqual([hash.redis.type, hash.deleted, hash.value], ["hash", false, undefined]);
  const watch = db.bucket("redis0").atomic.watch("hash");
  equal((await watch.next()).value.error.code, "INVALID");
});

test("fromNow skips the present keys, and limit bounds a batch", async () => {
  const bucket = db.bucket("limit");
  await bucket.put("old", "v", { w: "all" });
  const { changes, position } = await read(bucket, { fromNow: true });
  deepEqual(changes, []);
  await bucket.putMany(range(30).map((n) => [`new${n}`, "v"]));
  const later = await read(bucket, { fromNow: true, position, limit: 7 });
  equal(later.changes.length, 30);
  ok(later.batches.every(({ changes }) => changes.length <= 7));
});

test("workers share the keys of a consumer", async () => {
  const [bucket, keys] = [db.bucket("shared"), range(100).map(String)];
  await bucket.putMany(keys.map((key) => [key, "v"]));
  const parts = await Promise.all(range(3).map((worker) => read(bucket, { consumer: "search", worker, workers: 3 })));
  ok(parts.every(({ changes }) => changes.length > 0));
  deepEqual(parts.flatMap(({ changes }) => changes.map(({ key }) => key)).sort(), keys.sort());
});

test("an expired key is marked as such", async () => {
  const bucket = db.bucket("expiry");
  const { position } = await read(bucket, { fromNow: true });
  await bucket.atomic.put("k", "v", { ttl: 500 });
  let gone;
  for await (const { changes } of bucket.feed({ position, signal: AbortSignal.timeout(60_000) })) {
    gone = changes.find(({ deleted }) => deleted);
    if (gone) break;
  }
  deepEqual([gone?.key, gone?.expired], ["k", true]);
});

test("mistakes are refused", async () => {
  throws(() => db.feed({ from_now: true }), /no option "from_now"/);
  await rejects(db.bucket("b").feed({ bucket: "other" }).next(), /no option "bucket"/);
  await rejects(db.feed({ worker: 0 }).next(), /go together/);
  for (const options of [{ position: "?" }, { limit: 1001 }, { consumer: "unknown" }])
    await rejects(db.feed(options).next(), { name: "Refused" });
});

test("a reader misses nothing when its node dies, and each of its positions is whole", async () => {
  const [{ zone, pid }, stop] = [nodes[0], new AbortController()];
  const [bucket, copy, positions] = [db.bucket("live"), new Set(), []];
  const signal = AbortSignal.any([stop.signal, AbortSignal.timeout(60_000)]);
  let written = 0;
  for await (const { changes, position } of new Client(addresses, { zone }).feed({ bucket: "live", signal })) {
    for (const { key } of changes) copy.add(key);
    if (copy.size < written) continue;
    positions.push(position);
    if (written === 5) process.kill(pid, "SIGKILL");
    if (written === 10) setTimeout(() => stop.abort(), 50);
    else await bucket.put(String(written++), "v");
  }
  equal(copy.size, 10);
  for (const [count, position] of positions.slice(0, 10).entries()) {
    const keys = new Set((await read(bucket, { position })).changes.map(({ key }) => Number(key)));
    ok(keys.isSupersetOf(new Set(range(10).slice(count))));
  }
});

// Every call, on a healthy cluster.
import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { getEventListeners, once } from "node:events";
import { createReadStream } from "node:fs";
import { Readable } from "node:stream";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { runInNewContext } from "node:vm";
import { bytes, Client, json, LockLost } from "starling-kv";
import { addresses, all, nodes, range } from "./support.mjs";

const clients = addresses.map((address) => new Client(address, { timeout: 60_000 }));
const [db, other] = clients;

test("any text is a key, a name or a value", async () => {
  const names = [".", "..", "-", "a/../b", "/", "a+b c", "100%?#&=", "\ufeffgrüße 🐦", "\n", "__proto__"];
  const keys = [...names, "\0\udcff"];
  const bucket = db.bucket("a+b ü");
  for (const key of keys) await bucket.put(key, key === "." ? "" : "\ufeff\0ü");
  deepEqual((await all(bucket.keys())).sort(), keys.sort());
  deepEqual([...(await bucket.getMany(keys)).keys()], keys);
  deepEqual([await bucket.get("."), await bucket.get("..")], ["", "\ufeff\0ü"]);
  for (const name of names) {
    await bucket.collection(name).put(name, name);
    equal((await all(bucket.collection(name).query({ prefix: name })))[0].value, name);
    await bucket.atomic.put(name, name);
  }
  deepEqual((await all(bucket.atomic.keys())).sort(), names.sort());
});

test("mistakes are refused", async () => {
  throws(() => new Client(addresses, { timeOut: 1 }), /no option "timeOut"/);
  throws(() => new Client({ nodes: addresses }), /must name nodes/);
  throws(() => db.bucket("b", { codec: json }), /json\(\)/);
  for (const options of [{ ifVersion: 0 }, { ttl: 0 }, { ttl: "5m" }, { context: null }, 60, AbortSignal.abort()])
    await rejects(db.put("mistake", "v", options), TypeError);
  await rejects(db.put("mistake", {}), /codec/);
  await rejects(db.get(undefined), TypeError);
  await rejects(db.get(""), { name: "Refused", code: "INVALID" });
  await rejects(db.put("mistake", "v", { w: 17 }), { name: "Refused", code: "INVALID" });
  await rejects(db.collection("c").put("k", "x".repeat(9 << 20)), { name: "Refused", code: "INVALID" });
  await rejects(db.collection("c").deleteRange({ prefix: undefined }), TypeError);
  await rejects(db.atomic.add("mistake", 1.5), TypeError);
  await rejects(db.put("mistake", "v", { idempotencyKey: 17 }), /idempotencyKey must/);
  await rejects(db.upload("mistake", 17), /source must/);
  throws(() => db.collection("c", { ttl: 1 }), /bucket/);
  throws(() => new Client(`${addresses[0]}/v2`), /HOST:PORT/);
  throws(() => new Client(addresses, { login: "absent.login" }), /no such file/);
  equal(await db.get("mistake"), undefined);
});
test("a node's other port is named as such", async () => {
  await rejects(new Client(nodes[0].peer, { login: false }).put("k", "v"), { name: "Refused", message: /listen.http/ });
});

test("concurrent updates lose nothing", async () => {
  const options = { codec: json(), merge: (lists) => [...new Set(lists.flat())] };
  const places = [
    (client) => client.bucket("b", options),
    (client) => client.bucket("latest", options),
    (client) => client.bucket("atomic", options).collection("c"),
  ];
  for (const place of places) {
    await Promise.all(range(60).map((n) => place(clients[n % 3]).update("list", (list = []) => [...list, n])));
    deepEqual(new Set(await place(db).get("list")), new Set(range(60)));
    await place(db).put("list", [], { ttl: 600_000 });
    await place(db).update("list", async () => [1]);
    ok((await place(db).read("list")).ttl <= 600_000);
    await place(db).delete("list");
    equal(await place(db).touch("list", Infinity), false);
  }
});

test("atomic updates are exact, and keep the TTL", async () => {
  const increment = (value = "0") => String(Number(value) + 1);
  await db.atomic.update("updated", increment, { ttl: 600_000 });
  await Promise.all(range(30).map((n) => clients[n % 3].atomic.update("updated", increment)));
  const { value, ttl } = await db.atomic.get("updated");
  deepEqual([value, ttl <= 600_000], ["31", true]);
});

test("siblings need a merge", async () => {
  for (const value of ["a", "b"]) await db.put("siblings", value, { context: "" });
  await rejects(db.update("siblings", String), { code: "TOO_MANY_SIBLINGS" });
  equal((await db.put("siblings", "c")).siblings, 1);
});

test("batches and listings span pages", async () => {
  const entries = range(1100).map((n) => [String(n).padStart(4, "0"), `v${n}`]);
  const [bucket, keys] = [db.bucket("batch"), entries.map(([key]) => key)];
  await bucket.putMany(entries);
  await bucket.deleteMany(keys.slice(150));
  deepEqual([...(await bucket.getMany(keys))], entries.slice(0, 150));
  const items = bucket.collection("c");
  await items.putMany(entries);
  equal((await all(items.query({ limit: 1050, reverse: true }))).at(-1).key, "0050");
  equal(await items.count({ prefix: "" }), 1100);
  equal(await items.deleteRange("all"), 1100);
});

test("thousands of calls share a signal and count exactly", async () => {
  const { signal } = new AbortController();
  const sums = await Promise.all(range(2000).map(() => db.atomic.add("hot", 1, { signal })));
  deepEqual(new Set(sums.map(({ value }) => value - 1)), new Set(range(2000)));
  deepEqual(getEventListeners(signal, "abort"), []);
});

test("counters have 64 bits, and an idempotency key counts once", async () => {
  for (const client of clients)
    equal((await client.atomic.add("big", 2n ** 62n + 1n, { idempotencyKey: "öne" })).value, 2n ** 62n + 1n);
  await rejects(db.atomic.add("big", 1), RangeError);
});

test("streams have any size, and a broken one stores nothing", async () => {
  for (const value of [0, 1 << 20, 9_000_001].map((size) => randomBytes(size))) {
    await db.upload("file", new Blob([value]).stream(), { contentType: "video/mp4" });
    const { size, contentType, body } = await other.download("file");
    deepEqual([size, contentType, Buffer.concat(await all(body)).equals(value)], [value.length, "video/mp4", true]);
  }
  await db.upload("blob", new Blob(["text"]));
  equal(await db.get("blob"), "text");
  function* broken() {
    yield randomBytes(3 << 20);
    throw new Error("unreadable");
  }
  await rejects(db.upload("file", broken()), /unreadable/);
  await rejects(db.upload("file", createReadStream("no such file")), { code: "ENOENT" });
  equal((await db.bucket("", { codec: bytes }).get("file")).length, 9_000_001);
  await rejects(db.get("file"), /codec bytes/);
});

test("an upload stores the bytes of any binary chunk, and refuses other chunks", async () => {
  const { buffer } = new TextEncoder().encode("abcdefgh");
  const shared = new SharedArrayBuffer(2);
  new Uint8Array(shared).fill(120);
  const forms = [
    [buffer, "abcdefgh"],
    [shared, "xx"],
    [new Uint16Array(buffer, 2, 2), "cdef"],
    [new Float64Array(buffer), "abcdefgh"],
    [new DataView(buffer, 1, 3), "bcd"],
    [runInNewContext("new Uint8Array([104, 105]).buffer"), "hi"],
    [new Blob(["blob"]), "blob"],
  ];
  const stored = (source) => db.upload("chunks", source).then(() => db.get("chunks"));
  for (const [chunk, value] of forms)
    deepEqual([await stored(chunk), await stored([chunk, "-", chunk])], [value, `${value}-${value}`]);
  equal(await stored(["a\ud83d", "", "\udc26b"]), "a🐦b");
  for (const chunk of [7, null, undefined, [1, 300], ["text"], { length: 2 }, new Date(), "\ud83d", "\udc26"])
    for (const rest of [[], [buffer]]) await rejects(stored([chunk, ...rest]), TypeError);
  equal(await db.get("chunks"), "a🐦b");
});

test("an upload refuses a source that has been read, and the key keeps its value", async () => {
  await db.put("used", "old");
  const chunks = () => ["a", "b"].values();
  const [node, web] = [() => Readable.from(chunks()), () => ReadableStream.from(chunks())];
  const upload = (source) => db.upload("other", source);
  const failToUpload = (source) => rejects(db.upload("", source), { code: "INVALID" });
  const sameIterator = (iterator = chunks()) => ({ [Symbol.iterator]: () => iterator });
  async function* generator() {
    yield* chunks();
  }
  const uses = [
    [node, all],
    [node, (stream) => stream.read()],
    [node, (stream) => stream.destroy()],
    [() => Readable.from([]), all],
    [web, all],
    [web, (stream) => stream.cancel()],
    [web, (stream) => stream.getReader()],
    [async () => (await db.download("used")).body, all],
    ...[node, web, chunks, generator, sameIterator].flatMap((make) => [
      [make, upload],
      [make, failToUpload],
    ]),
  ];
  for (const [make, use] of uses) {
    const source = await make();
    await use(source);
    await rejects(db.upload("used", source), { name: "TypeError", message: /already/ }, `${make} after ${use}`);
  }
  const shared = node();
  await Promise.all([upload(shared), rejects(db.upload("used", shared), /already/)]);
  deepEqual([await db.get("used"), await db.get("other")], ["old", "ab"]);
  for (const source of [["a", "b"], new Blob(["ab"]), { [Symbol.asyncIterator]: generator }])
    for (const key of ["first", "second"]) equal(await db.upload(key, source).then(() => db.get(key)), "ab");
});

test("a write stores the bytes that its buffer had at the call", async () => {
  const raw = db.bucket("", { codec: { encode: (value) => value, decode: (stored) => stored } });
  const writes = [
    (view) => db.upload("refilled", view),
    (view) => db.upload("refilled", view.buffer),
    (view) => db.upload("refilled", [view.subarray(0, 1), view.subarray(1)]),
    (view) => db.bucket("", { codec: bytes }).put("refilled", view),
    (view) => raw.put("refilled", view),
  ];
  for (const write of writes) {
    const view = new TextEncoder().encode("abc");
    const written = write(view);
    view.fill(120);
    await written;
    equal(await db.get("refilled"), "abc", String(write));
  }
});

test("a watch resumes at a position, and ends at an abort", async () => {
  const [items, stop] = [db.collection("watched"), new AbortController()];
  await items.put("a", "1", { w: "all" });
  const { position } = (await items.watch().next()).value;
  await items.delete("a");
  for await (const { key, deleted } of items.watch({ position, signal: stop.signal })) {
    deepEqual([key, deleted], ["a", true]);
    setTimeout(() => stop.abort(), 50);
  }
});

test("a waiting feed brings a write, and leaves no listener behind", async () => {
  const [bucket, signal] = [db.bucket("fed"), AbortSignal.timeout(60_000)];
  const values = [];
  for await (const { changes } of bucket.feed({ fromNow: true, signal })) {
    if (values.push(...changes.map(({ value }) => value)) > 0) break;
    await bucket.put("k", "v");
  }
  deepEqual([values, getEventListeners(signal, "abort")], [["v"], []]);
});

test("a lock has one holder, and rising tokens", async () => {
  let last = 0;
  const work = async ({ token }) => {
    ok(token > last);
    last = token;
    await sleep(5);
    equal(last, token);
  };
  await Promise.all(range(30).map((n) => clients[n % 3].lock("lock", work)));
  await db.lock("lock", async () => {
    for (const client of [db, other]) {
      for (const wait of [0, 100]) await rejects(client.lock("lock", work, { wait }), { code: "LOCK_BUSY" });
      await rejects(client.lock("lock", work, { timeout: 2000 }), { code: "LOCK_BUSY" });
      await rejects(client.lock("lock", work, { signal: AbortSignal.timeout(100) }), { code: "ABORTED" });
    }
  });
  equal((await db.atomic.get("lock")).version, 0);
});

test("a lock does not wait for an atomic key that is no lock", async () => {
  await db.atomic.add("stock", 5);
  await rejects(db.lock("stock", String), /no lock/);
  equal((await db.atomic.get("stock")).value, "5");
});

test("a holder learns that its lock is lost", async () => {
  const steal = () => other.atomic.delete("stolen");
  const waitForLoss = ({ signal }) => Promise.all([once(signal, "abort"), steal()]);
  for (const work of [steal, waitForLoss]) await rejects(db.lock("stolen", work, { lease: 1500 }), LockLost);
});

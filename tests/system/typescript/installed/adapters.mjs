// The adapters with their real libraries. guide.mjs has the guide's examples, and exports their variables.
import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { promisify } from "node:util";
import session from "express-session";
import Keyv from "keyv";
import { Client, KeyvStore, sessionStore } from "starling-kv";
import { app, cache, db } from "./guide.mjs";
import { addresses, all, range, serve } from "./support.mjs";

const [HOUR, DAY] = [3_600_000, 86_400_000];
const ttlOf = async (bucket, key) => (await db.bucket(bucket).read(key)).ttl;
const isAbout = (ttl, expected) => ok(ttl <= expected && ttl > expected - 60_000, `${ttl} is not about ${expected}`);
/** Returns a client whose every call fails. */
const failing = async (t) => new Client(await serve(t, (_, response) => response.writeHead(404).end()));

test("a session is saved, renewed, regenerated and destroyed", async (t) => {
  app.get("/count", (request, response) => {
    request.session.count = (request.session.count ?? 0) + 1;
    response.json(request.session.count);
  });
  app.get("/id", (request, response) => response.json(request.sessionID));
  for (const name of ["regenerate", "destroy"])
    app.get(`/${name}`, (request, response) => request.session[name]((error) => response.json(!error)));
  const address = await serve(t, app);
  let cookie = "";
  const visit = async (path) => {
    const response = await fetch(`http://${address}${path}`, { headers: { cookie } });
    cookie = response.headers.get("set-cookie")?.split(";")[0] ?? cookie;
    return response.json();
  };
  for (const end of ["/regenerate", "/destroy"]) {
    deepEqual([await visit("/count"), await visit("/count")], [1, 2]);
    const id = await visit("/id");
    isAbout(await ttlOf("sessions", id), HOUR);
    await db.bucket("sessions").touch(id, HOUR / 2);
    await visit("/id");
    isAbout(await ttlOf("sessions", id), HOUR);
    equal(await visit(end), true);
    deepEqual(await all(db.bucket("sessions").keys({ prefix: id })), []);
  }
});

test("a session store expires, lists and clears sessions, and reports errors", async (t) => {
  const store = sessionStore(session, db, { bucket: "logins" });
  const call = (name, ...given) => promisify(store[name]).call(store, ...given);
  await call("set", "a", { cookie: {} });
  isAbout(await ttlOf("logins", "a"), DAY);
  for (const name of ["set", "touch"]) {
    await call("set", "b", { cookie: {} });
    await call(name, "b", { cookie: { expires: new Date(1).toJSON() } });
    equal(await call("get", "b"), undefined);
  }
  await call("touch", "b", { cookie: {} });
  deepEqual([await call("length"), await call("all")], [1, { a: { cookie: {} } }]);
  await call("clear");
  equal(await call("length"), 0);
  await rejects(promisify(sessionStore(session, await failing(t)).get)("a"), { name: "Refused" });
  throws(() => sessionStore(session, db, { prefix: "s" }), /no option "prefix"/);
});

test("concurrent writes through several nodes leave a readable value", async () => {
  const clients = addresses.map((address) => new Client(address, { discover: false }));
  const stores = clients.map((client) => sessionStore(session, client));
  await Promise.all(range(60).map((n) => promisify(stores[n % 3].set)("busy", { cookie: {}, n })));
  ok((await promisify(stores[0].get)("busy")).n < 60);
});

test("Keyv stores any value, with its time to live", async () => {
  const value = { bytes: Buffer.from([0, 255]), big: 2n ** 70n, text: "🐦" };
  equal(await cache.set("/a b", value, HOUR), true);
  deepEqual(await cache.get("/a b"), value);
  isAbout(await ttlOf("keyv", "pages:/a b"), HOUR);
  const entries = [
    { key: "a", value: 1 },
    { key: "b", value: false, ttl: DAY },
  ];
  deepEqual(await cache.setMany(entries), [true, true]);
  equal(await ttlOf("keyv", "pages:a"), Infinity);
  isAbout(await ttlOf("keyv", "pages:b"), DAY);
  deepEqual(await cache.getMany(["b", "absent", "a", "b"]), [false, undefined, 1, false]);
  deepEqual([await cache.has("b"), await cache.hasMany(["absent", "a"])], [true, [false, true]]);
  deepEqual([await cache.delete("a"), await cache.delete("a")], [true, false]);
  deepEqual(await cache.deleteMany(["a", "b"]), [false, true]);
  equal(await cache.get("b"), undefined);
});

test("Keyv lists and clears only its own namespace, and reports errors", async (t) => {
  const open = (namespace, client = db) => new Keyv({ store: new KeyvStore(client, { bucket: "spaces" }), namespace });
  const caches = [undefined, "a", "a:b", "ab"].map((namespace) => open(namespace));
  for (const [index, one] of caches.entries())
    await one.setMany(range(120).map((n) => ({ key: `b:${n}`, value: index })));
  for (const [index, one] of caches.entries()) {
    deepEqual(new Map(await all(one.iterator())), new Map(range(120).map((n) => [`b:${n}`, index])));
    await one.clear();
    deepEqual(await all(one.iterator()), []);
  }
  await rejects(open("a", await failing(t)).get("k"), { name: "Refused" });
});

test("a Keyv store refuses a second namespace", async () => {
  const open = (store, namespace) => new Keyv({ store, namespace });
  const refusal = { name: "TypeError", message: /own KeyvStore/ };
  for (const namespace of ["users", undefined]) {
    const store = new KeyvStore(db, { bucket: "shared" });
    const first = open(store, namespace);
    await first.set("1", "ann");
    throws(() => open(store, "pages"), refusal);
    deepEqual([await first.get("1"), await open(store, namespace).get("1")], ["ann", "ann"]);
  }
  const store = new KeyvStore(db, { bucket: "shared" });
  const renamed = open(store, "pages");
  renamed.namespace = "users";
  equal(await renamed.get("1"), "ann");
  await rejects(open(store, undefined).get("1"), refusal);
});

test("Keyv's calls take effect in the same order as with a Map", async () => {
  const calls = [
    (keyv) => keyv.set("k", "new"),
    (keyv) => keyv.setMany([{ key: "k", value: "many" }]),
    (keyv) => keyv.delete("k"),
    (keyv) => keyv.deleteMany(["other", "k"]),
    (keyv) => keyv.clear(),
    (keyv) => keyv.get("k"),
    (keyv) => keyv.getMany(["k"]),
  ];
  const outcome = async (store, pair) => {
    const keyv = new Keyv({ store, namespace: "order" });
    await keyv.set("k", "old");
    const first = pair[0](keyv);
    await setImmediate(); // Keyv itself takes a different number of steps to pass on each kind of call
    return [await pair[1](keyv), await first, await keyv.get("k")];
  };
  for (const pair of calls.flatMap((first) => calls.map((second) => [first, second])))
    deepEqual(await outcome(new KeyvStore(db), pair), await outcome(new Map(), pair), String(pair));
  await Promise.all([cache.set("k", 1), cache.set("k", 2)]);
  await Promise.all([cache.delete("k"), cache.set("k", 3)]);
  equal(await cache.get("k"), 3);
});

test("a session's calls take effect in their order, with the session as it was", async () => {
  const store = sessionStore(session, db, { bucket: "ordered" });
  const call = (name, ...given) => promisify(store[name]).call(store, "id", ...given);
  const data = { cookie: {}, n: 2 };
  const calls = [call("set", { n: 1 }), call("destroy"), call("get"), call("set", data), call("get")];
  data.n = 3;
  const [, , gone, , saved] = await Promise.all(calls);
  deepEqual([gone, saved], [undefined, { cookie: {}, n: 2 }]);
});

test("in an outage, calls that wait for their key's turn time out too", async (t) => {
  let writes = 0;
  const silent = await serve(t, ({ method }) => method === "PUT" && writes++);
  const store = new KeyvStore(new Client(silent, { timeout: 300 }));
  await Promise.all(range(50).map(() => rejects(store.set("k", "v"), { code: /IN_DOUBT|TIMED_OUT/ })));
  ok(writes < 10, `${writes} writes`);
});

// Calls that share a request or a connection. A proxy in this process counts what reaches the first node.
import { deepEqual, equal, notEqual, ok, rejects, throws } from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { execFile } from "node:child_process";
import { getEventListeners } from "node:events";
import { request as forward } from "node:http";
import { buffer } from "node:stream/consumers";
import { test } from "node:test";
import { promisify } from "node:util";
import { bytes, Client, json } from "starling-kv";
import { addresses, all, range, serve, until } from "./support.mjs";

const PATIENT = { timeout: 60_000, attemptTimeout: 30_000 };
const direct = new Client(addresses, PATIENT);
const keys = range(32).map((n) => `shared${n}`);
await direct.putMany(keys.map((key) => [key, key]));

/** Returns a client, its requests, and those that are unanswered. `intercept` returns true if it takes a request. */
async function counted(t, intercept = () => false, options = {}) {
  const [sent, open] = [[], new Set()];
  const address = await serve(t, async (request, response) => {
    const { method, url, headers } = request;
    const route = `${method} ${url.split("?")[0].slice("/v2/".length)}`;
    if (route !== "GET members") {
      sent.push(route);
      open.add(response.on("close", () => open.delete(response)));
    }
    const body = await buffer(request).catch(() => "");
    if (route !== "GET members" && (await intercept(route, response))) return;
    const upstream = forward(`http://${addresses[0]}${url}`, { method, headers }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode, reply.headers)),
    );
    upstream.on("error", () => response.destroy()).end(body);
    response.on("close", () => response.writableFinished || upstream.destroy());
  });
  return { db: new Client(address, { ...PATIENT, discover: false, ...options }), sent, open };
}

const BATCH = "POST batch/get";
const outcomeOf = (call) => call.catch(({ name, code, message }) => ({ name, code, message }));

test("the gets of one turn share a request if their options are equal", async (t) => {
  const { db, sent } = await counted(t);
  const later = (key) => Promise.resolve().then(() => db.get(key, { signal: new AbortController().signal }));
  deepEqual(await Promise.all(keys.map((key, n) => (n % 2 ? db.get(key) : later(key)))), keys);
  deepEqual(sent.splice(0), [BATCH]);
  await Promise.all(range(250).map((n) => db.read(`absent${n}`)));
  deepEqual(sent.splice(0), [BATCH, BATCH, BATCH]);
  const gets = [db.get(keys[0]), db.get(keys[0]), db.get(keys[1], { r: 1 }), db.get(keys[2], { timeout: 59_000 })];
  deepEqual(await Promise.all([...gets, db.bucket("other").get(keys[3])]), [keys[0], ...keys.slice(0, 3), undefined]);
  deepEqual(
    sent.sort(),
    keys.slice(0, 4).map((key) => `GET kv/${key}`),
  );
});

test("a get takes its quorum as a bigint", async () => {
  equal(await direct.get(keys[0], { r: 2n }), keys[0]);
});

test("a batch has the results and errors of single calls", async (t) => {
  const { db, sent } = await counted(t);
  const bucket = db.bucket("results", { codec: bytes });
  const odd = ["..", "a/b", '"\\\n', "\0", "\udcff", "🐦"];
  const sizes = { empty: 0, medium: 300_000, large: 9_000_000 };
  for (const key of odd) await bucket.put(key, Buffer.from(key));
  for (const [key, size] of Object.entries(sizes)) await bucket.put(key, Buffer.alloc(size, 255));
  for (const value of ["1", "2"]) await bucket.put("siblings", Buffer.from(value), { context: "" });
  await bucket.put("expiring", Buffer.from("{}"), { ttl: 3_600_000 });
  const valid = [...odd, ...Object.keys(sizes), "siblings", "expiring", "absent"];
  const calls = [
    (key) => bucket.get(key),
    (key) => db.bucket("results", { codec: json() }).get(key),
    (key) => bucket.read(key).then(({ ttl, ...others }) => ({ ...others, hours: Math.round(ttl / 3_600_000) })),
  ];
  for (const call of calls)
    for (const wanted of [valid, [...odd, "", "k".repeat(5000), "\ud83d", undefined]]) {
      const singles = [];
      for (const key of wanted) singles.push(await outcomeOf(call(key)));
      sent.length = 0;
      deepEqual(await Promise.all(wanted.map((key) => outcomeOf(call(key)))), singles);
      if (wanted === valid)
        deepEqual(sent.filter((route) => !route.includes("large")).sort(), ["GET kv/medium", BATCH]);
    }
  const [one, other] = await Promise.all([bucket.get("a/b"), bucket.get("a/b")]);
  one.fill(0);
  equal(String(other), "a/b");
});

test("a get keeps its place among the writes of its key, and never joins a request that has left", async (t) => {
  const held = Promise.withResolvers();
  const { db, sent } = await counted(t, (route) => route === BATCH && held.promise);
  const early = Promise.all([db.get("ordered"), db.get("absent")]);
  await db.put("ordered", "new");
  equal(await db.get("ordered"), "new");
  held.resolve(false);
  await early;
  equal(sent.length, 3);

  const methods = [];
  const logged = new Client(addresses[0], {
    ...PATIENT,
    fetch: (url, init) => {
      if (!url.endsWith("/members")) methods.push(init.method ?? "GET");
      return fetch(url, init);
    },
  });
  await Promise.all([logged.get("ordered"), logged.put("ordered", "newer"), logged.get("ordered")]);
  deepEqual(methods.splice(0), ["GET", "PUT", "GET"]);
  await Promise.all([logged.get(keys[0]), logged.put("ordered", "newest"), logged.get(keys[1])]);
  deepEqual(methods, ["PUT", "POST"]);
});

test("a key that fails in its batch is retried alone, in its caller's context", async (t) => {
  const [context, retries] = [new AsyncLocalStorage(), []];
  const error = { name: "UNAVAILABLE", message: "too few replicas", acked: [] };
  const items = [{ values: [{ text: "batched" }], context: "" }, { error }];
  const onRetry = ({ error }) => retries.push([context.getStore(), error.code]);
  const intercept = (route, response) => route === BATCH && response.end(JSON.stringify({ items }));
  const { db, sent } = await counted(t, intercept, { onRetry });
  deepEqual(await Promise.all([0, 1].map((n) => context.run(n, () => db.get(keys[n])))), ["batched", keys[1]]);
  deepEqual([sent, retries], [[BATCH, `GET kv/${keys[1]}`], [[1, "UNAVAILABLE"]]]);
});

test("gets go alone if their batch is refused, but respect Retry-After", async (t) => {
  for (const status of [200, 403, 405, 502]) {
    const { db, sent } = await counted(t, (route, response) => route === BATCH && response.writeHead(status).end("{}"));
    deepEqual([await Promise.all(keys.map((key) => db.get(key))), sent.length], [keys, 1 + keys.length]);
  }
  const { db, sent } = await counted(t, (_, response) => response.writeHead(429, { "retry-after": "600" }).end());
  const [one, other] = await Promise.all(keys.map((key) => db.get(key).catch((error) => error)));
  deepEqual([sent, other.name, other.code, other.retryAfter], [[BATCH], "Refused", "OVERLOADED", 600_000]);
  notEqual(one, other);
});

test("each get has its own signal and deadline, and the last abort ends the request", async (t) => {
  let held = Promise.withResolvers();
  const { db, sent, open } = await counted(t, () => held.promise);
  const stops = range(2).map(() => new AbortController());
  const [first, second] = stops.map(({ signal }, n) => db.get(keys[n], { signal }));
  await until(() => sent.length === 1);
  await rejects(db.get(keys[2], { timeout: 100 }), { name: "Refused", code: "TIMED_OUT" });
  await rejects(db.get(keys[2], { signal: AbortSignal.abort() }), { code: "ABORTED" });
  stops[0].abort("enough");
  await rejects(first, { name: "Refused", code: "ABORTED", cause: "enough" });
  held.resolve(false);
  deepEqual([await second, getEventListeners(stops[1].signal, "abort")], [keys[1], []]);

  held = Promise.withResolvers();
  sent.length = 0;
  const gets = keys.map((key) => rejects(db.get(key, { signal: stops[1].signal }), { code: "ABORTED" }));
  await until(() => sent.length === 1);
  stops[1].abort();
  await Promise.all(gets);
  await until(() => open.size === 0);

  held.resolve(false);
  const stop = new AbortController();
  const abandoned = rejects(db.get(keys[0], { signal: stop.signal }), { code: "ABORTED" });
  stop.abort();
  deepEqual(await Promise.all([db.get(keys[0]), abandoned]), [keys[0], undefined]);
});

test("the watchers of a range share a request, and each can leave", async (t) => {
  const { db, sent, open } = await counted(t);
  const items = direct.collection("watchers");
  await items.put("a", "1", { w: "all" });
  const watch = () => {
    const [stop, seen] = [new AbortController(), []];
    const changes = db.collection("watchers").watch({ signal: stop.signal });
    return { stop, seen, ended: Array.fromAsync(changes, ({ key }) => seen.push(key)) };
  };
  const watchers = range(50).map(() => watch());
  const allHave = (key) => until(() => watchers.every(({ seen }) => seen.includes(key)) && open.size === 1);
  await allHave("a");
  watchers.push(watch());
  await allHave("a");
  const leaver = watchers.shift();
  leaver.stop.abort();
  await leaver.ended;
  await items.put("b", "2", { w: "all" });
  await allHave("b");
  ok(sent.length < 20, `${sent.length} requests`);
  deepEqual(leaver.seen, ["a"]);
  for (const { stop } of watchers) stop.abort();
  await Promise.all(watchers.map(({ ended }) => ended));
  await until(() => open.size === 0);
});

test("a watch that must catch up shares no request that has left, nor one for another range", async (t) => {
  const held = Promise.withResolvers();
  const { db, sent } = await counted(t, () => sent.length === 1 && held.promise);
  const items = db.collection("fresh");
  const load = async (range) => (await all(items.watch({ ...range, once: true }))).map(({ key }) => key);
  const early = load();
  await until(() => sent.length === 1);
  await direct.collection("fresh").putMany(Object.entries({ a: "1", b: "2" }), { w: "all" });
  deepEqual(await Promise.all([load(), load({ prefix: "b" })]), [["a", "b"], ["b"]]);
  held.resolve(false);
  await early;
});

test("calls reuse a connection, which the client closes when it is idle", async (t) => {
  const sockets = new Set();
  const agents = new Set();
  const address = await serve(t, ({ url, socket, headers }, response) => {
    socket.server.keepAliveTimeout = 0;
    agents.add(headers["user-agent"]);
    if (!url.endsWith("/members")) sockets.add(socket);
    response.end('{"values":[],"context":""}');
  });
  const db = new Client(address);
  for (const key of keys) await db.get(key);
  ok(sockets.size <= 2, `${sockets.size} connections`); // the first call has a probe beside it
  deepEqual([...agents], [undefined]); // fetch would have named itself
  await until(() => sockets.values().every((socket) => socket.destroyed));
});

test("an idle client holds nothing that keeps its process alive", async () => {
  const program = `const sockets = [];
    require("node:diagnostics_channel").subscribe("net.client.socket", ({ socket }) => sockets.push(socket));
    const db = new (require("starling-kv").Client)(process.argv[1]);
    Promise.all([db.get("a"), db.get("b")]);
    process.on("exit", () => console.log(sockets.length > 0 && sockets.every((socket) => !socket.destroyed)));`;
  const { stdout } = await promisify(execFile)("node", ["-e", program, addresses[0]], { cwd: import.meta.dirname });
  equal(stdout, "true\n", "the process has waited for its connections to close");
});

test("fetch is an option, and the default of other runtimes", async (t) => {
  const { mock } = t.mock.method(globalThis, "fetch");
  const given = new Client(addresses, { fetch });
  t.mock.getter(navigator, "userAgent", () => "Deno/3");
  for (const db of [given, new Client(addresses)]) {
    mock.resetCalls();
    equal(await db.get(keys[0]), keys[0]);
    const [, { cache, redirect }] = mock.calls.at(-1).arguments;
    deepEqual([cache, redirect], ["no-store", "manual"]);
  }
  throws(() => new Client(addresses, { fetch: true }), /fetch must be a function/);
  throws(() => new Client(addresses, { fetch, login: 'token = "t"' }), /login/);
});

test("a program that has replaced fetch or its dispatcher still sees every request", async (t) => {
  const db = new Client(addresses, { discover: false });
  const { mock } = t.mock.method(globalThis, "fetch");
  equal(await db.get(keys[0]), keys[0]);
  ok(mock.callCount() > 0);
  mock.restore();

  const name = Symbol.for("undici.globalDispatcher.2"); // as setGlobalDispatcher() has it
  const usual = globalThis[name];
  t.after(() => Object.assign(globalThis, { [name]: usual }));
  const Agent = usual.constructor;
  for (const own of [new Agent({ connect: { timeout: 9000 } }), new (class ProxyAgent extends Agent {})()]) {
    const dispatch = t.mock.method(own, "dispatch");
    globalThis[name] = own;
    equal(await db.get(keys[0]), keys[0]);
    ok(dispatch.mock.callCount() > 0);
    await own.close();
  }
});

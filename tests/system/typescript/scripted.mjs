// Proxies and overloaded nodes, played by servers in this process.
import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { Client } from "starling-kv";
import { all, range, serve, until } from "./support.mjs";

const ABSENT = { values: [], context: "" };
const failure = (name, more) => ({ name, message: name, acked: [], ...more });

/** Plays a node. `answer` returns the JSON for a request's parameters and body, or nothing for silence. */
function play(t, answer, { cluster_id = "1", others = [] } = {}) {
  const members = [{ self: true, url: null }, ...others.map((address) => ({ url: `http://${address}` }))];
  return serve(t, async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, "http://node");
    const asked = [Object.fromEntries(searchParams), await text(request)];
    const body = pathname === "/v2/members" ? { cluster_id, members } : answer(...asked);
    if (body) response.writeHead(body.name ? 503 : 200).end(JSON.stringify(body));
  });
}

test("an aborted write is in doubt only if it was sent", async (t) => {
  const stop = new AbortController();
  const db = new Client(await play(t, () => stop.abort()));
  await rejects(db.put("k", "v", { signal: stop.signal }), { name: "InDoubt" });
  await rejects(db.put("k", "v", { signal: stop.signal }), { name: "Refused", code: "ABORTED" });
});

test("a write whose time runs out before it is sent is refused, and not in doubt", async (t) => {
  const db = new Client(await play(t, () => ({ siblings: 1 })));
  const write = db.put("k", "v", { timeout: 50 });
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100); // blocks the event loop
  await rejects(write, { name: "Refused", code: "TIMED_OUT" });
});

test("a proxy's error page leaves a write in doubt, and a range delete is not repeated", async (t) => {
  const address = await serve(t, (_, response) => response.writeHead(502).end("<h1>Bad Gateway</h1>"));
  const db = new Client(address, { onRetry: () => ok(false) });
  await rejects(db.collection("c").deleteRange("all"), { name: "InDoubt", message: /502/ });
});

test("behind a port forward, members that are silent or of another cluster get no calls", async (t) => {
  let calls = 0;
  const others = [await serve(t, () => {}), await play(t, () => failure("DENIED"), { cluster_id: "2" })];
  const forward = await play(t, () => (calls++ % 2 ? ABSENT : failure("NOT_READY")), { others });
  const db = new Client(forward, { onRetry: ({ url }) => ok(url.includes(forward)) });
  for (const _ of range(10)) await db.get("k");
});

test("retries stay within their budget", async (t) => {
  let attempts = 0;
  const db = new Client(await play(t, () => failure("OVERLOADED", { retry_after_ms: 1, attempt: attempts++ })));
  await Promise.all(range(100).map(() => rejects(db.get("k", { timeout: 1500 }), { name: "Refused" })));
  ok(attempts <= 100 + 100 + 20, `${attempts} attempts`);
});

test("a failed condition of a retry ends the doubt", async (t) => {
  const failed = failure("CONDITION_FAILED", { current: { value: { text: "other" }, version: 8 } });
  const db = new Client(await play(t, ({ retry_age }) => (retry_age ? failed : failure("IN_DOUBT"))));
  equal((await db.atomic.put("k", "v", { ifVersion: 0 })).applied, false);
  equal((await db.atomic.put("k", "v", { ifVersion: 7 })).value, "other");
});

test("a batch keeps its id, and the outcome of each key", async (t) => {
  const ids = new Set();
  const address = await play(t, ({ request_id, retry_age }) => {
    ids.add(request_id);
    const names = retry_age ? ["DENIED", "", "DENIED"] : ["", "UNAVAILABLE", "IN_DOUBT"];
    return { items: names.map((name) => (name ? { error: failure(name) } : {})) };
  });
  const { failed } = await new Client(address).putMany(Object.entries({ a: "", b: "", c: "" })).catch((error) => error);
  deepEqual([ids.size, failed.size, failed.get("c").name], [1, 1, "InDoubt"]);
});

test("a watch starts again only if its caller can", async (t) => {
  const first = { items: [{ key: "a", values: [{ text: "1" }] }], position: "new" };
  const db = new Client(await play(t, ({ position }) => (position ? failure("POSITION_EXPIRED") : first)));
  await rejects(db.collection("c").watch({ position: "old" }).next(), { code: "POSITION_EXPIRED" });
  const onRestart = t.mock.fn();
  equal((await db.collection("c").watch({ position: "old", onRestart }).next()).value.position, "new");
  equal(onRestart.mock.callCount(), 1);
});

const entry = (key, more) => ({ bucket: "", key, atomic: false, found: true, values: [{ text: "v" }], ...more });
const batch = (position, more) => ({ changes: [], position, more: true, ...more });
const UNKNOWN_TOKEN = batch("", { appends: true });

/** Plays a node that gives these replies in turn, and then falls silent. Returns a client, and the requests. */
async function script(t, replies) {
  const requests = [];
  const address = await play(t, (query, body) => replies[requests.push({ query, body: body && JSON.parse(body) }) - 1]);
  return { db: new Client(address), requests };
}

test("the feed sends tokens, and yields only whole positions", async (t) => {
  const { db, requests } = await script(t, [
    batch("A", { token: "1" }),
    batch("b", { token: "2", appends: true }),
    batch("", { token: "3", appends: true }),
    UNKNOWN_TOKEN,
    batch("C", { token: "4" }),
    batch("D", { token: "5" }),
    failure("INVALID"), // from a node of release 0.6.0
    batch("E"),
    batch("F", { more: false }),
  ]);
  const positions = (await all(db.feed({ once: true }))).map(({ position }) => position);
  deepEqual(positions, ["A", "Ab", "Ab", "C", "D", "E", "F"]);
  const bodies = requests.map(({ body }) => Object.entries(body).flat().join(" "));
  deepEqual(bodies, [
    "",
    "token 1",
    "token 2",
    "token 3",
    "position Ab",
    "token 4",
    "token 5",
    "position D",
    "position E",
  ]);
});

test("the feed stays with its node until that fails", async (t) => {
  const asked = [];
  const node = (name) => (query, body) => {
    if (query.r) return undefined; // another call, which makes this node the busier one
    if (asked.push(name) === 6) return failure("NOT_READY");
    const { token = name } = JSON.parse(body);
    return token === name ? batch("P", { token, more: asked.length < 12 }) : UNKNOWN_TOKEN;
  };
  const [db, stop] = [new Client([await play(t, node("a")), await play(t, node("b"))]), new AbortController()];
  t.after(() => stop.abort());
  for await (const _ of db.feed({ once: true })) db.get("k", { r: 1, signal: stop.signal }).catch(() => {});
  deepEqual(asked, [...Array(6).fill(asked[0]), ...Array(6).fill(asked[0] === "a" ? "b" : "a")]);
});

test("the feed sends only the options that it was given, and waits only once it has caught up", async (t) => {
  const changes = [entry("a", { found: false, values: [], expired: true })];
  const { db, requests } = await script(
    t,
    range(3).map(() => batch("A", { changes, more: false })),
  );
  await db.feed({ keysOnly: false, fromNow: false }).next();
  const feed = db.feed({ bucket: "", consumer: "c", worker: 0, workers: 2, keysOnly: true, limit: 5, fromNow: true });
  const [{ deleted, expired }] = (await feed.next()).value.changes;
  deepEqual([deleted, expired], [true, true]);
  await feed.next();
  const [plain, first, { timeout, ...second }] = requests.map(({ query }) => query);
  deepEqual(plain, { timeout: "1ms" });
  deepEqual(second, { bucket: "", consumer: "c", worker: "0", workers: "2", keys: "true", limit: "5" });
  deepEqual(first, { ...second, from_now: "true", timeout: "1ms" });
  ok(Number.parseInt(timeout, 10) > 10_000);
});

test("the feed starts again only if its caller can, and then reads every key", async (t) => {
  const expired = failure("POSITION_EXPIRED");
  const { db, requests } = await script(t, [expired, batch("A", { token: "1" }), expired, batch("B", { more: false })]);
  await rejects(db.feed({ position: "old" }).next(), { code: "POSITION_EXPIRED" });
  const onRestart = t.mock.fn();
  equal((await all(db.feed({ fromNow: true, once: true, onRestart }))).at(-1).position, "B");
  deepEqual([onRestart.mock.callCount(), requests[3].body, requests[3].query.from_now], [1, {}, undefined]);
});

test("the feed outlasts an outage and ends at an abort, but with once both throw", async (t) => {
  let isUp = false;
  const db = new Client(await play(t, () => (isUp ? batch("A") : failure("UNAVAILABLE"))), { timeout: 300 });
  const stop = new AbortController();
  const feed = db.feed({ signal: stop.signal });
  const first = feed.next();
  for (const _ of range(2)) await rejects(db.feed({ once: true }).next(), { name: "Refused" });
  await rejects(db.collection("c").mirror(), { name: "Refused" });
  isUp = true;
  equal((await first).value.position, "A");
  stop.abort();
  equal((await feed.next()).done, true);
  await rejects(db.feed({ once: true, signal: stop.signal }).next(), { code: "ABORTED" });
});

test("a mirror shows its old items during a restart, and throws after a lasting failure", async (t) => {
  const items = (key, more) => ({ items: [entry(key)], position: key, more });
  const replies = [
    items("old", false),
    failure("POSITION_EXPIRED"),
    items("a", true),
    items("b", false),
    failure("DENIED"),
  ];
  const shown = [];
  let mirror;
  const address = await play(t, () => replies[shown.push(mirror && [...mirror.keys()].join()) - 1]);
  mirror = await new Client(address).collection("c").mirror();
  await until(() => {
    try {
      return mirror.size < 0;
    } catch {
      return true;
    }
  });
  deepEqual(shown, [undefined, "old", "old", "old", "a,b"]);
  throws(() => mirror.get("a"), { code: "DENIED" });
});

// Proxies and overloaded nodes, played by servers in this process.
import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { test } from "node:test";
import { Client } from "starling-kv";
import { range, serve } from "./support.mjs";

const ABSENT = { values: [], context: "" };
const failure = (name, more) => ({ name, message: name, acked: [], ...more });

/** Plays a node. `answer` returns the JSON for a request's parameters, or nothing for silence. */
function play(t, answer, { cluster_id = "1", others = [] } = {}) {
  const members = [{ self: true, url: null }, ...others.map((address) => ({ url: `http://${address}` }))];
  return serve(t, (request, response) => {
    const { pathname, searchParams } = new URL(request.url, "http://node");
    const body = pathname === "/v2/members" ? { cluster_id, members } : answer(Object.fromEntries(searchParams));
    if (body) response.writeHead(body.name ? 503 : 200).end(JSON.stringify(body));
  });
}

test("an aborted write is in doubt only if it was sent", async (t) => {
  const stop = new AbortController();
  const db = new Client(await play(t, () => stop.abort()));
  await rejects(db.put("k", "v", { signal: stop.signal }), { name: "InDoubt" });
  await rejects(db.put("k", "v", { signal: stop.signal }), { name: "Refused", code: "ABORTED" });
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

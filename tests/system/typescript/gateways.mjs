// Gateways that redirect or limit requests, played by servers in this process.
import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { test } from "node:test";
import { Client } from "starling-kv";
import { addresses, serve, until } from "./support.mjs";

const isProbe = (request) => request.url.endsWith("/v2/members");

test("a redirect is reported and not followed", async (t) => {
  const target = await serve(t, () => ok(false));
  for (const status of [301, 302, 303, 307, 308]) {
    const headers = { location: `http://${target}/new` };
    const db = new Client(await serve(t, (_, response) => response.writeHead(status, headers).end('{"values":[]}')));
    const message = new RegExp(`redirects to ${headers.location}`);
    await rejects(db.get("k"), { name: "Refused", message });
    await rejects(db.put("k", "v"), { name: status < 307 ? "InDoubt" : "Refused", message });
  }
});

test("a call moves on from an address that redirects", async (t) => {
  const moved = await serve(t, (_, response) => response.writeHead(301, { location: "/new" }).end());
  for (let n = 1; n <= 12; n++) equal((await new Client([moved, addresses[0]]).atomic.add("moved", 1)).value, n);
});

test("a retry waits for Retry-After, in seconds or as a date", async (t) => {
  const inSeconds = () => ["1", Date.now() + 1000];
  const asDate = (date = new Date(Date.now() + 2000).toUTCString()) => [date, Date.parse(date)];
  const check = async (status, form) => {
    let header, due;
    const address = await serve(t, (request, response) => {
      if (isProbe(request)) return response.writeHead(404).end();
      if (due) return response.end(JSON.stringify({ siblings: Date.now() >= due - 10 ? 1 : "too early" }));
      [header, due] = form();
      response.writeHead(status, { "retry-after": header }).end('{"message":"slow down"}');
    });
    equal((await new Client(address).put("k", "v")).siblings, 1);
  };
  await Promise.all([check(429, inSeconds), check(429, asDate), check(503, inSeconds)]);
});

test("a limited write is refused, and watches, locks and probes wait too", async (t) => {
  const asked = [];
  const address = await serve(t, (request, response) => {
    asked.push(`${request.method} ${request.url.split("?")[0]}`);
    response.writeHead(429, { "retry-after": "600" }).end("<h1>Too Many Requests</h1>");
  });
  const db = new Client(address);
  await rejects(db.put("k", "v"), { name: "Refused", code: "OVERLOADED", retryAfter: 600_000 });
  await until(() => asked.length === 2);
  const signal = AbortSignal.timeout(1500);
  const watches = [db.atomic.watch("k", { signal }), db.collection("c").watch({ signal }), db.feed({ signal })];
  await rejects(Promise.all([...watches.map((watch) => watch.next()), db.lock("l", () => {}, { signal })]));
  deepEqual(asked, [...new Set(asked)]);
});

test("no call takes a gateway's own success for a node's", async (t) => {
  const bodies = ['{"status":"ok","version":"1.2"}', '{"items":[]}', '{"current":{}}', "[]", "true", "<h1>Hello</h1>"];
  const answers = [...bodies.map((body) => [200, body]), [202, "{}"], [204], [206, "part"], [404, '{"current":{}}']];
  for (const [status, body] of answers) {
    const db = new Client(await serve(t, (_, response) => response.writeHead(status).end(body)));
    const items = db.collection("c");
    const writes = [
      ...[db, items].flatMap((keys) => [
        keys.put("k", "v"),
        keys.putMany([["k", "v"]]),
        keys.touch("k", 1000),
        keys.delete("k", { context: "seen" }),
        keys.atomic.put("k", "v"),
        keys.atomic.add("k", 1),
        keys.atomic.delete("k"),
      ]),
      items.deleteRange("all", { signal: AbortSignal.timeout(20_000) }),
    ];
    const others = [
      ...[db, items].flatMap((keys) => [keys.get("k"), keys.delete("k"), keys.atomic.get("k")]),
      ...[db.keys(), db.atomic.keys(), db.atomic.watch("k"), db.feed(), items.watch()].map((each) => each.next()),
      ...[db.getMany(["k"]), db.deleteMany(["k"]), db.upload("k", "v"), db.download("k"), items.page()],
      ...[items.count({ signal: AbortSignal.timeout(20_000) }), items.position(), items.mirror()],
    ];
    const message = /not as Starling does/;
    await Promise.all([
      ...writes.map((call) => rejects(call, { name: /InDoubt|BatchFailed/, message })),
      ...others.map((call) => rejects(call, { name: "Refused", message })),
      rejects(
        db.lock("l", () => ok(false), { wait: 0 }),
        { message },
      ),
    ]);
  }
});

test("a gateway's own success is no piece of a large value", async (t) => {
  const large = { values: [{ size: 10, path: "/v2/large/1" }], context: "" };
  for (const [status, body] of [[200, '{"a":"ok"}'], [204], [206, "short"]]) {
    const address = await serve(t, ({ method, url }, response) => {
      if (url.startsWith("/v2/kv/")) response.end(JSON.stringify(large));
      else if (method === "POST") response.end('{"upload":"/v2/uploads/1","siblings":1}');
      else response.writeHead(status).end(body);
    });
    for (const call of [(db) => db.get("k"), (db) => db.upload("k", "v")])
      await rejects(call(new Client(address)), { name: "Refused", code: "MALFORMED" });
  }
});

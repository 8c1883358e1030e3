// Three nodes share the first address. The process FROZEN is one of them, and OWN is another's own address.
import { deepEqual } from "node:assert/strict";
import { test } from "node:test";
import { Client } from "starling-kv";
import { addresses, range, until } from "./support.mjs";

const [frozen, EACH] = [Number(process.env.FROZEN), 10];

test("every kind of watch leaves a frozen node, although others answer at its address", async (t) => {
  t.after(() => process.kill(frozen, "SIGCONT"));
  const [db, writer] = [new Client(addresses), new Client(process.env.OWN, { discover: false, timeout: 60_000 })];
  const stop = new AbortController();
  const { signal } = stop;
  const pending = new Set(range(EACH).map((n) => `lock ${n}`));
  const awaitChange = async (name, watch, isChange) => {
    for await (const reply of watch) {
      if (isChange(reply)) return pending.delete(name);
      pending.add(name);
    }
  };
  const putItems = (value) => range(EACH).map((n) => writer.collection(`c${n}`).put("k", value));
  await Promise.all(putItems("old")); // the watchers of one collection would share a connection
  for (const n of range(EACH)) await writer.atomic.put(`lock ${n}`, "holder", { ttl: 600_000 });
  const watches = range(EACH).flatMap((n) => [
    db.lock(`lock ${n}`, () => pending.delete(`lock ${n}`), { signal }),
    awaitChange(`atomic ${n}`, db.atomic.watch("k", { signal }), ({ value }) => value),
    awaitChange(`collection ${n}`, db.collection(`c${n}`).watch({ signal }), ({ value }) => value === "new"),
    awaitChange(`feed ${n}`, db.bucket("fed").feed({ signal }), ({ changes }) => changes.length),
  ]);
  await until(() => pending.size === watches.length);
  await Promise.all(range(60).map(() => db.atomic.get("k"))); // leaves idle connections, also to the node that will freeze

  process.kill(frozen, "SIGSTOP");
  await Promise.all([
    ...range(EACH).map((n) => writer.atomic.delete(`lock ${n}`)),
    writer.atomic.put("k", "new"),
    ...putItems("new"),
    writer.bucket("fed").put("k", "new"),
  ]);
  const late = setTimeout(() => stop.abort(), 7000); // twice the time that the reference gives for one connection
  await Promise.allSettled(watches);
  clearTimeout(late);
  deepEqual([...pending], []);
});

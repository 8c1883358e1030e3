// The first node freezes, and later dies. The client prefers it because of its zone.
import { equal, ok, rejects } from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { bytes, Client } from "starling-kv";
import { addresses, nodes, range } from "./support.mjs";

const [{ address, zone, pid }] = nodes;

test("a frozen node stalls neither later calls, nor watches, nor a lease", async (t) => {
  t.after(() => process.kill(pid, "SIGCONT"));
  let timeouts = 0;
  const onRetry = ({ url }) => url.includes(`${address}/v2/kv`) && timeouts++;
  const connect = () => new Client(address, { zone, timeout: 60_000, onRetry });
  const [db, watcher, holder] = range(3).map(connect);
  await db.get("k");
  const items = watcher.collection("frozen");
  const change = items.watch({ position: await items.position(), signal: AbortSignal.timeout(60_000) }).next();
  const work = async () => {
    await sleep(500);
    process.kill(pid, "SIGSTOP");
    const leaseEnd = sleep(8000);
    for (const n of range(20)) await db.put(`k${n % 2}`, "v");
    await db.collection("frozen").put("a", "1");
    equal((await Promise.race([change, leaseEnd]))?.value.key, "a");
    await leaseEnd;
  };
  await holder.lock("frozen", work, { lease: 8000 });
  equal(timeouts, 1);
});

test("a counter and an upload survive the death of their node", async () => {
  const db = new Client(addresses, { zone, timeout: 60_000 });
  const piece = randomBytes(5 << 20);
  let adds;
  async function* source() {
    yield piece;
    adds = range(300).map(() => db.atomic.add("survivor", 1));
    await adds[100];
    process.kill(pid, "SIGKILL");
    yield piece;
  }
  await db.upload("survivor", source());
  await Promise.all(adds);
  equal((await db.atomic.get("survivor")).value, "300");
  ok(Buffer.concat([piece, piece]).equals(await db.bucket("", { codec: bytes }).get("survivor")));
});

test("a write that reaches no node is refused", async () => {
  await rejects(new Client(address).put("k", "v", { timeout: 1000 }), { name: "Refused", code: "CONNECTION_LOST" });
});

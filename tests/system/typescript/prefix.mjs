// GATEWAY is the URL under which nginx serves the first node.
import { deepEqual, equal } from "node:assert/strict";
import { test } from "node:test";
import { Client } from "starling-kv";
import { addresses, all } from "./support.mjs";

const [db, direct] = [new Client(process.env.GATEWAY, { discover: false }), new Client(addresses)];

test("a gateway that rewrites paths changes no key", async () => {
  const keys = ["a/b", "a//b", "a/../b", "a/./b", "/", "../../x", "..", "a\\b", "\0", "a+b c;%2f?#\n", "\udcff"];
  for (const place of [(client) => client, (client) => client.collection("c"), (client) => client.atomic]) {
    for (const [index, key] of keys.entries()) await place(db).put(key, String(index));
    for (const key of keys) deepEqual(await place(db).get(key), await place(direct).get(key));
  }
  deepEqual((await all(direct.keys())).sort(), keys.toSorted());
});

test("large values and watches keep the path", async () => {
  const value = "v".repeat(3 << 20);
  await db.upload("large//value", value);
  equal((await db.get("large//value")) === value, true);
  await direct.atomic.put("x//y", "seen");
  equal((await db.atomic.watch("x//y").next()).value.value, "seen");
});

// A program for this release's TypeScript package. Usage: node typescript_program.mjs HOST:PORT BUCKET
import { deepEqual, equal } from "node:assert/strict";
import { Client, json } from "starling-kv";

const [address, name] = process.argv.slice(2);
const db = new Client(address, { timeout: 60_000 });
const bucket = db.bucket(name);
await bucket.putMany([["greeting", "hello"]]);
await bucket.put("greeting", "hi", { ttl: 600_000 });
equal(await bucket.get("greeting"), "hi");
await bucket.delete("greeting");
equal(await bucket.get("greeting"), undefined);

const wishes = db.bucket(name, { codec: json(), merge: (lists) => lists.flat() });
deepEqual(await wishes.update("ann", (list = []) => [...list, "tea"]), ["tea"]);

const chat = bucket.collection("chat");
await chat.put("09:00", "hello");
const items = [];
for await (const { key, value } of chat.query({ prefix: "09" })) items.push([key, value]);
deepEqual(items, [["09:00", "hello"]]);

equal((await bucket.atomic.add("hits", 2)).value, 2);

// Uses a generated client as an application would, without casts. openapi_client_test.py writes the two local modules.

import assert from "node:assert/strict";
import { test } from "node:test";
import { addToCart } from "./guide"; // also sets the node's address
import * as api from "./starling";

async function ok<T>(call: Promise<{ data?: T; error?: unknown }>): Promise<T> {
  const { data, error } = await call;
  assert(data !== undefined, JSON.stringify(error));
  return data;
}

const get = (key: string) => ok(api.getKey({ path: { key } }));
const put = (key: string, value: BlobPart) => ok(api.putKey({ path: { key }, body: new Blob([value]) }));
const texts = (entry: { values?: api.Content[] }) => entry.values?.map((value) => value.text).sort();
const lastSegment = (url = "") => url.slice(url.lastIndexOf("/") + 1);

test("a key is absent, has one value, has siblings, and is merged", async () => {
  assert.deepEqual(texts(await get("cart")), []);
  await addToCart("cart", "milk");
  assert.deepEqual(texts(await get("cart")), ["milk"]);
  await put("cart", "eggs");
  assert.deepEqual(texts(await get("cart")), ["eggs", "milk"]);
  await addToCart("cart", "tea");
  const { values, context } = await get("cart");
  assert.deepEqual(
    values.map((value) => value.text?.split(",").sort()),
    [["eggs", "milk", "tea"]],
  );
  await ok(api.deleteKey({ path: { key: "cart" }, headers: { "Starling-Context": context } }));
  assert.equal((await get("cart")).found, false);
});

test("a JSON value is not taken for the answer", async () => {
  const text = '{"values":["milk"]}';
  const headers = { "Content-Type": "application/json", "If-None-Match": "*" };
  await ok(api.putKey({ path: { key: "json" }, headers, query: { ttl: "1h", w: "all" }, body: new Blob([text]) }));
  const [value] = (await get("json")).values;
  assert.deepEqual([value.text, value.content_type], [text, "application/json"]);
  assert(value.ttl_ms);
});

test("binary values", async () => {
  const bytes = new Uint8Array([255, 0, 1]);
  await put("binary", bytes);
  assert.equal((await get("binary")).values[0].base64, "/wAB");
  const raw = await ok(api.getRawValue({ path: { key: "binary" } }));
  assert.deepEqual(new Uint8Array(await raw.arrayBuffer()), bytes);
});

test("keys with slashes and other special characters, in pages", async () => {
  const keys = ["a+/../b", "a+//b/", "a+/b c?#%&é"];
  for (const key of keys) {
    await put(key, key);
    assert.deepEqual(texts(await get(key)), [key]);
  }
  const listed: api.Bytes[] = [];
  let after: string | undefined;
  do {
    const page: api.EntryPage = await ok(api.listKeys({ query: { prefix: "a+/", limit: 2, keys: true, after } }));
    listed.push(...page.items.map((item) => item.key));
    after = page.after;
  } while (after);
  assert.deepEqual(listed.sort(), keys);
});

test("a failed condition has the present value and version", async () => {
  const path = { key: "name/ann" };
  const claim = (user: string) => api.putAtomicKey({ path, headers: { "If-None-Match": "*" }, body: new Blob([user]) });
  assert.equal((await ok(api.getAtomicKey({ path }))).value, null);
  const { version } = await ok(claim("17"));
  const { error } = await claim("18");
  assert(error && "current" in error);
  assert.deepEqual([error.name, error.current.value?.text, error.current.version], ["CONDITION_FAILED", "17", version]);
  assert((await ok(api.deleteAtomicKey({ path, headers: { "If-Match": `"${version}"` } }))).applied);
});

test("a counter is exact beyond 2^53, and counts a retry once", async () => {
  const path = { key: "counter" };
  await ok(api.addToCounter({ path, query: { add: Number.MAX_SAFE_INTEGER } }));
  for (let attempt = 0; attempt < 2; attempt++) {
    const sum = await ok(api.addToCounter({ path, query: { add: 2 }, headers: { "Idempotency-Key": "order-7" } }));
    assert.equal(BigInt(sum.value), 2n ** 53n + 1n);
  }
});

test("items", async () => {
  const query = { collection: "chat" };
  await ok(api.putItem({ path: { key: "09:00" }, query, body: new Blob(["hello"]) }));
  const { position } = await ok(api.watchItems({ query }));
  await ok(api.putItems({ query, body: [{ key: "09:05", value: "hi" }] }));
  assert.deepEqual((await ok(api.watchItems({ query: { ...query, position } }))).items.map(texts), [["hi"]]);
  assert.deepEqual(texts(await ok(api.getItem({ path: { key: "09:00" }, query }))), ["hello"]);
  const page = await ok(api.listItems({ query: { ...query, reverse: true } }));
  assert.deepEqual(page.items.map(texts), [["hi"], ["hello"]]);
  assert.equal((await ok(api.deleteItemRange({ query }))).deleted, 2);
});

test("a batch in which one key fails", async () => {
  const body = [
    { key: "ann", value: "milk" },
    { key: "bob", value: { base64: "/w==" }, context: "AAAA" },
  ];
  const [ann, bob] = (await ok(api.putKeys({ body }))).items;
  assert.deepEqual([ann.siblings, bob.error?.name], [1, "BAD_CONTEXT"]);
  assert.deepEqual((await ok(api.getKeys({ body: [{ key: "ann" }, { key: "bob" }] }))).items.map(texts), [
    ["milk"],
    [],
  ]);
  assert.equal((await ok(api.deleteKeys({ body: [{ key: "ann" }] }))).items[0].siblings, 0);
});

test("a large value", async () => {
  const path = { upload: lastSegment((await ok(api.beginUpload({ query: { key: "film" } }))).upload) };
  await ok(api.putUploadPiece({ path, body: new Blob([new Uint8Array(9_000_000)]) }));
  await ok(api.commitUpload({ path }));
  const [film] = (await get("film")).values;
  assert.equal((await ok(api.getLargeValue({ path: { value: lastSegment(film.path) } }))).size, 9_000_000);
});

test("the cluster", async () => {
  const status = await ok(api.getStatus());
  assert.deepEqual([status.ready, status.change, status.members[0].state], [true, null, "alive"]);
  const [member] = (await ok(api.listMembers())).members;
  assert(member.url?.startsWith("http://"));
  assert.equal((await ok(api.canStop({ query: { nodes: [member.name] } }))).safe, false);
  await ok(api.setBucket({ body: { name: "cache", conflicts: "latest", w: "all" } }));
  assert.equal((await ok(api.listBuckets())).buckets.find((bucket) => bucket.name === "cache")?.w, "all");
});

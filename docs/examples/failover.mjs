// Uses Starling over HTTP, fails over between nodes, and retries a write without applying it twice.
// It needs Node.js 26 or later and no packages. docs/develop/http.md explains it.
//
//     node failover.mjs http://db-1:4703 http://db-2:4703 http://db-3:4703

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

const nodes = process.argv.slice(2).map((url) => new URL(url));
let current = 0; // the index of the node to try first

/**
 * Tries the nodes in turn, and returns the JSON of the first success. Throws an Error whose `inDoubt` says whether a
 * write may have been applied.
 * @param {string} method
 * @param {string} path
 * @param {{ body?: string, headers?: Record<string, string> }} options
 */
async function request(method, path, { body, headers } = {}) {
  const options = { method, body, headers: { "Idempotency-Key": randomUUID(), ...headers } }; // for all attempts
  const deadline = performance.now() + 15_000;
  for (let failures = 0; ; failures++) {
    const node = current;
    const signal = AbortSignal.timeout(3_000); // a node may take 2 s, and a frozen node never answers
    const { status, text, wait } = await fetch(new URL(path, nodes[node]), { ...options, signal })
      .then(async (got) => ({ status: got.status, text: await got.text(), wait: got.headers.get("Retry-After") }))
      .catch((error) => ({ status: 503, text: `${error.cause ?? error}`, wait: null }));
    if (status === 200) return JSON.parse(text);

    const pause = 1000 * (Number(wait) || 0) + Math.random() * Math.min(50 * 2 ** failures, 1000);
    if (status >= 500) current = (node + 1) % nodes.length;
    if (status < 500 || performance.now() + pause > deadline) {
      const inDoubt = method !== "GET" && (status >= 500 || failures > 0); // an earlier attempt may still arrive
      throw Object.assign(new Error(inDoubt ? `in doubt: ${text}` : text), { status, inDoubt });
    }
    await sleep(pause);
  }
}

/**
 * Adds an item to a comma-separated list, and merges any siblings. Returns the new list.
 * @param {string} key
 * @param {string} item
 */
async function addToList(key, item) {
  const path = `/v2/kv/-?${new URLSearchParams({ key })}`; // in the query, even the key ".." arrives unchanged
  /** @type {{ values: { text: string }[], context: string }} */
  const { values, context } = await request("GET", path);
  const items = new Set([...values.flatMap((value) => value.text.split(",")), item]);
  const body = [...items].sort().join(",");
  await request("PUT", path, { body, headers: { "Starling-Context": context } });
  return body;
}

try {
  if (nodes.length === 0) throw new Error("usage: node failover.mjs http://HOST:4703 ...");
  console.log("orders:", (await request("POST", "/v2/atomic/orders?add=1")).value);
  console.log("wishes:", await addToList("wishes", "tea"));
} catch (error) {
  console.error(/** @type {Error} */ (error).message);
  process.exitCode = 1;
}

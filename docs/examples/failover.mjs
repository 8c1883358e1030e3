// Uses Starling over HTTP, fails over between nodes, and retries a write without applying it twice.
// It needs Node.js 26 or later and no packages. docs/develop/http.md explains it.
//
//     node failover.mjs http://db-1:4703 http://db-2:4703 http://db-3:4703

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

const nodes = process.argv.slice(2).map((url) => new URL(url).href.replace(/\/$/, "")); // each may have a path
let current = 0; // the index of the node to try first

/**
 * Sends a request once. Returns the JSON of a success, or else a message and the pause that Retry-After asks for.
 * @param {string} url
 * @param {RequestInit} options
 * @param {string} required
 */
async function attempt(url, options, required) {
  try {
    const signal = AbortSignal.timeout(3_000); // a node may take 2 s, and a frozen node never answers
    // By default, fetch follows some redirects with a GET, whose success would pass for the write's.
    const response = await fetch(url, { ...options, signal, redirect: "manual" });
    const [status, text] = [response.status, await response.text()];
    if (response.ok) {
      const json = text.startsWith("{") ? JSON.parse(text) : {};
      return required in json ? { status: 200, json } : { status: 502, text: `the answer is not a node's: ${text}` };
    }
    const location = response.headers.get("Location");
    if (location) return { status, text: `${status}: redirects are not followed: use ${location}` };
    const after = response.headers.get("Retry-After") ?? "0"; // seconds or a date
    return { status, text, wait: /^\d+$/.test(after) ? 1000 * Number(after) : Date.parse(after) - Date.now() };
  } catch (error) {
    return { status: 503, text: `${/** @type {Error} */ (error).cause ?? error}` };
  }
}

/**
 * Tries the nodes in turn, and returns the JSON of the first success. Throws an Error whose `inDoubt` says whether a
 * write may have been applied. All writes with the same `id` are one write, from any program.
 * @param {string} method
 * @param {string} path
 * @param {string} required A member of a node's reply. A gateway may answer with a success of its own.
 * @param {{ body?: string, headers?: Record<string, string>, id?: string }} options
 */
async function request(method, path, required, { body, headers, id = randomUUID() } = {}) {
  const key = Buffer.from(id).toString("latin1"); // so that fetch sends it as UTF-8
  const options = { method, body, headers: { "Idempotency-Key": key, ...headers } }; // for all attempts
  const deadline = performance.now() + 15_000;
  for (let failures = 0; ; failures++) {
    const node = current;
    const { status, json, text, wait } = await attempt(nodes[node] + path, options, required);
    if (status === 200) return json;

    const retry = status >= 500 || status === 429;
    const pause = Math.max(wait || 0, 0) + Math.random() * Math.min(50 * 2 ** failures, 1000);
    if (retry) current = (node + 1) % nodes.length;
    if (!retry || performance.now() + pause > deadline) {
      const inDoubt = method !== "GET" && (retry || status < 400 || failures > 0); // an attempt may still arrive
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
  const { values, context } = await request("GET", path, "values");
  const items = new Set([...values.flatMap((value) => value.text.split(",")), item]);
  const body = [...items].sort().join(",");
  await request("PUT", path, "siblings", { body, headers: { "Starling-Context": context } });
  return body;
}

try {
  if (nodes.length === 0) throw new Error("usage: node failover.mjs http://HOST:4703 ...");
  const orders = await request("POST", "/v2/atomic/orders?add=1", "value", { id: process.env.ORDER_ID });
  console.log("orders:", orders.value);
  console.log("wishes:", await addToList("wishes", "tea"));
} catch (error) {
  console.error(/** @type {Error} */ (error).message);
  process.exitCode = 1;
}

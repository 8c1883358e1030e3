// What typescript_test.py tells the cases about its cluster, and helpers for them.
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

/** Each has an address, a peer address, a zone and a pid. */
export const nodes = JSON.parse(process.env.NODES);
export const addresses = nodes.map(({ address }) => address);
export const range = (length) => Array.from({ length }, (_, index) => index);

export async function all(iterable) {
  const items = [];
  for await (const item of iterable) items.push(item);
  return items;
}

/** Waits until the condition holds. */
export async function until(condition) {
  const patience = AbortSignal.timeout(60_000);
  while (!condition()) await sleep(10, undefined, { signal: patience });
}

/** Serves HTTP until the test ends, and returns the address. */
export async function serve(test, handle) {
  const server = createServer(handle).listen(0, "127.0.0.1");
  test.after(() => {
    server.close();
    server.closeAllConnections();
  });
  await once(server, "listening");
  return `127.0.0.1:${server.address().port}`;
}

process.on("warning", (warning) => {
  if (warning.name !== "ExperimentalWarning") throw warning;
});

// Counts with a plain fetch loop at the nodes in the arguments. Prints each add's outcome, until standard input ends.
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

const nodes = process.argv.slice(2);
let running = true;
process.stdin.resume().on("end", () => {
  running = false;
});

async function add() {
  const headers = { "Idempotency-Key": randomUUID() };
  for (let attempt = 0; attempt < 100; attempt++) {
    const node = nodes[Math.floor(Math.random() * nodes.length)];
    try {
      const signal = AbortSignal.timeout(300 * (attempt + 1));
      const response = await fetch(`${node}/v2/atomic/orders?add=1`, { method: "POST", headers, signal });
      const body = await response.json();
      if (response.status < 500) return `${body.value} ${attempt}`;
    } catch {
      // No answer: try again.
    }
    await sleep(50);
  }
  return "doubt 100";
}

async function count() {
  while (running) console.log(await add());
}

await Promise.all(Array.from({ length: 8 }, count));

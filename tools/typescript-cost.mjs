// Prints the application's CPU time for a get of the TypeScript package. docs/reference/performance.md has a run.
// Usage, after `npm install`: node tools/typescript-cost.mjs HOST:PORT,...
import { Client } from "starling-kv";

const ROUNDS = 5;
const keys = Array.from({ length: 100 }, (_, n) => `cost${n}`);
const options = { timeout: 60_000, attemptTimeout: 20_000 };
const clients = [new Client(process.argv[2], options), new Client(process.argv[2], { ...options, fetch })];

/** Returns the microseconds of CPU for one get. @param {Client} db @param {number} atOnce */
async function cost(db, atOnce) {
  const gets = atOnce === 1 ? 2000 : 20_000;
  const before = process.cpuUsage();
  let n = 0;
  const loop = async () => {
    while (n < gets) await db.get(keys[n++ % keys.length]);
  };
  await Promise.all(Array.from({ length: atOnce }, loop));
  const { user, system } = process.cpuUsage(before);
  return (user + system) / gets;
}

await clients[0].putMany(
  keys.map((key) => [key, "v".repeat(100)]),
  { ttl: 3_600_000 },
);
console.log("| Gets at once | `node:http`, µs | `fetch`, µs |\n|---|---|---|");
for (const atOnce of [1, 32]) {
  const rounds = [];
  for (let round = 0; round <= ROUNDS; round++)
    rounds.push([await cost(clients[0], atOnce), await cost(clients[1], atOnce)]);
  const counted = rounds.slice(1); // the first lets the compiler finish
  const medians = clients.map((_, n) => counted.map((round) => round[n]).sort((a, b) => a - b)[ROUNDS >> 1]);
  console.log(`| ${atOnce} | ${medians.map(Math.round).join(" | ")} |`);
}

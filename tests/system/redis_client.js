// Uses node-redis with its defaults. Argument: the port.
const { deepStrictEqual: same } = require("node:assert");
const { createClient } = require("redis");

async function main() {
  const redis = createClient({ url: `redis://127.0.0.1:${process.argv[2]}/2` });
  await redis.connect();
  same(await Promise.all([redis.set("n", "1"), redis.incr("n"), redis.get("n"), redis.get("none")]), [
    "OK",
    2,
    "2",
    null,
  ]);
  same((await redis.multi().incr("n").expire("n", 600).exec()).map(Number), [3, 1]);

  const keys = Array.from({ length: 40 }, (_, n) => `key:${n}`);
  await redis.mSet(keys.map((key) => [key, "v"]));
  const found = [];
  for await (const page of redis.scanIterator({ MATCH: "key:*", COUNT: 3 })) found.push(page);
  same(found.flat().sort(), keys.sort());
  await redis.quit();
}

main();

// A shop with logins, a cart, a counter of orders and a chat. Usage: node shop.mjs [NODES [PORT]]
import { randomUUID, scryptSync, timingSafeEqual } from "node:crypto";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { Client, InDoubt, json, StarlingError } from "starling-kv";

/** @typedef {Record<string, number>} Cart How often each item was added or removed. Odd means that it is in. */

/** Keeps the latest change of each item. @param {Cart[]} siblings @returns {Cart} */
const merge = (siblings) => Object.fromEntries(siblings.flatMap(Object.entries).sort((a, b) => a[1] - b[1]));
/** @param {Cart} cart */
const itemsOf = (cart = {}) => Object.keys(cart).filter((item) => cart[item] % 2 === 1);

const db = new Client(process.argv[2]);
const users = db.bucket("users");
const sessions = db.bucket("sessions", { ttl: 30 * 60_000 });
const carts = db.bucket("carts", { codec: json(), merge });
const shop = db.bucket("shop", { codec: json() });
const chat = shop.collection("chat");

/** Registers a free name, or checks its password. @param {string} name @param {string} password */
async function mayLogIn(name, password) {
  const hashed = (/** @type {string} */ salt) => `${salt}:${scryptSync(password, salt, 32).toString("hex")}`;
  let { value } = await users.atomic.get(name);
  if (!value) {
    const claim = await users.atomic.put(name, hashed(randomUUID()), { ifVersion: 0 });
    if (claim.applied) return true;
    value = claim.value ?? "";
  }
  return timingSafeEqual(Buffer.from(value), Buffer.from(hashed(value.split(":")[0])));
}

/** @param {import("node:http").IncomingMessage} request @param {import("node:http").ServerResponse} response */
async function handle(request, response) {
  const reply = (/** @type {unknown} */ body, status = 200) =>
    response.writeHead(status, { "Content-Type": "application/json" }).end(`${JSON.stringify(body)}\n`);
  const route = `${request.method} ${request.url}`;
  const { name, password, item, message } = Object.fromEntries(new URLSearchParams(await text(request)));

  if (route === "POST /login") {
    if (!name || !password || !(await mayLogIn(name, password))) return reply("wrong name or password", 401);
    const session = randomUUID();
    await sessions.put(session, name);
    response.setHeader("Set-Cookie", `session=${session}; HttpOnly; SameSite=Strict`);
    return reply(`hello, ${name}`);
  }
  const session = request.headers.cookie?.match(/\bsession=([\w-]{36})/)?.[1];
  const user = session && (await sessions.get(session));
  if (!user) return reply("log in first", 401);

  if (route === "GET /cart") return reply(itemsOf(await carts.get(user)));
  if (item && (route === "POST /cart" || route === "DELETE /cart")) {
    const cart = await carts.update(user, (cart = {}) => {
      const isAsWanted = itemsOf(cart).includes(item) === (route === "POST /cart");
      return isAsWanted ? cart : { ...cart, [item]: Object.hasOwn(cart, item) ? cart[item] + 1 : 1 };
    });
    return reply(itemsOf(cart));
  }
  if (route === "POST /orders") return reply({ order: (await shop.atomic.add("orders", 1)).value });
  if (message && route === "POST /chat") {
    await chat.put(`${new Date().toISOString()} ${randomUUID()}`, { user, message }, { ttl: 24 * 3_600_000 });
    return reply("sent");
  }
  if (route === "GET /chat") {
    const closed = new AbortController();
    if (response.destroyed) return;
    response.on("close", () => closed.abort());
    response.writeHead(200, { "Content-Type": "text/event-stream" }).flushHeaders();
    const onRestart = () => response.write("event: clear\ndata:\n\n");
    for await (const change of chat.watch({ signal: closed.signal, onRestart })) {
      if (change.error) console.error(change.error);
      else if (!change.deleted) response.write(`id: ${change.key}\ndata: ${JSON.stringify(change.value)}\n\n`);
    }
    return;
  }
  reply("there is no such route, or a field is missing", 404);
}

createServer((request, response) =>
  handle(request, response).catch((error) => {
    console.error(error);
    if (!response.headersSent) response.writeHead(error instanceof StarlingError ? 503 : 500);
    response.end(error instanceof InDoubt ? "that may have worked: check before you repeat it\n" : "that failed\n");
  }),
).listen(Number(process.argv[3] ?? 8080), "127.0.0.1", () => console.log("the shop is open"));

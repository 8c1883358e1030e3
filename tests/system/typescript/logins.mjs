// Login files. The working directory has reader.login, narrow.login, and the CA of another cluster.
import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { subscribe } from "node:diagnostics_channel";
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { inspect } from "node:util";
import { Client } from "starling-kv";
import { addresses, until } from "./support.mjs";

const text = readFileSync(process.env.STARLING_LOGIN, "utf8");
const [, token] = text.match(/token = "(.*)"/);
const connect = (login) => new Client(addresses, { login, timeout: 60_000 });

test("a login works however it was saved", async () => {
  const utf16 = Buffer.from(`\ufeff${text}`, "utf16le");
  const forms = [
    `\ufeff${text.replaceAll("\n", "\r\n")}`,
    `${text.replaceAll("\n", "\n  ")}\n# token = "old"`,
    `'${text}'`,
    text.replaceAll("\n", " "),
    text.replaceAll("\n", ""),
    JSON.stringify(text),
    btoa(text),
  ];
  for (const form of forms) await connect(form).get("k");
  for (const form of [...forms, utf16, Buffer.from(utf16).swap16()]) {
    writeFileSync("saved.login", form);
    await connect("saved.login").get("k");
  }
});

test("a changed file applies at once, and a broken one does not", async () => {
  const db = connect("reader.login");
  await rejects(db.put("k", "v"), { name: "Refused", code: "DENIED" });
  for (const content of [text, ""]) {
    writeFileSync("reader.login", content);
    equal((await db.put("k", "v")).siblings, 1);
  }
});

test("wrong logins are refused, and no token is shown", async () => {
  const hidesToken = (value) => !inspect(value, { depth: null }).includes(token);
  const foreign = `token = "${token}"\nca = """${readFileSync("foreign.pem")}"""`;
  for (const login of [false, foreign, text.replace(token, `${token}x`)])
    await rejects(connect(login).put("k", "v"), { name: "Refused", code: "UNAUTHENTICATED" });
  for (const login of [token, "absent.login", text.slice(0, -100)]) throws(() => connect(login), hidesToken);
  throws(() => new Client(`http://${addresses[0]}`), /https/);
  ok(hidesToken(connect(text)));
});

test("gets that share a request have the user's permissions", async () => {
  const db = connect("narrow.login");
  const gets = ["allowed", "secret"].flatMap((name) => ["a", "b"].map((key) => db.bucket(name).get(key)));
  const outcomes = await Promise.all(gets.map((get) => get.catch(({ code }) => code)));
  deepEqual(outcomes, [undefined, undefined, "DENIED", "DENIED"]);
});

test("the client closes its idle connections before the nodes do", async () => {
  const sockets = new Set();
  subscribe("http.client.response.finish", ({ request }) => sockets.add(request.socket));
  await connect(text).get("k");
  await until(() => sockets.values().every((socket) => socket.destroyed));
  ok(sockets.size > 0 && sockets.values().every((socket) => socket.timeout < 4000 && !socket.readableEnded));
});

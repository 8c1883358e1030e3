// Runs the calls of typescript.py. Each call and each reply is a line of JSON.
const { createInterface } = require("node:readline");

try {
  require.resolve("starling-kv");
} catch {
  process.exit(1); // the caller says what is missing
}
const { bytes, Client, InDoubt, StarlingError } = require("starling-kv");

/** Describes an error. For a write in doubt, the message is that of its last attempt. @param {unknown} error */
function describe(error) {
  if (!(error instanceof StarlingError)) throw error;
  const { message } = error.cause instanceof StarlingError ? error.cause : error;
  return { ...error, message, inDoubt: error instanceof InDoubt };
}

/** @this {Record<string, unknown>} @param {string} name @param {unknown} value */
function toJson(name, value) {
  const original = this[name];
  return original instanceof Uint8Array ? { base64: Buffer.from(original).toString("base64") } : value;
}

/** @param {string} _name @param {{ base64?: string } | "Infinity"} value */
function fromJson(_name, value) {
  if (value === "Infinity") return Infinity;
  return value.base64 === undefined ? value : Buffer.from(value.base64, "base64");
}

async function main() {
  const [addresses, name, options] = JSON.parse(process.argv[2]);
  /** @type {object[]} */
  const retries = [];
  /** @param {import("starling-kv").Retry} retry */
  const onRetry = ({ method, url, error }) =>
    retries.push({ method, url, error: describe(error), at: Number(process.hrtime.bigint()) / 1e9 });
  const bucket = new Client(addresses, { ...options, onRetry }).bucket(name, { codec: bytes });
  console.log('"ready"');

  for await (const line of createInterface(process.stdin)) {
    const [collection, method, ...parameters] = JSON.parse(line, fromJson);
    const keys = collection ? bucket.collection(collection) : bucket;
    const target = method.startsWith("atomic.") ? keys.atomic : keys;
    let reply;
    try {
      reply = { result: await Reflect.get(target, method.replace("atomic.", "")).apply(target, parameters) };
    } catch (error) {
      reply = { error: describe(error) };
    }
    console.log(JSON.stringify({ ...reply, retries: retries.splice(0) }, toJson));
  }
  process.exit();
}

main();

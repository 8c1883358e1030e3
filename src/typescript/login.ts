import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync, statSync } from "node:fs";
import { Agent } from "node:https";
import { dirname, resolve } from "node:path";
import { checkServerIdentity, createSecureContext } from "node:tls";
import type { Fetch } from "./http.js";
import { KEEP_ALIVE, requestWithAgent } from "./transport.js";

const FIELD = /\b(token|ca|certificate|private_key)["']?\s*=\s*("""|'''|"|')(.*?)(?:\2|$)/gs;
const CERTIFICATE = /-----BEGIN CERTIFICATE-----(.*?)-----END CERTIFICATE-----/gs;

/** Returns a login's text without comments. Undoes UTF-16, base64 and escaped line breaks. */
function repaired(saved: Buffer): string {
  if (saved[0] === 0xfe) saved.swap16();
  const text = saved.toString(saved[0] === 0xff ? "utf16le" : "utf8").trim();
  if (/^["']?[\w+/\s]+=*["']?$/.test(text)) return repaired(Buffer.from(text, "base64"));
  if (/[\r\n]/.test(text)) return text.replace(/(^|\s)#.*/g, "");
  return text.includes("\\n") ? repaired(Buffer.from(text.replace(/\\[rn]/g, "\n").replace(/\\(.)/g, "$1"))) : text;
}

/** Returns the TLS options and headers for a login. No message quotes the login. */
function parse(saved: Buffer, directory: string) {
  const fields = Array.from(repaired(saved).matchAll(FIELD), ([, name, , value]) => [name, value]);
  const { token = "", ca = "", certificate, private_key }: Record<string, string> = Object.fromEntries(fields);
  if (!/^[!-~]+$/.test(token) && !(certificate && private_key))
    throw new TypeError("the login must be the path or the whole content of a file that `kvcli user add` wrote");
  const bodies = Array.from(ca.replace(/\\[rn]/g, "").matchAll(CERTIFICATE), ([, body = ""]) => body);
  const trusted = bodies.map((body) => new X509Certificate(Buffer.from(body, "base64")));
  if (ca.trim() && !trusted.length) throw new TypeError("the login's ca is not PEM: run `kvcli security update-login`");
  const [cert, key] = [certificate, private_key].map((path) => {
    if (path && !existsSync(resolve(directory, path)))
      throw new TypeError("the login's certificate and private_key must be the paths of PEM files");
    return path && readFileSync(resolve(directory, path));
  });
  const headers: Record<string, string> = token ? { authorization: `Bearer ${token}` } : {};
  // The certificates that nodes issue to themselves have this name, under whichever address they are reached.
  const servername = trusted.some((one) => one.subject.includes("O=Starling cluster")) ? "starling.cluster" : undefined;
  const tls = { ca: trusted.join("") || undefined, cert, key, allowPartialTrustChain: true };
  return { ...tls, secureContext: createSecureContext({ ...tls, minVersion: "TLSv1.3" }), servername, headers };
}

/**
 * Returns a `fetch` that logs in, given a login file's path or content. Node's own cannot be told which CA to trust.
 * A node's certificate may name one of `hosts` instead of its own address.
 */
export function fetchWithLogin(login: string, hosts: string[]): Fetch {
  const path = existsSync(login) ? resolve(login) : undefined;
  if (!path && /^[^=\n]*\.[^=\n]*$/.test(login)) throw new TypeError(`login: no such file, seen from ${resolve()}`);
  const load = () => (path ? parse(readFileSync(path), dirname(path)) : parse(Buffer.from(login), "."));
  const verify: typeof checkServerIdentity = (host, peer) =>
    hosts.some((given) => !checkServerIdentity(given, peer)) ? undefined : checkServerIdentity(host, peer);
  const agent = new Agent({ ...KEEP_ALIVE, checkServerIdentity: verify });
  let current = load();
  let loaded = "";

  return (url, init) => {
    try {
      // The file is loaded when it changes, and every minute for the sake of a renewed client certificate.
      const file = path ? statSync(path) : undefined;
      const stamp = `${file?.ctimeMs} ${Math.floor(performance.now() / 60_000)}`;
      if (stamp !== loaded && !file?.isFIFO()) current = load();
      loaded = stamp;
    } catch {
      // While the file is missing or broken, its last good contents apply.
    }
    return requestWithAgent(url, { ...current, ...init, agent, headers: { ...init.headers, ...current.headers } });
  };
}

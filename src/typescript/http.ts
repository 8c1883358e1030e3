import { InDoubt, Refused, type StarlingError } from "./errors.js";
import { errorOf } from "./wire.js";

export type Message = { method?: string; headers?: Record<string, string>; body?: Uint8Array };
type Init = Message & { signal: AbortSignal; redirect: "manual" };
/** The part of `fetch` that this package uses. */
export type Fetch = (url: string, init: Init) => Promise<{ status: number; body: AsyncIterable<Uint8Array> | null }>;
type SystemError = Error & { code?: string; syscall?: string; cause?: SystemError; errors?: SystemError[] };

/** One request to one node. */
export class Exchange extends AbortController {
  /**
   * Returns the reply's JSON, which may report a failed condition, or the bytes of a range. Gives up after `timeout`
   * without progress. Throws InDoubt, even for a read, unless the request certainly had no effect.
   */
  async run(fetch: Fetch, url: string, { method, headers, body }: Message, timeout: number): Promise<unknown> {
    const timer = setTimeout(() => this.abort(), timeout);
    const chunks: Uint8Array[] = [];
    let status: number;
    try {
      const response = await fetch(url, { method, headers, body, signal: this.signal, redirect: "manual" });
      status = response.status;
      for await (const chunk of response.body ?? []) {
        chunks.push(chunk);
        timer.refresh();
      }
    } catch (error) {
      const { origin } = new URL(url);
      if (this.signal.aborted) throw new InDoubt("TIMED_OUT", `${origin} did not answer in time`);
      throw connectionError(origin, error as SystemError);
    } finally {
      clearTimeout(timer);
    }
    return status === 204 || status === 206 ? Buffer.concat(chunks) : replyOf(url, status, Buffer.concat(chunks));
  }
}

function connectionError(origin: string, error: SystemError): StarlingError {
  const cause = error.cause ?? error;
  const { code = "", syscall, message } = cause.errors?.[0] ?? cause;
  if (/CERT|SIGNATURE|UNKNOWN_CA/.test(code) || message.includes("wrong version number"))
    return new Refused("UNAUTHENTICATED", `TLS with ${origin} failed; check the option login: ${message}`, { cause });
  const wasSent = syscall !== "connect" && syscall !== "getaddrinfo";
  const advice = origin.endsWith(":4701") ? "; use the port of listen.http, 4703 by default" : "";
  return new (wasSent ? InDoubt : Refused)("CONNECTION_LOST", `cannot reach ${origin}: ${message}${advice}`, { cause });
}

function replyOf(url: string, status: number, body: Buffer): unknown {
  const reply = jsonOf(body);
  if (reply && (status < 300 || reply.current)) return reply;
  if (reply?.acked) throw errorOf(reply);
  if (status === 400 && body.includes("Starling node"))
    throw new Refused("INVALID", `${new URL(url).origin} is not the node's HTTP port: use the address of listen.http`);
  const message = `${new URL(url).origin} answered with status ${status}, but not as Starling does: check your proxy`;
  throw new InDoubt(status >= 500 || status === 429 ? "CONNECTION_LOST" : "MALFORMED", message);
}

function jsonOf(body: Buffer) {
  try {
    return JSON.parse(body.toString());
  } catch {
    return undefined;
  }
}

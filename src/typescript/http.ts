import { InDoubt, Refused, type StarlingError } from "./errors.js";
import { errorOf, isNodesReply } from "./wire.js";

type Init = { method?: string; headers?: Record<string, string>; body?: Uint8Array };
export interface Message extends Init {
  path: string;
  /** The number of items in the reply to a batch, or of bytes in the reply for a range. */
  replyLength?: number;
}
type Head = { status: number; headers: { get(name: "location" | "retry-after"): string | null | undefined } };
type Response = Head & { body: AsyncIterable<Uint8Array> | null };
/** The part of `fetch` that this package uses. */
export type Fetch = (url: string, init: Init & { signal: AbortSignal }) => Promise<Response>;
type SystemError = Error & { code?: string; syscall?: string; cause?: SystemError; errors?: SystemError[] };

/** One request to one node. */
export class Exchange extends AbortController {
  /**
   * Returns the reply's JSON, which may report a failed condition, or the bytes of a range. Gives up after `timeout`
   * without progress. Throws InDoubt, even for a read, unless the request certainly had no effect.
   */
  async run(fetch: Fetch, url: string, message: Message, timeout: number): Promise<unknown> {
    const { method, headers, body } = message;
    const timer = setTimeout(() => this.abort(), timeout);
    const chunks: Uint8Array[] = [];
    let response: Response;
    try {
      response = await fetch(url, { method, headers, body, signal: this.signal });
      for await (const chunk of response.body ?? []) {
        chunks.push(chunk);
        timer.refresh();
      }
    } catch (error) {
      // Next.js throws from `fetch` to stop prerendering a page, and must get that error back.
      if ("digest" in Object(error)) throw error;
      const { origin } = new URL(url);
      if (this.signal.aborted) throw new InDoubt("TIMED_OUT", `${origin} did not answer in time`);
      throw connectionError(origin, error as SystemError);
    } finally {
      clearTimeout(timer);
    }
    return replyOf(url, message, response, Buffer.concat(chunks));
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

function replyOf(url: string, { method = "GET", path, headers, replyLength }: Message, head: Head, body: Buffer) {
  const { status } = head;
  if (status === 206 && headers?.range && body.length === replyLength) return body;
  if (status === 204 && method === "DELETE" && path.startsWith("/v2/uploads/")) return body;
  const reply = jsonOf(body);
  const isComplete = replyLength === undefined || reply?.items?.length === replyLength;
  if (status < 300 && isComplete && isNodesReply(method, path, reply)) return reply;
  if (status >= 300 && reply?.acked) {
    if (reply.current) return reply;
    throw errorOf(reply);
  }
  if (status === 400 && body.includes("Starling node"))
    throw new Refused("INVALID", `${new URL(url).origin} is not the node's HTTP port: use the address of listen.http`);
  throw Object.assign(proxyError(new URL(url).origin, head), { retryAfter: retryAfterOf(head) });
}

/** Returns the error for a response that no node has made. */
function proxyError(origin: string, { status, headers }: Head): StarlingError {
  if (status === 429) return new Refused("OVERLOADED", `${origin} answered with status 429: a proxy limits requests`);
  const location = status >= 300 && status < 400 && headers.get("location")?.split("?")[0];
  if (location) {
    // Only 307 and 308 say that the request was not passed on. The others may lead to an error page.
    const Outcome = status === 307 || status === 308 ? Refused : InDoubt;
    return new Outcome("UNSUPPORTED", `${origin} redirects to ${location}: give the client the final address`);
  }
  const message = `${origin} answered with status ${status}, but not as Starling does: check your proxy`;
  return new InDoubt(status >= 500 ? "CONNECTION_LOST" : "MALFORMED", message);
}

/** Returns the milliseconds of Retry-After, which has seconds or a date, or else 0. */
function retryAfterOf({ headers }: Head): number {
  const value = headers.get("retry-after") ?? "";
  return Math.max(Number.isFinite(Number(value)) ? Number(value) * 1000 : Date.parse(value) - Date.now(), 0) || 0;
}

function jsonOf(body: Buffer) {
  try {
    return JSON.parse(body.toString());
  } catch {
    return undefined;
  }
}

// Request ids, by which nodes recognise the attempts of one write (docs/reference/protocol.md#retries).
import { randomBytes } from "node:crypto";
import type { Request } from "./dispatch.js";
import { percentEncoded } from "./wire.js";

/** Returns the write with the caller's idempotency key, if there is one, in place of an id. */
export function withKey(write: Request, key: string | undefined): Request {
  if (key === undefined) return write;
  if (typeof key !== "string") throw new TypeError("idempotencyKey must be a string");
  return { ...write, headers: { ...write.headers, "idempotency-key": percentEncoded(key) }, newId: () => undefined };
}

/** Returns the id for a write of plain keys or items. */
export function singleUseId(): string {
  return `0xabc${randomBytes(7).toString("hex").slice(1)}`;
}

const idleSessions: { name: string; number: number }[] = [];

/**
 * Runs atomic writes, one at a time, with the ids of a session. A key keeps a receipt for each session, so sessions
 * are reused, and taken only when their first write is sent.
 */
export async function inSession<R>(write: (newId: () => string) => Promise<R>): Promise<R> {
  let session: (typeof idleSessions)[number] | undefined;
  try {
    return await write(() => {
      session ??= idleSessions.pop() ?? { name: randomBytes(8).toString("hex"), number: 0 };
      return `starling-session:${session.name}:${++session.number}`;
    });
  } finally {
    if (session) idleSessions.push(session);
  }
}

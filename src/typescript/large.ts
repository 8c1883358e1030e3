// Values travel in pieces. Each piece is a request with its own retries, so a transfer survives the loss of a node.
import { Dispatch, type Request } from "./dispatch.js";
import { InDoubt } from "./errors.js";
import { type Call, inlineBytes, renewed, type Scope } from "./scope.js";
import { bytesOfSource, readOnce, type Source } from "./source.js";
import type { Content, Written } from "./wire.js";

/** `body` fetches the bytes as you iterate. */
export type Download = { size: number; contentType?: string; body: AsyncIterable<Uint8Array> };
type Upload = { key: string; source: Source; write: Request };

const PIECE = 1 << 20;

async function* piecesOf(source: Source): AsyncGenerator<Uint8Array> {
  let piece = Buffer.alloc(PIECE);
  let filled = 0;
  for await (const chunk of bytesOfSource(source)) {
    for (let rest = chunk; rest.length > 0;) {
      const copied = Math.min(rest.length, PIECE - filled);
      piece.set(rest.subarray(0, copied), filled);
      rest = rest.subarray(copied);
      filled = (filled + copied) % PIECE;
      if (filled > 0) continue;
      yield piece;
      piece = Buffer.alloc(PIECE);
    }
  }
  yield piece.subarray(0, filled);
}

/** Stores the source, and commits it with the options of `write`. */
export async function upload<T>(scope: Scope<T>, call: Call, { key, source, write }: Upload): Promise<Written> {
  const send = (request: Request, limit = call) => new Dispatch<Written>(scope.cluster, request, renewed(limit)).run();
  const query = { w: call.w };
  const begin = { method: "POST", path: "/v2/uploads", query: { ...query, key } };
  let path = "";
  let offset = 0;
  try {
    // The source is read before anything is awaited, so that no error of a stream goes unhandled.
    for await (const body of piecesOf(source)) {
      path ||= (await scope.send<{ upload: string }>(renewed(call), begin)).upload.replace(/^\w+:\/\/[^/]*/, "");
      const headers = { "content-range": `bytes ${offset}-${offset + body.length - 1}/*` };
      if (body.length > 0) await send({ method: "PUT", path, query, headers, body });
      offset += body.length;
    }
    return await send({ ...write, method: "POST", path });
  } catch (error) {
    // If this fails too, the nodes drop the pieces after a day.
    if (path && !(error instanceof InDoubt))
      await send({ method: "DELETE", path, query }, { deadline: 0, timeout: 1000 }).catch(() => {});
    throw error;
  }
}

export function downloadOf<T>(scope: Scope<T>, call: Call, content: Content): Download {
  return { size: content.size, contentType: content.content_type, body: readOnce(download(scope, call, content)) };
}

/** Yields the bytes of a value of any size. */
export async function* download<T>(scope: Scope<T>, call: Call, content: Content): AsyncGenerator<Uint8Array> {
  const { path, size } = content;
  if (!path) return yield inlineBytes(content);
  for (let offset = 0; offset < size; offset += PIECE) {
    const headers = { range: `bytes=${offset}-${offset + PIECE - 1}` };
    const request = { path, query: { r: call.r }, headers, replyLength: Math.min(PIECE, size - offset) };
    yield await new Dispatch<Uint8Array>(scope.cluster, request, renewed(call)).run();
  }
}

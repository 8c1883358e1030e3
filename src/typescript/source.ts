// Turns the source of an upload into bytes.
import { isAnyArrayBuffer } from "node:util/types";

type Chunk = string | ArrayBufferLike | ArrayBufferView | Blob;
/** Bytes or text, whole or in chunks, as from a stream of Node.js or of the web. */
export type Source = Chunk | Iterable<Chunk> | AsyncIterable<Chunk>;

const KINDS = "a string, a Blob, an ArrayBuffer or a view of one, such as a Uint8Array";

function isChunk(value: unknown): value is Chunk {
  return typeof value === "string" || value instanceof Blob || isAnyArrayBuffer(value) || ArrayBuffer.isView(value);
}

/** Yields a source's bytes, and its text as UTF-8. Throws a TypeError for anything else. */
export async function* bytesOfSource(source: Source): AsyncGenerator<Uint8Array> {
  const chunks = isChunk(source) ? [source] : source;
  if (![Symbol.iterator, Symbol.asyncIterator].some((method) => method in Object(chunks)))
    throw new TypeError(`the source must be a stream, or ${KINDS}`);
  let half = ""; // of a surrogate pair that the next string must complete
  for await (const chunk of chunks) {
    if (!isChunk(chunk)) throw new TypeError(`each chunk of the source must be ${KINDS}`);
    if (typeof chunk === "string") {
      const text = half + chunk;
      half = /[\ud800-\udbff]/.test(text.slice(-1)) ? text.slice(-1) : "";
      yield utf8Of(half ? text.slice(0, -1) : text);
    } else if (half) break;
    else if (chunk instanceof Blob) yield* chunk.stream();
    // A copy, because the caller may reuse its buffer while the pieces are sent.
    else if (isAnyArrayBuffer(chunk)) yield new Uint8Array(chunk).slice();
    else yield new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength).slice();
  }
  yield utf8Of(half);
}

function utf8Of(text: string): Uint8Array {
  if (!text.isWellFormed()) throw new TypeError("the source has half of a character, which UTF-8 cannot hold");
  return Buffer.from(text);
}

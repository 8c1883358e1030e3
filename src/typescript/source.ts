// Turns the source of an upload into bytes.
import { Readable } from "node:stream";
import { isAnyArrayBuffer } from "node:util/types";

type Chunk = string | ArrayBufferLike | ArrayBufferView | Blob;
/** Bytes or text, whole or in chunks, as from a stream of Node.js or of the web. */
export type Source = Chunk | Iterable<Chunk> | AsyncIterable<Chunk>;

const KINDS = "a string, a Blob, an ArrayBuffer or a view of one, such as a Uint8Array";
const USED = "the source has already been read or closed: open a new stream for each upload";

function isChunk(value: unknown): value is Chunk {
  return typeof value === "string" || value instanceof Blob || isAnyArrayBuffer(value) || ArrayBuffer.isView(value);
}

/** The streams and iterators that this package has begun to read. A finished iterator looks like an empty one. */
const begun = new WeakSet<object>();

/** Wraps the chunks in a single-use generator. An upload refuses it if it is partly or fully consumed. */
export function readOnce(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  async function* read(): AsyncGenerator<Uint8Array> {
    begun.add(generator);
    yield* chunks;
  }
  const generator = read();
  return generator;
}

/** Returns a chunk that stays the same if the caller reuses its buffer. */
function copyOf(chunk: unknown): unknown {
  if (isAnyArrayBuffer(chunk)) return new Uint8Array(chunk).slice();
  return ArrayBuffer.isView(chunk) ? new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength).slice() : chunk;
}

/** Returns the chunks of a source. Copies those that are already in memory at once, and the others as they come. */
function chunksOf(source: Source): Iterable<unknown> | AsyncIterable<unknown> {
  if (isChunk(source)) return [copyOf(source)];
  if (Array.isArray(source) || source instanceof Set) {
    const copies = new Map(Array.from(new Set(source), (chunk) => [chunk, copyOf(chunk)]));
    return Array.from(source, (chunk) => copies.get(chunk));
  }
  return copiesOf(source);
}

/** Yields a copy of each chunk. Throws a TypeError if the first chunks are gone, so that no value is cut short. */
async function* copiesOf(source: Iterable<Chunk> | AsyncIterable<Chunk>): AsyncGenerator<unknown> {
  const method = [Symbol.asyncIterator, Symbol.iterator].find((method) => method in Object(source));
  if (!method) throw new TypeError(`the source must be a stream, or ${KINDS}`);
  const stream = source as Readable & { locked?: boolean };
  const isUsed = begun.has(source) || stream.locked || stream.readable === false || Readable.isDisturbed(stream);
  if (isUsed) throw stream.errored ?? new TypeError(USED);
  const iterator = Reflect.get(source, method).call(source);
  if (begun.has(iterator)) throw new TypeError(USED);
  begun.add(iterator);
  if (stream.readable) begun.add(stream); // unlike a web stream, it admits a second reader
  for await (const chunk of { [method]: () => iterator } as unknown as AsyncIterable<Chunk>) yield copyOf(chunk);
}

/** Yields a source's bytes, and its text as UTF-8. Throws a TypeError for anything else. */
export async function* bytesOfSource(source: Source): AsyncGenerator<Uint8Array> {
  let half = ""; // of a surrogate pair that the next string must complete
  for await (const chunk of chunksOf(source)) {
    if (!isChunk(chunk)) throw new TypeError(`each chunk of the source must be ${KINDS}`);
    if (typeof chunk === "string") {
      const text = half + chunk;
      half = /[\ud800-\udbff]/.test(text.slice(-1)) ? text.slice(-1) : "";
      yield utf8Of(half ? text.slice(0, -1) : text);
    } else if (half) break;
    else if (chunk instanceof Blob) yield* chunk.stream();
    else yield chunk as Uint8Array;
  }
  yield utf8Of(half);
}

function utf8Of(text: string): Uint8Array {
  if (!text.isWellFormed()) throw new TypeError("the source has half of a character, which UTF-8 cannot hold");
  return Buffer.from(text);
}

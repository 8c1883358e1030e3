// Encodes numbers, times and tuples as keys whose bytes sort like the values. docs/reference/collections.md has the
// format, which Python and C++ share. Within this file, a string has one character for each byte.
import { binaryOf, keyOfBytes } from "./wire.js";

/** A bigint is encoded as an integer, and a number always as a double. The last type is for a Temporal.Instant. */
export type Part = bigint | number | string | Uint8Array | Date | { readonly epochNanoseconds: bigint };
/** BigInt, Number, String, Uint8Array, Date or Temporal.Instant. */
export type Kind = BigIntConstructor | NumberConstructor | StringConstructor | ObjectKind;
type ObjectKind = Uint8ArrayConstructor | DateConstructor | InstantKind<Part>;
type InstantKind<Instant> = { fromEpochNanoseconds(nanoseconds: bigint): Instant };
type ValueOf<K> = K extends Uint8ArrayConstructor | DateConstructor
  ? K["prototype"]
  : K extends InstantKind<infer Value> | ((text: string) => infer Value)
    ? Value
    : never;

const SIGN = 1n << 63n;
const ALL_BITS = (1n << 64n) - 1n;
const NEGATIVE_BASE = 10n ** 19n;
const double = new DataView(new ArrayBuffer(8));

/** Returns the key of a value or tuple. The key of a tuple is a prefix of those of its extensions, and of no others. */
export function encode(value: Part | readonly Part[]): string {
  const binary = Array.isArray(value) ? tupleOf(Array.from(value, encodePart)) : encodePart(value as Part);
  return keyOfBytes(Buffer.from(binary, "latin1"));
}

/** Reverses encode(), given the kind of each part. A Date drops microseconds. Throws a RangeError for any other key. */
export function decode<K extends Kind>(key: string, kind: K): ValueOf<K>;
export function decode<const K extends readonly Kind[]>(
  key: string,
  kinds: K,
): { -readonly [I in keyof K]: ValueOf<K[I]> };
export function decode(key: string, kind: Kind | readonly Kind[]): Part | Part[] {
  const [binary, isTuple] = [binaryOf(key), Array.isArray(kind)];
  const decoders = [kind].flat().map(decoderOf);
  const parts = isTuple ? binary.split(" ").slice(0, -1).map(unescaped) : [binary];
  try {
    const values = parts.map((part, index) => decoders[index]?.(part) as Part);
    // The parsers also accept other spellings.
    const exact = values.map((value, index) => encodePart(value instanceof Date ? timeOf(parts[index] ?? "") : value));
    if (parts.length === decoders.length && (isTuple ? tupleOf(exact) : exact[0]) === binary)
      return isTuple ? values : (values[0] as Part);
  } catch {
    // The error below names the key.
  }
  throw new RangeError(`${JSON.stringify(key)} is not a sort key of the given kinds`);
}

function tupleOf(parts: string[]): string {
  const escaped = (byte: string) => `!${String.fromCharCode(byte.charCodeAt(0) + 0x40)}`;
  return parts.map((part) => `${part.replace(/[^"-\xff]/g, escaped)} `).join("");
}

function unescaped(part: string): string {
  return part.replace(/![@-a]/g, (pair) => String.fromCharCode(pair.charCodeAt(1) - 0x40));
}

function encodePart(part: Part): string {
  if (typeof part === "string") return binaryOf(part);
  if (part instanceof Uint8Array) return Buffer.from(part).toString("latin1");
  if (typeof part === "bigint") {
    if (BigInt.asIntN(64, part) !== part) throw new RangeError(`${part} does not fit the 64 bits of a sort key`);
    return (part < 0n ? "-" : "") + String(part < 0n ? NEGATIVE_BASE + part : part).padStart(19, "0");
  }
  if (typeof part === "number") {
    if (Number.isNaN(part)) throw new RangeError("NaN has no order, and cannot be in a sort key");
    double.setFloat64(0, part || 0);
    return (double.getBigUint64(0) ^ (part < 0 ? ALL_BITS : SIGN)).toString(16).padStart(16, "0");
  }
  if (part instanceof Date) return encodeTime(part, 0n);
  if (typeof part?.epochNanoseconds !== "bigint")
    throw new TypeError("a part of a sort key must be a bigint, number, string, Uint8Array, Date or Temporal.Instant");
  const rest = ((part.epochNanoseconds % 1_000_000n) + 1_000_000n) % 1_000_000n;
  return encodeTime(new Date(Number((part.epochNanoseconds - rest) / 1_000_000n)), rest / 1000n);
}

function encodeTime(time: Date, microseconds: bigint): string {
  const year = time.getUTCFullYear();
  if (!(year >= 1 && year <= 9999)) throw new RangeError("a time in a sort key must be in the years 1 to 9999");
  return time.toISOString().replace("Z", `${String(microseconds).padStart(3, "0")}Z`);
}

function dateOf(part: string): Date {
  return new Date(`${part.slice(0, 23)}Z`);
}

function timeOf(part: string): { epochNanoseconds: bigint } {
  return { epochNanoseconds: BigInt(dateOf(part).getTime()) * 1_000_000n + BigInt(part.slice(23, 26)) * 1000n };
}

function doubleOf(part: string): number {
  const bits = BigInt(`0x${part}`);
  double.setBigUint64(0, bits ^ (bits & SIGN ? SIGN : ALL_BITS));
  return double.getFloat64(0);
}

function decoderOf(kind: Kind): (part: string) => Part {
  if (kind === BigInt) return (part) => (part.startsWith("-") ? BigInt(part.slice(1)) - NEGATIVE_BASE : BigInt(part));
  if (kind === Number) return doubleOf;
  if (kind === String) return (part) => keyOfBytes(Buffer.from(part, "latin1"));
  if (kind === Uint8Array) return (part) => new Uint8Array(Buffer.from(part, "latin1"));
  if (kind === Date) return dateOf;
  if (kind instanceof Object && "fromEpochNanoseconds" in kind)
    return (part) => kind.fromEpochNanoseconds(timeOf(part).epochNanoseconds);
  throw new TypeError("a kind must be BigInt, Number, String, Uint8Array, Date or Temporal.Instant");
}

/** Converts between your values and the stored bytes. */
export interface Codec<T> {
  encode(value: T): Uint8Array;
  decode(stored: Uint8Array): T;
}

function wrongValue(expected: string): never {
  throw new TypeError(`the value must be ${expected}, or the bucket needs another codec: text, json() or bytes`);
}

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Strings, stored as UTF-8. This is the default. */
export const text: Codec<string> = {
  encode: (value) => (typeof value === "string" ? Buffer.from(value) : wrongValue("a string")),
  decode: (stored) => utf8.decode(stored),
};

export const bytes: Codec<Uint8Array> = {
  encode: (value) => (value instanceof Uint8Array ? value : wrongValue("a Uint8Array")),
  decode: (stored) => stored,
};

/** Returns a codec for JSON. It does not check that stored values have the type T. */
export function json<T>(): Codec<T> {
  return {
    encode: (value) => text.encode(JSON.stringify(value) ?? wrongValue("something that JSON can hold")),
    decode: (stored) => JSON.parse(text.decode(stored)),
  };
}

/** A value that may be unreadable, for example because the codec or the merge has failed. */
export type Decoded<T, Raw = Uint8Array> = {
  /** Throws `error` when it is read, if that is set. */
  value: T;
  error?: Error;
  /** With `error`: the stored value, or all siblings. */
  raw?: Raw[];
};

/** Adds the result of `decode` to the fields. Defers its error, so that one key cannot end an iteration. */
export function withValue<Fields, T, Raw>(fields: Fields, raw: Raw[], decode: () => T): Fields & Decoded<T, Raw> {
  try {
    return { ...fields, value: decode() };
  } catch (cause) {
    const error = cause instanceof Error ? cause : new Error(String(cause), { cause });
    return {
      ...fields,
      error,
      raw,
      // It is enumerable, so a copy throws too, and cannot lose the value unnoticed.
      get value(): T {
        throw error;
      },
    };
  }
}

import type { Request } from "./dispatch.js";
import { BatchFailed, hasCode, InDoubt, OUTAGE, Refused, StarlingError } from "./errors.js";
import { singleUseId } from "./ids.js";
import { type Call, renewed, type Scope } from "./scope.js";
import { type Batch, base64, bytesOf, errorOf } from "./wire.js";

export type Item = { key: string; value?: Uint8Array; context?: string };

export const CHUNK_ITEMS = 100;
const CHUNK_BYTES = 1 << 20;
const NOT_SENT = new Refused("ABORTED", "the key was not sent, because an earlier part of the batch has failed");

const jsonOf = ({ key, value, context }: Item) => ({ key: base64(bytesOf(key)), value: base64(value), context });

/** Splits items into requests. */
export function* chunksOf(items: Item[]): Generator<{ keys: string[]; body: Uint8Array }> {
  for (let start = 0; start < items.length;) {
    let bytes = 0;
    const chunk = items.slice(start, start + CHUNK_ITEMS).filter(({ value }, index) => {
      bytes += value?.length ?? 0;
      return index === 0 || bytes <= CHUNK_BYTES;
    });
    yield { keys: chunk.map(({ key }) => key), body: Buffer.from(JSON.stringify(chunk.map(jsonOf))) };
    start += chunk.length;
  }
}

/** Writes all items, or throws BatchFailed. A retry repeats a whole chunk, as the items' ids follow their order. */
export async function writeAll<T>(scope: Scope<T>, call: Call, request: Request, items: Item[]): Promise<void> {
  const failed = new Map(items.map(({ key }) => [key, NOT_SENT]));
  for (const { keys, body } of [...chunksOf(items)]) {
    const check = (reply: Batch) => {
      keys.forEach((key, index) => {
        const error = reply.items[index]?.error;
        if (!error) failed.delete(key);
        else if (failed.has(key)) failed.set(key, errorOf(error));
      });
      const errors = keys.flatMap((key) => failed.get(key) ?? []);
      const worst = errors.find((error) => error instanceof InDoubt) ?? errors.find((error) => hasCode(error, OUTAGE));
      if (errors.length > 0) throw worst ?? errors[0];
    };
    try {
      const write = { ...request, method: "POST", body, replyLength: keys.length, newId: singleUseId, check };
      await scope.send(renewed(call), write);
    } catch (error) {
      if (!(error instanceof StarlingError)) throw error;
      for (const key of keys.filter((key) => failed.has(key)))
        if (error instanceof InDoubt || failed.get(key) === NOT_SENT) failed.set(key, error);
      throw new BatchFailed(failed);
    }
  }
}

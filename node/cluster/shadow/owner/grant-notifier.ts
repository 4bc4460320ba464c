/**
 * Notifies holders of the messages that were granted to them while this gateway was offline. A holder is a gateway that
 * stores the second copy of a message accepted by another one, its owner.
 *
 * The claimant granted those messages and reported that here, where they were dropped. A holder may have missed the
 * grant because the response was lost or it was stalled. Its copies would then become void and the messages would be
 * lost, so this gateway repeats the grant before querying what the holder has. Grants are persisted until the holder
 * acknowledges them.
 */
import { z } from 'zod';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { type Granted, grantedSchema } from '../protocol/shadow-protocol.ts';

const fileSchema = z.object({ v: z.literal(1), granted: z.array(grantedSchema) });

export class GrantNotifier {
  readonly #path: string;
  readonly #pending: Map<string, Set<string>>;

  constructor(path: string) {
    this.#path = path;
    const text = readTextIfExists(path);
    const { granted } = text === null ? { granted: [] } : fileSchema.parse(JSON.parse(text));
    this.#pending = new Map(granted.map(({ node, ids }) => [node, new Set(ids)]));
  }

  /** Durable when it returns. */
  record(granted: readonly Granted[]): void {
    let isNew = false;
    for (const { node, ids } of granted) {
      const existing = this.#pending.get(node) ?? new Set();
      isNew ||= ids.some((id) => !existing.has(id));
      this.#pending.set(node, new Set([...existing, ...ids]));
    }
    if (isNew) this.#save();
  }

  /** Returns true once the holder has acknowledged all its grants. `send` resolves to true on an acknowledgement. */
  async notify(node: string, send: (ids: readonly string[]) => Promise<boolean>): Promise<boolean> {
    const ids = this.#pending.get(node);
    if (ids === undefined) return true;
    if (!(await send([...ids]))) return false;
    if (this.#pending.get(node) !== ids) return this.notify(node, send); // More grants were recorded meanwhile.
    this.#pending.delete(node);
    this.#save();
    return true;
  }

  #save(): void {
    const granted = [...this.#pending].map(([node, ids]) => ({ node, ids: [...ids] }));
    writeDurable(this.#path, JSON.stringify({ v: 1, granted }));
  }
}

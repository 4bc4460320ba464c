/**
 * Tells holders which mails of this gateway became theirs while it was away.
 *
 * The gateway that had the spool granted them those mails and has said so here, where they were dropped. A holder may not
 * have heard it: the answer was lost, or it stood still. Its copies would be void, and the mails lost. So it hears it from
 * here, too, before it is asked what it holds. On disk until it has answered.
 */
import { z } from 'zod';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { type Granted, grantedSchema } from './shadow-protocol.ts';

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
  note(granted: readonly Granted[]): void {
    let isNew = false;
    for (const { node, ids } of granted) {
      const known = this.#pending.get(node) ?? new Set();
      isNew ||= ids.some((id) => !known.has(id));
      this.#pending.set(node, new Set([...known, ...ids]));
    }
    if (isNew) this.#save();
  }

  /** True when that holder knows all. `ask` is true when it has answered. */
  async tell(node: string, ask: (ids: readonly string[]) => Promise<boolean>): Promise<boolean> {
    const ids = this.#pending.get(node);
    if (ids === undefined) return true;
    if (!(await ask([...ids]))) return false;
    if (this.#pending.get(node) !== ids) return this.tell(node, ask); // More was noted meanwhile.
    this.#pending.delete(node);
    this.#save();
    return true;
  }

  #save(): void {
    const granted = [...this.#pending].map(([node, ids]) => ({ node, ids: [...ids] }));
    writeDurable(this.#path, JSON.stringify({ v: 1, granted }));
  }
}

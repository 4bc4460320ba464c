/**
 * Queued mails that a drain has put on hold, so that no attempt is under way while they are handed over. On disk, since
 * those go on when this gateway stays, also after a restart; what an operator has stopped does not.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { dropQueueCommand } from '#node/storage/queue/queue-command.ts';

const fileSchema = z.object({ v: z.literal(1), queueIds: z.array(z.string()) });

export class DrainHolds {
  readonly #layout: Layout;
  readonly #path: string;
  readonly #queueIds: Set<string>;
  /** Asked for since the start of this process: a command can be lost with a crash, and is given again. */
  readonly #asked = new Set<string>();

  constructor(layout: Layout, path: string) {
    this.#layout = layout;
    this.#path = path;
    const { queueIds } = existsSync(path)
      ? fileSchema.parse(JSON.parse(readFileSync(path, 'utf8')))
      : { queueIds: [] };
    this.#queueIds = new Set(queueIds);
  }

  has(queueId: string): boolean {
    return this.#queueIds.has(queueId);
  }

  put(queueIds: readonly string[]): void {
    const open = queueIds.filter((id) => !this.#asked.has(id));
    if (open.length === 0) return;
    for (const id of open) this.#queueIds.add(id);
    this.#save();
    for (const id of open) {
      this.#asked.add(id);
      this.#command('hold', id);
    }
  }

  /** Those go on here. Of one that has left meanwhile the command does nothing. */
  release(isWanted: (queueId: string) => boolean): void {
    const free = [...this.#queueIds].filter(isWanted);
    for (const id of free) this.#command('release', id);
    this.forget(isWanted);
  }

  /** Another gateway has these. If they come back, they are put on hold anew. */
  forget(isWanted: (queueId: string) => boolean): void {
    const free = [...this.#queueIds].filter(isWanted);
    for (const id of free) {
      this.#queueIds.delete(id);
      this.#asked.delete(id);
    }
    if (free.length > 0) this.#save();
  }

  #command(command: 'hold' | 'release', queueId: string): void {
    dropQueueCommand(this.#layout, { command, queueId, by: 'cluster' }, Date.now());
  }

  #save(): void {
    if (this.#queueIds.size === 0) rmSync(this.#path, { force: true });
    else writeDurable(this.#path, JSON.stringify({ v: 1, queueIds: [...this.#queueIds] }));
  }
}

/**
 * Queue entries that a drain has put on hold, so that no delivery is in progress during their handover. They are
 * persisted because, unlike an operator's holds, they must be released if the gateway stays, even after a restart.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import { submitQueueCommand } from '#node/storage/queue/queue-command.ts';

const fileSchema = z.object({ v: z.literal(1), queueIds: z.array(z.string()) });

export class DrainHolds {
  readonly #layout: Layout;
  readonly #path: string;
  readonly #queueIds: Set<string>;
  /** Holds requested since this process started. A command can be lost in a crash, so it is repeated after a restart. */
  readonly #requested = new Set<string>();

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

  hold(queueIds: readonly string[]): void {
    const unrequested = queueIds.filter((id) => !this.#requested.has(id));
    if (unrequested.length === 0) return;
    for (const id of unrequested) this.#queueIds.add(id);
    this.#save();
    for (const id of unrequested) {
      this.#requested.add(id);
      this.#sendCommand('hold', id);
    }
  }

  /** Resumes delivery of these entries here. The command has no effect on one that has already left. */
  release(matches: (queueId: string) => boolean): void {
    const selected = [...this.#queueIds].filter(matches);
    for (const id of selected) this.#sendCommand('release', id);
    this.forget(matches);
  }

  /** Forgets entries that another gateway has taken. If they return, they are put on hold again. */
  forget(matches: (queueId: string) => boolean): void {
    const selected = [...this.#queueIds].filter(matches);
    for (const id of selected) {
      this.#queueIds.delete(id);
      this.#requested.delete(id);
    }
    if (selected.length > 0) this.#save();
  }

  #sendCommand(command: 'hold' | 'release', queueId: string): void {
    submitQueueCommand(this.#layout, { command, queueId, by: 'cluster' }, Date.now());
  }

  #save(): void {
    if (this.#queueIds.size === 0) rmSync(this.#path, { force: true });
    else writeDurable(this.#path, JSON.stringify({ v: 1, queueIds: [...this.#queueIds] }));
  }
}

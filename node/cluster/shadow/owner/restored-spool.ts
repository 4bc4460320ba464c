/**
 * A gateway restored from a backup lacks the messages it accepted after the backup. Their copies look like those of
 * finished messages, so the periodic comparison of spool and copies (reconcile.ts) would discard them. Each other
 * gateway therefore first takes over the copies that the backup lacks. Until then it is left out of comparisons and
 * gets no new copies, so everything it holds predates the restore.
 *
 * `shadow/restored.json` is written by the restore, and removed when all members are settled.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { Layout } from '#node/platform/config/layout.ts';
import { FOLDER_MODE } from '#node/platform/files/modes.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import type { ClusterView } from '#node/storage/ledger/cluster-port.ts';
import { listLocalMessages } from './local-messages.ts';

const RETRY_MS = 1000;

const stateSchema = z.object({
  v: z.literal(1),
  /** The undelivered messages in the backup. */
  ids: z.array(z.string()),
  /** Gateways that hold no copy of any other message from before the restore. */
  settled: z.array(z.string()),
});

const statePath = (layout: Layout): string => join(layout.shadow, 'restored.json');

export async function markRestored(layout: Layout): Promise<void> {
  const { live } = await listLocalMessages(layout);
  mkdirSync(layout.shadow, { recursive: true, mode: FOLDER_MODE });
  writeDurable(statePath(layout), JSON.stringify({ v: 1, ids: [...live], settled: [] }));
}

/** The requests resolve to null when the gateway has not responded. */
export interface RestoredSpoolPorts {
  readonly layout: Layout;
  readonly view: () => ClusterView | null;
  /** The copies that it holds for this gateway, including those from before a takeover of its spool. */
  readonly queryCopies: (node: string) => Promise<readonly string[] | null>;
  readonly requestAdoption: (node: string, ids: readonly string[]) => Promise<readonly string[] | null>;
  readonly onSettled: () => void;
  readonly log: Log;
}

export class RestoredSpool {
  readonly #ports: RestoredSpoolPorts;
  #state: z.infer<typeof stateSchema> | null;
  readonly #nextTryMs = new Map<string, number>();

  constructor(ports: RestoredSpoolPorts) {
    this.#ports = ports;
    const text = readTextIfExists(statePath(ports.layout));
    this.#state = text === null ? null : stateSchema.parse(JSON.parse(text));
  }

  isSettled(node: string): boolean {
    return this.#state?.settled.includes(node) ?? true;
  }

  poll(): void {
    const { layout, view, log } = this.#ports;
    const currentView = view();
    if (this.#state === null || currentView === null) return;
    const unsettled = currentView.members.filter(
      ({ node, role }) => node !== currentView.self && role !== 'witness' && !this.isSettled(node),
    );
    if (unsettled.length === 0 && currentView.quorum) {
      rmSync(statePath(layout), { force: true });
      this.#state = null;
    }
    for (const { node, alive } of unsettled) {
      if (!alive || performance.now() < (this.#nextTryMs.get(node) ?? 0)) continue;
      this.#nextTryMs.set(node, Number.POSITIVE_INFINITY);
      void this.#settle(node)
        .catch((error: Error) => log.warn({ node, error: error.message }, 'restore: copies not settled yet'))
        .finally(() => this.#nextTryMs.set(node, performance.now() + RETRY_MS));
    }
  }

  async #settle(node: string): Promise<void> {
    const { layout, queryCopies, requestAdoption, onSettled, log } = this.#ports;
    const remoteIds = await queryCopies(node);
    if (remoteIds === null || this.#state === null) return;
    const inBackup = new Set(this.#state.ids);
    const missing = remoteIds.filter((id) => !inBackup.has(id));
    if (missing.length > 0) {
      const taken = await requestAdoption(node, missing);
      if (taken?.length)
        log.warn({ node, mails: taken.length }, 'messages newer than the backup were taken over');
      return; // The next round sees whether any are left.
    }
    const state = { ...this.#state, settled: [...this.#state.settled, node] };
    writeDurable(statePath(layout), JSON.stringify(state));
    this.#state = state;
    onSettled();
  }
}

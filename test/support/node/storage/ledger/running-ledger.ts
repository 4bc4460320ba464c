/** A ledger inside the test's process, on a scratch data folder, and clients for it. */
import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { start } from '#node/cluster/ledger-process/start.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import type { RunningProcess } from '#node/platform/runtime/running-process.ts';
import { createLedgerClient, type LedgerClient } from '#node/storage/ledger/client.ts';

export interface RunningLedger {
  readonly layout: Layout;
  /** Starts the ledger again after `stop`. */
  start(): Promise<void>;
  stop(): Promise<void>;
  client(waitMs?: number): LedgerClient;
  dispose(): Promise<void>;
}

/** `copyOf`: starts with the log and node key of that idle data folder. */
export async function runningLedger(copyOf?: Layout): Promise<RunningLedger> {
  const root = await mkdtemp(join(tmpdir(), 'sealgate-ledger-'));
  const layout = dataLayout(root);
  if (copyOf)
    for (const name of ['ledger', 'keys'] as const) await cp(copyOf[name], layout[name], { recursive: true });
  const settings = settingsSchema.parse({ data: root });
  const log = pino({ level: 'silent' });
  const clients: LedgerClient[] = [];
  let running: RunningProcess | null = null;
  const ledger: RunningLedger = {
    layout,
    async start() {
      running = await start({ settings, layout, log });
    },
    async stop() {
      await running?.stop();
      running = null;
    },
    client(waitMs) {
      const client = createLedgerClient(layout.ledgerSocket, waitMs);
      clients.push(client);
      return client;
    },
    async dispose() {
      for (const client of clients) client.close();
      await ledger.stop();
      await rm(root, { recursive: true, force: true });
    },
  };
  await ledger.start();
  return ledger;
}

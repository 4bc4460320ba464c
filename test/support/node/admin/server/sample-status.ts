/** A gateway's status: one in which all is well, and states that a test cannot provoke. */
import type { TestContext } from 'node:test';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { RunningWeb } from './running-web.ts';

const NOW = Date.now();

export const healthy: GatewayStatus = {
  node: 'gateway-1',
  hostname: 'gateway.example.org',
  version: '0.1.0',
  tryOut: true,
  ignoredSettings: [],
  processes: (['ledger', 'keys', 'receive', 'protect', 'send', 'fetch', 'mailbox', 'web'] as const).map(
    (name) => ({ name, state: 'ready', sinceMs: NOW - DAY_MS, detail: '' }),
  ),
  log: {
    mode: 'single',
    head: '1284',
    headHash: 'ab'.repeat(32),
    writable: true,
    reason: '',
    damagedAt: null,
    notice: '',
  },
  hsmKeys: { risks: [], pending: 0 },
  undecidedKeys: { count: 0, address: '' },
  hsm: null,
  cloudDoubt: null,
  webmail: null,
  authorities: [],
  directories: [],
  approvalsWaiting: 0,
  topicAlarms: [],
  hasMailDomain: true,
  firstEndsMs: {},
  backupAtMs: null,
  seats: { taken: 3, limit: null },
  ending: null,
  copies: null,
  line: { facts: 0, waits: [] },
  spool: {
    waiting: 2,
    held: 0,
    damaged: 0,
    belowFloor: 0,
    undecided: 0,
    freeBytes: 48 * 1024 ** 3,
    freeBytesMin: 64 * 1024 ** 2,
  },
  queue: { waiting: 1, deferred: 0, oldestMs: NOW - 4_000 },
  limits: [],
  listeners: [
    { name: 'inside', address: '127.0.0.1', port: 2525, zone: 'inside' },
    { name: 'outside', address: '127.0.0.1', port: 2526, zone: 'outside' },
  ],
  cluster: null,
};

/** Replaces these fields of the real status until the test ends, or the returned function is called. */
export function overrideStatus(
  t: TestContext,
  { services }: RunningWeb,
  fields: Partial<GatewayStatus>,
): () => void {
  const { status } = services.status;
  const method = t.mock.method(services.status, 'status', async () => ({ ...(await status()), ...fields }));
  return () => method.mock.restore();
}

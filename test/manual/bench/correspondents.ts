/**
 * The recipient check with 100,000 correspondents, half of them at one provider, and three messages to each. The lookups take the path of
 * `protect`, over the socket to the trace index, with both ends in this process. The anchor is a search of the same traces for the
 * recipient's exact address.
 */

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import pino from 'pino';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { createCorrespondentFinder } from '#node/history/traces/lookups/find-correspondents.ts';
import { serveDeliveries } from '#node/history/traces/lookups/find-deliveries.ts';
import { type LocalTraces, openLocalTraces } from '#node/history/traces/queries/local-traces.ts';
import { dataLayout, type Layout } from '#node/platform/config/layout.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import { newSpoolId } from '#node/storage/spool/spool-id.ts';
import { createDeliveriesClient } from '#node/storage/trace/deliveries.ts';
import { createTypist } from '#test/support/domain/policy/typist.ts';
import { isOurs, traceMessage } from '#test/support/node/history/tracked-messages.ts';
import { alternate, type BenchRow, figureRow, pairRounds, ratioRow } from './bench-row.ts';
import { ROUNDS, scaled } from './scale.ts';

const CORRESPONDENTS = scaled(100_000);
const AUTHORS = 400;
const RECIPIENTS_PER_MESSAGE = 10;
const MESSAGES_PER_CORRESPONDENT = 3;
const LOOKUPS = 1_000;
const SYLLABLES = 'an be ca do el fi ga ha in jo ka le mi no or pe ri sa to ul ve wi'.split(' ');
const log = pino({ level: 'silent' });

const toName = (n: number): string =>
  Array.from(
    n.toString(SYLLABLES.length),
    (digit) => SYLLABLES[Number.parseInt(digit, SYLLABLES.length)],
  ).join('');
const correspondent = (n: number): string =>
  `${toName(500 + (n % 300))}.${toName(n)}@${n % 2 === 0 ? 'gmail.com' : `praxis-${toName(n % 20_000)}.example`}`;
const author = (n: number): string => `user-${Math.floor(n / RECIPIENTS_PER_MESSAGE) % AUTHORS}@example.org`;

/** A delivered message to `count` correspondents, beginning with number `first`. */
function writeTrace(folder: string, first: number, count: number): void {
  const atMs = Date.now();
  const to = Array.from({ length: count }, (_, i) => [correspondent(first + i), 'untouched']);
  const spoolId = newSpoolId('bench', 1, atMs);
  traceMessage(folder, { spoolId, atMs, from: author(first), to: Object.fromEntries(to), isOneCopy: true });
}

/** Serves the lookup as `web` does, and returns the client of `protect`. */
async function connect(layout: Layout, traces: LocalTraces, shutdown: ShutdownStack) {
  const finder = createCorrespondentFinder({
    traces,
    gateways: { queryAll: async () => [] },
    peerProxy: { trace: async () => null, probes: async () => [] },
    hasCurrentCopy: () => false,
    listOwnDomains: () => ['example.org'],
    isDemo: false,
    log,
  });
  const hasTrace = async (_organisation: string, address: string): Promise<boolean> => {
    const { sources } = await traces.handleQuery({
      ask: 'find',
      address,
      search: '',
      state: null,
      before: null,
      limit: 1,
    });
    return sources[0]!.moments.length > 0;
  };
  mkdirSync(dirname(layout.deliveriesSocket), { recursive: true });
  shutdown.add(await serveDeliveries(layout, async () => [], hasTrace, finder, log));
  return shutdown.add(createDeliveriesClient(layout));
}

function measureHeapMb(): number {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  return process.memoryUsage().heapUsed / 1024 / 1024;
}

async function measureMs(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

async function measure(layout: Layout, shutdown: ShutdownStack): Promise<BenchRow[]> {
  mkdirSync(layout.trace, { recursive: true });
  for (let round = 0; round < MESSAGES_PER_CORRESPONDENT; round += 1)
    for (let first = 0; first < CORRESPONDENTS; first += RECIPIENTS_PER_MESSAGE)
      writeTrace(layout.trace, first, RECIPIENTS_PER_MESSAGE);
  const traces = shutdown.add(await openLocalTraces(layout, log, {} as never, isOurs));
  await traces.handleQuery({ ask: 'parts', spoolIds: [] });
  const client = await connect(layout, traces, shutdown);
  const request = { organisation: FIRST_ORGANISATION, author: null, recipients: [] };
  const heapBeforeMb = measureHeapMb();
  const loadMs = await measureMs(() =>
    traces.handleQuery({ ask: 'correspondents', isDemo: false, ...request }),
  );
  const memoryMb = measureHeapMb() - heapBeforeMb;

  const mistype = createTypist(1);
  const known = Array.from({ length: LOOKUPS }, (_, i) => correspondent((i * 7919) % CORRESPONDENTS));
  const mistyped = known.map(mistype);
  async function timeChecks(
    addresses: readonly string[],
    perMessage: number,
    isBusy = false,
  ): Promise<number> {
    const totalMs = await measureMs(async () => {
      for (let i = 0; i < addresses.length; i += perMessage) {
        if (isBusy) writeTrace(layout.trace, i, 1);
        const recipients = addresses.slice(i, i + perMessage);
        const found = await client.findCorrespondents({ ...request, author: author(i), recipients });
        assert.ok(found?.recipients.every(({ isKnown, lookAlike }) => isKnown || lookAlike));
      }
    });
    return totalMs / addresses.length;
  }
  async function timeSearches(): Promise<number> {
    const totalMs = await measureMs(async () => {
      for (const address of mistyped) await client.hasCorrespondedWith(FIRST_ORGANISATION, address);
    });
    return totalMs / LOOKUPS;
  }
  const rounds = await alternate(ROUNDS, {
    known: () => timeChecks(known, 1),
    mistyped: () => timeChecks(mistyped, 1),
    list: () => timeChecks(mistyped, RECIPIENTS_PER_MESSAGE),
    search: timeSearches,
    busy: () => timeChecks(mistyped.slice(0, LOOKUPS / 10), 1, true),
  });
  const label = `${CORRESPONDENTS.toLocaleString('en')} correspondents`;
  const timeRow = (side: 'known' | 'mistyped' | 'list' | 'busy', kind: string): BenchRow =>
    figureRow(
      'P44',
      `${label}: ${kind}`,
      'ms',
      rounds.map((round) => round[side]),
    );
  return [
    timeRow('known', 'check of a known recipient'),
    timeRow('mistyped', 'check of a mistyped recipient'),
    timeRow('list', 'check of each of ten mistyped recipients'),
    timeRow('busy', 'a mistyped recipient, with a new trace to write and index first'),
    ratioRow(
      'P44',
      `${label}: a mistyped recipient, against a trace search`,
      'ms',
      pairRounds(rounds, 'mistyped', 'search'),
    ),
    figureRow('P44', `${label}: memory`, 'MB', [memoryMb]),
    figureRow('P44', `${label}: loading after a restart`, 's', [loadMs / 1000]),
  ];
}

export async function bench(): Promise<BenchRow[]> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-correspondents-'));
  const shutdown = new ShutdownStack();
  try {
    return await measure(dataLayout(folder), shutdown);
  } finally {
    await shutdown.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

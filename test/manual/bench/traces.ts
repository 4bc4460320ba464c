/**
 * The trace search benchmark: typical searches in the traces of a million messages, by address, ID, state, rule and
 * time, and in combination.
 */

import { createWriteStream, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import pino from 'pino';
import { NO_PROTECTION } from '#domain/mail/structure/verdict.ts';
import { spoolIdFromTimeKey } from '#node/history/traces/model/build-trace.ts';
import { openTraceIndex, type TraceIndex } from '#node/history/traces/search-index/trace-index.ts';
import type { TraceSearch } from '#node/history/traces/search-index/trace-search.ts';
import { type BenchRow, figureRow } from './bench-row.ts';
import { ROUNDS, scaled } from './scale.ts';

const MAILS = scaled(1_000_000);
const USER_COUNT = 5_000;
const PARTNERS = 50_000;
const DOMAINS = 2_000;
const QUARANTINE_EVERY = 20_011;
const EVERY_MS = 5_000; // A million in two months.
const QUESTIONS = 140; // Ten of each kind.

/** When the first message arrived, and the interval between messages. */
interface Timing {
  readonly startMs: number;
  readonly minIntervalMs: number;
}

const TIMING: Timing = { startMs: Date.now() - MAILS * EVERY_MS, minIntervalMs: EVERY_MS };

const idOfMail = (n: number): string => `bench.1.01${String(n).padStart(24, '0')}`;
const userAddress = (n: number): string => `person-${(n * 7919) % USER_COUNT}@example.org`;
const partner = (n: number): string => {
  const who = (n * 104_729) % PARTNERS;
  return `p${who}@partner-${who % DOMAINS}.example`;
};
const messageId = (n: number): string => `${n.toString(36)}.${(n * 31) % 9973}@mail.example.org`;

function buildRecords(
  n: number,
  { startMs, minIntervalMs }: Timing,
): Record<'receive' | 'protect' | 'send', object | null> {
  const spoolId = idOfMail(n);
  const atMs = startMs + n * minIntervalMs;
  const sender = userAddress(n);
  const recipient = partner(n);
  const isQuarantined = n % QUARANTINE_EVERY === 0;
  const rule = `Rule ${n % 40}`;
  const queueId = `${spoolId}.0`;
  const connection = { zone: 'inside', listener: 'inside', peer: '192.0.2.1', helo: 'mail', tls: null };
  const copies = isQuarantined
    ? []
    : [{ queueId, deliverTo: recipient, protection: 'smime signed and encrypted' }];
  const end = isQuarantined ? 'hold' : 'delivered';
  const reasons = ['direction: outgoing', `rule: ${rule}`, 'encrypted with smime'];
  const decided = { position: '1', ruleBookPosition: '1', verdict: NO_PROTECTION, stages: [] };
  const nextHop = `mx.${recipient.slice(recipient.indexOf('@') + 1)}[192.0.2.9]:25`;
  return {
    receive: {
      event: 'received',
      spoolId,
      atMs,
      sender,
      recipients: [recipient],
      sizeBytes: 9000,
      ...connection,
    },
    protect: {
      event: 'decided',
      spoolId,
      atMs: atMs + 20,
      messageId: `<${messageId(n)}>`,
      sender,
      sizeBytes: 9000,
      ...decided,
      recipients: [{ recipient, rule, reasons, end, why: isQuarantined ? 'held by rule' : '', copies }],
    },
    send: isQuarantined
      ? null
      : {
          event: 'delivered',
          traceId: spoolId,
          queueId,
          atMs: atMs + 300,
          recipients: [recipient],
          nextHop,
          reply: '250 2.0.0 Ok',
          tls: null,
        },
  };
}

/** Appends the traces of the messages numbered [first, end). */
export async function appendTraces(
  folder: string,
  first: number,
  end: number,
  timing: Timing,
): Promise<void> {
  mkdirSync(folder, { recursive: true });
  const files = (['receive', 'protect', 'send'] as const).map(
    (name) => [name, createWriteStream(join(folder, `${name}.jsonl`), { flags: 'a' })] as const,
  );
  const CHUNK = 2_000;
  for (let from = first; from < end; from += CHUNK) {
    const records = Array.from({ length: Math.min(CHUNK, end - from) }, (_, i) =>
      buildRecords(from + i, timing),
    );
    for (const [name, file] of files) {
      const text = records
        .map((record) => (record[name] ? `${JSON.stringify(record[name])}\n` : ''))
        .join('');
      if (!file.write(text)) await new Promise<void>((resolve) => file.once('drain', () => resolve()));
    }
  }
  await Promise.all(files.map(([, file]) => finished(file.end())));
}

/** Cycles through typical queries, each for different messages. */
export function question(n: number, mails: number, { startMs, minIntervalMs }: Timing): Partial<TraceSearch> {
  const mail = (n * 7_368_787) % mails;
  const atMs = startMs + mail * minIntervalMs;
  const kinds: Partial<TraceSearch>[] = [
    {},
    { search: partner(mail) },
    { search: `${userAddress(mail)} ${partner(mail)}` },
    { search: `<${messageId(mail)}>` },
    { search: partner(mail).split('@')[0] ?? '' },
    { search: partner(mail).slice(partner(mail).indexOf('@')) },
    { state: 'held' },
    { state: 'held', from: userAddress(mail) },
    { rule: `Rule ${mail % 40}`, sinceMs: atMs - 3_600_000, untilMs: atMs },
    { search: 'p', to: partner(mail), left: 'smime' },
    { search: '@example.org', server: `mx.partner-${mail % DOMAINS}.example` },
    { search: `${userAddress(mail)} nobody@partner-1.example` },
    { rule: `Rule ${mail % 40}`, from: userAddress(mail + 1) },
    { search: 'person' },
  ];
  return kinds[n % kinds.length] ?? {};
}

async function p95(index: TraceIndex, round: number): Promise<number> {
  const times: { ms: number; asked: Partial<TraceSearch> }[] = [];
  for (let n = 0; n < QUESTIONS; n++) {
    const asked = question(round * QUESTIONS + n, MAILS, TIMING);
    const from = performance.now();
    const { moments } = await index.find({ search: '', state: null, before: null, limit: 25, ...asked });
    await index.parts(moments.map(spoolIdFromTimeKey));
    times.push({ ms: performance.now() - from, asked });
  }
  times.sort((a, b) => a.ms - b.ms);
  const slowest = times.at(-1);
  console.error(`slowest: ${slowest?.ms.toFixed(0)} ms ${JSON.stringify(slowest?.asked)}`);
  return times[Math.floor(times.length * 0.95)]?.ms ?? 0;
}

export async function bench(): Promise<BenchRow[]> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-traces-'));
  try {
    await appendTraces(join(folder, 'journals'), 0, MAILS, TIMING);
    const folders = { journals: join(folder, 'journals'), index: join(folder, 'index') };
    const index = await openTraceIndex(folders, pino({ level: 'silent' }));
    const from = performance.now();
    await index.parts([]);
    console.error(`${MAILS} messages indexed: ${Math.round((performance.now() - from) / 1000)} s`);
    const values: number[] = [];
    for (let round = 0; round < ROUNDS; round++) values.push(await p95(index, round));
    await index.close();
    return [figureRow('P23', `search in ${MAILS.toLocaleString('en')} message traces, p95`, 'ms', values)];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

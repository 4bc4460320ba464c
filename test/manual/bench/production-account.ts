/** Where the CPU time of the production mix goes: by kind of message and by process, and the costs of a cold start. */
import { readdirSync, readFileSync } from 'node:fs';
import { until } from '#test/support/gateway/until.ts';
import { asDetail, type BenchRow, figureRow } from './bench-row.ts';
import { READERS, sumByPart } from './process-parts.ts';
import { sumOverTree } from './process-tree.ts';
import { ownTime, threadTime } from './processor-time.ts';
import { createEntities, LETTER, MESSAGE_KINDS, type MessageKind } from './production-mix.ts';
import type { Traffic } from './production-traffic.ts';
import { MB } from './sample-messages.ts';
import { scaled } from './scale.ts';

/** Each kind is sent in about this volume, within these counts. */
const KIND_BYTES = 90 * MB;
const COUNT_MAX = 300;
const READER_EXIT_MS = 90_000;

const row = (measure: string, ms: number): BenchRow =>
  asDetail(figureRow('P41', `production, ${measure}`, 'ms', [ms]));

/** V8 compiles hot code and does most of a full garbage collection in these threads. */
const backgroundTime = (pid: number): number =>
  readdirSync(`/proc/${pid}/task`)
    .filter((thread) => readFileSync(`/proc/${pid}/task/${thread}/comm`, 'latin1').startsWith('V8Worker'))
    .reduce((sum, thread) => sum + threadTime(pid, thread), 0);

async function kindRows(traffic: Traffic, kind: MessageKind): Promise<BenchRow[]> {
  const gateway = traffic.side.gateways[0]!;
  const count = scaled(Math.min(COUNT_MAX, KIND_BYTES / kind.sizeBytes));
  await traffic.send(await createEntities(kind, Math.ceil(count / 3))); // Starts and warms a reader.
  const entities = await createEntities(kind, count);
  const before = sumByPart(gateway, ownTime);
  const backgroundBeforeMs = sumOverTree(gateway.process().pid!, backgroundTime);
  const { ms } = await traffic.send(entities);
  const backgroundMs = sumOverTree(gateway.process().pid!, backgroundTime) - backgroundBeforeMs;
  const parts = [...sumByPart(gateway, ownTime)].filter(([name]) => name !== READERS || kind.isDocument);
  return [
    row(`${kind.title}: CPU time, all processes`, ms),
    ...parts.map(([name, afterMs]) =>
      row(`${kind.title}: CPU time, ${name}`, (afterMs - before.get(name)!) / count),
    ),
    row(`${kind.title}: CPU time, V8's background threads in all of them`, Math.max(0, backgroundMs) / count),
  ];
}

/** The caches of certificates and keys then have everything. */
async function oneCorrespondentRow(traffic: Traffic): Promise<BenchRow> {
  const { ms } = await traffic.send(await createEntities(LETTER, scaled(COUNT_MAX)), { takesTurns: false });
  return row('a letter between the same two users: CPU time, all processes', ms);
}

/** Call it while no reader is running. */
async function firstDocumentRow(traffic: Traffic): Promise<BenchRow> {
  const { ms } = await traffic.send(await createEntities(MESSAGE_KINDS.find((kind) => kind.isDocument)!, 1));
  return row('a PDF that starts a reader: CPU time, all processes', ms);
}

export async function accountRows(traffic: Traffic): Promise<BenchRow[]> {
  const rows = [await oneCorrespondentRow(traffic), ...(await kindRows(traffic, LETTER))];
  const readerCount = (): number => sumByPart(traffic.side.gateways[0]!, () => 1).get(READERS)!;
  await until(
    () => readerCount() === 0,
    READER_EXIT_MS,
    () => 'the idle reader has not ended',
  );
  rows.push(await firstDocumentRow(traffic));
  for (const kind of MESSAGE_KINDS) if (kind !== LETTER) rows.push(...(await kindRows(traffic, kind)));
  return rows;
}

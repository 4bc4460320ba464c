/**
 * The event log benchmark: replay of the event log with its chain checked, against a raw read + parse + SHA-256 fold of the same bytes;
 * and the start of a log with a snapshot of a projection.
 *
 * Both sides read the same records and parse every payload as JSON; the raw side takes them from one flat file, with
 * their lengths in front, and folds one SHA-256 over all of them.
 */

import { createHash, randomUUID } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildRecord, decodeRecord, encodeCanonical } from '#consensus/event-codec.ts';
import type { NewEvent } from '#consensus/event-log.ts';
import { LevelEventLog } from '#consensus/level-event-log.ts';
import { testKeys, testSigner } from '#test/support/consensus/scratch-log.ts';
import { alternate, type BenchRow, figureRow, ratioRow } from './bench-row.ts';
import { ROUNDS, scaled } from './scale.ts';

const BATCH = 100;

export async function bench(events = scaled(100_000)): Promise<BenchRow[]> {
  const folder = await mkdtemp(join(tmpdir(), 'sealgate-bench-log-'));
  try {
    const flat = join(folder, 'flat');
    await fill(join(folder, 'ledger'), flat, events);
    const rounds = await alternate(ROUNDS, {
      product: () => replay(join(folder, 'ledger'), events),
      anchor: () => rawFold(flat, events),
    });
    const start = await startFromSnapshot(join(folder, 'ledger'));
    return [
      ratioRow(
        'P15',
        `replay of ${events.toLocaleString('en')} events, chain checked, against raw read + parse + fold`,
        'ms',
        rounds,
      ),
      figureRow('P15', 'opening that log with a snapshot', 's', [start / 1000]),
    ];
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function open(folder: string): Promise<LevelEventLog> {
  const clusterId = '6f7a2c52-3a0e-4f7e-9a1c-0d6f1b3c5e77';
  return LevelEventLog.open({ folder, clusterId, signer: testSigner, keys: testKeys });
}

function buildDraft(n: number): NewEvent {
  const payload = JSON.stringify({
    address: `person-${n % 5000}@example.org`,
    fingerprint: createHash('sha256').update(String(n)).digest('hex'),
    notAfter: 1_800_000_000_000 + n,
    usage: ['sign', 'encrypt'],
  });
  return {
    id: randomUUID(),
    stream: `certificate/${n % 50_000}`,
    kind: 'CertificateImported',
    schema: 1,
    atMs: 1_770_000_000_000 + n,
    actor: 'operator/ada',
    reason: '',
    payload: Buffer.from(payload),
  };
}

async function fill(folder: string, flat: string, events: number): Promise<void> {
  const log = await open(folder);
  for (let n = 0; n < events; n += 10 * BATCH) {
    const batches = Array.from({ length: 10 }, (_, i) =>
      Array.from({ length: BATCH }, (_, j) => buildDraft(n + i * BATCH + j)),
    );
    await Promise.all(batches.map((batch) => log.append(batch, { expect: 'any' })));
  }
  const file = createWriteStream(flat);
  for await (const piece of log.readChunks(1n)) {
    for (const event of piece) {
      const record = buildRecord(encodeCanonical(event), event.hash, event.signature);
      const length = Buffer.alloc(4);
      length.writeUInt32BE(record.length);
      file.write(length);
      file.write(record);
    }
  }
  await new Promise((resolve) => file.end(resolve));
  await log.snapshots.save('bench', await log.head(), Buffer.alloc(10 * 1024 * 1024));
  await log.close();
}

/** Milliseconds, excluding the time to open the log, which is the second row. */
async function replay(folder: string, events: number): Promise<number> {
  const log = await open(folder);
  const started = performance.now();
  let count = 0;
  for await (const piece of log.readChunks(1n)) {
    for (const event of piece) {
      JSON.parse(Buffer.from(event.payload).toString('utf8'));
      count += 1;
    }
  }
  const took = performance.now() - started;
  await log.close();
  if (count < events) throw new Error(`${count} events`);
  return took;
}

async function rawFold(flat: string, events: number): Promise<number> {
  const started = performance.now();
  const fold = createHash('sha256');
  let rest: Buffer = Buffer.alloc(0);
  let count = 0;
  for await (const chunk of createReadStream(flat, { highWaterMark: 1024 * 1024 }) as AsyncIterable<Buffer>) {
    const bytes = rest.length > 0 ? Buffer.concat([rest, chunk]) : chunk;
    let at = 0;
    while (at + 4 <= bytes.length) {
      const end = at + 4 + bytes.readUInt32BE(at);
      if (end > bytes.length) break;
      const record = bytes.subarray(at + 4, end);
      fold.update(record);
      JSON.parse(Buffer.from(decodeRecord(record).payload).toString('utf8'));
      count += 1;
      at = end;
    }
    rest = bytes.subarray(at);
  }
  fold.digest();
  if (count < events) throw new Error(`${count} events`);
  return performance.now() - started;
}

async function startFromSnapshot(folder: string): Promise<number> {
  const started = performance.now();
  const log = await open(folder);
  const snapshot = await log.snapshots.load('bench');
  if (!snapshot) throw new Error('no snapshot');
  for await (const _ of log.read(snapshot.head.position + 1n)) throw new Error('nothing should follow');
  const took = performance.now() - started;
  await log.close();
  return took;
}

/**
 * Transfers log segments between gateways. `GET log/segments/<from>` returns up to SEGMENT_EVENTS or SEGMENT_BYTES of
 * events from that position, and none at the end of the log.
 *
 * The body is a gzipped record list (record-list.ts). The receiver verifies the chain and the signatures.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import type { Position } from '#consensus/event-log.ts';
import { encodeRecordList, splitRecordList } from '#consensus/record-list.ts';
import type { PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { jsonReply, type PeerRoute } from '#node/cluster/peer/link/peer-route.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

const READ_EVENTS = 300; // One ledger chunk.
const SEGMENT_EVENTS = 10_000;
const SEGMENT_BYTES = 16 * 1024 * 1024; // Four ledger chunks. Several copies are in memory at once.
const SEGMENT_BYTES_MAX = SEGMENT_BYTES + 8 * 1024 * 1024; // The last chunk may exceed the limit.
const SEGMENT_TIMEOUT_MS = 60_000; // Allows for 16 MB over a slow link between sites.
const STORED_POLL_MS = 25; // A healthy gateway stores an event within milliseconds.

const compress = promisify(gzip) as (data: Buffer, options: { level: number }) => Promise<Buffer>;
const decompress = promisify(gunzip) as (
  data: Buffer,
  options: { maxOutputLength: number },
) => Promise<Buffer>;

export function segmentsRoute(ledger: Pick<LedgerPort, 'read'>): PeerRoute {
  return {
    method: 'GET',
    prefix: 'log',
    async handle({ path: [resource, from = ''] }) {
      if (resource !== 'segments' || !/^\d{1,20}$/.test(from)) return jsonReply({ error: 'unknown' }, 404);
      const body = await compress(await readSegment(ledger, BigInt(from)), { level: 1 });
      return { status: 200, headers: { 'content-type': 'application/gzip' }, body };
    },
  };
}

async function readSegment(ledger: Pick<LedgerPort, 'read'>, from: Position): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  let next = from < 1n ? 1n : from;
  const end = next + BigInt(SEGMENT_EVENTS);
  while (next < end && bytes < SEGMENT_BYTES) {
    const events = await ledger.read(next, Math.min(Number(end - next), READ_EVENTS));
    if (events.length === 0) break;
    const chunk = encodeRecordList(events);
    chunks.push(chunk);
    bytes += chunk.length;
    next += BigInt(events.length);
  }
  return Buffer.concat(chunks);
}

/** Yields one gateway's event records from `from` to its head. Rejects with PeerError or on an invalid response. */
export async function* fetchLogRecords(
  client: Pick<PeerClient, 'request'>,
  node: string,
  from: Position,
): AsyncGenerator<Buffer> {
  let next = from;
  for (;;) {
    const request = { method: 'GET', path: `/log/segments/${next}`, timeoutMs: SEGMENT_TIMEOUT_MS } as const;
    const response = await client.request(node, request);
    if (response.status !== 200) throw new Error(`${node} did not return its log: status ${response.status}`);
    const segment = await decompress(response.body, { maxOutputLength: SEGMENT_BYTES_MAX });
    if (segment.length === 0) return;
    for (const record of splitRecordList(segment)) {
      yield record;
      next += 1n;
    }
  }
}

/** Resolves to whether that gateway has stored the event at `position` before the time is up. Never rejects. */
export async function waitUntilStored(
  client: Pick<PeerClient, 'request'>,
  { node, position, timeoutMs }: { node: string; position: Position; timeoutMs: number },
): Promise<boolean> {
  const deadlineMs = performance.now() + timeoutMs;
  try {
    for (let pauseMs = STORED_POLL_MS; performance.now() < deadlineMs; pauseMs += STORED_POLL_MS) {
      const path = `/log/segments/${position}` as const;
      const { status, body } = await client.request(node, { method: 'GET', path, timeoutMs });
      if (status !== 200) return false;
      if ((await decompress(body, { maxOutputLength: SEGMENT_BYTES_MAX })).length > 0) return true;
      await sleep(pauseMs);
    }
  } catch {
    // It is unreachable.
  }
  return false;
}

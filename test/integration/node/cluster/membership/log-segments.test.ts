/** Transferring the log between gateways in segments, with every event exactly as recorded. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import pino from 'pino';
import { decodeVerifiedEvent } from '#consensus/event-codec.ts';
import { fetchLogRecords, segmentsRoute } from '#node/cluster/membership/generation/log-segments.ts';
import { createPeerClient, type PeerClient } from '#node/cluster/peer/link/peer-client.ts';
import { type PeerServer, startPeerServer } from '#node/cluster/peer/link/peer-server.ts';
import type { LedgerClient } from '#node/storage/ledger/client.ts';
import { type RunningLedger, runningLedger } from '#test/support/node/storage/ledger/running-ledger.ts';
import { scratchCa } from '../peer/scratch-ca.ts';

const EVENT_COUNT = 1000;
const node = 'gw-1-00000001';
let running: RunningLedger;
let ledger: LedgerClient;
let server: PeerServer;
let client: PeerClient;

before(async () => {
  running = await runningLedger();
  ledger = running.client();
  for (let i = 0; i < EVENT_COUNT; i += 100) {
    const batch = Array.from({ length: 100 }, (_, k) => ({
      id: crypto.randomUUID(),
      stream: `s/${k % 7}`,
      kind: 'Happened',
      schema: 1,
      atMs: 1,
      actor: 'system',
      reason: 'ü',
      payload: Buffer.from(`{"n":${i + k}}`),
    }));
    await ledger.append(batch, 'any');
  }
  const tls = await (await scratchCa()).issueTls(node);
  const routes = [segmentsRoute(ledger)];
  const log = pino({ level: 'silent' });
  server = await startPeerServer({
    address: '127.0.0.1',
    port: 0,
    tls: () => tls,
    formerCertificates: () => new Map(),
    routes,
    isMember: () => true,
    log,
  });
  client = createPeerClient({ tls: () => tls, resolveAddress: () => `127.0.0.1:${server.port}` });
});
after(async () => {
  client.close();
  await server.close();
  await running.dispose();
});

describe('log segments', () => {
  it('contain every event from a position on, byte for byte', async () => {
    let position = 3n;
    let previousHash: Uint8Array | null = null;
    for await (const record of fetchLogRecords(client, node, position)) {
      const event = decodeVerifiedEvent(record, position, previousHash);
      previousHash = event.hash;
      position += 1n;
    }
    assert.equal(position, BigInt(EVENT_COUNT) + 1n);
  });

  it('are empty beyond the end of the log', async () => {
    for await (const _ of fetchLogRecords(client, node, BigInt(EVENT_COUNT) + 1n))
      assert.fail('expected no event');
  });

  it('are not found for a position that is not a number', async () => {
    const response = await client.request(node, {
      method: 'GET',
      path: '/log/segments/x',
      timeoutMs: 10_000,
    });
    assert.equal(response.status, 404);
  });
});

/** Message transfer from a gateway to a webmail server, including interrupted, repeated and invalid transfers. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { Connection } from '#node/mail/send/connections/connection.ts';
import { openWebmailConnection } from '#node/mail/send/connections/webmail-connection.ts';
import { NO_REQUIREMENT } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import { readDelivery } from '#node/partners/webmail/link/read-delivery.ts';
import type { Delivery } from '#node/partners/webmail/protocol/delivery.ts';
import { createTlsIdentity } from '#node/pki/tls/tls-identity.ts';
import type { WebmailRoute } from '#node/storage/queue/webmail-state.ts';
import { SealedFileError } from '#node/storage/spool/sealed-file.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  type TestCourier,
  type TestServer,
  testCourier,
  testServer,
} from '#test/support/node/partners/webmail/link-stage.ts';
import { MAILBOX, mailboxRecord } from '#test/support/node/partners/webmail/store-folder.ts';

const TIMEOUT_MS = 60_000;
const TO_MIA = { addresses: ['mia@client.example'] } as never;
const LARGE_BYTES = 50 * 1024 * 1024;
let server: TestServer;
let gateway: TestCourier;
let route: WebmailRoute;
const connections: Connection[] = [];

beforeEach(async () => {
  [server, gateway] = await Promise.all([testServer(), testCourier()]);
  route = await server.routeNamed('dmz');
  gateway.follow(route);
  await waitUntilPaired();
});
afterEach(async () => {
  for (const connection of connections.splice(0)) connection.drop();
  await Promise.all([gateway.remove(), server.remove()]);
});

const waitUntilPaired = (): Promise<void> =>
  until(
    () => server.settings() !== null,
    TIMEOUT_MS,
    () => JSON.stringify(gateway.state()),
  );

async function openLink(target: WebmailRoute = route): Promise<Connection> {
  const socket = connect({ host: target.host, port: target.port });
  const dialled = {
    socket,
    hostname: target.host,
    address: target.host,
    port: target.port,
    requirement: NO_REQUIREMENT,
  };
  const opened = await openWebmailConnection(dialled, target, { idleTimeoutMs: 10_000 });
  connections.push(opened);
  return opened;
}

const buildDelivery = (name: string): Delivery => ({
  v: 1,
  record: mailboxRecord(),
  item: { name, atMs: 1000, expiresAtMs: null },
});

function buildFrame(header: object, sealed: Uint8Array): Buffer {
  const text = Buffer.from(JSON.stringify(header));
  const lengthPrefix = Buffer.alloc(4);
  lengthPrefix.writeUInt32BE(text.length);
  return Buffer.concat([lengthPrefix, text, sealed]);
}

async function deliver(
  connection: Connection,
  content: Buffer | Readable,
  sizeBytes: number,
): Promise<string> {
  const { results } = await connection.deliver(TO_MIA, content, sizeBytes);
  return `${results[0]?.outcome} ${results[0]?.status}`;
}

async function readSize(name: string): Promise<number | null> {
  const row = await server.store.getItem(MAILBOX, name);
  return row && statSync(server.store.filePath(MAILBOX, row)).size;
}

describe('a message for a mailbox', () => {
  it('is stored in full at 50 MB, and only once if it is sent again', async () => {
    const frame = buildFrame(buildDelivery('m.large'), randomBytes(LARGE_BYTES));
    const connection = await openLink();
    assert.equal(
      await deliver(connection, Readable.from([frame], { objectMode: false }), frame.length),
      'accepted 2.0.0',
    );
    assert.equal(await deliver(connection, frame, frame.length), 'accepted 2.0.0');
    assert.equal(await readSize('m.large'), LARGE_BYTES);
    assert.equal(server.store.counts.items, 1);
    assert.ok(
      connection.capabilities.sizeBytesMax > LARGE_BYTES,
      'the server must accept this size, or the message is rejected before it is sent',
    );
  });

  it('is not stored if the connection drops, and is stored when it is sent again', async () => {
    const frame = buildFrame(buildDelivery('m.1'), randomBytes(3 * 1024 * 1024));
    const first = await openLink();
    const half = Readable.from(
      (async function* () {
        yield frame.subarray(0, frame.length / 2);
        first.drop();
      })(),
      { objectMode: false },
    );
    assert.match(await deliver(first, half, frame.length), /^deferred/);
    assert.equal(await readSize('m.1'), null);
    assert.equal(await deliver(await openLink(), frame, frame.length), 'accepted 2.0.0');
    assert.equal(await readSize('m.1'), 3 * 1024 * 1024);
  });

  it('is reported as damaged, not as a dropped connection, if it cannot be read to its end', async () => {
    const frame = buildFrame(buildDelivery('m.1'), randomBytes(3 * 1024 * 1024));
    const damaged = Readable.from(
      (function* () {
        yield frame.subarray(0, frame.length / 2);
        throw new SealedFileError('changed');
      })(),
      { objectMode: false },
    );
    const { termination } = await (await openLink()).deliver(TO_MIA, damaged, frame.length);
    assert.equal(termination, 'unreadable');
    assert.equal(await readSize('m.1'), null);
  });

  it('waits while the disk is full', async () => {
    await server.stop();
    const { folder, port } = server;
    const identity = await createTlsIdentity('full', Date.now());
    server = await testServer(folder, { port, identity, freeBytesMin: Number.MAX_SAFE_INTEGER });
    route = await server.routeNamed('dmz');
    gateway.follow(route);
    await waitUntilPaired();
    const frame = buildFrame(buildDelivery('m.1'), randomBytes(5 * 1024 * 1024));
    const stream = Readable.from([frame], { objectMode: false });
    assert.equal(await deliver(await openLink(), stream, frame.length), 'deferred 4.3.1');
    await until(
      () => gateway.state().servers[0]?.problem?.kind === 'full',
      TIMEOUT_MS,
      () => JSON.stringify(gateway.state()),
    );
  });

  it('is reported as unreadable if its recipient has a new key by then, and messages for the new key are kept', async () => {
    const unreadable: string[] = [];
    server.store.onUnreadable = (_mailbox, { name }) => void unreadable.push(name);
    const withNewKey = mailboxRecord(MAILBOX, { series: 2, changes: 2, publicKey: 'n'.repeat(43) });
    const connection = await openLink();
    for (const delivery of [{ ...buildDelivery('m.new'), record: withNewKey }, buildDelivery('m.old')]) {
      const frame = buildFrame(delivery, Buffer.from('sealed'));
      assert.equal(await deliver(connection, frame, frame.length), 'accepted 2.0.0');
    }
    assert.deepEqual(unreadable, ['m.old']);
    assert.deepEqual(
      (await server.store.listItems(MAILBOX)).map(({ name }) => name),
      ['m.new'],
    );
  });

  it('is sent to no other server, and accepted from no other gateway', async () => {
    await assert.rejects(
      openLink({ ...route, fingerprint: '0'.repeat(64) }),
      /a different server answers at this address/,
    );
    const { certificate, key } = await createTlsIdentity('stranger', Date.now());
    const frame = buildFrame(buildDelivery('m.1'), Buffer.from('x'));
    const stranger = await openLink({ ...route, identity: { certificate, key } });
    assert.equal(await deliver(stranger, frame, frame.length), 'deferred 4.7.0');
  });

  it('is deferred if its frame is invalid, and the server accepts the next message', async () => {
    const invalidFrames = [
      Buffer.alloc(0),
      Buffer.from('GET / HTTP/1.1'),
      buildFrame({ v: 2 }, Buffer.alloc(9)),
    ];
    for (const bytes of invalidFrames)
      assert.match(await deliver(await openLink(), bytes, bytes.length), /^deferred/);
    const frame = buildFrame(buildDelivery('m.1'), Buffer.from('sealed'));
    assert.equal(await deliver(await openLink(), frame, frame.length), 'accepted 2.0.0');
    const row = (await server.store.getItem(MAILBOX, 'm.1')) ?? assert.fail();
    assert.equal(readFileSync(server.store.filePath(MAILBOX, row), 'utf8'), 'sealed');
  });
});

describe('the metadata that a gateway sends with a message', () => {
  it('is read in full, however the network fragments it', async () => {
    const sealed = randomBytes(300);
    const frame = buildFrame(buildDelivery('m.1'), sealed);
    await fc.assert(
      fc.property(fc.array(fc.nat(frame.length), { maxLength: 8 }), async (cuts) => {
        const offsets = [0, ...cuts.sort((a, b) => a - b), frame.length];
        const pieces = offsets.slice(1).map((end, i) => frame.subarray(offsets[i], end));
        const { delivery, rest } = await readDelivery(Readable.from(pieces, { objectMode: false }));
        const chunks: Uint8Array[] = [];
        for await (const piece of rest) chunks.push(piece);
        assert.deepEqual(delivery, buildDelivery('m.1'));
        assert.deepEqual(Buffer.concat(chunks), sealed);
      }),
      { seed: 1 },
    );
  });

  it('is rejected as truncated or malformed if it consists of random bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) =>
        assert.rejects(
          readDelivery(Readable.from([Buffer.from(bytes)], { objectMode: false })),
          /truncated delivery|malformed delivery/,
        ),
      ),
      { seed: 1 },
    );
  });
});

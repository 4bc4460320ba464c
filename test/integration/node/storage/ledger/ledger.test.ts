/** The ledger process and its client: the port over the socket, restarts, identity. */
import assert from 'node:assert/strict';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { encodeCanonical, sha256Digest } from '#consensus/event-codec.ts';
import type { StoredEvent } from '#consensus/event-log.ts';
import { ed25519PublicKey, verifySignature } from '#consensus/signing.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { startIpcServer } from '#node/platform/ipc/server.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { loadIdentity } from '#node/storage/ledger/log/identity.ts';
import { SNAPSHOT_BYTES_MAX } from '#node/storage/ledger/port.ts';
import { draft } from '#test/support/consensus/scratch-log.ts';
import { type RunningLedger, runningLedger } from '#test/support/node/storage/ledger/running-ledger.ts';

describe('the ledger over its socket', () => {
  let ledger: RunningLedger;
  before(async () => {
    ledger = await runningLedger();
  });
  after(() => ledger.dispose());

  it('records and returns events unchanged', async () => {
    const client = ledger.client();
    const event = draft('thing/1', { reason: 'Grüße', payload: Buffer.from([0, 1, 255]) });
    const result = await client.append([event], { stream: 'thing/1', version: 0 });
    const [stored] = await client.read(result.first, 1);
    assert.deepEqual(Buffer.from(stored!.hash), sha256Digest(encodeCanonical(stored!)));
    assert.deepEqual(Buffer.from(stored!.payload), event.payload);
    const { node, publicKey } = await client.identity();
    const key = ed25519PublicKey(publicKey);
    assert.equal(await verifySignature(stored!, (name) => (name === node ? key : null)), true);
    assert.deepEqual(
      (await client.readStream('thing/1')).map((e) => e.version),
      [1],
    );
    assert.equal((await client.head()).position, result.last);
    assert.equal((await client.status()).mode, 'single');
    assert.equal((await client.status()).writable, true);
  });

  it('serves a client of an earlier version, and its client reads from a ledger of an earlier version', async () => {
    const { first } = await ledger.client().append([draft('thing/9')], { stream: 'thing/9', version: 0 });
    const { ledgerSocket, root } = ledger.layout;
    const earlierClient = createIpcClient(ledgerSocket);
    const events = await earlierClient.call<StoredEvent[]>('read', { from: first, limit: 1 });
    const pieces: unknown[] = [];
    await earlierClient.stream('readStream', { stream: 'thing/9' }, (piece) => void pieces.push(piece)).done;
    earlierClient.close();
    assert.equal(events[0]?.stream, 'thing/9');
    assert.deepEqual(pieces, [{ events, caughtUp: true }]);
    const earlierLedger = await startIpcServer(join(root, 'earlier.sock'), {
      calls: { read: () => events },
      streams: { readStream: (_, push) => push(pieces[0]) },
      onError: assert.fail,
    });
    const client = createLedgerClient(earlierLedger.socketPath, 1000);
    try {
      assert.deepEqual(await client.read(first, 1), events);
      assert.deepEqual(await client.readStream('thing/9'), events);
    } finally {
      client.close();
      await earlierLedger.close();
    }
  });

  it('reports a conflict by its code', async () => {
    const client = ledger.client();
    await client.append([draft('thing/2')], { stream: 'thing/2', version: 0 });
    await assert.rejects(client.append([draft('thing/2')], { stream: 'thing/2', version: 0 }), {
      code: 'version-conflict',
    });
  });

  it('reads up to the limit even if one response cannot hold it', async () => {
    const client = ledger.client();
    const appendLargeEvent = (): Promise<unknown> =>
      client.append([draft('large/1', { payload: Buffer.alloc(900_000, 7) })], 'any');
    for (let i = 0; i < 12; i++) await appendLargeEvent();
    const { position } = await client.head();
    assert.equal((await client.read(1n, 1000)).length, Number(position));
    assert.equal((await client.read(position - 11n, 12)).length, 12);
    assert.equal((await client.read(position + 1n, 5)).length, 0);
    assert.equal((await client.readStream('large/1')).length, 12);
  });

  it('stores, returns and deletes vault entries', async () => {
    const { vault } = ledger.client();
    const value = Buffer.from('wrapped');
    assert.equal(await vault.get('data-key/ada'), null);
    assert.deepEqual(Buffer.from(await vault.put('data-key/ada', value)), value);
    const kept = await vault.put('data-key/ada', Buffer.from('another'), { onlyIfAbsent: true });
    assert.deepEqual(Buffer.from(kept), value);
    assert.deepEqual(Buffer.from((await vault.get('data-key/ada'))!), value);
    await vault.delete('data-key/ada');
    assert.equal(await vault.get('data-key/ada'), null);
  });

  it('stores snapshots, and rejects one that is too large', async () => {
    const client = ledger.client();
    const head = await client.head();
    await client.snapshots.save('rules', head, Buffer.from('state'));
    assert.equal(Buffer.from((await client.snapshots.load('rules'))!.data).toString(), 'state');
    assert.equal(await client.snapshots.load('none'), null);
    const large = new Uint8Array(SNAPSHOT_BYTES_MAX + 1);
    await assert.rejects(client.snapshots.save('rules', head, large), { code: 'too-large' });
  });

  it('signs the current head for an export, and has no checkpoints in a short log', async () => {
    const client = ledger.client();
    await client.append([draft('export/1')], 'any');
    const head = await client.head();
    assert.equal((await client.signExport()).position, head.position);
    assert.deepEqual(await client.checkpoints(1n, 10), []);
  });

  it('tells a subscriber at once that it has caught up if there are no new events', async () => {
    const client = ledger.client();
    const { position } = await client.head();
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const subscription = client.subscribe(position + 1n, ({ events, caughtUp }) => {
      resolve(events.length === 0 && caughtUp);
    });
    assert.equal(await promise, true);
    subscription.stop();
    await subscription.done;
  });

  it("ends a subscription with its handler's error, even if that looks like a disconnection", async () => {
    const error = Object.assign(new Error('keys is down'), { code: 'disconnected' });
    const subscription = ledger.client().subscribe(1n, () => Promise.reject(error));
    await assert.rejects(subscription.done, /keys is down/);
  });
});

describe('a restart of the ledger', () => {
  it('leaves no gap in a subscription, and calls wait for it', async () => {
    const ledger = await runningLedger();
    try {
      const client = ledger.client();
      const positions: bigint[] = [];
      let awaitedPosition = 40n;
      let reached = Promise.withResolvers<void>();
      const subscription = client.subscribe(1n, ({ events }) => {
        for (const { position } of events) {
          positions.push(position);
          if (position === awaitedPosition) reached.resolve();
        }
      });
      for (let i = 0; i < 40; i++) await client.append([draft('thing/1')], 'any');
      await reached.promise;
      for (let round = 1n; round <= 3n; round++) {
        awaitedPosition = 40n + 10n * round;
        reached = Promise.withResolvers<void>();
        await ledger.stop();
        const appends = Array.from({ length: 10 }, () => client.append([draft('thing/1')], 'any'));
        await ledger.start();
        const results = await Promise.all(appends);
        assert.equal(results.length, 10);
        await reached.promise;
      }
      subscription.stop();
      await subscription.done;
      assert.deepEqual(
        positions,
        Array.from({ length: 70 }, (_, i) => BigInt(i + 1)),
      );
    } finally {
      await ledger.dispose();
    }
  });

  it("fails a call if it takes longer than the client's timeout", async () => {
    const ledger = await runningLedger();
    try {
      await ledger.stop();
      await assert.rejects(ledger.client(50).head(), { code: 'disconnected' });
    } finally {
      await ledger.dispose();
    }
  });

  it('preserves the identity of the gateway, its key and the log', async () => {
    const ledger = await runningLedger();
    try {
      const client = ledger.client();
      await client.append([draft('thing/1')], 'any');
      const before = { identity: await client.identity(), head: await client.head() };
      await ledger.stop();
      await ledger.start();
      assert.deepEqual({ identity: await client.identity(), head: await client.head() }, before);
      assert.match(before.identity.node, /^gateway-1-[0-9a-f]{8}$/);
    } finally {
      await ledger.dispose();
    }
  });
});

describe("the gateway's signing key", () => {
  it('is readable only by its owner, and is never regenerated if it cannot be read', async () => {
    const ledger = await runningLedger();
    try {
      const folder = ledger.layout.ledger;
      const key = join(folder, 'signing.key');
      assert.equal(statSync(key).mode & 0o777, 0o600);
      assert.equal(statSync(folder).mode & 0o777, 0o700);
      await ledger.stop();
      const pem = readFileSync(key);
      writeFileSync(key, 'spoiled');
      await assert.rejects(ledger.start(), /not an Ed25519 key/);
      writeFileSync(key, pem);
      const identity = join(folder, 'identity.json');
      const identityText = readFileSync(identity, 'utf8');
      writeFileSync(identity, identityText.replace(/"publicKey": "../, '"publicKey": "AA'));
      await assert.rejects(ledger.start(), /not the key that/);
      writeFileSync(identity, '{');
      await assert.rejects(ledger.start(), /damaged/);
      writeFileSync(identity, identityText);
      assert.match(loadIdentity(folder, 'renamed').node, /^gateway-1-/);
      await ledger.start();
    } finally {
      await ledger.dispose();
    }
  });
});

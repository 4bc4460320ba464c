/** The `keys` process never stores or logs a secret unencrypted. */
import assert from 'node:assert/strict';
import { createPrivateKey, generateKeyPairSync, randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { readPrivateKey } from 'openpgp';
import { createKeysClient } from '#node/pki/keys/client.ts';
import { createIpcClient } from '#node/platform/ipc/client.ts';
import { sealToPublicKey } from '#node/storage/spool/sealed-box.ts';
import {
  keyEventRef,
  type MemoryLedger,
  memoryLedger,
  type RunningKeys,
  recordKey,
  runningKeys,
} from '#test/support/node/pki/keys/running-keys.ts';

const SUBJECT = 'person/alice@example.org';
const scheme = { scheme: 'rsa-pkcs1', hash: 'sha256' } as const;
const tbs = randomBytes(20);

function filesBelow(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
}

describe('secrets of the keys process', () => {
  let ledger: MemoryLedger;
  let gateway: RunningKeys;
  before(async () => {
    ledger = memoryLedger();
    gateway = await runningKeys(ledger);
  });
  after(() => gateway.stop());

  async function importKey(keyId: string) {
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const imported = await gateway.keys.importPrivateKey({
      pkcs8: privateKey.export({ format: 'der', type: 'pkcs8' }),
      subject: SUBJECT,
      eventRef: keyEventRef(keyId),
    });
    recordKey(ledger, keyEventRef(keyId), imported.secret);
    return { privateKey, imported };
  }

  it('never appear unencrypted in a file, vault value, event or log line (canary)', async () => {
    const { privateKey } = await importKey('canary');
    const openPgp = await gateway.keys.generateOpenPgp({
      userId: { name: 'Alice', address: 'alice@example.org' },
      algorithm: 'curve25519',
      subject: SUBJECT,
      eventRef: keyEventRef('canary-pgp'),
      expiresInSeconds: 0,
    });
    recordKey(ledger, keyEventRef('canary-pgp'), openPgp.secret);
    const { d, p, q } = privateKey.export({ format: 'jwk' });
    const canaries = [d, p, q].map((part) => Buffer.from(part as string, 'base64url'));
    const nodeKey = createPrivateKey(readFileSync(join(gateway.layout.keys, 'node.key')));
    const nodeSecret = Buffer.from(nodeKey.export({ format: 'jwk' }).d as string, 'base64url');
    const locations = [
      ...filesBelow(gateway.layout.root).map((path) => [path, readFileSync(path)] as const),
      ...[...ledger.values].map(([name, value]) => [name, Buffer.from(value)] as const),
      ...[...ledger.events.values()]
        .flat()
        .map((event) => [event.stream, Buffer.from(event.payload)] as const),
      ['log', Buffer.from(gateway.logged.join('\n'))] as const,
    ];
    assert.ok(locations.length > 8, 'there are files, vault values and events to search');
    for (const [location, content] of locations) {
      for (const canary of canaries) {
        const forms = [
          canary,
          ...['hex', 'base64', 'base64url'].map((e) => Buffer.from(canary.toString(e as 'hex').slice(0, 40))),
        ];
        for (const form of forms) assert.equal(content.indexOf(form), -1, location);
      }
      assert.equal(content.indexOf(nodeSecret), -1, location);
    }
    const sealed = Buffer.from(openPgp.secret.ciphertext);
    await assert.rejects(readPrivateKey({ binaryKey: sealed }));
  });

  it('are stored in files that only their owner can read', () => {
    assert.equal(statSync(join(gateway.layout.keys, 'node.key')).mode & 0o777, 0o600);
  });

  it("become unreadable once their subject's data key is deleted", async () => {
    await importKey('erased');
    await gateway.keys.sign({ keyId: 'erased', scheme, tbs });
    await ledger.vault.delete(`data-key/${SUBJECT}`);
    await gateway.restart();
    await assert.rejects(gateway.keys.sign({ keyId: 'erased', scheme, tbs }), { code: 'no-such-key' });
    // A new secret for the same subject gets a new data key, which does not restore the old one.
    await importKey('after-erasure');
    await gateway.restart();
    await gateway.keys.sign({ keyId: 'after-erasure', scheme, tbs });
    await assert.rejects(gateway.keys.sign({ keyId: 'erased', scheme, tbs }), { code: 'malformed' });
  });

  it('cannot be decrypted in another event, version or kind, or under another name in the vault', async () => {
    const { imported } = await importKey('original');
    recordKey(ledger, keyEventRef('moved'), imported.secret);
    recordKey(ledger, { ...keyEventRef('original'), kind: 'KeyImported' }, imported.secret);
    await gateway.restart();
    for (const keyId of ['moved', 'original']) {
      await assert.rejects(gateway.keys.sign({ keyId, scheme, tbs }), { code: 'malformed' });
    }
    recordKey(ledger, keyEventRef('original'), imported.secret);
    await gateway.keys.sign({ keyId: 'original', scheme, tbs });
    const dataKey = ledger.values.get(`data-key/${SUBJECT}`) as Uint8Array;
    ledger.values.set('data-key/person/bob@example.org', dataKey);
    recordKey(ledger, keyEventRef('original'), { ...imported.secret, subject: 'person/bob@example.org' });
    await gateway.restart();
    await assert.rejects(gateway.keys.sign({ keyId: 'original', scheme, tbs }), { code: 'unavailable' });
  });

  it('are not served to a client without the right IPC token', async () => {
    const wrongTokenFile = join(gateway.layout.root, 'wrong.token');
    writeFileSync(wrongTokenFile, randomBytes(32).toString('base64url'));
    const unauthorized = createIpcClient(gateway.layout.keysSocket, wrongTokenFile);
    await assert.rejects(unauthorized.call('mac', { purpose: 'status-header', data: tbs }), {
      code: 'disconnected',
    });
    unauthorized.close();
  });

  it('are left untouched if the node key differs, and the process does not start', async () => {
    const storedValues = new Map(ledger.values);
    const copiedLedger = memoryLedger();
    for (const [name, value] of storedValues) copiedLedger.values.set(name, value);
    await assert.rejects(runningKeys(copiedLedger), { code: 'unavailable' });
    assert.deepEqual(copiedLedger.values, storedValues);
  });

  it('survive a restart: spooled messages still decrypt, and the MAC of the status header is unchanged', async () => {
    const spoolKey = readFileSync(gateway.layout.spoolPublicKey);
    const fileKey = randomBytes(32);
    const box = sealToPublicKey(spoolKey, fileKey);
    const macRequest = { purpose: 'status-header', data: Buffer.from('X-Status: valid') } as const;
    const macBefore = await gateway.keys.mac(macRequest);
    await gateway.restart();
    assert.deepEqual(Buffer.from(await gateway.keys.openSealedKey({ box })), fileKey);
    assert.deepEqual(await gateway.keys.mac(macRequest), macBefore);
    await assert.rejects(gateway.keys.openSealedKey({ box: box.subarray(1) }), { code: 'malformed' });
  });

  it('are unavailable if the process stays down, but a call waits for a restart', async () => {
    const shortTimeoutClient = createKeysClient(
      { ...gateway.layout, keysSocket: join(gateway.layout.root, 'none.sock') },
      1,
    );
    await assert.rejects(shortTimeoutClient.mac({ purpose: 'status-header', data: tbs }), {
      code: 'unavailable',
    });
    shortTimeoutClient.close();
    const restarting = gateway.restart();
    await gateway.keys.mac({ purpose: 'status-header', data: tbs });
    await restarting;
  });
});

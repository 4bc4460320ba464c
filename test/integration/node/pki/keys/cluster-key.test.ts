/**
 * The keys process in a cluster: receiving the cluster key from another gateway, and the cluster's own CAs.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { createPublicKey, verify } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import pino from 'pino';
import { createKeysClient, createPdfKeysClient } from '#node/pki/keys/client.ts';
import { openClusterKeys } from '#node/pki/keys/process/cluster-key-box.ts';
import { loadNodeKey } from '#node/pki/keys/process/node-key.ts';
import { runKeys } from '#node/pki/keys/process/run-keys.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { exportRawPublicKey, sealToPublicKey } from '#node/storage/spool/sealed-box.ts';
import {
  keyEventRef,
  type MemoryLedger,
  memoryLedger,
  type RunningKeys,
  recordKey,
  runningKeys,
} from '#test/support/node/pki/keys/running-keys.ts';

const ED25519_SIGNATURE_BYTES = 64;
const SECOND = 'gateway-2';
const scheme = { scheme: 'ecdsa', hash: 'sha256' } as const;
const ed25519 = { scheme: 'ed25519' } as const;
const tbs = Buffer.from('to be signed');
const log = pino({ level: 'silent' });
let ledger: MemoryLedger;
let first: RunningKeys;

before(async () => {
  ledger = memoryLedger();
  first = await runningKeys(ledger);
});
after(() => first.stop());

/** The data folder of a second cluster member, on the same vault. */
function secondGateway() {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-keys-'));
  const layout = dataLayout(root);
  mkdirSync(layout.cluster);
  writeFileSync(layout.clusterFile, '{}'); // Only its existence matters.
  const identity = async () => ({ node: SECOND, publicKey: new Uint8Array(32), clusterId: 'test' });
  return { layout, ledger: { ...ledger, identity }, remove: () => rmSync(root, { recursive: true }) };
}

describe('a gateway that has joined', () => {
  it('never generates its own cluster key', async () => {
    const { layout, ledger: ownLedger, remove } = secondGateway();
    await assert.rejects(runKeys(layout, ownLedger, log), /has not received the cluster key/);
    assert.equal(ledger.values.has(`cluster-key/${SECOND}`), false);
    remove();
  });

  it('decrypts what the first gateway sealed, once it has received the cluster key', async () => {
    const generated = await first.keys.generate({
      algorithm: { type: 'ed25519' },
      subject: 'person/a@x',
      eventRef: keyEventRef('k1'),
    });
    recordKey(ledger, keyEventRef('k1'), generated.secret);
    const { layout, ledger: ownLedger, remove } = secondGateway();
    // It generates its node key on the first attempt, and the joining gateway sends the public half.
    await runKeys(layout, ownLedger, log).catch(() => {});
    const nodeKey = exportRawPublicKey(loadNodeKey(layout.keys));
    await first.keys.distributeClusterKey({ node: SECOND, nodeKey });
    const running = await runKeys(layout, ownLedger, log);
    const keys = createKeysClient(layout);
    const signature = await keys.sign({ keyId: 'k1', scheme: ed25519, tbs });
    const publicKey = createPublicKey({ key: Buffer.from(generated.publicKey), format: 'der', type: 'spki' });
    assert.ok(verify(null, tbs, publicKey, signature));
    assert.deepEqual(Buffer.from(await keys.nodeKey({})), nodeKey);
    keys.close();
    await running.stop();
    remove();
  });
});

describe('a cluster CA', () => {
  it('keeps its key across a restart, and has a different key for each key version', async () => {
    const peerCa = { authority: 'peer', keyVersion: 1 } as const;
    const spki = await first.keys.getNodeCaPublicKey(peerCa);
    const publicKey = createPublicKey({ key: Buffer.from(spki), format: 'der', type: 'spki' });
    await first.restart();
    assert.ok(verify('sha256', tbs, publicKey, await first.keys.signWithNodeCa({ ...peerCa, scheme, tbs })));
    const other = await first.keys.getNodeCaPublicKey({ authority: 'peer', keyVersion: 2 });
    assert.notDeepEqual(other, spki);
  });

  it('is not created for an unknown purpose', async () => {
    const request = { authority: 'mail', keyVersion: 1 } as never;
    await assert.rejects(first.keys.getNodeCaPublicKey(request), { code: 'malformed' });
  });
});

describe('a replaced cluster key', () => {
  const readHolder = async ({ keys }: RunningKeys) => ({
    node: 'gateway-1',
    nodeKey: await keys.nodeKey({}),
  });

  it('decrypts all earlier data, and the key that a removed gateway knows decrypts nothing any more', async () => {
    const ownLedger = memoryLedger();
    const running = await runningKeys(ownLedger);
    const { keys } = running;
    const generated = await keys.generate({
      algorithm: { type: 'ed25519' },
      subject: 'person/a@x',
      eventRef: keyEventRef('k1'),
    });
    recordKey(ownLedger, keyEventRef('k1'), generated.secret);
    await keys.getNodeCaPublicKey({ authority: 'peer', keyVersion: 1 });
    await keys.sealToken({ purpose: 'pdf-reply', data: tbs });
    await keys.signMessengerRequest({ data: tbs });
    const pdfKeys = createPdfKeysClient(running.layout);
    await pdfKeys.webmailNameKey({});
    pdfKeys.close();
    const oldValues = new Map(ownLedger.values);
    const holders = [await readHolder(running)];
    const { wrapped } = await keys.rotateClusterKey({ replacement: 'r1', keyVersion: 1, holders });
    assert.ok(wrapped >= 4, String(wrapped));
    assert.ok(oldValues.size >= 9, 'the vault has a value of every kind');
    for (const [name, value] of oldValues) assert.notDeepEqual(ownLedger.values.get(name), value, name);
    await running.restart();
    assert.equal((await keys.sign({ keyId: 'k1', scheme: ed25519, tbs })).length, ED25519_SIGNATURE_BYTES);
    assert.deepEqual(await keys.rotateClusterKey({ replacement: 'r1', keyVersion: 1, holders }), {
      wrapped: 0,
    });
    // The key that was handed out before the replacement decrypts none of the current values.
    ownLedger.values.set('cluster-key/gateway-1', oldValues.get('cluster-key/gateway-1')!);
    await assert.rejects(running.restart(), { code: 'unavailable' });
    rmSync(running.layout.root, { recursive: true });
    keys.close();
  });

  it('comes with new keys for spooled messages and the status header, and earlier messages still decrypt', async () => {
    const ownLedger = memoryLedger();
    const running = await runningKeys(ownLedger);
    const { keys, layout } = running;
    const publicKey = (): Buffer => readFileSync(layout.spoolPublicKey);
    const knownKey = publicKey();
    const knownMac = await keys.mac({ purpose: 'status-header', data: tbs });
    const boxBefore = sealToPublicKey(knownKey, Buffer.from('accepted before'));
    await keys.rotateClusterKey({ replacement: 'r1', keyVersion: 1, holders: [await readHolder(running)] });
    await keys.refreshSecrets({ keyVersion: 1 });
    assert.notDeepEqual(publicKey(), knownKey);
    assert.notDeepEqual(await keys.mac({ purpose: 'status-header', data: tbs }), knownMac);
    const boxAfter = sealToPublicKey(publicKey(), Buffer.from('accepted after'));
    const openBox = async (box: Buffer) => Buffer.from(await keys.openSealedKey({ box })).toString();
    for (const round of ['at once', 'after a restart']) {
      assert.equal(await openBox(boxBefore), 'accepted before', round);
      assert.equal(await openBox(boxAfter), 'accepted after', round);
      await running.restart();
    }
    await keys.rotateClusterKey({ replacement: 'r2', keyVersion: 2, holders: [await readHolder(running)] });
    const newest = ownLedger.values.get('spool-key/2');
    assert.ok(newest, 'the new key exists, although this process does not know it yet');
    assert.equal(await openBox(boxAfter), 'accepted after');
    await running.stop();
  });

  it('is generated only once, however often its distribution to the gateways fails', async () => {
    const ownLedger = memoryLedger();
    const running = await runningKeys(ownLedger);
    const holder = await readHolder(running);
    const holders = [holder, { ...holder, node: SECOND }];
    const replace = () => running.keys.rotateClusterKey({ replacement: 'r', keyVersion: 1, holders });
    const { put } = ownLedger.vault;
    ownLedger.vault.put = async (name, ...args) => {
      if (name === `cluster-key/${SECOND}`) throw Object.assign(new Error('cut off'), { code: 'no-quorum' });
      return put(name, ...args);
    };
    for (let attempt = 0; attempt < 3; attempt++) await assert.rejects(replace);
    const readClusterKeys = () =>
      openClusterKeys(
        holder.node,
        loadNodeKey(running.layout.keys),
        null,
        ownLedger.values.get('cluster-key/gateway-1')!,
      );
    const [oldKey, newKey, ...surplusKeys] = readClusterKeys();
    assert.deepEqual(surplusKeys, []);
    ownLedger.vault.put = put;
    await replace();
    assert.deepEqual(
      readClusterKeys().map(({ id }) => id),
      [newKey?.id, oldKey?.id],
    );
    await running.stop();
  });

  it('is completed after an interruption at any write, without restoring erased data', async () => {
    for (const failingWrite of [1, 2, 3, 4, 5, 6, 7]) {
      const ownLedger = memoryLedger();
      const running = await runningKeys(ownLedger);
      const { keys } = running;
      for (const name of ['a@x', 'b@x']) {
        const eventRef = keyEventRef(`key-of-${name.replace('@', '-')}`);
        const subject = `person/${name}`;
        recordKey(
          ownLedger,
          eventRef,
          (await keys.generate({ algorithm: { type: 'ed25519' }, subject, eventRef })).secret,
        );
      }
      const holders = [await readHolder(running)];
      const { put, replace } = ownLedger.vault;
      let writes = 0;
      const failAtChosenWrite = (): void => {
        writes += 1;
        if (writes === failingWrite) throw Object.assign(new Error('cut off'), { code: 'no-quorum' });
      };
      ownLedger.vault.put = async (...args) => {
        failAtChosenWrite();
        return put(...args);
      };
      ownLedger.vault.replace = async (...args) => {
        failAtChosenWrite();
        return replace(...args);
      };
      await keys.rotateClusterKey({ replacement: 'r', keyVersion: 1, holders }).catch(() => {});
      ownLedger.vault.put = put;
      ownLedger.vault.replace = replace;
      ownLedger.values.delete('data-key/person/b@x');
      await running.restart();
      await keys.rotateClusterKey({ replacement: 'r', keyVersion: 1, holders });
      assert.equal(ownLedger.values.has('data-key/person/b@x'), false);
      assert.equal(
        (await keys.sign({ keyId: 'key-of-a-x', scheme: ed25519, tbs })).length,
        ED25519_SIGNATURE_BYTES,
        `at ${failingWrite}`,
      );
      await running.stop();
    }
  });
});

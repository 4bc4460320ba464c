/**
 * The cluster key in the gateways' HSMs: moving it in and out, and what can be decrypted without them.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { createPrivateKey, createPublicKey, randomUUID, verify } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import pino from 'pino';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import type { ClusterCommand } from '#domain/cluster/cluster-messages.ts';
import {
  findUnmetTokenPrerequisites,
  KEY_STORE_STREAM,
  type KeyStoreKind,
  keyStoreDecider,
} from '#domain/cluster/master-key-store.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { foldStream } from '#domain/kernel/decider.ts';
import { createHsmClient } from '#node/pki/hsm/client.ts';
import { HsmError } from '#node/pki/hsm/port.ts';
import { openClusterKeys } from '#node/pki/keys/process/cluster-key-box.ts';
import { loadNodeKey } from '#node/pki/keys/process/node-key.ts';
import { runKeys } from '#node/pki/keys/process/run-keys.ts';
import { TokenKey, TokenKeys } from '#node/pki/keys/process/token-keys.ts';
import type { Layout } from '#node/platform/config/layout.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { exportRawPublicKey, sealToPublicKey } from '#node/storage/spool/sealed-box.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  keyEventRef,
  type MemoryLedger,
  memoryLedger,
  type RunningKeys,
  recordKey,
  runningKeys,
} from '#test/support/node/pki/keys/running-keys.ts';
import { type GatewayToken, gatewayTokens } from './gateway-tokens.ts';

const TIMEOUT_MS = 30_000;
const scheme = { scheme: 'ed25519' } as const;
const tbs = Buffer.from('to be signed');

const softTokens = gatewayTokens('gateway-1', 'gateway-2', 'gateway-3', 'replaced');
after(() => softTokens.remove());

const readState = async (ledger: MemoryLedger) =>
  foldStream(keyStoreDecider, await ledger.readStream(KEY_STORE_STREAM));

async function beginMove(ledger: MemoryLedger, to: KeyStoreKind): Promise<void> {
  const { tokens: published } = await readState(ledger);
  const atMs = Date.now();
  const command = {
    type: 'BeginKeyMove',
    to,
    gateways: published.map(({ node }) => node),
    at: atMs,
  } as const;
  const meta = { requestId: randomUUID(), actor: 'operator/admin', reason: 'a test', atMs };
  const result = await execute(ledger, keyStoreDecider, KEY_STORE_STREAM, command, meta);
  assert.equal(result.kind, 'done', JSON.stringify(result));
}

async function completeMove(ledger: MemoryLedger, to: KeyStoreKind): Promise<void> {
  await beginMove(ledger, to);
  await until(
    async () => (await readState(ledger)).move === null,
    TIMEOUT_MS,
    () => `the key was not moved to ${to}`,
  );
}

async function addKey(ledger: MemoryLedger, { keys }: RunningKeys, keyId: string) {
  const eventRef = keyEventRef(keyId);
  const subject = `person/${keyId}@x`;
  const key = await keys.generate({ algorithm: { type: 'ed25519' }, subject, eventRef });
  recordKey(ledger, eventRef, key.secret);
  return createPublicKey({ key: Buffer.from(key.publicKey), format: 'der', type: 'spki' });
}

const withToken = (ledger: MemoryLedger, { hsm }: Pick<GatewayToken, 'hsm'>) => ({
  hsm,
  append: ledger.append,
  isLeader: async () => true,
});

describe('a standalone gateway', () => {
  it('moves its cluster key into the token and back, and decrypts nothing meanwhile without the token', async () => {
    const ledger = memoryLedger();
    const running = await runningKeys(ledger, null, withToken(ledger, softTokens.of['gateway-1']));
    const keyBefore = await addKey(ledger, running, 'before');
    await until(
      async () => (await readState(ledger)).tokens.length === 1,
      TIMEOUT_MS,
      () => 'the token was not published',
    );
    const boxBefore = ledger.values.get('cluster-key/gateway-1')!;
    await completeMove(ledger, 'token');
    const keyAfter = await addKey(ledger, running, 'after');
    await running.restart();
    assert.ok(verify(null, tbs, keyBefore, await running.keys.sign({ keyId: 'before', scheme, tbs })));

    const nodeKey = createPrivateKey(readFileSync(join(running.layout.keys, 'node.key')));
    const oldClusterKeys = openClusterKeys('gateway-1', nodeKey, null, boxBefore);
    const box = ledger.values.get('cluster-key/gateway-1')!;
    assert.throws(() => openClusterKeys('gateway-1', nodeKey, null, box), /is stored in an HSM/);
    let valueCount = 0;
    for (const [name, value] of ledger.values) {
      if (name.startsWith('cluster-key/') || name === 'key-replacement') continue;
      valueCount += 1;
      for (const key of oldClusterKeys) assert.equal(await key.unwrap(name, value), null, name);
    }
    assert.ok(valueCount >= 6, 'the loop has checked the values in the vault');
    await assert.rejects(running.restart(null), /has none configured/);

    const { hsm: realHsm } = softTokens.of['gateway-1'];
    const absentHsm = createHsmClient(running.layout, 0); // Nothing responds.
    let isAbsent = true;
    const hsm = new Proxy(realHsm, { get: (_, call) => Reflect.get(isAbsent ? absentHsm : realHsm, call) });
    await running.restart(withToken(ledger, { hsm }));
    const signOnce = () => running.keys.sign({ keyId: 'after', scheme, tbs });
    await assert.rejects(signOnce, { code: 'unavailable' });
    const spoolBox = sealToPublicKey(readFileSync(running.layout.spoolPublicKey), tbs);
    await assert.rejects(running.keys.openSealedKey({ box: spoolBox }), { code: 'unavailable' });
    const macRequest = { purpose: 'status-header', data: tbs } as const;
    await assert.rejects(running.keys.mac(macRequest), { code: 'unavailable' });
    isAbsent = false;
    assert.ok(verify(null, tbs, keyAfter, await signOnce()));
    assert.deepEqual(Buffer.from(await running.keys.openSealedKey({ box: spoolBox })), tbs);
    assert.equal((await running.keys.mac(macRequest)).length, 32);
    absentHsm.close();
    const waitingLines = running.logged.filter((line) => line.includes('waiting for the HSM'));
    assert.equal(waitingLines.length, 1);

    await completeMove(ledger, 'software');
    await running.restart(null);
    assert.ok(verify(null, tbs, keyAfter, await running.keys.sign({ keyId: 'after', scheme, tbs })));
    const moveEvents = (await ledger.readStream(KEY_STORE_STREAM)).filter(
      ({ kind }) => kind !== 'GatewayTokenTold',
    );
    assert.deepEqual(
      moveEvents.map(({ kind, actor, reason }) => [kind, actor, reason]),
      [
        ['ClusterKeyMoveBegun', 'operator/admin', 'a test'],
        ['ClusterKeyMoved', 'node/gateway-1', 'a test'],
        ['ClusterKeyMoveBegun', 'operator/admin', 'a test'],
        ['ClusterKeyMoved', 'node/gateway-1', 'a test'],
      ],
    );
    await running.stop();
  });

  it('leaves its key in place if the token generates keys but cannot use them', async () => {
    const ledger = memoryLedger();
    const { hsm: realHsm } = softTokens.of['gateway-1'];
    const seal = async () => {
      throw new HsmError('not-supported', 'no AES here');
    };
    const hsm = new Proxy(realHsm, {
      get: (_, call) => (call === 'seal' ? seal : Reflect.get(realHsm, call)),
    });
    const running = await runningKeys(ledger, null, withToken(ledger, { hsm }));
    await until(
      async () => (await readState(ledger)).tokens.length === 1,
      TIMEOUT_MS,
      () => 'the token was not published',
    );
    await beginMove(ledger, 'token');
    await until(
      () => running.logged.some((line) => line.includes('no AES here')),
      TIMEOUT_MS,
      () => running.logged.join(''),
    );
    assert.match(await running.keys.masterKeyProblem({}), /no AES here/);
    await addKey(ledger, running, 'made-meanwhile');
    await running.stop();
  });

  it('starts no move if the token lacks a mechanism that sealing needs', async () => {
    const ledger = memoryLedger();
    const { hsm: realHsm } = softTokens.of['gateway-1'];
    const lacks = [{ use: 'seal', mechanism: 'CKM_AES_CBC' }] as const;
    const hsm = { ...realHsm, status: async () => ({ ...(await realHsm.status({})), lacks }) };
    const running = await runningKeys(ledger, null, withToken(ledger, { hsm }));
    assert.deepEqual(findUnmetTokenPrerequisites(await readState(ledger), ['gateway-1']), [
      { node: 'gateway-1', missing: 'mechanism', mechanism: 'CKM_AES_CBC' },
    ]);
    await assert.rejects(beginMove(ledger, 'token'), /not-ready/);
    await running.stop();
  });

  it('resumes a move that was killed at any write to the vault, in both directions', async () => {
    const ledger = memoryLedger();
    const running = await runningKeys(ledger, null, withToken(ledger, softTokens.of['gateway-1']));
    await until(
      async () => (await readState(ledger)).tokens.length === 1,
      TIMEOUT_MS,
      () => 'the token was not published',
    );
    const publicKey = await addKey(ledger, running, 'k');
    for (const to of ['token', 'software'] as const) {
      const snapshot = { values: [...ledger.values], events: [...ledger.events] };
      const restoreLedger = (): void => {
        ledger.values.clear();
        ledger.events.clear();
        for (const [name, value] of snapshot.values) ledger.values.set(name, value);
        for (const [stream, events] of snapshot.events) ledger.events.set(stream, events);
      };
      for (let stopAt = 1, ranToEnd = false; !ranToEnd; stopAt++) {
        let killed = killAtWrite(ledger, Number.POSITIVE_INFINITY);
        await running.restart(undefined, async () => {
          restoreLedger();
          await beginMove(ledger, to);
          killed = killAtWrite(ledger, stopAt);
        });
        const isOver = async () => killed.isDown || (await readState(ledger)).move === null;
        await until(isOver, TIMEOUT_MS, () => 'the move has not ended');
        ranToEnd = !killed.isDown;
        await running.restart(undefined, killed.revive);
        const isMoved = async () => (await readState(ledger)).move === null;
        await until(isMoved, TIMEOUT_MS, () => `killed at write ${stopAt}: ${running.logged.join('')}`);
        assert.equal((await readState(ledger)).home, to);
        assert.ok(verify(null, tbs, publicKey, await running.keys.sign({ keyId: 'k', scheme, tbs })));
        if (ranToEnd) assert.ok(stopAt > 10, `${stopAt} writes`);
      }
    }
    await running.stop();
  });
});

/** From write `stopAt` on, nothing gets through, as if the process had been killed there. */
function killAtWrite(ledger: MemoryLedger, stopAt: number): { readonly isDown: boolean; revive(): void } {
  const { put, replace } = ledger.vault;
  let writes = 0;
  const killable =
    <Args extends unknown[], T>(write: (...args: Args) => Promise<T>) =>
    async (...args: Args): Promise<T> => {
      writes += 1;
      if (writes >= stopAt) throw Object.assign(new Error('killed'), { code: 'disconnected' });
      return write(...args);
    };
  Object.assign(ledger.vault, { put: killable(put), replace: killable(replace) });
  return {
    get isDown() {
      return writes >= stopAt;
    },
    revive: () => void Object.assign(ledger.vault, { put, replace }),
  };
}

describe('gateways with a token each', () => {
  const ledger = memoryLedger();
  type Name = 'gateway-1' | 'gateway-2' | 'gateway-3';
  let leader: Name = 'gateway-1';
  const running: Partial<Record<Name, RunningKeys>> = {};
  after(async () => {
    for (const instance of Object.values(running)) await instance.stop();
  });

  const getLedger = (node: Name) => ({
    ...ledger,
    identity: async () => ({ node, publicKey: new Uint8Array(32), clusterId: 'test' }),
  });
  const getToken = (node: Name) => ({
    ...withToken(ledger, softTokens.of[node]),
    isLeader: async () => leader === node,
  });
  const changeCluster = (command: ClusterCommand) =>
    execute(ledger, clusterDecider, CLUSTER_STREAM, command, {
      requestId: randomUUID(),
      actor: 'operator/admin',
      reason: 'a test',
      atMs: 1,
    });
  const makeMember = (node: Name, nodeKey: Uint8Array) => ({
    node,
    name: node,
    publicKey: node,
    nodeKey: toBase64Url(nodeKey),
    site: '',
    peerAddress: `${node}:1`,
    etcdClient: `https://${node}:2`,
    etcdPeer: `https://${node}:3`,
  });
  const listUnmetPrerequisites = async () =>
    findUnmetTokenPrerequisites(await readState(ledger), Object.keys(running));
  const trust = async (truster: Name, trusted: Name) =>
    softTokens.of[truster].trust(await softTokens.of[trusted].hsm.wrappingKey({}));

  /** A member whose keys process has generated its node key; `afterAdmission` is what the others then do. */
  const joinGateway = (node: Name, afterAdmission: (nodeKey: Uint8Array, layout: Layout) => Promise<void>) =>
    runningKeys(getLedger(node), null, getToken(node), async (layout) => {
      mkdirSync(layout.cluster);
      writeFileSync(layout.clusterFile, '{}');
      const nodeKey = exportRawPublicKey(loadNodeKey(layout.keys));
      await changeCluster({ type: 'AdmitMember', member: makeMember(node, nodeKey), role: 'gateway', at: 1 });
      await afterAdmission(nodeKey, layout);
    });

  before(async () => {
    const first = await runningKeys(getLedger('gateway-1'), null, getToken('gateway-1'));
    running['gateway-1'] = first;
    const ca = { series: 1, certificate: 'Z3c' };
    const authorities = { gateway: ca, peer: ca, client: ca };
    const founder = makeMember('gateway-1', await first.keys.nodeKey({}));
    await changeCluster({
      type: 'FormCluster',
      clusterId: 'id',
      founder,
      authorities,
      external: false,
      at: 1,
    });
    running['gateway-2'] = await joinGateway('gateway-2', (nodeKey) =>
      first.keys.distributeClusterKey({ node: 'gateway-2', nodeKey }),
    );
  });

  it('report which tokens must trust each other, and refuse the move until they do', async () => {
    const untrusted = [
      { node: 'gateway-1', missing: 'trust', peer: 'gateway-2' },
      { node: 'gateway-2', missing: 'trust', peer: 'gateway-1' },
    ];
    await until(
      async () => isDeepStrictEqual(await listUnmetPrerequisites(), untrusted),
      TIMEOUT_MS,
      () => 'the missing trust is not reported for both gateways',
    );
    await assert.rejects(beginMove(ledger, 'token'), /not-ready/);
    await trust('gateway-1', 'gateway-2');
    await trust('gateway-2', 'gateway-1');
    await until(
      async () => (await listUnmetPrerequisites()).length === 0,
      TIMEOUT_MS,
      () => 'the trust was not noticed',
    );
  });

  it('move the key from token to token, and another gateway continues if the first is killed', async () => {
    const { 'gateway-1': first, 'gateway-2': second } = running as Record<Name, RunningKeys>;
    const publicKey = await addKey(ledger, first, 'shared');
    const killed = killAtWrite(ledger, 6);
    await beginMove(ledger, 'token');
    await until(
      () => killed.isDown,
      TIMEOUT_MS,
      () => 'the move did not reach the write that fails',
    );
    leader = 'gateway-2';
    await first.restart(undefined, killed.revive);
    await until(
      async () => (await readState(ledger)).move === null,
      TIMEOUT_MS,
      () => second.logged.join(''),
    );
    for (const { keys, restart } of [first, second]) {
      await restart();
      assert.ok(verify(null, tbs, publicKey, await keys.sign({ keyId: 'shared', scheme, tbs })));
    }
  });

  it('give the key to a new gateway once its token is known and trusted', async () => {
    const third = await joinGateway('gateway-3', async (_, layout) => {
      const log = pino({ level: 'silent' });
      const started = runKeys(layout, getLedger('gateway-3'), log, undefined, null, getToken('gateway-3'));
      await assert.rejects(started, /gateway-3 has not received the cluster key from another gateway yet/);
      assert.equal(ledger.values.has('cluster-key/gateway-3'), false);
      await trust('gateway-2', 'gateway-3');
      await until(
        () => ledger.values.has('cluster-key/gateway-3'),
        TIMEOUT_MS,
        () => running['gateway-2']!.logged.join(''),
      );
    });
    running['gateway-3'] = third;
    assert.equal(
      (await third.keys.sign({ keyId: 'shared', scheme, tbs })).length,
      64,
      'an Ed25519 signature',
    );
  });

  it('leave nothing in the vault that a token could import again', async () => {
    for (const node of ['gateway-1', 'gateway-2', 'gateway-3'] as const) {
      const nodeKey = loadNodeKey(running[node]!.layout.keys);
      const tokens = new TokenKeys(softTokens.of[node].hsm);
      const openStoredKeys = () =>
        openClusterKeys(node, nodeKey, tokens, ledger.values.get(`cluster-key/${node}`)!);
      await until(
        () => openStoredKeys().every((key) => key instanceof TokenKey && !key.isWrapped),
        TIMEOUT_MS,
        () => running[node]!.logged.join(''),
      );
    }
  });

  it('keep their cluster key while one token is untrusted, and repeated attempts create only one spare key', async () => {
    const { keys } = running['gateway-1']!;
    const { hsm } = softTokens.of['gateway-1'];
    const nodeKey = await keys.nodeKey({});
    const holders = [
      { node: 'gateway-1', nodeKey, tokenKey: await hsm.wrappingKey({}) },
      { node: 'gateway-9', nodeKey, tokenKey: await softTokens.of.replaced.hsm.wrappingKey({}) },
    ];
    const box = ledger.values.get('cluster-key/gateway-1');
    const keysBefore = await hsm.sealingKeys({});
    for (let attempt = 0; attempt < 3; attempt++)
      await assert.rejects(keys.rotateClusterKey({ replacement: 'r', keyVersion: 1, holders }), /trusted/);
    assert.deepEqual(ledger.values.get('cluster-key/gateway-1'), box);
    assert.equal((await hsm.sealingKeys({})).length, keysBefore.length + 1);
  });

  it('wrap the key for a clone of their own token only once that is trusted', async () => {
    const { hsm, trust: trustKey } = softTokens.of['gateway-3'];
    const key = await new TokenKeys(hsm).generate();
    const ownWrappingKey = await hsm.wrappingKey({});
    assert.equal((await key.wrapFor(ownWrappingKey, false)).length, 0);
    trustKey(ownWrappingKey);
    assert.equal((await key.wrapFor(ownWrappingKey, true)).length, 0);
    await hsm.importSealingKey({ id: 'in-the-copy', wrapped: await key.wrapFor(ownWrappingKey, false) });
    const sealed = await hsm.seal({ id: key.id, name: 'a', secret: tbs });
    assert.deepEqual(Buffer.from(await hsm.open({ id: 'in-the-copy', name: 'a', sealed })), tbs);
  });

  it('give the key again to a gateway whose token was replaced, once the new one is trusted', async () => {
    const { 'gateway-2': second } = running as Record<Name, RunningKeys>;
    await second.restart({ ...getToken('gateway-2'), hsm: softTokens.of.replaced.hsm });
    const signOnce = () => second.keys.sign({ keyId: 'shared', scheme, tbs });
    await assert.rejects(signOnce, { code: 'unavailable' });
    await until(
      () => second.keys.lacksClusterKey({}),
      TIMEOUT_MS,
      () => second.logged.join(''),
    );
    softTokens.of['gateway-1'].trust(await softTokens.of.replaced.hsm.wrappingKey({}));
    await until(
      () =>
        signOnce().then(
          () => true,
          () => false,
        ),
      TIMEOUT_MS,
      () => second.logged.join(''),
    );
    await until(
      async () => !(await second.keys.lacksClusterKey({})),
      TIMEOUT_MS,
      () => second.logged.join(''),
    );
  });
});

/**
 * Private keys that travel from token to token. The tokens are SoftHSM; the gateways' link and their log are in memory.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import pino from 'pino';
import { CLUSTER_STREAM, clusterDecider } from '#domain/cluster/cluster.ts';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { keyStorageSetting } from '#domain/pki/keys/key-storage-policy.ts';
import { createKeyReplicator } from '#node/admin/features/pki/hsm-keys/replicate-keys.ts';
import { findMissingTrust } from '#node/admin/features/pki/key-availability/missing-trust.ts';
import { KeysError } from '#node/pki/keys/keys-error.ts';
import { listHsmKeyUris } from '#node/pki/keys/port.ts';
import { createHsmKeyRef, HsmKeys } from '#node/pki/keys/process/hsm-keys.ts';
import { decryptsWithKey, holdsKey } from '#node/pki/keys/process/hsm-proof.ts';
import { listHsmKeyParts, testOpenPgpInHsm } from '#node/pki/keys/process/openpgp-in-hsm.ts';
import { extendOpenPgpInHsm, generateOpenPgpInHsm } from '#node/pki/keys/process/openpgp-into-hsm.ts';
import { OwnToken } from '#node/pki/keys/process/own-token.ts';
import { GATEWAY_REQUESTS } from '#node/pki/keys/process/requests.ts';
import { execute, loadState } from '#node/storage/ledger/execute.ts';
import { keyEventRef, memoryLedger } from '#test/support/node/pki/keys/running-keys.ts';
import { gatewayTokens } from './gateway-tokens.ts';

const ONE = 'gateway-1';
const TWO = 'gateway-2';
const THREE = 'gateway-3';
const NAMES = [ONE, TWO, THREE];
const P256 = { type: 'ec', curve: 'P-256' };
const tokens = gatewayTokens(...NAMES);
after(() => tokens.remove());

const ledger = memoryLedger();
const meta = () => ({ requestId: randomUUID(), actor: 'operator/admin', reason: 'a test', atMs: 1 });
const downGateways = new Set();
/** What has crossed the link. */
const forwarded = [];

const gateways = Object.fromEntries(
  NAMES.map((node) => {
    async function forward([gateway], operation) {
      forwarded.push({ to: gateway, operation: structuredClone(operation) });
      if (downGateways.has(gateway)) throw new KeysError('unavailable', `${gateway} is down`);
      const request = GATEWAY_REQUESTS.performForGateway.parse({ gateway: node, operation });
      return gateways[gateway].createForwardedOperationsPort(assert.fail).performForGateway(request);
    }
    return [node, new HsmKeys({ node, hsm: tokens.of[node].hsm, ledger, forward })];
  }),
);

async function publishTokens() {
  for (const node of NAMES) await new OwnToken({ node, ledger, hsm: tokens.of[node].hsm }).publish();
}

async function trust(truster, trusted) {
  tokens.of[truster].trust(await tokens.of[trusted].hsm.wrappingKey({}));
  await publishTokens();
}

/** What that gateway's status says about its trust in gateway 2. */
async function readMissingTrust(node) {
  const token = new OwnToken({ node, ledger, hsm: tokens.of[node].hsm });
  await token.publish();
  const missing = await findMissingTrust({
    ledger,
    settings: { node },
    models: { gateways: { members: NAMES.map((name) => ({ node: name })), findMember: () => null } },
    keys: { listPeersWithoutTransportKey: async () => token.peersWithoutTransportKey },
  });
  return missing.filter(({ gateway, peer }) => gateway === node && peer === TWO);
}

function setReplication(replicate) {
  const value = { ...keyStorageSetting.initialState, signing: true, ...(replicate && { replicate }) };
  return execute(ledger, keyStorageSetting, keyStorageSetting.stream, { value, at: 1 }, meta());
}

const recordedKeys = [];

async function generate(node, algorithm = P256) {
  const created = await gateways[node].generate(randomUUID(), algorithm);
  const { keyId, publicKey, wrappable } = created;
  const resident = listHsmKeyUris(created);
  const owner = { kind: 'person', address: 'anna@example.org' };
  const facts = { keyId, technology: 'smime', usage: 'both', owner, resident, wrappable };
  const command = { type: 'RecordGeneratedKey', ...facts, publicKey: toBase64Url(publicKey), at: 1 };
  await execute(ledger, keyRecordDecider, keyStream(keyId), command, meta());
  const key = { ...createHsmKeyRef(keyId, publicKey, resident), wrappable };
  recordedKeys.push(key);
  return key;
}

const listHolders = async ({ keyId }) =>
  Object.keys((await loadState(ledger, keyRecordDecider, keyStream(keyId))).facts.resident);

/** Uses the key in that gateway's own token. */
async function keyWorksOn(node, key) {
  const { kind, uri } = await gateways[node].test(key);
  const perform = (operation) => gateways[node].perform({ ...key, uriByGateway: { [node]: uri } }, operation);
  return kind === 'verified' && (await holdsKey(key, perform)) && (await decryptsWithKey(key, perform));
}

/** One round of a gateway's job. */
async function runReplicator(node) {
  const records = await Promise.all(
    recordedKeys.map(({ keyId }) => loadState(ledger, keyRecordDecider, keyStream(keyId))),
  );
  const deps = {
    ledger: memoryLedger(node, ledger.events),
    log: pino({ level: 'silent' }),
    models: { ownKeys: { all: () => records }, gateways: { members: NAMES.map((name) => ({ node: name })) } },
    keys: {
      replicateHsmKey: ({ keyId, gateway }) =>
        gateways[node].replicate(
          gateway,
          recordedKeys.filter((key) => key.keyId === keyId),
        ),
    },
  };
  await createKeyReplicator(deps, Date.now)();
}

before(async () => {
  const member = (node) => ({
    node,
    name: node,
    publicKey: node,
    nodeKey: node,
    site: '',
    peerAddress: `${node}:1`,
    etcdClient: `https://${node}:2`,
    etcdPeer: `https://${node}:3`,
  });
  const authorities = { gateway: 'a', peer: 'b', client: 'c' };
  const commands = [
    { type: 'FormCluster', clusterId: 'id', founder: member(ONE), authorities, external: false },
    ...[TWO, THREE].map((node) => ({ type: 'AdmitMember', member: member(node), role: 'gateway' })),
  ];
  for (const command of commands) {
    const result = await execute(ledger, clusterDecider, CLUSTER_STREAM, { ...command, at: 1 }, meta());
    assert.equal(result.kind, 'done', JSON.stringify(result));
  }
  await publishTokens();
  await trust(ONE, TWO);
});

describe('without replication', () => {
  it('a key cannot leave its token, not even for a trusted one once replication is on', async () => {
    await setReplication(false);
    const key = await generate(ONE);
    assert.equal(key.wrappable, undefined);
    assert.deepEqual(forwarded, []);
    await setReplication(true);
    await assert.rejects(gateways[ONE].replicate(TWO, [key]), {
      code: 'wrong-key-type',
      message: /cannot leave/,
    });
    assert.equal(await keyWorksOn(TWO, key), false);
  });
});

describe('a replicated key', () => {
  for (const algorithm of [{ type: 'rsa', bits: 2048 }, P256, { type: 'ec', curve: 'P-521' }])
    it(`is in the trusted token before it is recorded, and in no other: ${Object.values(algorithm).join(' ')}`, async () => {
      const key = await generate(ONE, algorithm);
      assert.deepEqual(await listHolders(key), [ONE, TWO]);
      assert.equal(await keyWorksOn(TWO, key), true);
      assert.equal(await keyWorksOn(THREE, key), false);
      assert.equal(forwarded.filter(({ to }) => to === THREE).length, 0);
    });

  it('leaves no wrapped form in the log or the vault', () => {
    const stored = Buffer.concat([
      ...[...ledger.events.values()].flat().map(({ payload }) => payload),
      ...ledger.values.values(),
    ]);
    const wrappedForms = forwarded.flatMap(({ operation }) => Object.values(operation.wrapped ?? {}));
    assert.equal(wrappedForms.length, 6, 'two wrapped values for each of the three keys above');
    for (const form of wrappedForms) {
      assert.ok(!stored.includes(form));
      assert.ok(!stored.includes(toBase64Url(form)));
    }
  });

  it('is not wrapped for an untrusted token, by the original token or by a receiving one', async () => {
    const { keyId } = await generate(ONE);
    const request = {
      uri: `pkcs11:id=${keyId}`,
      type: 'ec',
      recipientKey: await tokens.of[THREE].hsm.wrappingKey({}),
    };
    for (const node of [ONE, TWO]) {
      await assert.rejects(tokens.of[node].hsm.wrapKey(request), { code: 'not-trusted' });
      const results = tokens.of[node].asUser(`
        const id = { type: pkcs11.CKA_ID, value: Buffer.from('${keyId}') };
        const [key] = findObjects(session, [{ type: pkcs11.CKA_CLASS, value: pkcs11.CKO_PRIVATE_KEY }, id]);
        const aes = (...more) => p11.C_GenerateKey(handle, { mechanism: pkcs11.CKM_AES_KEY_GEN },
          [{ type: pkcs11.CKA_VALUE_LEN, value: 32 }, { type: pkcs11.CKA_WRAP, value: true }, ...more]);
        const attempts = [
          () => p11.C_WrapKey(handle, { mechanism: 0x210a }, aes(), key, Buffer.alloc(4096)),
          () => aes({ type: pkcs11.CKA_TRUSTED, value: true }),
          () => p11.C_SetAttributeValue(handle, key, [{ type: pkcs11.CKA_WRAP_WITH_TRUSTED, value: false }]),
          () => p11.C_GetAttributeValue(handle, key, [{ type: pkcs11.CKA_VALUE }]),
        ];
        for (const attempt of attempts)
          try { attempt(); console.log('allowed'); } catch (error) { console.log(error.message.split(':')[0]); }
      `);
      assert.deepEqual(results.trim().split('\n'), [
        'CKR_KEY_NOT_WRAPPABLE',
        'CKR_ATTRIBUTE_READ_ONLY',
        'CKR_ATTRIBUTE_READ_ONLY',
        'CKR_ATTRIBUTE_SENSITIVE',
      ]);
    }
  });

  it('cannot be imported by a token for which it was not wrapped', async () => {
    const { keyId, wrapped } = forwarded.findLast(({ operation }) => operation.wrapped).operation;
    const request = { id: keyId, type: 'ec', wrapped };
    await assert.rejects(tokens.of[THREE].hsm.importWrappedKey(request), { code: 'malformed' });
  });

  it('is removed again if it is not the key that was announced', async () => {
    const { operation } = forwarded.findLast((entry) => entry.operation.wrapped);
    const publicKey = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({
      type: 'spki',
      format: 'der',
    });
    const port = gateways[TWO].createForwardedOperationsPort(assert.fail);
    const request = { gateway: ONE, operation: { ...operation, keyId: 'other', publicKey } };
    await assert.rejects(port.performForGateway(request), /does not match/);
    assert.equal(await tokens.of[TWO].hsm.findKey({ id: 'other' }), null);
  });

  it('reaches a gateway once it is back, and only the first new key is sent while it is down', async () => {
    downGateways.add(TWO);
    forwarded.length = 0;
    const keys = [await generate(ONE), await generate(ONE)];
    assert.equal(forwarded.length, 1);
    await runReplicator(ONE);
    assert.deepEqual(await Promise.all(keys.map(listHolders)), [[ONE], [ONE]]);
    downGateways.clear();
    await runReplicator(ONE);
    for (const key of keys) {
      assert.deepEqual(await listHolders(key), [ONE, TWO]);
      assert.equal(await keyWorksOn(TWO, key), true);
    }
  });

  it('is passed on by the token that received it, to a new one', async () => {
    await trust(TWO, THREE);
    await runReplicator(TWO);
    const wrappable = recordedKeys.filter((key) => key.wrappable);
    assert.equal(wrappable.length, 6, 'the keys that the earlier tests have replicated');
    for (const key of wrappable) {
      assert.deepEqual(await listHolders(key), NAMES);
      assert.equal(await keyWorksOn(THREE, key), true);
    }
  });

  it('is not sent to a gateway that requests a new key with the same ID', async () => {
    downGateways.add(TWO);
    const key = await generate(ONE);
    downGateways.clear();
    await gateways[ONE].replicate(TWO, [recordedKeys.at(-2)]); // Gateway 2 counts as reachable again.
    await gateways[TWO].generate(key.keyId, P256, [ONE]);
    assert.equal(await keyWorksOn(TWO, key), false);
  });

  it("is ruled out, with the reason, if another member's token cannot wrap keys or has only the trust of release 1.0.0", async (t) => {
    assert.equal(await gateways[ONE].findReplicationLimit(P256), null);
    const limited = t.mock.method(tokens.of[THREE].hsm, 'findWrappingLimit', async () => 'no key wrap');
    assert.deepEqual(await gateways[ONE].findReplicationLimit(P256), { node: THREE, problem: 'no key wrap' });
    limited.mock.restore();
    tokens.of[ONE].asUser(`
      const [key] = findObjects(session, [{ type: pkcs11.CKA_LABEL, value: 'Sealgate transport key' }]);
      p11.C_DestroyObject(handle, key);
    `);
    assert.match((await gateways[ONE].findReplicationLimit(P256)).problem, /repeat `sealgate hsm trust`/);
    assert.deepEqual(await readMissingTrust(ONE), [{ gateway: ONE, peer: TWO }]);
    await trust(ONE, TWO);
    assert.equal(await gateways[ONE].findReplicationLimit(P256), null);
    assert.deepEqual(await readMissingTrust(ONE), []);
  });

  it('may be an imported key', async () => {
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-384' });
    const moved = await gateways[ONE].import([{ id: 'moved', key: privateKey, decrypts: true }]);
    assert.equal(moved.wrappable, true);
    const key = { form: 'hsm', keyId: 'moved', publicKey, uriByGateway: {} };
    await gateways[ONE].replicate(TWO, [key]);
    assert.equal(await keyWorksOn(TWO, key), true);
  });

  it('can be an OpenPGP key, with the subkey of each renewal', async () => {
    const userId = { name: 'Anna', address: 'anna@example.org' };
    const request = { userId, algorithm: 'nistp256', eventRef: keyEventRef('pgp'), expiresInSeconds: 0 };
    const created = await generateOpenPgpInHsm(gateways[ONE], 'pgp', request);
    const toRef = (publicKey, { resident, hsmParts }) => ({
      form: 'hsm-openpgp',
      keyId: 'pgp',
      publicKey,
      uriByGateway: resident,
      parts: hsmParts,
    });
    assert.deepEqual(Object.keys(created.resident), [ONE, TWO]);
    assert.equal(created.wrappable, true);
    // Gateway 3 gets the new subkey, but lacks the other parts, and so does not count.
    const renewal = await extendOpenPgpInHsm(gateways[TWO], toRef(created.publicKey, created), 'renewed');
    assert.deepEqual(Object.keys(renewal.resident), [TWO]);
    const renewed = toRef(Buffer.concat([created.publicKey, renewal.subkey]), renewal);
    const uri = await gateways[TWO].replicate(THREE, [...(await listHsmKeyParts(renewed)).values()]);
    assert.deepEqual(await testOpenPgpInHsm(gateways[THREE], renewed), { kind: 'verified', uri });
  });

  it('is not offered for a key type that the token cannot wrap: such a key is generated as unexportable', async () => {
    assert.match(await tokens.of[ONE].hsm.findWrappingLimit({ type: 'ed25519' }), /cannot wrap Ed25519 keys/);
    const created = await gateways[ONE].generate('edwards', { type: 'ed25519' });
    assert.equal(created.wrappable, undefined);
    assert.equal(created.copies, undefined);
  });

  it('is no longer sent once the trust is withdrawn, even while the log still shows that trust', async () => {
    tokens.of[ONE].distrust(await tokens.of[TWO].hsm.wrappingKey({}));
    const key = await generate(ONE);
    assert.deepEqual(await listHolders(key), [ONE]);
    assert.equal(await keyWorksOn(TWO, key), false);
    const countTrustedScript = `console.log(findObjects(session, [{ type: pkcs11.CKA_TRUSTED, value: true }]).length);`;
    assert.equal(tokens.of[ONE].asUser(countTrustedScript).trim(), '0');
  });
});

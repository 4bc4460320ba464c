/**
 * A gateway's key handles follow its token (SoftHSM) when that is swapped, returns, or is only temporarily absent.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { createPublicKey, generateKeyPairSync, verify } from 'node:crypto';
import { renameSync } from 'node:fs';
import { after, before, beforeEach, describe, it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { type HsmKeyUris, keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { HandleReconciler } from '#node/admin/features/pki/hsm-keys/find-handles.ts';
import { HsmError, type HsmPort } from '#node/pki/hsm/port.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { OwnKeysProjection } from '#projections/own-keys.ts';
import { memoryLedger, type RunningKeys, runningKeys } from '#test/support/node/pki/keys/running-keys.ts';
import { gatewayTokens } from './gateway-tokens.ts';

const MINUTE_MS = 60_000;
const algorithm = { type: 'ec', curve: 'P-256' } as const;
const scheme = { scheme: 'ecdsa', hash: 'sha256' } as const;
const tbs = Buffer.from('to be signed');
const peerPublicKey = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({
  type: 'spki',
  format: 'der',
});

const tokens = gatewayTokens('first', 'empty');
const { first, empty } = tokens.of;
const ledger = memoryLedger();
const publicKeys = new Map<string, Uint8Array>();
let token: HsmPort = first.hsm;
let running: RunningKeys;
let reconciler: HandleReconciler;
let nowMs = 0;

function ownKeys(): OwnKeysProjection {
  const projection = new OwnKeysProjection();
  for (const event of [...ledger.events.values()].flat()) projection.apply(event);
  return projection;
}

const listReachableKeys = (): string[] =>
  [...ownKeys().all()].flatMap(({ facts }) => (facts.resident?.['gateway-1'] ? [facts.keyId] : []));

async function generateKey(keyId: string, gateway = 'gateway-1'): Promise<void> {
  const { publicKey, uri } = await first.hsm.generate({ id: keyId, algorithm });
  publicKeys.set(keyId, publicKey);
  const resident: HsmKeyUris = { [gateway]: uri };
  const owner = { kind: 'person', address: 'alice@example.org' } as const;
  const facts = { keyId, technology: 'smime', usage: 'both', owner, resident } as const;
  const command = { type: 'RecordGeneratedKey', ...facts, publicKey: toBase64Url(publicKey), at: 0 } as const;
  const meta = { requestId: keyId, actor: 'system', reason: '', atMs: 0 };
  await execute(ledger, keyRecordDecider, keyStream(keyId), command, meta);
}

/** Also restarts `keys`, which rereads the handles. */
async function swapToken(replacement: HsmPort): Promise<void> {
  token = replacement;
  await running.restart();
}

function checkAfter(ms: number) {
  nowMs += ms;
  return reconciler.check('due');
}

before(async () => {
  running = await runningKeys(ledger, new Proxy(token, { get: (_, call) => Reflect.get(token, call) }));
  // Generating one takes as long as an RSA key, and nothing here is wrapped.
  const wrappingKey = async () => new Uint8Array();
  Object.assign(empty.hsm, { wrappingKey });
});
beforeEach(async () => {
  ledger.events.clear();
  for (const keyId of ['older', 'newer']) await generateKey(keyId);
  await swapToken(first.hsm);
  const models = {
    get ownKeys() {
      return ownKeys();
    },
  };
  reconciler = new HandleReconciler({ ledger, keys: running.keys, models }, () => nowMs);
});
after(async () => {
  await running.stop();
  await tokens.remove();
});

describe("a gateway's key handles", () => {
  it('are removed when its token is swapped for an empty one, and restored when the token returns', async () => {
    const signOnce = () => running.keys.sign({ keyId: 'older', scheme, tbs });
    const key = createPublicKey({ key: Buffer.from(publicKeys.get('older')!), format: 'der', type: 'spki' });
    for (let round = 0; round < 2; round++) {
      await swapToken(empty.hsm);
      assert.deepEqual(await checkAfter(MINUTE_MS), { added: 0, lacking: 0, withdrawn: 2 });
      assert.deepEqual(ownKeys().get('older')?.facts.resident, {});
      await swapToken(empty.hsm);
      await assert.rejects(signOnce, {
        code: 'unavailable',
        subcode: 'hsm-key-lost',
        message: /no gateway has a token with it$/,
      });
      for (let day = 0; day < 12; day++) await checkAfter(24 * 60 * MINUTE_MS);
      await swapToken(first.hsm);
      assert.ok(verify('sha256', tbs, key, await signOnce()));
      assert.deepEqual(await checkAfter(10 * MINUTE_MS), { added: 2, lacking: 0, withdrawn: 0 });
      assert.deepEqual(listReachableKeys(), ['older', 'newer']);
    }
  });

  it('are removed within a day for a single destroyed key', async () => {
    await first.hsm.remove({ uri: 'pkcs11:id=older' });
    await swapToken({ ...first.hsm, wrappingKey: empty.hsm.wrappingKey });
    await checkAfter(24 * 60 * MINUTE_MS);
    assert.deepEqual(listReachableKeys(), ['newer']);
  });

  it('are removed when the settings no longer name a module', async () => {
    const withoutModule = await runningKeys({ ...memoryLedger(), readStream: ledger.readStream });
    const parts = { ledger, keys: withoutModule.keys, models: { ownKeys: ownKeys() } };
    await new HandleReconciler(parts, () => nowMs).check('own').finally(withoutModule.stop);
    assert.deepEqual(listReachableKeys(), []);
  });

  it('are removed if the token has a different key under the same name, and that key is not used', async () => {
    await empty.hsm.generate({ id: 'newer', algorithm });
    await swapToken(empty.hsm);
    await checkAfter(MINUTE_MS);
    assert.deepEqual(listReachableKeys(), []);
    await swapToken(empty.hsm);
    await assert.rejects(running.keys.deriveSharedSecret({ keyId: 'newer', peerPublicKey }), {
      code: 'unavailable',
    });
  });

  it('are kept for keys that the module has but does not sign with', async () => {
    await swapToken({ ...first.hsm, sign: () => Promise.reject(new HsmError('not-supported', 'no ECDSA')) });
    await reconciler.check('all');
    assert.deepEqual(listReachableKeys(), ['older', 'newer']);
  });

  it('are added for the other keys if the module fails on one key', async () => {
    for (const keyId of ['broken', 'sound']) await generateKey(keyId, 'gateway-2');
    const sign: HsmPort['sign'] = (request) =>
      request.uri.includes('id=broken')
        ? Promise.reject(new HsmError('unavailable', 'CKR_FUNCTION_FAILED'))
        : first.hsm.sign(request);
    await swapToken({ ...first.hsm, sign });
    await assert.rejects(checkAfter(0), /CKR_FUNCTION_FAILED/);
    assert.deepEqual(listReachableKeys(), ['older', 'newer', 'sound']);
  });

  // Must be last: SoftHSM does not find its tokens again.
  it("are kept while the token's files are absent, although it may then look empty", async () => {
    renameSync(tokens.files, `${tokens.files}-away`);
    await assert.rejects(checkAfter(MINUTE_MS), { code: 'unavailable' });
    await assert.rejects(reconciler.check('all'), { code: 'unavailable' });
    assert.deepEqual(listReachableKeys(), ['older', 'newer']);
  });
});

/**
 * The handles of a gateway follow its token (SoftHSM): when that is swapped, comes back, or is only away.
 * @story
 */
import assert from 'node:assert/strict';
import { createPublicKey, generateKeyPairSync, verify } from 'node:crypto';
import { renameSync } from 'node:fs';
import { after, before, beforeEach, describe, it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import { keyRecordDecider, keyStream, type Residence } from '#domain/pki/keys/key-record.ts';
import { type HandleSearch, handleSearch } from '#node/admin/features/pki/hsm-keys/find-handles.ts';
import type { HsmPort } from '#node/pki/hsm/port.ts';
import { HsmError } from '#node/pki/hsm/port.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { OwnKeysProjection } from '#projections/own-keys.ts';
import {
  memoryLedger,
  type RunningKeys,
  runningKeys,
} from '../../../../support/node/pki/keys/running-keys.ts';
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
let search: HandleSearch;
let nowMs = 0;

function ownKeys(): OwnKeysProjection {
  const projection = new OwnKeysProjection();
  for (const event of [...ledger.events.values()].flat()) projection.apply(event);
  return projection;
}

const reached = (): string[] =>
  [...ownKeys().all()].flatMap(({ facts }) => (facts.resident?.['gateway-1'] ? [facts.keyId] : []));

async function make(keyId: string, gateway = 'gateway-1'): Promise<void> {
  const { publicKey, uri } = await first.hsm.generate({ id: keyId, algorithm });
  publicKeys.set(keyId, publicKey);
  const resident: Residence = { [gateway]: uri };
  const owner = { kind: 'person', address: 'alice@example.org' } as const;
  const facts = { keyId, technology: 'smime', usage: 'both', owner, resident } as const;
  const command = { type: 'RecordGeneratedKey', ...facts, publicKey: toBase64Url(publicKey), at: 0 } as const;
  const meta = { requestId: keyId, actor: 'system', reason: '', atMs: 0 };
  await execute(ledger, keyRecordDecider, keyStream(keyId), command, meta);
}

/** `keys` starts again, and reads the handles anew. */
async function putIn(another: HsmPort): Promise<void> {
  token = another;
  await running.restart();
}

function lookAfter(ms: number) {
  nowMs += ms;
  return search.check('due');
}

before(async () => {
  running = await runningKeys(ledger, new Proxy(token, { get: (_, call) => Reflect.get(token, call) }));
  // Making one takes the time of an RSA key; nothing here is wrapped.
  const wrappingKey = async () => new Uint8Array();
  Object.assign(empty.hsm, { wrappingKey });
});
beforeEach(async () => {
  ledger.events.clear();
  for (const keyId of ['older', 'newer']) await make(keyId);
  await putIn(first.hsm);
  const models = {
    get ownKeys() {
      return ownKeys();
    },
  };
  search = handleSearch({ ledger, keys: running.keys, models }, () => nowMs);
});
after(async () => {
  await running.stop();
  await tokens.remove();
});

describe('the handles of a gateway', () => {
  it('go when its token is swapped for an empty one, and come back with it, each time; the keys are waited for', async () => {
    const signed = () => running.keys.sign({ keyId: 'older', scheme, tbs });
    const key = createPublicKey({ key: Buffer.from(publicKeys.get('older')!), format: 'der', type: 'spki' });
    for (let round = 0; round < 2; round++) {
      await putIn(empty.hsm);
      assert.deepEqual(await lookAfter(MINUTE_MS), { added: 0, lacking: 0, withdrawn: 2 });
      assert.deepEqual(ownKeys().get('older')?.facts.resident, {});
      await putIn(empty.hsm);
      await assert.rejects(signed, { code: 'unavailable', message: /no gateway has a token with it$/ });
      for (let day = 0; day < 12; day++) await lookAfter(24 * 60 * MINUTE_MS);
      await putIn(first.hsm);
      assert.ok(verify('sha256', tbs, key, await signed()));
      assert.deepEqual(await lookAfter(10 * MINUTE_MS), { added: 2, lacking: 0, withdrawn: 0 });
      assert.deepEqual(reached(), ['older', 'newer']);
    }
  });

  it('go within a day for a single key that was destroyed', async () => {
    await first.hsm.remove({ uri: 'pkcs11:id=older' });
    await putIn({ ...first.hsm, wrappingKey: empty.hsm.wrappingKey });
    await lookAfter(24 * 60 * MINUTE_MS);
    assert.deepEqual(reached(), ['newer']);
  });

  it('go when the settings name no module any more', async () => {
    const without = await runningKeys({ ...memoryLedger(), readStream: ledger.readStream });
    const parts = { ledger, keys: without.keys, models: { ownKeys: ownKeys() } };
    await handleSearch(parts, () => nowMs)
      .check('own')
      .finally(without.stop);
    assert.deepEqual(reached(), []);
  });

  it('go for another key of the same name, which opens no mail', async () => {
    await empty.hsm.generate({ id: 'newer', algorithm });
    await putIn(empty.hsm);
    await lookAfter(MINUTE_MS);
    assert.deepEqual(reached(), []);
    await putIn(empty.hsm);
    await assert.rejects(running.keys.deriveSharedSecret({ keyId: 'newer', peerPublicKey }), {
      code: 'unavailable',
    });
  });

  it('stay for keys that the module has and does not sign with', async () => {
    await putIn({ ...first.hsm, sign: () => Promise.reject(new HsmError('not-supported', 'no ECDSA')) });
    await search.check('all');
    assert.deepEqual(reached(), ['older', 'newer']);
  });

  it('are found behind a key that the module fails on', async () => {
    for (const keyId of ['broken', 'sound']) await make(keyId, 'gateway-2');
    const sign: HsmPort['sign'] = (request) =>
      request.uri.includes('id=broken')
        ? Promise.reject(new HsmError('unavailable', 'CKR_FUNCTION_FAILED'))
        : first.hsm.sign(request);
    await putIn({ ...first.hsm, sign });
    await assert.rejects(lookAfter(0), /CKR_FUNCTION_FAILED/);
    assert.deepEqual(reached(), ['older', 'newer', 'sound']);
  });

  // The last: SoftHSM does not find its tokens again.
  it('stay while the files of the token are away, although it may seem empty then', async () => {
    renameSync(tokens.files, `${tokens.files}-away`);
    await assert.rejects(lookAfter(MINUTE_MS), { code: 'unavailable' });
    await assert.rejects(search.check('all'), { code: 'unavailable' });
    assert.deepEqual(reached(), ['older', 'newer']);
  });
});

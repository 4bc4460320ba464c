/**
 * OpenPGP keys in a token (SoftHSM), and the import of existing keys, with a real log and `keys` process. GnuPG is the
 * other party.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { generateKeyPairSync, randomBytes, verify } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import pino from 'pino';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { findLogFormat } from '#domain/kernel/log-format.ts';
import { ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { isImported, type KeyDetails, keyStream } from '#domain/pki/keys/key-record.ts';
import {
  HSM_OPENPGP_ALGORITHMS,
  type HsmOpenPgpAlgorithm,
  keyStorageSetting,
} from '#domain/pki/keys/key-storage-policy.ts';
import { importCommand } from '#node/admin/cli/commands/hsm-import.ts';
import {
  type CertificatesService,
  certificatesService,
} from '#node/admin/features/pki/certificates/certificates-service.ts';
import { renewOwnKey } from '#node/admin/features/pki/certificates/create-keys.ts';
import { revokeOpenPgp } from '#node/admin/features/pki/certificates/revoke-openpgp.ts';
import { eraseCopies, planErasure } from '#node/admin/features/pki/hsm-keys/erase-copies.ts';
import { HandleReconciler } from '#node/admin/features/pki/hsm-keys/find-handles.ts';
import { importKeys, planImport } from '#node/admin/features/pki/hsm-keys/import-keys.ts';
import { awaitReadModels, perform } from '#node/admin/server/api/service-deps.ts';
import { parseKeyCached } from '#node/formats/crypto/openpgp/key-cache.ts';
import { scanPackets, TAG } from '#node/formats/crypto/openpgp/packets.ts';
import { makeSignature, selectSigningHash } from '#node/formats/crypto/openpgp/signature-packet.ts';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
import { replaceRoot } from '#node/pki/ca/replace-root.ts';
import { removeRootKey, saveRootKey } from '#node/pki/ca/root-key.ts';
import { createRejectedPinStore } from '#node/pki/hsm/process/pin.ts';
import { createSessionPool } from '#node/pki/hsm/process/session-pool.ts';
import { createHsmToken } from '#node/pki/hsm/process/token.ts';
import { gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';
import { faultyModule } from '#test/support/node/pki/hsm/faulty-module.ts';
import { softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

const soft = softHsm();
const faulty = faultyModule(soft);
const { settings } = soft.makeToken('gateway-1');
const pool = createSessionPool({ ...settings, module: faulty.module }, 1);
const hsm = createHsmToken(pool, {
  pin: settings.pin,
  rejectedPins: createRejectedPinStore(join(soft.folder, 'refused')),
  timeoutMs: 20_000,
  sessionsMax: 1,
  log: pino({ level: 'silent' }),
});
const gnupg = gnupgPartner('bob@partner.example');
let stage: RealParts;
let parts: RealParts['parts'];
let certificates: CertificatesService;
let node: string;

before(async () => {
  stage = await realParts(hsm);
  parts = stage.parts;
  certificates = certificatesService(parts);
  ({ node } = await parts.ledger.identity());
});
afterEach(() => faulty.setFaults());
after(async () => {
  await stage?.stop();
  await pool.stop();
  soft.remove();
  gnupg.remove();
});

const asActor = () => stage.asActor('cli');
const getKeys = (address: string): KeyDetails[] =>
  parts.models.ownKeys.listByAddress(address).map(({ facts }) => facts);
const getKey = (address: string): KeyDetails => getKeys(address).findLast(({ fingerprint }) => fingerprint)!;
const gateways = () => [{ node, name: 'gw-1' }];

async function setKeyStorage(openpgp?: HsmOpenPgpAlgorithm, signing = false): Promise<void> {
  const policy = {
    authorities: false,
    signing,
    decryption: signing,
    dkim: false,
    ...(openpgp && { openpgp }),
  };
  await perform(parts, keyStorageSetting, keyStorageSetting.stream, { value: policy }, asActor());
}

async function createKeysFor(address: string, technology: 'smime' | 'openpgp' = 'openpgp'): Promise<void> {
  await certificates.createKeys({ address, technology }, asActor());
  await awaitReadModels(parts);
}

/** Returns the problem for each selected key, or null where it succeeded. */
async function moveIntoToken(...terms: string[]): Promise<(string | null)[]> {
  const plan = await planImport(parts.models, terms, []);
  const rows = await importKeys(
    parts,
    plan.map(({ keyId }) => keyId),
    asActor(),
  );
  return rows.map(({ problem }) => problem);
}

/** Returns the problem for each selected key, or null where it succeeded. */
async function eraseSealedCopies(...terms: string[]): Promise<(string | null)[]> {
  const request = { force: false, gateways: gateways() };
  const plan = await planErasure(parts, terms, request);
  const rows = await eraseCopies(
    parts,
    plan.map(({ keyId }) => keyId),
    request,
    asActor(),
  );
  return rows.map(({ problem }) => problem);
}

/** GnuPG encrypts to the current public key. */
function encryptTo(address: string, ...options: string[]): Buffer {
  const { publicKey, fingerprint } = getKey(address);
  gnupg.run(['--import'], Buffer.from(fromBase64Url(publicKey)));
  return gnupg.run([...options, '--encrypt', '--recipient', fingerprint!], 'the results');
}

const getPkesk = (message: Buffer): Buffer =>
  message.subarray(0, [...scanPackets(message)].find(({ tag }) => tag === TAG.pkesk)!.end);

/** GnuPG confirms the session key. */
async function assertDecrypts(address: string, message: Buffer): Promise<void> {
  const sessionKey = await parts.keys.openPgpSessionKey({
    keyId: getKey(address).keyId,
    pkesk: getPkesk(message),
  });
  const cipher = { aes128: 7, aes192: 8, aes256: 9 }[sessionKey?.algorithm ?? ''];
  const override = `${cipher}:${Buffer.from(sessionKey?.key ?? []).toString('hex')}`;
  assert.equal(
    gnupg.run(['--override-session-key', override, '--decrypt'], message).toString(),
    'the results',
  );
}

async function assertWorks(address: string): Promise<void> {
  await assertDecrypts(address, encryptTo(address));
  await assertDecrypts(address, encryptTo(address, '--cipher-algo', 'AES128', '--throw-keyids'));
  const { keyId, publicKey } = getKey(address);
  const signer = { keyId, publicKey: fromBase64Url(publicKey), keys: parts.keys };
  const { keyPacket: packet } = await parseKeyCached(signer.publicKey);
  for (const data of [randomBytes(10), randomBytes(300_000)]) {
    const signature = await makeSignature(
      { signer, packet, hash: selectSigningHash(packet), atMs: Date.now() },
      0,
      data,
    );
    writeFileSync(join(gnupg.folder, 'signature'), signature.packet);
    const status = gnupg.run(['--status-fd', '1', '--verify', join(gnupg.folder, 'signature'), '-'], data);
    assert.match(status.toString(), new RegExp(`GOODSIG \\w+ .*${address}`));
  }
}

/** A message to the previous subkey still decrypts. */
async function assertRenews(address: string): Promise<void> {
  const earlierMessage = encryptTo(address);
  const oldKey = getKey(address);
  await renewOwnKey(parts, oldKey.fingerprint!, asActor());
  const { fingerprint, secret, hsmParts = {} } = getKey(address);
  assert.equal(fingerprint, oldKey.fingerprint);
  assert.equal(secret, undefined);
  assert.equal(Object.keys(hsmParts).length, Object.keys(oldKey.hsmParts ?? {}).length + 1);
  assert.notDeepEqual(getPkesk(encryptTo(address)).subarray(3, 12), getPkesk(earlierMessage).subarray(3, 12));
  await assertWorks(address);
  await assertDecrypts(address, earlierMessage);
}

describe('a policy from before OpenPGP keys could be in an HSM', () => {
  it('keeps OpenPGP keys in the event log, and needs no new log format', async () => {
    await setKeyStorage(undefined, true);
    await createKeysFor('olga@example.org');
    const { keyId, resident } = getKey('olga@example.org');
    assert.equal(resident, undefined);
    for (const stream of [keyStorageSetting.stream, keyStream(keyId)])
      for (const event of await parts.ledger.readStream(stream)) assert.ok(findLogFormat(event)! < 4);
    await setKeyStorage();
  });
});

describe('an existing key', () => {
  const olga = 'olga@example.org';

  it('is left alone if it does not work in the token, which keeps nothing of it', async () => {
    await createKeysFor('otto@example.org', 'smime');
    const { keyId } = getKeys('otto@example.org').find(({ usage }) => usage !== 'sign')!;
    faulty.setFaults('mute 1');
    assert.match((await moveIntoToken(keyId)).join(), /does not permit/);
    assert.equal(parts.models.ownKeys.get(keyId)?.facts.resident, undefined);
    assert.equal(await hsm.findKey({ id: keyId }), null);
  });

  it('is skipped by a dry run if the token lacks a mechanism, and so is the root key unless it is named', async () => {
    const lacks = [{ use: 'ed25519-sign', mechanism: 'CKM_EDDSA' }] as const;
    const listPlanProblems = async (term: string) =>
      (await planImport(parts.models, [term], lacks)).map(({ problem }) => problem);
    assert.deepEqual(await listPlanProblems(olga), ['the token lacks CKM_EDDSA']);
    assert.match((await listPlanProblems('authorities')).join(), /better kept offline/);
    const exitsWithZero = (term: string) => {
      const plan = { query: () => planImport(parts.models, [term], lacks) };
      const context = { api: { residentKeys: { plan } }, print() {} };
      return importCommand.run!(context as never, { select: [term], dryRun: true, reason: '' } as never);
    };
    assert.equal(await exitsWithZero('authorities'), true);
    assert.equal(await exitsWithZero(olga), false);
    assert.deepEqual(await listPlanProblems(ROOT_CA_ID), [null]);
    await assert.rejects(listPlanProblems('nobody@example.org'), /is not a key/);
  });

  it('is wrapped for a token that rejects private keys in plaintext', async () => {
    faulty.setFaults('wrapped 1');
    assert.deepEqual(new Set(await moveIntoToken('otto@example.org')), new Set([null]));
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-384' });
    const uri = await hsm.importKey({
      id: 'wrapped',
      pkcs8: privateKey.export({ type: 'pkcs8', format: 'der' }),
    });
    const tbs = randomBytes(10);
    assert.ok(
      verify(
        'sha384',
        tbs,
        publicKey,
        await hsm.sign({ uri, scheme: { scheme: 'ecdsa', hash: 'sha384' }, tbs }),
      ),
    );
  });

  it('is used only in the token once it has moved, and cannot be exported', async () => {
    const earlierMessage = encryptTo(olga);
    await assertDecrypts(olga, earlierMessage);
    assert.deepEqual(await moveIntoToken('openpgp'), [null, null]); // With the company key.
    await assertWorks(olga);
    const { keyId, publicKey } = getKey(olga);
    await assert.rejects(
      parts.keys.exportOpenPgp({ keyId, publicKey: fromBase64Url(publicKey), passphrase: 'a' }),
      { code: 'key-stays' },
    );
    faulty.setFaults('gone 1');
    await assert.rejects(assertDecrypts(olga, earlierMessage), { code: 'unavailable' });
    faulty.setFaults();
    await assertDecrypts(olga, earlierMessage);
  });

  it('is restored from its sealed copy if the token loses it, and the copy cannot be erased meanwhile', async () => {
    for (const id of Object.values(getKey(olga).hsmParts!)) await hsm.remove({ uri: `pkcs11:id=${id}` });
    assert.match((await eraseSealedCopies(olga)).join(), /does not work in this gateway's token/);
    await new HandleReconciler(parts, Date.now).check('all');
    await assertWorks(olga);
  });

  it('keeps its sealed copy while that shares a data key with a software key', async () => {
    await createKeysFor('otto@example.org');
    // The new key was created after the others moved, so it does not share their data key.
    assert.deepEqual(await eraseSealedCopies('otto@example.org'), [null, null]);
    await assertWorks('otto@example.org');
    const { secret } = getKey(olga);
    const ownKeys = [...parts.models.ownKeys.all()];
    const sibling = {
      status: 'active',
      since: 0,
      facts: { ...getKey('otto@example.org'), secret: secret! },
    } as const;
    const models = {
      ...parts.models,
      ownKeys: { all: () => [...ownKeys, sibling], listByFingerprint: () => [] },
    };
    const [row] = await planErasure({ ...parts, models } as never, [olga], {
      force: true,
      gateways: gateways(),
    });
    assert.match(row?.problem ?? '', /only together with key/);
  });

  it('has no sealed copy after the erasure, also from before a renewal, and still works', async () => {
    const { keyId, secret } = getKey(olga);
    await assertRenews(olga);
    assert.deepEqual(await eraseSealedCopies(olga), [null]);
    assert.equal(await parts.ledger.vault.get(`data-key/${secret?.subject}`), null);
    await assert.rejects(parts.keys.copyToHsm({ keyId }), { code: 'no-such-key' });
    assert.deepEqual(await eraseSealedCopies(olga), []);
    await assertWorks(olga);
  });

  for (const algorithm of ['rsa2048', 'nistp521']) {
    it(`can be moved after an import from GnuPG, and still counts as imported after a renewal: ${algorithm}`, async () => {
      const address = `${algorithm}@example.org`;
      gnupg.run(['--quick-generate-key', address, algorithm, 'cert,sign', '1y']);
      const [, fingerprint = ''] =
        /^fpr:+(\w+)/m.exec(gnupg.run(['--with-colons', '-K', address]).toString()) ?? [];
      gnupg.run(['--quick-add-key', fingerprint, algorithm, 'encr', '1y']);
      await certificates.import(
        { fileName: 'key', bytes: gnupg.run(['--export-secret-keys', address]), password: '' },
        asActor(),
      );
      assert.deepEqual(await moveIntoToken('imported'), [null]);
      assert.deepEqual(await eraseSealedCopies('imported'), [null]);
      await assertWorks(address);
      await assertRenews(address);
      assert.ok(isImported(getKey(address)));
    });
  }
});

describe('an OpenPGP key generated in the token', () => {
  for (const algorithm of HSM_OPENPGP_ALGORITHMS.filter((name) => name !== 'rsa4096')) {
    it(`is certified, signs, decrypts, and can be renewed and revoked: ${algorithm}`, async () => {
      const address = `new-${algorithm}@example.org`;
      await setKeyStorage(algorithm);
      await createKeysFor(address);
      assert.equal(getKey(address).secret, undefined);
      assert.deepEqual(Object.keys(getKey(address).resident ?? {}), [node]);
      await assertWorks(address);
      gnupg.run(['--import'], Buffer.from(fromBase64Url(parts.models.ownKeys.companyKey()!.facts.publicKey)));
      const listSignatures = () => gnupg.run(['--with-colons', '--check-sigs', address]).toString();
      assert.match(listSignatures(), /^sig:!:.*certifies keys/m);
      assert.match(listSignatures(), algorithm === 'rsa3072' ? /^sub:.:3072:1:/m : /^sub:.:\d+:18:/m);
      await assertRenews(address);
      await revokeOpenPgp(parts, getKey(address).fingerprint!, 'keyCompromise', asActor());
      gnupg.run(['--import'], Buffer.from(fromBase64Url(getKey(address).publicKey)));
      assert.match(listSignatures(), /^pub:r:/m);
    });
  }

  for (const [name, fault] of Object.entries({
    curve: 'x25519 320', // CKR_CURVE_NOT_SUPPORTED
    parameters: 'x25519 304', // CKR_DOMAIN_PARAMS_INVALID
    template: 'x25519 19', // CKR_ATTRIBUTE_VALUE_INVALID
    derivation: 'derive 7', // CKR_ARGUMENTS_BAD
  })) {
    it(`gets RSA subkeys if the token rejects the ${name} for X25519`, async () => {
      const address = `no-${name}@example.org`;
      await setKeyStorage('curve25519');
      faulty.setFaults(fault);
      await createKeysFor(address);
      await assertRenews(address);
      const listing = gnupg.run(['--with-colons', '--list-keys', address]).toString();
      assert.deepEqual(listing.match(/(?<=^[ps]ub:.:)\d+:\d+/gm), ['255:22', '3072:1', '3072:1']);
    });
  }

  it('yields a random key for a damaged session key packet, not an error', async () => {
    for (const address of ['rsa2048@example.org', 'nistp521@example.org', 'olga@example.org']) {
      const pkesk = getPkesk(encryptTo(address));
      const decryptSessionKey = (damaged: Buffer) =>
        parts.keys.openPgpSessionKey({ keyId: getKey(address).keyId, pkesk: damaged });
      const point = pkesk.indexOf(Buffer.of(0x01, 0x07, 0x40), 12) + 3; // All zero is a low-order point on Curve25519.
      const variants = [
        Buffer.from(pkesk).fill(7, pkesk.length - 4),
        Buffer.from(pkesk).fill(0, Math.max(point, 15), 47),
      ];
      for (const damaged of variants)
        assert.notDeepEqual(await decryptSessionKey(damaged), await decryptSessionKey(damaged));
    }
  });
});

describe('a root key that is offline', () => {
  it('is not offered for import, and leaves no sealed copy of the root that it replaced', async () => {
    assert.deepEqual(await moveIntoToken(ROOT_CA_ID), [null]);
    const settings = toCaSettings(parts.settings);
    await replaceRoot(parts, settings, async () => [], asActor());
    const saved = await saveRootKey(parts, 'secret', asActor());
    assert.ok(saved.kind === 'done');
    const removed = await removeRootKey(parts, settings, { p12: saved.value, password: 'secret' }, asActor());
    assert.equal(removed.kind, 'done');
    await awaitReadModels(parts);
    assert.deepEqual(await eraseSealedCopies(ROOT_CA_ID), []);
    assert.deepEqual(await moveIntoToken(ROOT_CA_ID), []);
  });
});

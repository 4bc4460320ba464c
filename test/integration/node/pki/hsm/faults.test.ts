/**
 * Tokens that are slow, absent, locked or limited. SoftHSM has none of these faults, so our own module
 * (faulty-module.c) sits in between and delays or fails calls. PINs and their retry counter are SoftHSM's own.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { constants, createPublicKey, publicEncrypt, randomBytes, verify } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import pkcs11 from 'pkcs11js';
import type { HsmKey } from '#node/pki/hsm/port.ts';
import { checkToken } from '#node/pki/hsm/process/check-token.ts';
import { createRejectedPinStore, readPin } from '#node/pki/hsm/process/pin.ts';
import { createSessionPool, type SessionPool } from '#node/pki/hsm/process/session-pool.ts';
import { createHsmToken, type Token } from '#node/pki/hsm/process/token.ts';
import { findObjects, loadModule, openSession } from '#node/pki/hsm/thread/token-session.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import { until } from '#test/support/gateway/until.ts';
import { type FaultyModule, faultyModule } from '#test/support/node/pki/hsm/faulty-module.ts';
import { type SoftHsm, type SoftToken, softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

const SESSIONS = 3;
const TIMEOUT_MS = 4000;
const CKM_RSA_X_509 = 3;
const pools: SessionPool[] = [];
let soft: SoftHsm;
let faulty: FaultyModule;

const hasErrorCode = (code: string) => (error: Error & { code?: string }) => error.code === code;

function openToken(softToken: SoftToken, timeoutMs = TIMEOUT_MS, module = faulty.module): Token {
  const pool = createSessionPool({ module, token: softToken.label }, SESSIONS);
  pools.push(pool);
  return createHsmToken(pool, {
    pin: softToken.settings.pin,
    rejectedPins: createRejectedPinStore(join(soft.folder, `${softToken.label}.refused`)),
    timeoutMs,
    sessionsMax: SESSIONS,
    log: createProcessLog('test'),
  });
}

const P256 = { type: 'ec', curve: 'P-256' } as const;

/** More concurrent requests than there are sessions. */
async function signMany(token: Token, { uri }: HsmKey): Promise<void> {
  const request = { uri, scheme: { scheme: 'ecdsa', hash: 'sha256' }, tbs: Buffer.alloc(1) } as const;
  await Promise.all(Array.from({ length: 4 * SESSIONS }, () => token.sign(request)));
}

before(() => {
  soft = softHsm();
  faulty = faultyModule(soft);
});
// All pools of a process share the module, so the next test must not finalise it while a slow call is still inside.
afterEach(async () => {
  faulty.setFaults();
  await until(
    () => pools.every(({ inUse }) => inUse === 0),
    60_000,
    () => 'a call is still inside the module',
  );
  for (const pool of pools.splice(0)) await pool.stop();
});
after(() => soft.remove());

describe('a faulty token', () => {
  it('works again automatically after it is unplugged and plugged back in', async () => {
    const token = openToken(soft.makeToken('loose'));
    const { uri } = await token.generate({ id: 'a', algorithm: { type: 'ec', curve: 'P-256' } });
    const sign = () => token.sign({ uri, scheme: { scheme: 'ecdsa', hash: 'sha256' }, tbs: Buffer.alloc(1) });
    await Promise.all([sign(), sign(), sign()]);
    faulty.setFaults('gone 1');
    await assert.rejects(sign(), hasErrorCode('unavailable'));
    assert.equal((await token.status({})).state, 'absent');
    faulty.setFaults();
    await Promise.all([sign(), sign(), sign(), sign()]);
    assert.equal((await token.status({})).state, 'ready');
  });

  it('is reinitialised safely when all sessions reopen at once', async () => {
    const pool = createSessionPool({ module: soft.module, token: soft.makeToken('busy').label }, SESSIONS);
    pools.push(pool);
    const readTokenInfo = async () => (await pool.run({ operation: 'tokenInfo', request: {} }, 20_000)).kind;
    // Many rounds, because the race between the sessions is rare.
    for (let round = 0; round < 400; round++) {
      assert.deepEqual(await Promise.all([readTokenInfo(), readTokenInfo(), readTokenInfo()]), [
        'done',
        'done',
        'done',
      ]);
      assert.equal(await pool.reload(20_000), true);
    }
  });

  it('signs with the right key in every session after it has been absent', async () => {
    const token = openToken(soft.makeToken('many'));
    const algorithm = { type: 'ec', curve: 'P-256' } as const;
    const keys: HsmKey[] = [];
    for (const id of ['a', 'b', 'c', 'd', 'e', 'f']) keys.push(await token.generate({ id, algorithm }));
    const signAll = (order: readonly HsmKey[]) =>
      Promise.all(
        order.map(async ({ uri, publicKey }) => {
          const tbs = Buffer.from(uri);
          const signature = await token.sign({ uri, scheme: { scheme: 'ecdsa', hash: 'sha256' }, tbs });
          const key = createPublicKey({ key: Buffer.from(publicKey), type: 'spki', format: 'der' });
          assert.ok(verify('sha256', tbs, key, signature), uri);
        }),
      );
    for (let attempt = 0; attempt < 4; attempt++) {
      await signAll([...keys, ...keys, ...keys]);
      faulty.setFaults('gone 1');
      await assert.rejects(signAll(keys.slice(0, 1)), hasErrorCode('unavailable'));
      faulty.setFaults();
      keys.push(...keys.splice(0, 2)); // Handles are reassigned in a different order.
      await signAll([...keys].reverse());
    }
  });

  it('is found if it is initialised after the gateway has started', async () => {
    const token = openToken({ ...soft.makeToken('there'), label: 'later' });
    const { state, missing } = await token.status({});
    assert.equal(state, 'absent');
    assert.match(missing ?? '', /"later"; it has .*"there"/);
    soft.makeToken('later');
    assert.equal((await token.status({})).state, 'ready');
  });

  it('times out on a slow call, and serves other requests meanwhile', async () => {
    const token = openToken(soft.makeToken('slow'));
    const { uri } = await token.generate({ id: 'a', algorithm: { type: 'ec', curve: 'P-256' } });
    const sign = () => token.sign({ uri, scheme: { scheme: 'ecdsa', hash: 'sha256' }, tbs: Buffer.alloc(1) });
    await sign();
    faulty.setFaults(`slow ${1.5 * TIMEOUT_MS}`);
    const slow = assert.rejects(sign(), hasErrorCode('slow'));
    await token.generateSealingKey({ id: 'others' });
    await token.seal({ id: 'others', name: '', secret: randomBytes(8) });
    await slow;
    faulty.setFaults();
    await sign();
  });

  it('is never given a rejected PIN twice, not even by the next process', async () => {
    const softToken = soft.makeToken('wrong');
    writeFileSync(softToken.pinFile, '999999');
    const token = openToken(softToken);
    for (let attempt = 0; attempt < 5; attempt++)
      await assert.rejects(token.sealingKeys({}), hasErrorCode('unavailable'));
    assert.equal((await token.status({})).state, 'wrong-pin');
    const next = openToken(softToken);
    assert.equal((await next.status({})).state, 'wrong-pin');
    assert.equal((await next.unlock({ pin: '888888' })).state, 'wrong-pin');
    await assert.rejects(next.sealingKeys({}), /will not be retried/); // Neither this PIN nor the one in the file.
    assert.equal((await next.unlock({ pin: softToken.pin })).state, 'ready');
    assert.deepEqual(await next.sealingKeys({}), []);
  });

  it('is not given a PIN again while it is still rejecting that PIN', async () => {
    const softToken = soft.makeToken('lazy');
    writeFileSync(softToken.pinFile, '999999');
    faulty.setFaults('login 1500');
    const token = openToken(softToken, 1000);
    await assert.rejects(token.sealingKeys({}), hasErrorCode('slow'));
    await until(
      async () => (await token.status({})).state === 'wrong-pin',
      20_000,
      () => 'the PIN was not rejected',
    );
    faulty.setFaults();
    assert.equal((await token.unlock({ pin: softToken.pin })).state, 'ready');
  });

  it('is reported as stuck while its module hangs, and recovers afterwards', async () => {
    const token = openToken(soft.makeToken('stuck'), 1000);
    const pool = pools.at(-1)!;
    await until(
      async () => (await token.status({})).state === 'ready',
      20_000,
      () => 'the token is not ready',
    );
    const { uri } = await token.generate({ id: 'a', algorithm: { type: 'ec', curve: 'P-256' } });
    faulty.setFaults('gone 1', 'end 2500');
    const request = { uri, scheme: { scheme: 'ecdsa', hash: 'sha256' }, tbs: Buffer.alloc(1) } as const;
    await assert.rejects(token.sign(request), hasErrorCode('unavailable'));
    assert.equal(pool.isStuck(500), true);
    faulty.setFaults();
    await until(
      async () => (await token.status({})).state === 'ready',
      20_000,
      () => 'the token has not recovered',
    );
    assert.equal(pool.isStuck(0), false);
  });

  it('keeps signing under load when its per-thread connections are reset', async () => {
    faulty.setFaults('line 1');
    const token = openToken(soft.makeToken('remote'), 20_000);
    const key = await token.generate({ id: 'a', algorithm: P256 });
    await signMany(token, key);
    faulty.setFaults('line 2');
    await signMany(token, key);
    await signMany(token, key);
    faulty.setFaults();
  });

  it('signs even if it allows few sessions, or only read-only sessions', async () => {
    const softToken = soft.makeToken('narrow');
    const token = openToken(softToken, 20_000);
    faulty.setFaults('full 1');
    await assert.rejects(token.sealingKeys({}), /all sessions of the token/);
    faulty.setFaults();
    const key = await token.generate({ id: 'a', algorithm: P256 });
    faulty.setFaults('full 1');
    await signMany(token, key);
    faulty.setFaults('protected 1');
    const readOnlyToken = openToken(softToken, 20_000);
    await readOnlyToken.sign({
      uri: key.uri,
      scheme: { scheme: 'ecdsa', hash: 'sha256' },
      tbs: Buffer.alloc(1),
    });
    await assert.rejects(readOnlyToken.generate({ id: 'b', algorithm: P256 }), /write-protected/);
    faulty.setFaults();
  });

  it('is logged in to again after its login has ended, whichever error its module returns', async () => {
    const token = openToken(soft.makeToken('vague'), 20_000);
    const { uri } = await token.generate({ id: 'a', algorithm: P256 });
    const sign = () => token.sign({ uri, scheme: { scheme: 'ecdsa', hash: 'sha256' }, tbs: Buffer.alloc(1) });
    await sign();
    faulty.setFaults('vague 1');
    assert.equal((await token.unlock({ pin: '888888' })).state, 'wrong-pin');
    await sign();
    faulty.setFaults();
  });

  it('reports an ambiguous label or an unloadable module in its status', async () => {
    const softToken = soft.makeToken('twin');
    soft.makeToken('twin');
    const missingReason = async (token: Token) => (await token.status({})).missing ?? '';
    assert.match(
      await missingReason(openToken(softToken, 20_000)),
      /two tokens .* serial number \([0-9a-f]{16}, [0-9a-f]{16}\)/,
    );
    assert.match(
      await missingReason(openToken(softToken, 20_000, softToken.pinFile)),
      /hsm\.module cannot be loaded/,
    );
  });

  it("never uses the wrong key after a vendor's tool has deleted half of a key pair", async () => {
    const softToken = soft.makeToken('halved');
    const token = openToken(softToken, 20_000);
    await token.generate({ id: 'a', algorithm: P256 });
    const tool = openSession(loadModule(faulty.module), { module: faulty.module, token: softToken.label });
    const destroy = (keyClass: number, id: string): void => {
      const template = [
        { type: pkcs11.CKA_CLASS, value: keyClass },
        { type: pkcs11.CKA_ID, value: Buffer.from(id) },
      ];
      for (const object of findObjects(tool, template)) tool.p11.C_DestroyObject(tool.handle, object);
    };
    destroy(pkcs11.CKO_PUBLIC_KEY, 'a');
    await assert.rejects(token.generate({ id: 'a', algorithm: P256 }), /without a matching public key/);

    const keys = [await token.wrappingKey({})];
    for (const keyClass of [pkcs11.CKO_PRIVATE_KEY, pkcs11.CKO_PUBLIC_KEY]) {
      destroy(keyClass, 'sealgate-wrapping');
      keys.push(await token.wrappingKey({}));
    }
    assert.notDeepEqual(keys[1], keys[0]);
    for (const [index, spki] of keys.slice(1).entries()) {
      const key = createPublicKey({ key: Buffer.from(spki), type: 'spki', format: 'der' });
      const wrapped = publicEncrypt({ key, oaepHash: 'sha1' }, randomBytes(32));
      await token.importSealingKey({ id: `taken-${index}`, wrapped });
    }
    tool.p11.C_CloseSession(tool.handle);
  });

  it('leaves one marker for a rejected PIN, however often it was entered', () => {
    const path = join(soft.folder, 'marks');
    for (let attempt = 0; attempt < 3; attempt++) createRejectedPinStore(path).add('999999');
    assert.equal(readFileSync(path, 'utf8').split('\n').length, 1);
    assert.equal(createRejectedPinStore(path).has('999999'), true);
  });

  it('accepts a PIN that was corrected in its file', async () => {
    const softToken = soft.makeToken('corrected');
    writeFileSync(softToken.pinFile, '999999');
    const token = openToken(softToken);
    await assert.rejects(token.sealingKeys({}), hasErrorCode('unavailable'));
    writeFileSync(softToken.pinFile, softToken.pin);
    assert.deepEqual(await token.sealingKeys({}), []);
  });

  it('uses the PIN in its file if the entered one has been changed since', async () => {
    const softToken = soft.makeToken('changed');
    const token = openToken(softToken);
    assert.equal((await token.unlock({ pin: softToken.pin })).state, 'ready');
    const choice = { module: faulty.module, token: softToken.label };
    const { p11, handle } = openSession(loadModule(faulty.module), choice);
    p11.C_SetPIN(handle, softToken.pin, '135790');
    p11.C_Logout(handle);
    p11.C_CloseSession(handle);
    writeFileSync(softToken.pinFile, '135790');
    await assert.rejects(token.sealingKeys({}), /not be retried/);
    assert.deepEqual(await token.sealingKeys({}), []);
  });

  it('is not reported as ready while its module fails every call, and recovers automatically', async () => {
    const token = openToken(soft.makeToken('files'));
    assert.equal((await token.status({})).state, 'ready');
    faulty.setFaults('broken 1');
    assert.equal((await token.status({})).state, 'failing');
    await assert.rejects(checkToken(token), hasErrorCode('unavailable'));
    faulty.setFaults();
    assert.equal((await token.status({})).state, 'ready');
  });

  it('is found and unlocked despite Unicode normalisation, white space and a byte order mark', async () => {
    const softToken = soft.makeToken('Köln Süd 1');
    const { pin } = softToken;
    writeFileSync(softToken.pinFile, `${pin}\n${pin}\n`);
    const token = openToken({ ...softToken, label: `${softToken.label.normalize('NFD')} ` });
    await assert.rejects(token.sealingKeys({}), /several lines/);
    for (const text of [`\ufeff${pin}\r\n`, `${pin}\n\n`]) {
      writeFileSync(softToken.pinFile, text);
      assert.deepEqual(readPin(softToken.settings.pin), { pin });
    }
    assert.deepEqual(await token.sealingKeys({}), []);
  });

  it('decrypts even without raw RSA, and returns random bytes for bad padding', async () => {
    faulty.setFaults(`lacks ${CKM_RSA_X_509}`);
    const token = openToken(soft.makeToken('poor'));
    assert.deepEqual((await token.status({})).lacks, []);
    const { uri, publicKey } = await token.generate({ id: 'a', algorithm: { type: 'rsa', bits: 2048 } });
    const key = createPublicKey({ key: Buffer.from(publicKey), type: 'spki', format: 'der' });
    const secret = randomBytes(32);
    const ciphertext = publicEncrypt({ key, padding: constants.RSA_PKCS1_PADDING }, secret);
    const transport = { scheme: 'rsa-pkcs1' } as const;
    const unwrap = (given: Uint8Array) =>
      token.unwrapRsa({ uri, transport, ciphertext: given, lengthBytes: 32 });
    assert.deepEqual(Buffer.from(await unwrap(ciphertext)), secret);
    // A module with implicit rejection (OpenSSL 3.2) may answer the same bad padding the same way twice, so each is new.
    const badPadding = () => publicEncrypt({ key, oaepHash: 'sha1' }, secret);
    const tooShort = publicEncrypt({ key, padding: constants.RSA_PKCS1_PADDING }, secret.subarray(16));
    const distinctResults = new Set([secret.toString('hex')]);
    for (const badCiphertext of [badPadding(), badPadding(), tooShort, tooShort]) {
      const result = Buffer.from(await unwrap(badCiphertext));
      assert.equal(result.length, 32);
      distinctResults.add(result.toString('hex'));
    }
    assert.equal(distinctResults.size, 5, 'the results differ from the key and from each other');
    faulty.setFaults(`lacks ${CKM_RSA_X_509}`, 'gone 1'); // It then returns the same error as for bad padding.
    await assert.rejects(unwrap(ciphertext), hasErrorCode('unavailable'));
    faulty.setFaults(`lacks ${CKM_RSA_X_509}`);
    assert.deepEqual(Buffer.from(await unwrap(ciphertext)), secret);
    faulty.setFaults();
  });
});

/** Keys in a token. SoftHSM is the module, and OpenSSL (through Node) is the other side. */
import assert from 'node:assert/strict';
import {
  constants,
  createHash,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  publicEncrypt,
  randomBytes,
  verify,
} from 'node:crypto';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import pkcs11 from 'pkcs11js';
import { createRejectedPinStore } from '#node/pki/hsm/process/pin.ts';
import { createSessionPool, type SessionPool } from '#node/pki/hsm/process/session-pool.ts';
import { createHsmToken, type Token } from '#node/pki/hsm/process/token.ts';
import { checkKeyProtection } from '#node/pki/hsm/thread/key-protection.ts';
import { sealingKeyTemplate } from '#node/pki/hsm/thread/sealing-keys.ts';
import { loadModule, openSession } from '#node/pki/hsm/thread/token-session.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import { type SoftHsm, softHsm } from '#test/support/node/pki/hsm/softhsm.ts';

const SESSIONS = 2;
let soft: SoftHsm;
let pool: SessionPool;
let token: Token;

const parsePublicKey = (key: Uint8Array) =>
  createPublicKey({ key: Buffer.from(key), type: 'spki', format: 'der' });
const hasErrorCode = (code: string) => (error: Error & { code?: string }) => error.code === code;

before(() => {
  soft = softHsm();
  const { settings } = soft.makeToken('gateway-1');
  pool = createSessionPool(settings, SESSIONS);
  token = createHsmToken(pool, {
    pin: settings.pin,
    rejectedPins: createRejectedPinStore(join(soft.folder, 'refused')),
    timeoutMs: 20_000,
    sessionsMax: SESSIONS,
    log: createProcessLog('test'),
  });
});
after(async () => {
  await pool.stop();
  soft.remove();
});

describe('a PKCS#11 token', () => {
  it('reports its identity, and no missing mechanism', async () => {
    const status = await token.status({});
    assert.equal(status.state, 'ready');
    assert.equal(status.token?.label, 'gateway-1');
    assert.deepEqual(status.lacks, []);
  });

  it('decrypts with a key that reuses the name of a removed one', async () => {
    const secret = randomBytes(32);
    for (const bits of [2048, 3072] as const) {
      const { uri, publicKey } = await token.generate({ id: 'again', algorithm: { type: 'rsa', bits } });
      const ciphertext = publicEncrypt(
        { key: parsePublicKey(publicKey), padding: constants.RSA_PKCS1_PADDING },
        secret,
      );
      const request = { uri, transport: { scheme: 'rsa-pkcs1' }, ciphertext, lengthBytes: 32 } as const;
      assert.deepEqual(Buffer.from(await token.unwrapRsa(request)), secret);
      await token.remove({ uri });
    }
  });

  it('unseals a secret only with the name and the key that sealed it', async () => {
    await token.generateSealingKey({ id: 'cluster/1' });
    await token.generateSealingKey({ id: 'cluster/1' });
    assert.deepEqual(await token.sealingKeys({}), ['cluster/1']);
    const secret = randomBytes(3000);
    const sealed = await token.seal({ id: 'cluster/1', name: 'a', secret });
    assert.deepEqual(Buffer.from(await token.open({ id: 'cluster/1', name: 'a', sealed })), secret);
    await assert.rejects(token.open({ id: 'cluster/1', name: 'b', sealed }), hasErrorCode('malformed'));
    await assert.rejects(token.open({ id: 'cluster/2', name: 'a', sealed }), hasErrorCode('no-such-key'));
    await token.removeSealingKey({ id: 'cluster/1' });
    await token.removeSealingKey({ id: 'cluster/1' });
    await assert.rejects(token.open({ id: 'cluster/1', name: 'a', sealed }), hasErrorCode('no-such-key'));
  });

  it('fails the key protection check if anyone with the PIN can export a sealing key', async () => {
    assert.equal(
      await token
        .generateSealingKey({ id: 'guarded' })
        .then(() => token.checkKeyProtection({ id: 'guarded' })),
      null,
    );
    const session = openSession(loadModule(soft.module), { module: soft.module, token: 'gateway-1' });
    session.p11.C_GenerateKey(session.handle, { mechanism: pkcs11.CKM_AES_KEY_GEN }, [
      ...sealingKeyTemplate('loose'),
      { type: pkcs11.CKA_TOKEN, value: false },
      { type: pkcs11.CKA_SENSITIVE, value: true },
      { type: pkcs11.CKA_EXTRACTABLE, value: true },
      { type: pkcs11.CKA_VALUE_LEN, value: 32 },
    ]);
    assert.match(checkKeyProtection(session, { id: 'loose' }) ?? '', /wraps the key for any other/);
    session.p11.C_CloseSession(session.handle);
    await token.removeSealingKey({ id: 'guarded' });
  });

  it('signs with each RSA scheme', async () => {
    const key = await token.generate({ id: 'rsa', algorithm: { type: 'rsa', bits: 2048 } });
    const again = await token.generate({ id: 'rsa', algorithm: { type: 'rsa', bits: 2048 } });
    assert.deepEqual(again, key);
    assert.match(key.uri, /^pkcs11:token=gateway-1;serial=[0-9a-f]+;id=rsa;type=private$/);
    const tbs = Buffer.from('a message');
    const publicKey = parsePublicKey(key.publicKey);
    for (const hash of ['sha1', 'sha256', 'sha512'] as const) {
      const pkcs1 = await token.sign({ uri: key.uri, scheme: { scheme: 'rsa-pkcs1', hash }, tbs });
      assert.ok(verify(hash, tbs, publicKey, pkcs1));
      const pss = await token.sign({ uri: key.uri, scheme: { scheme: 'rsa-pss', hash, saltBytes: 20 }, tbs });
      const padding = constants.RSA_PKCS1_PSS_PADDING;
      assert.ok(verify(hash, tbs, { key: publicKey, padding, saltLength: 20 }, pss));
    }
    await assert.rejects(
      token.sign({ uri: key.uri, scheme: { scheme: 'ecdsa', hash: 'sha256' }, tbs }),
      hasErrorCode('wrong-key-type'),
    );
  });

  it('unwraps message keys, and returns random bytes for bad padding', async () => {
    const { publicKey, uri } = await token.generate({ id: 'rsa', algorithm: { type: 'rsa', bits: 2048 } });
    const key = parsePublicKey(publicKey);
    const secret = randomBytes(32);
    const unwrap = (transport: Parameters<Token['unwrapRsa']>[0]['transport'], ciphertext: Uint8Array) =>
      token.unwrapRsa({ uri, transport, ciphertext, lengthBytes: 32 });
    const pkcs1 = publicEncrypt({ key, padding: constants.RSA_PKCS1_PADDING }, secret);
    assert.deepEqual(Buffer.from(await unwrap({ scheme: 'rsa-pkcs1' }, pkcs1)), secret);
    const oaep = publicEncrypt({ key, oaepHash: 'sha256' }, secret);
    const sha256 = { scheme: 'rsa-oaep', hash: 'sha256', mgfHash: 'sha256' } as const;
    assert.deepEqual(Buffer.from(await unwrap(sha256, oaep)), secret);
    const badCiphertexts = {
      'another padding': oaep,
      'random bytes': randomBytes(256),
      zero: Buffer.alloc(256),
      'beyond the modulus': Buffer.alloc(256, 0xff),
      'too long': randomBytes(300),
    };
    for (const [name, badCiphertext] of Object.entries(badCiphertexts)) {
      const results = [
        await unwrap({ scheme: 'rsa-pkcs1' }, badCiphertext),
        await unwrap({ scheme: 'rsa-pkcs1' }, badCiphertext),
      ];
      assert.deepEqual(
        results.map((result) => result.length),
        [32, 32],
        name,
      );
      assert.notDeepEqual(results[0], results[1], name);
    }
  });

  it('signs and agrees on secrets with elliptic curve keys', async () => {
    const tbs = Buffer.from('a message');
    for (const curve of ['P-256', 'P-384', 'P-521'] as const) {
      const { publicKey, uri } = await token.generate({ id: curve, algorithm: { type: 'ec', curve } });
      const signature = await token.sign({ uri, scheme: { scheme: 'ecdsa', hash: 'sha512' }, tbs });
      assert.ok(verify('sha512', tbs, parsePublicKey(publicKey), signature));
      const peer = generateKeyPairSync('ec', { namedCurve: curve });
      const peerPublicKey = peer.publicKey.export({ type: 'spki', format: 'der' });
      const sharedSecret = await token.deriveSharedSecret({ uri, peerPublicKey });
      const peerSecret = diffieHellman({
        privateKey: peer.privateKey,
        publicKey: parsePublicKey(publicKey),
      });
      assert.deepEqual(Buffer.from(sharedSecret), peerSecret);
    }
    const { publicKey, uri } = await token.generate({ id: 'ed', algorithm: { type: 'ed25519' } });
    const signature = await token.sign({ uri, scheme: { scheme: 'ed25519' }, tbs });
    assert.ok(verify(null, tbs, parsePublicKey(publicKey), signature));
  });

  it('forgets a removed key in every session', async () => {
    const { uri } = await token.generate({ id: 'gone', algorithm: { type: 'ec', curve: 'P-256' } });
    const signOnce = () =>
      token.sign({ uri, scheme: { scheme: 'ecdsa', hash: 'sha256' }, tbs: Buffer.alloc(1) });
    await Promise.all([signOnce(), signOnce(), signOnce()]);
    await token.remove({ uri });
    await token.remove({ uri });
    for (let session = 0; session < 2 * SESSIONS; session++)
      await assert.rejects(signOnce(), { code: 'no-such-key', subcode: 'hsm-key-missing' });
  });

  it('finds a key whose URI has the label and serial number of the token that it was copied from', async () => {
    const { uri } = await token.generate({ id: 'copied', algorithm: { type: 'ec', curve: 'P-256' } });
    const originalUri = uri.replace(/token=[^;]+;serial=[^;]+/, 'token=old;serial=ffff');
    assert.notEqual(originalUri, uri);
    const scheme = { scheme: 'ecdsa', hash: 'sha256' } as const;
    assert.ok(await token.sign({ uri: originalUri, scheme, tbs: Buffer.alloc(1) }));
  });

  it('rejects a key from another token', async () => {
    const uri = `pkcs11:serial=ffff;id=${createHash('sha1').update('x').digest('hex')};type=private`;
    const request = { uri, scheme: { scheme: 'ed25519' } as const, tbs: Buffer.alloc(1) };
    await assert.rejects(token.sign(request), hasErrorCode('no-such-key'));
    await assert.rejects(token.sign({ ...request, uri: 'pkcs11:type=private' }), hasErrorCode('malformed'));
  });
});

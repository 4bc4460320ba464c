/** The operations of the `keys` process on private keys. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  constants,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  type KeyObject,
  publicEncrypt,
  randomBytes,
  verify,
} from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { SignatureScheme } from '#node/formats/crypto/key-operations/port.ts';
import type { KeyAlgorithm } from '#node/pki/keys/port.ts';
import {
  keyEventRef,
  type MemoryLedger,
  memoryLedger,
  type RunningKeys,
  recordKey,
  runningKeys,
} from '#test/support/node/pki/keys/running-keys.ts';

const SUBJECT = 'person/alice@example.org';
const parsePublicKey = (spki: Uint8Array): KeyObject =>
  createPublicKey({ key: Buffer.from(spki), format: 'der', type: 'spki' });

describe('the keys process', () => {
  let ledger: MemoryLedger;
  let gateway: RunningKeys;
  before(async () => {
    ledger = memoryLedger();
    gateway = await runningKeys(ledger);
  });
  after(() => gateway.stop());

  async function generateKey(keyId: string, algorithm: KeyAlgorithm) {
    const generated = await gateway.keys.generate({
      algorithm,
      subject: SUBJECT,
      eventRef: keyEventRef(keyId),
    });
    recordKey(ledger, keyEventRef(keyId), generated.secret);
    return generated;
  }

  const signers: [
    algorithm: KeyAlgorithm,
    scheme: SignatureScheme,
    hash: string | null,
    verifyOptions: object,
  ][] = [
    [{ type: 'rsa', bits: 2048 }, { scheme: 'rsa-pkcs1', hash: 'sha256' }, 'sha256', {}],
    [
      { type: 'rsa', bits: 2048 },
      { scheme: 'rsa-pss', hash: 'sha256', saltBytes: 32 },
      'sha256',
      { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: 32 },
    ],
    [{ type: 'ec', curve: 'P-256' }, { scheme: 'ecdsa', hash: 'sha256' }, 'sha256', {}],
    [{ type: 'ec', curve: 'P-384' }, { scheme: 'ecdsa', hash: 'sha384' }, 'sha384', {}],
    [{ type: 'ec', curve: 'P-521' }, { scheme: 'ecdsa', hash: 'sha512' }, 'sha512', {}],
    [{ type: 'ed25519' }, { scheme: 'ed25519' }, null, {}],
  ];
  for (const [index, [algorithm, scheme, hash, options]] of signers.entries()) {
    it(`generates a key and signs, also after a restart: ${algorithm.type} ${scheme.scheme} ${hash}`, async () => {
      const generated = await generateKey(`sign-${index}`, algorithm);
      const tbs = randomBytes(1000);
      const key = { key: parsePublicKey(generated.publicKey), ...options };
      assert.ok(verify(hash, tbs, key, await gateway.keys.sign({ keyId: generated.keyId, scheme, tbs })));
      await gateway.restart();
      assert.ok(verify(hash, tbs, key, await gateway.keys.sign({ keyId: generated.keyId, scheme, tbs })));
    });
  }

  it('signs nothing with SHA-1', async () => {
    await generateKey('no-sha1', { type: 'rsa', bits: 2048 });
    await assert.rejects(
      gateway.keys.sign({
        keyId: 'no-sha1',
        scheme: { scheme: 'rsa-pkcs1', hash: 'sha1' },
        tbs: randomBytes(9),
      }),
      { code: 'wrong-key-type' },
    );
  });

  for (const [algorithm, generatePeerKeys] of [
    [{ type: 'x25519' }, () => generateKeyPairSync('x25519')],
    [{ type: 'ec', curve: 'P-256' }, () => generateKeyPairSync('ec', { namedCurve: 'P-256' })],
  ] as const) {
    it(`agrees on a shared secret: ${algorithm.type}`, async () => {
      const generated = await generateKey(`agree-${algorithm.type}`, algorithm);
      const { privateKey, publicKey } = generatePeerKeys();
      const sharedSecret = await gateway.keys.deriveSharedSecret({
        keyId: generated.keyId,
        peerPublicKey: publicKey.export({ format: 'der', type: 'spki' }),
      });
      assert.deepEqual(
        Buffer.from(sharedSecret),
        diffieHellman({ privateKey, publicKey: parsePublicKey(generated.publicKey) }),
      );
      const other = generateKeyPairSync('ec', { namedCurve: 'P-384' }).publicKey;
      await assert.rejects(
        gateway.keys.deriveSharedSecret({
          keyId: generated.keyId,
          peerPublicKey: other.export({ format: 'der', type: 'spki' }),
        }),
        { code: 'malformed' },
      );
    });
  }

  it('unwraps RSA key transport, and bad padding yields bytes of the same length', async () => {
    const generated = await generateKey('unwrap', { type: 'rsa', bits: 2048 });
    const key = parsePublicKey(generated.publicKey);
    const secret = randomBytes(32);
    const pkcs1 = publicEncrypt({ key, padding: constants.RSA_PKCS1_PADDING }, secret);
    const request = { keyId: 'unwrap', transport: { scheme: 'rsa-pkcs1' }, lengthBytes: 32 } as const;
    assert.deepEqual(Buffer.from(await gateway.keys.unwrapRsa({ ...request, ciphertext: pkcs1 })), secret);
    const wrongLength = publicEncrypt({ key, padding: constants.RSA_PKCS1_PADDING }, randomBytes(24));
    const random = await gateway.keys.unwrapRsa({ ...request, ciphertext: wrongLength });
    assert.equal(random.length, 32);
    const oaep = publicEncrypt(
      { key, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha256' },
      secret,
    );
    const unwrapped = await gateway.keys.unwrapRsa({
      keyId: 'unwrap',
      transport: { scheme: 'rsa-oaep', hash: 'sha256', mgfHash: 'sha256' },
      ciphertext: oaep,
      lengthBytes: 32,
    });
    assert.deepEqual(Buffer.from(unwrapped), secret);
  });

  it('imports a PKCS#8 key, and rejects one that is invalid, too short or inconsistent', async () => {
    const importKey = (keyId: string, pkcs8: Uint8Array) =>
      gateway.keys.importPrivateKey({ pkcs8, subject: SUBJECT, eventRef: keyEventRef(keyId) });
    const keyPair = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const pkcs8 = keyPair.privateKey.export({ format: 'der', type: 'pkcs8' });
    const imported = await importKey('imported', pkcs8);
    assert.deepEqual(
      Buffer.from(imported.publicKey),
      keyPair.publicKey.export({ format: 'der', type: 'spki' }),
    );
    await assert.rejects(importKey('bad-1', randomBytes(100)), { code: 'malformed' });
    const short = generateKeyPairSync('rsa', { modulusLength: 768 }).privateKey;
    await assert.rejects(importKey('bad-2', short.export({ format: 'der', type: 'pkcs8' })), {
      code: 'malformed',
    });
    const broken = Buffer.from(pkcs8);
    broken[60] = (broken[60] as number) ^ 1; // in the modulus
    await assert.rejects(importKey('bad-3', broken), { code: 'malformed' });
  });

  it('imports and exports PKCS#12 files that interoperate with OpenSSL', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-p12-'));
    try {
      const pathTo = (name: string): string => join(folder, name);
      const openssl = (...args: string[]) =>
        execFileSync('openssl', args, { stdio: ['ignore', 'pipe', 'pipe'] });
      const subject = [
        '-subj',
        '/CN=Alice',
        '-keyout',
        pathTo('key.pem'),
        '-out',
        pathTo('cert.pem'),
        '-days',
        '2',
      ];
      openssl('req', '-x509', '-newkey', 'rsa:2048', '-nodes', ...subject);
      openssl('x509', '-in', pathTo('cert.pem'), '-outform', 'DER', '-out', pathTo('cert.der'));
      const input = ['-in', pathTo('cert.pem'), '-inkey', pathTo('key.pem')];
      openssl('pkcs12', '-export', ...input, '-passout', 'pass:one', '-out', pathTo('in.p12'));
      const p12 = readFileSync(pathTo('in.p12'));
      const request = { p12, subject: SUBJECT, eventRef: keyEventRef('from-p12') };
      await assert.rejects(gateway.keys.importPkcs12({ ...request, password: 'two' }), {
        code: 'wrong-password',
      });
      await assert.rejects(gateway.keys.importPkcs12({ ...request, p12: randomBytes(99), password: 'one' }), {
        code: 'malformed',
      });
      const imported = await gateway.keys.importPkcs12({ ...request, password: 'one' });
      assert.equal(imported.keyCount, 1);
      assert.deepEqual(
        imported.certificates.map((der) => Buffer.from(der)),
        [readFileSync(pathTo('cert.der'))],
      );
      await assert.rejects(gateway.keys.importPkcs12({ ...request, password: 'one', keyIndex: 1 }), {
        code: 'malformed',
      });
      const { certificates } = imported;
      const keys = [{ keyId: 'from-p12', certificates, friendlyName: 'Alice' }];
      const file = await gateway.keys.exportPkcs12({ keys, caCertificates: [], password: 'three' });
      writeFileSync(pathTo('out.p12'), file);
      const pem = openssl('pkcs12', '-in', pathTo('out.p12'), '-passin', 'pass:three', '-nodes').toString();
      const key = createPublicKey(createPrivateKey(pem)).export({ format: 'der', type: 'spki' });
      assert.deepEqual(key, Buffer.from(imported.publicKey));
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('rejects a key that is missing, of the wrong type, or already recorded', async () => {
    const tbs = randomBytes(10);
    const scheme = { scheme: 'ed25519' } as const;
    await assert.rejects(gateway.keys.sign({ keyId: 'nobody', scheme, tbs }), { code: 'no-such-key' });
    await generateKey('wrong-type', { type: 'x25519' });
    await assert.rejects(gateway.keys.sign({ keyId: 'wrong-type', scheme, tbs }), { code: 'wrong-key-type' });
    await assert.rejects(generateKey('wrong-type', { type: 'x25519' }), { code: 'malformed' });
  });

  it('validates every request before it looks at keys, and echoes none of it', async () => {
    const invalidRequests = [
      { keyId: '../node.key', scheme: { scheme: 'ed25519' }, tbs: randomBytes(1) },
      { keyId: 'x', scheme: { scheme: 'md5' }, tbs: randomBytes(1) },
      { keyId: 'x', scheme: { scheme: 'ed25519' }, tbs: 'text-not-octets' },
      null,
    ];
    for (const request of invalidRequests) {
      await assert.rejects(gateway.keys.sign(request as never), (error: Error & { code: string }) => {
        assert.equal(error.code, 'malformed');
        assert.doesNotMatch(error.message, /md5|text-not-octets|node\.key/);
        return true;
      });
    }
  });
});

/**
 * PKCS#12 interoperability with OpenSSL, NSS and node-forge in both directions, plus wrong passwords and garbage.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import * as fc from 'fast-check';
import forge from 'node-forge';
import { Pkcs12Error } from '#node/formats/crypto/pkcs12/pkcs12-error.ts';
import { readPkcs12 } from '#node/formats/crypto/pkcs12/read-pkcs12.ts';
import { writePkcs12 } from '#node/formats/crypto/pkcs12/write-pkcs12.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { cpuMs } from '#test/support/cpu-clock.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-p12-'));
after(() => rmSync(folder, { recursive: true, force: true }));
const path = (name: string): string => join(folder, name);
const run = (program: string, ...args: readonly string[]): string =>
  execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

interface Subject {
  readonly key: KeyObject;
  readonly der: Buffer;
  readonly keyFile: string;
  readonly certificateFile: string;
}

function createSubject(name: string, ...keyArgs: readonly string[]): Subject {
  const keyFile = path(`${name}.key`);
  const certificateFile = path(`${name}.pem`);
  run(
    'openssl',
    'req',
    '-x509',
    ...keyArgs,
    '-nodes',
    '-keyout',
    keyFile,
    '-out',
    certificateFile,
    '-subj',
    `/CN=${name}`,
    '-days',
    '30',
  );
  run('openssl', 'x509', '-in', certificateFile, '-outform', 'DER', '-out', path(`${name}.der`));
  const der = readFileSync(path(`${name}.der`));
  return { key: createPrivateKey(readFileSync(keyFile)), der, keyFile, certificateFile };
}

const rsa = createSubject('rsa', '-newkey', 'rsa:2048');
const ec = createSubject('ec', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256');
const ed = createSubject('ed', '-newkey', 'ed25519');

const PASSWORD = 'Pässwörd €';

function exportPkcs12(owner: Subject, ...args: readonly string[]): Buffer {
  const out = path('out.p12');
  run(
    'openssl',
    'pkcs12',
    '-export',
    '-inkey',
    owner.keyFile,
    '-in',
    owner.certificateFile,
    '-out',
    out,
    '-name',
    'Küche',
    ...args,
  );
  return readFileSync(out);
}

function assertKeyBelongsTo(pkcs8: Buffer, owner: Subject): void {
  const spki = (key: KeyObject) => createPublicKey(key).export({ format: 'der', type: 'spki' });
  const read = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
  assert.deepEqual(spki(read), spki(owner.key));
}

const hasErrorCode = (expected: string) => (error: unknown) =>
  error instanceof Pkcs12Error && error.code === expected ? true : assert.fail(String(error));

describe('a PKCS#12 file made by OpenSSL', () => {
  const kinds: [string, readonly string[]][] = [
    ['modern: AES-256, SHA-256', []],
    ['legacy: RC2-40 and triple DES, SHA-1', ['-legacy']],
    ['RC2-128', ['-legacy', '-certpbe', 'PBE-SHA1-RC2-128', '-keypbe', 'PBE-SHA1-RC2-128']],
    ['RC4-128', ['-legacy', '-certpbe', 'PBE-SHA1-RC4-128', '-keypbe', 'PBE-SHA1-RC4-128']],
    ['RC4-40', ['-legacy', '-certpbe', 'PBE-SHA1-RC4-40', '-keypbe', 'PBE-SHA1-RC4-40']],
    ['two-key triple DES', ['-certpbe', 'PBE-SHA1-2DES', '-keypbe', 'PBE-SHA1-2DES']],
    ['AES-128, SHA-512', ['-certpbe', 'AES-128-CBC', '-keypbe', 'AES-192-CBC', '-macalg', 'sha512']],
    ['unencrypted certificates', ['-certpbe', 'NONE']],
    ['an unencrypted key', ['-keypbe', 'NONE']],
    ['without a MAC', ['-nomac']],
    ['triple DES under PBES2', ['-certpbe', 'DES-EDE3-CBC', '-keypbe', 'DES-EDE3-CBC']],
  ];
  for (const [kind, args] of kinds) {
    it(`is read: ${kind}`, () => {
      const content = readPkcs12(exportPkcs12(rsa, '-passout', `pass:${PASSWORD}`, ...args), PASSWORD);
      assert.equal(content.keys.length, 1);
      assert.equal(content.keys[0]!.friendlyName, 'Küche');
      assertKeyBelongsTo(content.keys[0]!.pkcs8, rsa);
      assert.deepEqual(Buffer.from(content.keys[0]!.certificate!), rsa.der);
      assert.deepEqual(
        content.certificates.map((c) => Buffer.from(c)),
        [rsa.der],
      );
    });
    it(`is rejected with another password: ${kind}`, () => {
      const bytes = exportPkcs12(rsa, '-passout', `pass:${PASSWORD}`, ...args);
      assert.throws(() => readPkcs12(bytes, 'wrong'), hasErrorCode('wrong-password'));
    });
  }
  it('is read with EC and Ed25519 keys', () => {
    for (const owner of [ec, ed]) {
      const { keys } = readPkcs12(exportPkcs12(owner, '-passout', 'pass:x'), 'x');
      assertKeyBelongsTo(keys[0]!.pkcs8, owner);
      assert.deepEqual(Buffer.from(keys[0]!.certificate!), owner.der);
    }
  });
  it('without a password is read with the empty one', () => {
    assertKeyBelongsTo(readPkcs12(exportPkcs12(rsa, '-passout', 'pass:'), '').keys[0]!.pkcs8, rsa);
  });
  it("returns the key's certificate first, whatever the order in the file", () => {
    const chain = path('chain.pem');
    writeFileSync(
      chain,
      readFileSync(ec.certificateFile, 'utf8') + readFileSync(rsa.certificateFile, 'utf8'),
    );
    const bytes = exportPkcs12({ ...rsa, certificateFile: chain }, '-passout', 'pass:x');
    assert.deepEqual(
      readPkcs12(bytes, 'x').certificates.map((c) => Buffer.from(c)),
      [rsa.der, ec.der],
    );
  });
});

describe('a PKCS#12 file made by others', () => {
  it('is read if it is from node-forge', () => {
    const privateKey = forge.pki.privateKeyFromPem(
      rsa.key.export({ format: 'pem', type: 'pkcs8' }) as string,
    );
    const certificate = forge.pki.certificateFromPem(readFileSync(rsa.certificateFile, 'utf8'));
    const asn1 = forge.pkcs12.toPkcs12Asn1(privateKey, [certificate], 'forge', { algorithm: '3des' });
    const bytes = Buffer.from(forge.asn1.toDer(asn1).getBytes(), 'latin1');
    assertKeyBelongsTo(readPkcs12(bytes, 'forge').keys[0]!.pkcs8, rsa);
  });
  it('is read if it is from NSS, which also reads ours', () => {
    const db = path('nss');
    run('mkdir', db);
    run('certutil', '-N', '-d', db, '--empty-password');
    const ours = path('ours.p12');
    const entry = (owner: Subject, friendlyName: string) => {
      const pkcs8 = owner.key.export({ format: 'der', type: 'pkcs8' });
      return { pkcs8, certificates: [owner.der], friendlyName };
    };
    const both = [entry(rsa, 'alice'), entry(ec, 'alice before')];
    writeFileSync(ours, writePkcs12({ keys: both, caCertificates: [], password: PASSWORD }));
    run('pk12util', '-i', ours, '-d', db, '-W', PASSWORD);
    assert.match(run('certutil', '-K', '-d', db), /alice before/);
    run('pk12util', '-o', path('nss.p12'), '-n', 'alice', '-d', db, '-W', 'abc');
    const { keys } = readPkcs12(readFileSync(path('nss.p12')), 'abc');
    assertKeyBelongsTo(keys[0]!.pkcs8, rsa);
    assert.equal(keys[0]!.friendlyName, 'alice');
  });
});

describe('a PKCS#12 file that we write', () => {
  it('is read by OpenSSL and by ourselves, for every type of key', () => {
    for (const owner of [rsa, ec, ed]) {
      const pkcs8 = owner.key.export({ format: 'der', type: 'pkcs8' });
      const keys = [{ pkcs8, certificates: [owner.der], friendlyName: 'Alice' }];
      const bytes = writePkcs12({ keys, caCertificates: [rsa.der], password: PASSWORD });
      writeFileSync(path('w.p12'), bytes);
      const output = run(
        'openssl',
        'pkcs12',
        '-in',
        path('w.p12'),
        '-passin',
        `pass:${PASSWORD}`,
        '-nodes',
        '-info',
      );
      assertKeyBelongsTo(createPrivateKey(output).export({ format: 'der', type: 'pkcs8' }), owner);
      assert.match(output, /friendlyName: Alice/);
      const content = readPkcs12(bytes, PASSWORD);
      assert.deepEqual(content.keys[0]!.pkcs8, pkcs8);
      assert.equal(readCertificate(content.certificates[0]!).sha256, readCertificate(owner.der).sha256);
    }
  });
  it('has AES-256 and a SHA-256 MAC', () => {
    const { stderr } = spawnSync(
      'openssl',
      ['pkcs12', '-in', path('w.p12'), '-passin', `pass:${PASSWORD}`, '-noout', '-info'],
      { encoding: 'utf8' },
    );
    assert.match(stderr, /MAC: sha256, Iteration 100000/);
    assert.equal(
      stderr.match(/PBES2, PBKDF2, AES-256-CBC, Iteration 100000, PRF hmacWithSHA256/g)?.length,
      2,
    );
  });
});

describe('input that is not a PKCS#12 file', () => {
  const intact = exportPkcs12(rsa, '-passout', 'pass:x');
  it('is rejected as malformed', () => {
    const pem = generateKeyPairSync('ed25519').privateKey.export({ format: 'pem', type: 'pkcs8' });
    for (const input of [
      '',
      'hello',
      pem as string,
      rsa.der,
      intact.subarray(0, 500),
      Buffer.alloc(5_000_000),
    ]) {
      assert.throws(() => readPkcs12(Buffer.from(input), 'x'), hasErrorCode('malformed'));
    }
  });
  it('with an absurd iteration count is rejected quickly', () => {
    // The MAC's iteration count ends the file. 40,000 takes three bytes, so the lengths stay valid.
    const bytes = exportPkcs12(rsa, '-passout', 'pass:x', '-iter', '40000');
    const absurdCount = 8_000_000;
    bytes.writeUIntBE(absurdCount, bytes.length - 3, 3);
    const started = cpuMs();
    assert.throws(() => readPkcs12(bytes, 'x'), { code: 'malformed', message: /8000000 iterations/ });
    assert.ok(cpuMs() - started < 1_000);
  });
  it('never raises anything but Pkcs12Error', async () => {
    const noMac = exportPkcs12(rsa, '-passout', 'pass:x', '-nomac', '-keypbe', 'NONE', '-certpbe', 'NONE');
    const change = fc.record({ offset: fc.nat(), octet: fc.nat(255) });
    const property = fc.property(
      fc.constantFrom(intact, noMac),
      fc.array(change, { minLength: 1, maxLength: 3 }),
      (file, changes) => {
        const bytes = Buffer.from(file);
        for (const { offset, octet } of changes) bytes[offset % bytes.length] = octet;
        try {
          readPkcs12(bytes, 'x');
        } catch (error) {
          assert.ok(error instanceof Pkcs12Error, String(error));
        }
      },
    );
    await fc.assert(property, { seed: 12, numRuns: 1_000 });
  });
});

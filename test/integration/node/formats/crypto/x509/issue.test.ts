/** Issuing with the built-in CA: what OpenSSL reads and verifies, and what we refuse to issue. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { rootProfileViolations } from '#node/formats/crypto/x509/ca-profile.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { issueCrl } from '#node/formats/crypto/x509/crl-writer.ts';
import { issueRoot } from '#node/formats/crypto/x509/issue-ca-certificate.ts';
import {
  issueMailCertificate,
  type MailCertificateRequest,
} from '#node/formats/crypto/x509/issue-certificate.ts';
import { mailProfileViolations } from '#node/formats/crypto/x509/mail-profile.ts';
import { certificateAddresses } from '#node/formats/crypto/x509/mail-usage.ts';
import { findPath } from '#node/formats/crypto/x509/path-builder.ts';
import {
  extension,
  inFolder,
  makeCertificate,
  NOW,
  openssl,
  opensslVerdict,
  pem,
  publicDer,
  root,
  softwareSigner,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';

const keys: Record<string, KeyObject> = {
  rsa: generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey,
  'P-256': generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey,
  'P-384': generateKeyPairSync('ec', { namedCurve: 'P-384' }).privateKey,
  ed25519: generateKeyPairSync('ed25519').privateKey,
  x25519: generateKeyPairSync('x25519').privateKey,
};

const createRoot = (key: KeyObject, atMs = NOW): Promise<X509Certificate> =>
  issueRoot(
    {
      commonName: 'Example Mail CA',
      organization: 'Example Ltd',
      country: 'NL',
      publicKey: publicDer(key),
      validityDays: 3650,
      atMs,
    },
    softwareSigner(key),
  );

const request = (issuer: X509Certificate, overrides: Partial<MailCertificateRequest> = {}) => ({
  issuer,
  address: 'alice@example.org',
  publicKey: publicDer(keys.rsa!),
  usage: 'sign' as const,
  validityDays: 365,
  atMs: NOW,
  crlUrl: 'http://gateway.example.org/ca.crl',
  ...overrides,
});

const dumpWithOpenssl = (certificate: X509Certificate): string =>
  inFolder((folder) => {
    const file = join(folder, 'c.pem');
    writeFileSync(file, pem(certificate.der));
    return openssl('x509', '-in', file, '-noout', '-text', '-nameopt', 'RFC2253');
  });

describe('the built-in CA', () => {
  for (const type of ['rsa', 'P-256', 'P-384', 'ed25519']) {
    it(`signs with ${type}, for every kind of key; OpenSSL verifies it, strictly`, async () => {
      const key = keys[type]!;
      const ca = await createRoot(key);
      for (const [subject, usage] of [
        ['rsa', 'sign'],
        ['rsa', 'encrypt'],
        ['P-256', 'both'],
        ['ed25519', 'sign'],
        ['P-384', 'encrypt'],
      ] as const) {
        const publicKey = publicDer(keys[subject]!);
        const leaf = await issueMailCertificate(request(ca, { publicKey, usage }), softwareSigner(key));
        const purpose = usage === 'sign' ? ('smimesign' as const) : ('smimeencrypt' as const);
        // OpenSSL 3.0 accepts only keyEncipherment for mail encryption, not the keyAgreement of EC keys.
        const options = subject === 'rsa' || usage === 'sign' ? { purpose } : {};
        assert.equal(opensslVerdict({ leaf, roots: [ca], strict: true, ...options }), 'OK');
        const found = findPath(leaf, {
          anchors: new CertificatePool([ca]),
          intermediates: new CertificatePool(),
          usage: usage === 'both' ? 'encrypt' : usage,
          atMs: NOW,
        });
        assert.equal(found.ok, true);
      }
    });
  }

  it('lists AES, and no weak cipher, in certificates for encryption (RFC 4262)', async () => {
    const ca = await createRoot(keys.rsa!);
    const issueAndListCapabilities = async (usage: MailCertificateRequest['usage']): Promise<string[]> => {
      const leaf = await issueMailCertificate(request(ca, { usage }), softwareSigner(keys.rsa!));
      const parse = (input: Uint8Array): string =>
        execFileSync('openssl', ['asn1parse', '-inform', 'DER'], { input, encoding: 'utf8' });
      const value = /S\/MIME Capabilities\n.*HEX DUMP\]:(\w+)/.exec(parse(leaf.der))?.[1];
      return value
        ? Array.from(parse(Buffer.from(value, 'hex')).matchAll(/OBJECT +:(\S+)/g), (m) => m[1]!)
        : [];
    };
    const ciphers = ['aes-256-gcm', 'aes-128-gcm', 'aes-256-cbc', 'aes-192-cbc', 'aes-128-cbc'];
    assert.deepEqual(await issueAndListCapabilities('encrypt'), ciphers);
    assert.deepEqual(await issueAndListCapabilities('both'), ciphers);
    assert.deepEqual(await issueAndListCapabilities('sign'), []);
  });

  it('is trusted by NSS for signing and receiving mail', async () => {
    const ca = await createRoot(keys.rsa!, Date.now());
    const atMs = Date.now();
    const issue = (usage: 'sign' | 'encrypt') =>
      issueMailCertificate(request(ca, { usage, atMs }), softwareSigner(keys.rsa!));
    const signingCertificate = await issue('sign');
    const encryptionCertificate = await issue('encrypt');
    inFolder((folder) => {
      const certutil = (...args: readonly string[]): string =>
        execFileSync('certutil', ['-d', folder, ...args], {
          encoding: 'utf8',
          stdio: ['ignore', 'pipe', 'pipe'],
        });
      certutil('-N', '--empty-password');
      for (const [name, { der }, trust] of [
        ['ca', ca, ',C,'],
        ['signs', signingCertificate, ',,'],
        ['encrypts', encryptionCertificate, ',,'],
      ] as const) {
        writeFileSync(join(folder, 'c.der'), der);
        certutil('-A', '-n', name, '-t', trust, '-i', join(folder, 'c.der'));
      }
      assert.match(certutil('-V', '-n', 'signs', '-u', 'S'), /certificate is valid/);
      assert.match(certutil('-V', '-n', 'encrypts', '-u', 'R'), /certificate is valid/);
      assert.throws(() => certutil('-V', '-n', 'encrypts', '-u', 'S'));
    });
  });

  it('is self-signed, and its key may sign only certificates and CRLs', async () => {
    const output = dumpWithOpenssl(await createRoot(keys.rsa!));
    assert.match(output, /Issuer: CN=Example Mail CA,O=Example Ltd,C=NL\n/);
    assert.match(output, /Subject: CN=Example Mail CA,O=Example Ltd,C=NL\n/);
    assert.match(output, /Basic Constraints: critical\s+CA:TRUE\s/);
    assert.match(output, /Key Usage: critical\s+Certificate Sign, CRL Sign\s/);
    assert.match(output, /Not Before: Jan 14 23:00:00 2030 GMT\s+Not After : Jan 12 22:59:59 2040 GMT/);
  });

  it('issues what the S/MIME profile requires', async () => {
    const ca = await createRoot(keys.rsa!);
    const leaf = await issueMailCertificate(request(ca), softwareSigner(keys.rsa!));
    const output = dumpWithOpenssl(leaf);
    assert.match(output, /Version: 3 /);
    assert.match(output, /Subject: CN=alice@example.org\n/);
    assert.match(output, /Key Usage: critical\s+Digital Signature\s/);
    assert.match(output, /Extended Key Usage:\s+E-mail Protection\s/);
    assert.match(output, /Subject Alternative Name:\s+email:alice@example.org\s/);
    assert.match(output, /Certificate Policies:\s+Policy: 2.23.140.1.5.1.3\s/);
    assert.match(output, /CRL Distribution Points:\s+Full Name:\s+URI:http:\/\/gateway.example.org\/ca.crl/);
    assert.match(output, /Authority Key Identifier/);
    assert.match(output, /Subject Key Identifier/);
    assert.deepEqual(certificateAddresses(leaf), ['alice@example.org']);
    const serials = new Set([leaf.serial]);
    for (let i = 0; i < 20; i++) {
      serials.add((await issueMailCertificate(request(ca), softwareSigner(keys.rsa!))).serial);
    }
    assert.equal(serials.size, 21);
    assert.ok([...serials].every((serial) => serial.length === 32));
  });

  it('sets the key usage according to the purpose and the key type', async () => {
    const ca = await createRoot(keys['P-256']!);
    const listKeyUsage = async (overrides: Partial<MailCertificateRequest>) => {
      const issued = await issueMailCertificate(request(ca, overrides), softwareSigner(keys['P-256']!));
      return [...(issued.extensions.keyUsage ?? [])];
    };
    assert.deepEqual(await listKeyUsage({ usage: 'sign' }), ['digitalSignature']);
    assert.deepEqual(await listKeyUsage({ usage: 'encrypt' }), ['keyEncipherment']);
    const publicKey = publicDer(keys['P-384']!);
    assert.deepEqual(await listKeyUsage({ usage: 'encrypt', publicKey }), ['keyAgreement']);
    assert.deepEqual(await listKeyUsage({ usage: 'both', publicKey }), ['digitalSignature', 'keyAgreement']);
  });

  it('binds an internationalised address with SmtpUTF8Mailbox (RFC 9598)', async () => {
    const ca = await createRoot(keys['P-256']!);
    const leaf = await issueMailCertificate(
      request(ca, { address: 'δοκιμή@example.org' }),
      softwareSigner(keys['P-256']!),
    );
    assert.deepEqual(certificateAddresses(leaf), ['δοκιμή@example.org']);
    assert.equal(opensslVerdict({ leaf, roots: [ca] }), 'OK');
  });

  it('includes the organisation and its registration number on request', async () => {
    const ca = await createRoot(keys['P-256']!);
    const issue = (overrides: object) =>
      issueMailCertificate(
        request(ca, {
          organization: { name: 'Example Ltd', identifier: 'NTRNL-12345678', country: 'NL', ...overrides },
        }),
        softwareSigner(keys['P-256']!),
      );
    const output = dumpWithOpenssl(await issue({}));
    assert.match(output, /Subject: CN=alice@example.org,.*NTRNL-12345678,O=Example Ltd,C=NL\n/);
    assert.match(output, /Policy: 2.23.140.1.5.2.3\s/);
    for (const [overrides, reason] of [
      [{ identifier: '12345678' }, /registration number in an unknown format/],
      [{ country: 'DE' }, /registration in another country/],
      [{ country: 'Germany' }, /not a two-letter code/],
      [{ name: ' - ' }, /without meaningful content/],
      [{ name: 'x'.repeat(65) }, /too long/],
    ] as const) {
      await assert.rejects(issue(overrides), reason);
    }
  });

  it('has a critical alternative name where the address is too long for the subject', async () => {
    const ca = await createRoot(keys['P-256']!);
    const address = `${'a'.repeat(60)}@example.org`;
    const leaf = await issueMailCertificate(request(ca, { address }), softwareSigner(keys['P-256']!));
    assert.match(dumpWithOpenssl(leaf), /Subject: \n[\s\S]*Subject Alternative Name: critical\s/);
    assert.equal(opensslVerdict({ leaf, roots: [ca], strict: true }), 'OK');
  });

  it('issues no certificate that expires after the CA', async () => {
    const ca = await createRoot(keys['P-256']!);
    const late = request(ca, { atMs: ca.notAfterMs - 86_400_000 });
    const leaf = await issueMailCertificate(late, softwareSigner(keys['P-256']!));
    assert.equal(leaf.notAfterMs, ca.notAfterMs);
  });

  it('refuses to issue what breaks the profile, before anything is signed', async () => {
    const ca = await createRoot(keys['P-256']!);
    let signatureCount = 0;
    const countingSigner = async () => {
      signatureCount += 1;
      return new Uint8Array(1);
    };
    const weak = generateKeyPairSync('rsa', { modulusLength: 1024 }).privateKey;
    const brainpool = generateKeyPairSync('ec', { namedCurve: 'brainpoolP256r1' }).privateKey;
    const violatingRequests: [Partial<MailCertificateRequest>, RegExp][] = [
      [{ validityDays: 826 }, /more than 825 days/],
      [{ address: 'alice' }, /no mail address/],
      [{ address: 'Alice <alice@example.org>' }, /no mail address/],
      [{ address: 'alice@example.org\0' }, /no mail address/],
      [{ crlUrl: 'ldap://x' }, /no CRL address/],
      [{ publicKey: publicDer(weak) }, /too weak/],
      [{ publicKey: publicDer(brainpool) }, /unusual kind/],
      [{ publicKey: publicDer(keys.x25519!), usage: 'encrypt' }, /unusual kind/],
      [{ publicKey: publicDer(keys.ed25519!), usage: 'encrypt' }, /does not fit the key/],
      [{ atMs: ca.notAfterMs + 7_200_000 }, /expired before it is issued/],
    ];
    for (const [overrides, reason] of violatingRequests) {
      const issued = issueMailCertificate(request(ca, overrides), countingSigner);
      await assert.rejects(issued, (error: Error & { code: string }) => {
        assert.equal(error.code, 'profile-violation');
        assert.match(error.message, reason);
        return true;
      });
    }
    assert.equal(signatureCount, 0);
  });

  it('does not return a certificate that another key has signed', async () => {
    const ca = await createRoot(keys['P-256']!);
    const stranger = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
    const rejected = { code: 'profile-violation' };
    await assert.rejects(issueMailCertificate(request(ca), softwareSigner(stranger)), rejected);
    const crl = { issuer: ca, entries: [], number: 1, thisUpdateMs: NOW, nextUpdateMs: NOW + 1 };
    await assert.rejects(issueCrl(crl, softwareSigner(stranger)), rejected);
    const name = { commonName: 'X', organization: 'Y', country: 'NL', validityDays: 3650, atMs: NOW };
    const other = issueRoot({ ...name, publicKey: publicDer(keys['P-256']!) }, softwareSigner(stranger));
    await assert.rejects(other, rejected);
  });
});

describe('the profile check', () => {
  it('detects each violation in a third-party certificate', () => {
    const ca = root();
    const flawed = makeCertificate({
      issuer: ca,
      name: 'Alice',
      ca: true,
      usage: ['keyCertSign'],
      extendedUsage: [OID.serverAuth],
      mail: ['alice@example.org', 'not an address'],
      keyIds: false,
      notAfter: NOW + 900 * 86_400_000,
      more: [extension('1.3.6.1.4.1.99999.1', sequence(), true)],
    });
    const violations = mailProfileViolations(flawed.certificate, ca.certificate, NOW);
    for (const expected of [
      'valid for more than 825 days',
      'dated back by more than 48 hours',
      'expires after its CA',
      "authority key identifier does not match the CA's key",
      'not for mail protection',
      'for more than mail',
      'a user certificate must not be a CA',
      'not exactly one policy of the baseline rules',
      'no CRL address',
      'a common name that was not checked',
      'an alternative name that is not a mailbox',
      'key usage does not fit the key',
      'an unknown critical extension',
    ]) {
      assert.ok(violations.includes(expected), `${expected}: not in ${violations.join('; ')}`);
    }
  });
  it('reports the validity period and the incomplete subject of a non-conforming root', () => {
    const violations = rootProfileViolations(root().certificate);
    assert.deepEqual(violations, ['validity of 8 to 25 years', 'subject without CN, O and C']);
  });
});

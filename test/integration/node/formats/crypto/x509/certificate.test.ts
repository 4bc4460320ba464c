/** Parsing certificates from OpenSSL and hand-made ones: bound addresses, names, bundles and hostile input. */
import assert from 'node:assert/strict';
import { generateKeyPairSync, X509Certificate as NodeCertificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import {
  type DerNode,
  encodeDer,
  ia5String,
  implicit,
  octetString,
  sequence,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { readKeyFile } from '#node/formats/crypto/key-file.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCertificateBundle } from '#node/formats/crypto/x509/certificate-bundle.ts';
import { readCrl } from '#node/formats/crypto/x509/crl.ts';
import { issueCrl } from '#node/formats/crypto/x509/crl-writer.ts';
import { formatDn } from '#node/formats/crypto/x509/distinguished-name.ts';
import { allowsMailUsage, bindsAddress, certificateAddresses } from '#node/formats/crypto/x509/mail-usage.ts';
import { X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import {
  type CertificateShape,
  extension,
  inFolder,
  makeCertificate,
  NOW,
  openssl,
  pem,
  rfc822,
  root,
  smtpUtf8,
  softwareSigner,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';

const listBoundAddresses = (shape: CertificateShape): string[] =>
  certificateAddresses(makeCertificate(shape).certificate);
const withAltNames = (...names: readonly DerNode[]): CertificateShape => ({
  more: [extension(OID.subjectAltName, sequence(...names))],
});

describe('the addresses of a certificate', () => {
  it('are its rfc822Name entries, with the domain in lower case', () => {
    assert.deepEqual(listBoundAddresses({ mail: ['Alice@Example.ORG', 'b@example.org', 'b@example.org'] }), [
      'Alice@example.org',
      'b@example.org',
    ]);
  });
  it('may be internationalised only in SmtpUTF8Mailbox (RFC 9598)', () => {
    assert.deepEqual(listBoundAddresses(withAltNames(smtpUtf8('δοκιμή@example.org'))), [
      'δοκιμή@example.org',
    ]);
    assert.deepEqual(listBoundAddresses(withAltNames(smtpUtf8('alice@example.org'))), []);
    assert.deepEqual(listBoundAddresses(withAltNames(rfc822('d\u00e9@example.org'))), []);
  });
  it('bind nothing if they are malformed in any way', () => {
    for (const malformed of [
      ' alice@example.org',
      'alice@example.org ',
      'alice@example.org\0',
      'alice@example.org\0.attacker.example',
      'alice@example.org\r\n',
      'Alice <alice@example.org>',
      '<alice@example.org>',
      'alice@example.org,bob@example.org',
      'alice@@example.org',
      '"alice"@example.org',
      'alice(x)@example.org',
      'alice',
      '@example.org',
      '',
    ]) {
      assert.deepEqual(listBoundAddresses({ mail: [malformed] }), [], JSON.stringify(malformed));
    }
  });
  it('include a valid address next to a malformed one', () => {
    assert.deepEqual(listBoundAddresses({ mail: ['a@example.org\0', 'b@example.org'] }), ['b@example.org']);
  });
  it("come from the subject's emailAddress only if there is no rfc822Name", () => {
    assert.deepEqual(listBoundAddresses({ email: 'old@example.org' }), ['old@example.org']);
    assert.deepEqual(listBoundAddresses({ email: 'ceo@example.org', mail: ['x@example.net'] }), [
      'x@example.net',
    ]);
    assert.deepEqual(listBoundAddresses({ email: 'ceo@example.org', mail: ['odd one@example.net'] }), []);
    const dns = withAltNames(implicit(2, ia5String('example.org')));
    assert.deepEqual(listBoundAddresses({ email: 'old@example.org', ...dns }), ['old@example.org']);
  });
  it('match regardless of ASCII case, but not with a trailing dot or a look-alike letter', () => {
    const { certificate } = makeCertificate({ mail: ['Alice@Example.ORG'] });
    assert.equal(bindsAddress(certificate, 'alice@example.org'), true);
    assert.equal(bindsAddress(certificate, 'alice@example.org.'), false);
    assert.equal(bindsAddress(certificate, 'alic\u0435@example.org'), false);
  });
});

describe('a certificate', () => {
  it('made by OpenSSL is read as Node reads it', () => {
    inFolder((folder) => {
      const der = join(folder, 'c.der');
      const extensions = [
        'subjectAltName=email:alice@example.org,otherName:1.2.3.4;UTF8:x,DNS:example.org',
        'keyUsage=critical,digitalSignature,nonRepudiation',
        'extendedKeyUsage=emailProtection',
        'crlDistributionPoints=URI:http://ca.example.org/a.crl',
        'authorityInfoAccess=OCSP;URI:http://ocsp.example.org/,caIssuers;URI:http://ca.example.org/ca.cer',
        'certificatePolicies=1.2.3.4,2.23.140.1.5.1.3',
      ].flatMap((text) => ['-addext', text]);
      const subject = '/C=DE/O=Beispiel GmbH/CN=Alice, "A\\/B"';
      const key = ['-newkey', 'rsa:2048', '-nodes', '-keyout', join(folder, 'k.pem')];
      openssl(
        'req',
        '-x509',
        ...key,
        '-subj',
        subject,
        '-days',
        '30',
        '-utf8',
        ...extensions,
        '-outform',
        'DER',
        '-out',
        der,
      );
      const bytes = readFileSync(der);
      const parsed = readCertificate(bytes);
      const reference = new NodeCertificate(bytes);
      assert.equal(parsed.sha256, reference.fingerprint256.replaceAll(':', '').toLowerCase());
      assert.equal(parsed.serial, reference.serialNumber.toLowerCase());
      assert.equal(parsed.notAfterMs, Date.parse(reference.validTo));
      assert.equal(parsed.notBeforeMs, Date.parse(reference.validFrom));
      assert.equal(formatDn(parsed.subject), 'CN=Alice\\, \\"A/B\\", O=Beispiel GmbH, C=DE');
      assert.deepEqual(certificateAddresses(parsed), ['alice@example.org']);
      assert.deepEqual([...parsed.extensions.keyUsage!], ['digitalSignature', 'nonRepudiation']);
      assert.deepEqual(parsed.extensions.crlUrls, ['http://ca.example.org/a.crl']);
      assert.deepEqual(parsed.extensions.ocspUrls, ['http://ocsp.example.org/']);
      assert.deepEqual(parsed.extensions.issuerUrls, ['http://ca.example.org/ca.cer']);
      assert.deepEqual(parsed.extensions.policies, ['1.2.3.4', '2.23.140.1.5.1.3']);
      assert.equal(parsed.isSignedBy(parsed), true);
      assert.equal(allowsMailUsage(parsed, 'sign'), true);
      assert.equal(allowsMailUsage(parsed, 'encrypt'), false);
    });
  });
  for (const [name, args] of [
    ['RSA-PSS', ['-newkey', 'rsa:2048', '-sigopt', 'rsa_padding_mode:pss', '-sigopt', 'rsa_pss_saltlen:32']],
    ['ECDSA P-521', ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-521', '-sha512']],
    ['Brainpool', ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:brainpoolP256r1']],
    ['Ed25519', ['-newkey', 'ed25519']],
  ] as const) {
    it(`signed with ${name} is verified`, () => {
      inFolder((folder) => {
        const der = join(folder, 'c.der');
        openssl(
          'req',
          '-x509',
          ...args,
          '-nodes',
          '-keyout',
          join(folder, 'k'),
          '-subj',
          '/CN=x',
          '-outform',
          'DER',
          '-out',
          der,
        );
        const certificate = readCertificate(readFileSync(der));
        assert.equal(certificate.isSignedBy(certificate), true, certificate.signatureAlgorithm.name);
      });
    });
  }
  it('shows its name without control characters', () => {
    const { certificate } = makeCertificate({ name: 'Alice\r\nBcc: x\u202e\0' });
    assert.equal(formatDn(certificate.subject), 'CN=Alice??Bcc: x??');
  });
  it('compares names without regard to case and white space (RFC 5280 §7.1)', () => {
    const subjectKey = makeCertificate({ name: 'Test  CA ' }).certificate.subject.key;
    assert.equal(subjectKey, makeCertificate({ name: 'test ca' }).certificate.subject.key);
    assert.notEqual(subjectKey, makeCertificate({ name: 'testca' }).certificate.subject.key);
  });
});

const readBundle = (bytes: Uint8Array) =>
  readCertificateBundle(
    readKeyFile(bytes).flatMap((part) => (part.kind === 'certificates' ? [part.octets] : [])),
  );

describe('a bundle of certificates', () => {
  const ca = root();
  const alice = userCertificate(ca);
  const fingerprints = [ca.certificate.sha256, alice.certificate.sha256];
  const listBundleEntries = (bytes: Uint8Array): string[] =>
    readBundle(bytes).map((entry) => (entry.ok ? entry.certificate.sha256 : `bad ${entry.entry}`));
  it('is read from PEM, with anything between the blocks', () => {
    const text = `subject=x\n${pem(ca.certificate.der)}\r\nfoo: bar\n${pem(alice.certificate.der)}`;
    assert.deepEqual(listBundleEntries(Buffer.from(text)), fingerprints);
    assert.deepEqual(listBundleEntries(Buffer.from(text.replaceAll('\n', '\r\n'))), fingerprints);
  });
  it('is read from DER', () =>
    assert.deepEqual(listBundleEntries(alice.certificate.der), [alice.certificate.sha256]));
  it('is read from P7B, binary or PEM, as OpenSSL writes it', () => {
    inFolder((folder) => {
      const path = (name: string): string => join(folder, name);
      writeFileSync(path('all.pem'), pem(ca.certificate.der) + pem(alice.certificate.der));
      for (const form of ['DER', 'PEM']) {
        openssl('crl2pkcs7', '-nocrl', '-certfile', path('all.pem'), '-outform', form, '-out', path('p7b'));
        assert.deepEqual(listBundleEntries(readFileSync(path('p7b'))), fingerprints);
      }
    });
  });
  it('reports each bad entry and keeps the good ones', () => {
    const text = pem(ca.certificate.der) + pem(Buffer.from('garbage')) + pem(alice.certificate.der);
    assert.deepEqual(listBundleEntries(Buffer.from(text)), [fingerprints[0], 'bad 2', fingerprints[1]]);
  });
  it('is empty for input without certificates, and reports DER of another kind as a bad entry', () => {
    const key = generateKeyPairSync('ed25519').privateKey.export({ format: 'pem', type: 'pkcs8' });
    for (const text of ['', 'hello', key as string]) {
      assert.deepEqual(listBundleEntries(Buffer.from(text)), [], JSON.stringify(text));
    }
    const notSigned = encodeDer(sequence(octetString(Buffer.from('x'))));
    assert.deepEqual(listBundleEntries(notSigned), ['bad 1']);
  });
});

describe('hostile input', () => {
  it('is rejected with X509Error and nothing else, whatever was changed', async () => {
    const ca = root();
    const entry = { serial: '4a', reason: 'keyCompromise', revokedAt: NOW, notAfter: NOW } as const;
    const dates = { thisUpdateMs: NOW, nextUpdateMs: NOW + 1000, number: 1 };
    const crl = await issueCrl(
      { issuer: ca.certificate, entries: [entry], ...dates },
      softwareSigner(ca.key),
    );
    const alice = userCertificate(ca, { more: [extension(OID.nameConstraints, sequence(), true)] });
    const uses = [
      (bytes: Uint8Array) => certificateAddresses(readCertificate(bytes)),
      (bytes: Uint8Array) =>
        readCrl(bytes).find({ serialOctets: Buffer.from([0x4a]), issuer: ca.certificate.subject }),
      (bytes: Uint8Array) => readBundle(bytes),
    ];
    const change = fc.record({ at: fc.nat(), octet: fc.nat(255), cut: fc.nat(3) });
    const property = fc.property(
      fc.constantFrom(alice.certificate.der, crl),
      fc.array(change, { minLength: 1, maxLength: 4 }),
      fc.constantFrom(...uses),
      (original, changes, use) => {
        const bytes = Buffer.from(original);
        for (const { at, octet } of changes) bytes[at % bytes.length] = octet;
        const end = changes[0]!.cut === 0 ? changes[0]!.at % bytes.length : bytes.length;
        try {
          use(bytes.subarray(0, end));
        } catch (error) {
          assert.ok(error instanceof X509Error, String(error));
        }
      },
    );
    await fc.assert(property, { seed: 13, numRuns: 5_000 });
  });
});

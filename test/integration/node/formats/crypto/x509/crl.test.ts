/** CRLs: ours read by OpenSSL, OpenSSL's read by us, and what they say about a certificate. */
import assert from 'node:assert/strict';
import { randomBytes, sign } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import type { RevokedSerial } from '#domain/pki/certificates/certificate-authority.ts';
import {
  bitString,
  boolean,
  type DerNode,
  encodeDer,
  explicit,
  implicit,
  integer,
  sequence,
  time,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { OID } from '#node/formats/crypto/asn1/oid-table.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { type Crl, readCrl } from '#node/formats/crypto/x509/crl.ts';
import { checkCrlStatus, toVerifiedCrl, type VerifiedCrl } from '#node/formats/crypto/x509/crl-verdict.ts';
import { issueCrl } from '#node/formats/crypto/x509/crl-writer.ts';
import { writeSignatureAlgorithm } from '#node/formats/crypto/x509/signature-algorithm.ts';
import {
  DAY,
  extension,
  inFolder,
  NOW,
  openssl,
  opensslVerdict,
  pem,
  root,
  softwareSigner,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import {
  LARGE_CRL_ENTRIES,
  manyCrlEntries,
  sampleSerials,
} from '#test/support/node/formats/crypto/x509/large-crl.ts';

const ca = root();
const alice = userCertificate(ca);
const bob = userCertificate(ca, { name: 'Bob', mail: ['bob@example.org'] });
const revokedEntry = (serial: string, overrides: Partial<RevokedSerial> = {}): RevokedSerial => ({
  serial,
  reason: 'unspecified',
  revokedAt: NOW - DAY,
  notAfter: NOW + DAY,
  ...overrides,
});
const issue = (entries: readonly RevokedSerial[], thisUpdateMs = NOW, number = 1) =>
  issueCrl(
    { issuer: ca.certificate, entries, number, thisUpdateMs, nextUpdateMs: thisUpdateMs + 7 * DAY },
    softwareSigner(ca.key),
  );
const verifyCrls = (...ders: readonly Uint8Array[]): VerifiedCrl[] =>
  ders.map((der) => toVerifiedCrl(readCrl(der), ca.certificate) ?? assert.fail('not signed by the CA'));
const checkStatus = (crls: readonly VerifiedCrl[], owner = alice, atMs = NOW) =>
  checkCrlStatus(crls, owner.certificate, atMs).kind;

const getEntry = (crl: Crl, serial: string, issuer = ca.certificate) =>
  crl.find({ serialOctets: Buffer.from(serial, 'hex'), issuer: issuer.subject });

describe('our own CRL', () => {
  it('is honoured by OpenSSL', async () => {
    const crl = await issue([revokedEntry(alice.certificate.serial, { reason: 'keyCompromise' })]);
    const roots = [ca.certificate];
    const verdict = (leaf: typeof alice) => opensslVerdict({ leaf: leaf.certificate, roots, crl });
    assert.match(verdict(alice), /certificate revoked/);
    assert.equal(verdict(bob), 'OK');
  });
  it('has version 2, a number, the key identifier, and a reason for each entry', async () => {
    const crl = await issue(
      [revokedEntry('4a0b0c', { reason: 'superseded' }), revokedEntry('00ff')],
      NOW,
      300,
    );
    const output = inFolder((folder) => {
      const file = join(folder, 'crl.pem');
      writeFileSync(file, pem(crl, 'X509 CRL'));
      writeFileSync(join(folder, 'ca.pem'), pem(ca.certificate.der));
      return openssl('crl', '-in', file, '-noout', '-text', '-CAfile', join(folder, 'ca.pem'));
    });
    assert.match(output, /Version 2/);
    assert.match(output, /CRL Number:\s+300/);
    assert.match(output, /Authority Key Identifier/);
    assert.match(output, /Serial Number: 4A0B0C\s+Revocation Date: Jan 14 00:00:00 2030 GMT[^S]+Superseded/);
    assert.match(output, /Serial Number: FF\s/);
  });
  it('can be read back', async () => {
    const crl = readCrl(
      await issue([revokedEntry('4a0b0c', { reason: 'affiliationChanged' }), revokedEntry('ff')], NOW, 255),
    );
    assert.equal(crl.entryCount, 2);
    assert.equal(crl.number, 255n);
    assert.equal(crl.thisUpdateMs, NOW);
    assert.equal(crl.nextUpdateMs, NOW + 7 * DAY);
    assert.deepEqual(getEntry(crl, '4a0b0c'), {
      kind: 'revoked',
      atMs: NOW - DAY,
      reason: 'affiliationChanged',
    });
    const unspecified = { kind: 'revoked', atMs: NOW - DAY, reason: 'unspecified' };
    assert.deepEqual(getEntry(crl, '00ff'), unspecified);
    assert.equal(getEntry(crl, '01'), null);
    assert.equal(readCrl(await issue([])).entryCount, 0);
  });
  it('with 20,000 entries is read and indexed', async () => {
    const entries = Array.from({ length: 20_000 }, (_, i) => {
      const serial = Buffer.concat([Buffer.from([0x40]), randomBytes(15)]).toString('hex');
      return revokedEntry(serial, i % 2 ? { reason: 'superseded' } : {});
    });
    const der = await issue(entries);
    const crl = readCrl(der);
    assert.equal(crl.entryCount, 20_000);
    assert.ok(getEntry(crl, entries[19_999]!.serial));
  });
});

describe('a CRL of twenty megabytes', () => {
  it('is read and verified, and every entry is found', () => {
    const entries = manyCrlEntries(NOW - DAY);
    const der = bareCrl([extension(OID.crlNumber, integer(1))], entries);
    assert.ok(der.length > 20_000_000, String(der.length));
    const crl = readCrl(der);
    assert.equal(crl.isSignedBy(ca.certificate), true);
    assert.equal(crl.entryCount, LARGE_CRL_ENTRIES);
    for (const serialOctets of sampleSerials(entries, 97)) {
      assert.ok(crl.find({ serialOctets, issuer: ca.certificate.subject }));
    }
    assert.equal(getEntry(crl, '01'), null);
  });
});

describe("another CA's CRL", () => {
  it('made by OpenSSL is read and verified', () => {
    inFolder((folder) => {
      const path = (name: string): string => join(folder, name);
      writeFileSync(path('index.txt'), '');
      writeFileSync(path('number'), '0a\n');
      writeFileSync(path('ca.cnf'), caConfiguration(folder));
      const subject = '/O=Other/CN=Other CA';
      openssl(
        'req',
        '-x509',
        '-newkey',
        'rsa:2048',
        '-nodes',
        '-keyout',
        path('ca.key'),
        '-out',
        path('ca.pem'),
        '-subj',
        subject,
        '-days',
        '30',
      );
      openssl(
        'req',
        '-x509',
        '-newkey',
        'rsa:2048',
        '-nodes',
        '-keyout',
        path('a.key'),
        '-out',
        path('a.pem'),
        '-subj',
        '/CN=A',
        '-set_serial',
        '0x1234',
      );
      openssl('ca', '-config', path('ca.cnf'), '-revoke', path('a.pem'), '-crl_reason', 'keyCompromise');
      openssl('ca', '-config', path('ca.cnf'), '-gencrl', '-out', path('crl.pem'));
      openssl('crl', '-in', path('crl.pem'), '-outform', 'DER', '-out', path('crl.der'));
      openssl('x509', '-in', path('ca.pem'), '-outform', 'DER', '-out', path('ca.der'));
      const crl = readCrl(readFileSync(path('crl.der')));
      const issuer = readCertificate(readFileSync(path('ca.der')));
      assert.equal(crl.isSignedBy(issuer), true);
      assert.equal(crl.isSignedBy(ca.certificate), false);
      const entry = getEntry(crl, '1234', issuer);
      assert.equal(entry?.kind === 'revoked' && entry.reason, 'keyCompromise');
      assert.equal(crl.number, 10n);
    });
  });
});

const caConfiguration = (folder: string): string => `[ca]
default_ca = d
[d]
database = ${folder}/index.txt
crlnumber = ${folder}/number
certificate = ${folder}/ca.pem
private_key = ${folder}/ca.key
default_md = sha256
default_crl_days = 7
crl_extensions = e
[e]
authorityKeyIdentifier = keyid
`;

describe('the status of a certificate according to CRLs', () => {
  it('is revoked if it is listed, good if not, and unknown without a CRL', async () => {
    assert.equal(checkStatus([]), 'unknown');
    const crls = verifyCrls(await issue([revokedEntry(alice.certificate.serial)]));
    assert.equal(checkStatus(crls, alice), 'revoked');
    assert.equal(checkStatus(crls, bob), 'good');
  });
  it('is unknown with an outdated CRL, whose revocations still apply', async () => {
    const crls = verifyCrls(await issue([revokedEntry(alice.certificate.serial)]));
    assert.equal(checkStatus(crls, bob, NOW + 8 * DAY), 'unknown');
    assert.equal(checkStatus(crls, alice, NOW + 8 * DAY), 'revoked');
    assert.equal(checkStatus(crls, bob, NOW - DAY), 'unknown');
  });
  it('follows the later CRL, in whatever order they arrive', async () => {
    const before = await issue([revokedEntry(alice.certificate.serial)], NOW - DAY, 1);
    const after = await issue([], NOW, 2);
    assert.equal(checkStatus(verifyCrls(before, after)), 'good');
    assert.equal(checkStatus(verifyCrls(after, before)), 'good');
  });
  it('ignores a CRL signed by another key, or by a CA that may not sign CRLs', async () => {
    const crl = readCrl(await issue([]));
    assert.equal(toVerifiedCrl(crl, root().certificate), null);
    assert.equal(toVerifiedCrl(crl, root({ key: ca.key, usage: ['keyCertSign'] }).certificate), null);
  });
  it('is unknown if the CRL covers only CAs or some reasons, is a delta, or has an unknown critical extension', () => {
    const scope = (...fields: DerNode[]) =>
      extension(OID.issuingDistributionPoint, sequence(...fields), true);
    const verdict = (...extensions: ReturnType<typeof extension>[]) =>
      checkStatus(verifyCrls(bareCrl(extensions)));
    assert.equal(verdict(scope(implicit(1, boolean(true)))), 'good'); // users
    assert.equal(verdict(scope(implicit(2, boolean(true)))), 'unknown'); // CAs
    assert.equal(verdict(scope(implicit(3, bitString(Buffer.from([0x40]), 6)))), 'unknown'); // some reasons
    assert.equal(verdict(scope(implicit(4, boolean(true)))), 'good'); // also those of other issuers
    assert.equal(verdict(extension(OID.deltaCrlIndicator, integer(1), true)), 'unknown');
    assert.equal(verdict(extension('1.3.6.1.4.1.99999.1', integer(1), true)), 'unknown');
  });
});

/** Signed by `ca`, with the given extensions and, by default, no entries. */
function bareCrl(extensions: readonly ReturnType<typeof extension>[], entries?: Uint8Array): Uint8Array {
  const algorithm = writeSignatureAlgorithm({ scheme: 'ecdsa', hash: 'sha256' });
  const tbs = encodeDer(
    sequence(
      integer(1),
      algorithm,
      ca.certificate.subject.der,
      time(NOW - DAY),
      time(NOW + DAY),
      ...(entries ? [sequence(entries)] : []),
      explicit(0, sequence(...extensions)),
    ),
  );
  return encodeDer(sequence(tbs, algorithm, bitString(sign('sha256', tbs, ca.key))));
}

/** Feeds mutated certificates, CRLs and PKCS#12 files to their parsers: only documented errors. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { Pkcs12Error } from '#node/formats/crypto/pkcs12/pkcs12-error.ts';
import { readPkcs12 } from '#node/formats/crypto/pkcs12/read-pkcs12.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCrl } from '#node/formats/crypto/x509/crl.ts';
import { issueCrl } from '#node/formats/crypto/x509/crl-writer.ts';
import { allowsMailUsage, certificateAddresses } from '#node/formats/crypto/x509/mail-usage.ts';
import { X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import { fuzz, fuzzSeed } from '#test/support/fault/mutation.ts';
import {
  inFolder,
  intermediateCa,
  NOW,
  openssl,
  pem,
  root,
  softwareSigner,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';

const CASES = 2000;
const SEED = fuzzSeed(5280);

const tokens = [
  '3000',
  '3080',
  '0000',
  'a0',
  '0500',
  '308400ffffff',
  '020101',
  '0101ff',
  '170d',
  '06092a86',
].map((hex) => Buffer.from(hex, 'hex'));

function ignoreDocumentedErrors(read: () => unknown): void {
  try {
    read();
  } catch (error) {
    if (!(error instanceof X509Error || error instanceof Pkcs12Error)) throw error;
  }
}

describe('certificate parsers', () => {
  it(`survive mutated input, seed ${SEED}`, async () => {
    const rootCa = root();
    const issuing = intermediateCa(rootCa, 'Issuing');
    const leaf = userCertificate(issuing, { mail: ['a@x.example'] });
    const entries = [{ serial: '0a', reason: 'keyCompromise', revokedAt: NOW, notAfter: NOW + 1 }] as const;
    const times = { number: 1, thisUpdateMs: NOW, nextUpdateMs: NOW + 1_000_000 };
    const crl = await issueCrl({ issuer: rootCa.certificate, entries, ...times }, softwareSigner(rootCa.key));
    const p12 = inFolder((folder) => {
      const pathTo = (name: string): string => join(folder, name);
      writeFileSync(pathTo('c.pem'), pem(leaf.certificate.der));
      writeFileSync(pathTo('k.pem'), leaf.key.export({ type: 'pkcs8', format: 'pem' }));
      const files = ['-inkey', pathTo('k.pem'), '-in', pathTo('c.pem'), '-out', pathTo('f.p12')];
      openssl('pkcs12', '-export', ...files, '-passout', 'pass:x', '-iter', '1', '-maciter', '-nomac');
      return readFileSync(pathTo('f.p12'));
    });
    const certificates = [rootCa, issuing, leaf].map(({ certificate }) => Buffer.from(certificate.der));
    const feed = (input: Buffer): void => {
      ignoreDocumentedErrors(() => {
        const certificate = readCertificate(input);
        certificateAddresses(certificate);
        allowsMailUsage(certificate, 'sign');
        certificate.isSignedBy(rootCa.certificate);
      });
      ignoreDocumentedErrors(() => readCrl(input));
      ignoreDocumentedErrors(() => readPkcs12(input, 'x'));
    };
    const corpus = [...certificates, Buffer.from(crl), p12];
    await fuzz({ cases: CASES, seed: SEED, corpus, tokens, feed });
  });
});

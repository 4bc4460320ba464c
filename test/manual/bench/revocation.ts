/**
 * The revocation benchmark: parsing and querying a CRL with half a million entries, the size of those from the largest
 * public CAs.
 */

import { execFileSync } from 'node:child_process';
import { randomBytes, sign } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RevokedSerial } from '#domain/pki/certificates/certificate-authority.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { readCrl } from '#node/formats/crypto/x509/crl.ts';
import { checkCrlStatus, toVerifiedCrl } from '#node/formats/crypto/x509/crl-verdict.ts';
import { issueCrl } from '#node/formats/crypto/x509/crl-writer.ts';
import { DAY, pem, root, userCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { alternate, type BenchRow, figureRow, quantile, ratioRow } from './bench-row.ts';
import { ROUNDS, scaled } from './scale.ts';

const ENTRIES = scaled(500_000);
const QUESTIONS = scaled(20_000);

export async function bench(): Promise<BenchRow[]> {
  const nowMs = Math.floor(Date.now() / 1000) * 1000;
  const ca = root({ name: 'Large CA', notBefore: nowMs - DAY, notAfter: nowMs + 300 * DAY });
  const leaf = userCertificate(ca, {
    name: 'leaf',
    mail: ['leaf@partner.example'],
    notAfter: nowMs + 200 * DAY,
  });
  const serials = Array.from({ length: ENTRIES }, () => randomBytes(16));
  const entries = serials.map((bytes): RevokedSerial => {
    bytes[0] = (bytes[0]! & 0x7f) | 0x40;
    const notAfter = nowMs + 100 * DAY;
    return { serial: bytes.toString('hex'), reason: 'superseded', revokedAt: nowMs - DAY, notAfter };
  });
  const validity = { number: 1, thisUpdateMs: nowMs, nextUpdateMs: nowMs + 7 * DAY };
  const der = await issueCrl({ issuer: ca.certificate, entries, ...validity }, async (_, tbs) =>
    sign('sha256', tbs, ca.key),
  );
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-bench-'));
  try {
    const list = join(folder, 'list.der');
    const authority = join(folder, 'ca.pem');
    writeFileSync(list, der);
    writeFileSync(authority, pem(ca.certificate.der));
    const elapsed = (act: () => unknown): number => {
      const started = performance.now();
      act();
      return performance.now() - started;
    };
    const read = async (): Promise<number> =>
      elapsed(() => {
        if (!toVerifiedCrl(readCrl(der), ca.certificate)) throw new Error('the list is not signed');
      });
    const openssl = async (): Promise<number> =>
      elapsed(() =>
        execFileSync('openssl', ['crl', '-inform', 'DER', '-in', list, '-noout', '-CAfile', authority], {
          stdio: 'ignore',
        }),
      );
    const rounds = await alternate(ROUNDS, { product: read, anchor: openssl });
    const megabytes = Math.round(der.length / 1_000_000);
    const known = [toVerifiedCrl(readCrl(der), ca.certificate)!];
    const certificates = Array.from({ length: QUESTIONS }, (_, n): X509Certificate => {
      const serialOctets = n % 2 === 0 ? serials[n * 7]! : randomBytes(16);
      return Object.create(leaf.certificate, { serialOctets: { value: serialOctets } });
    });
    const p99 = Array.from({ length: ROUNDS }, () => {
      const times = certificates.map((certificate) =>
        elapsed(() => checkCrlStatus(known, certificate, nowMs)),
      );
      return 1000 * quantile(times, 0.99);
    });
    return [
      ratioRow('P29', `CRL of ${megabytes} MB read and verified, against \`openssl crl\``, 'ms', rounds),
      figureRow('P29', `a certificate looked up in it, p99`, 'µs', p99),
    ];
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** The two file formats of the public root list, intact and damaged. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readRoots } from '#node/admin/features/pki/public-roots/root-lists.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { seededRandom } from '#test/support/fault/seeded-random.ts';
import {
  pem,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { ccadbReport, certdataObjects } from '#test/support/node/pki/root-lists.ts';

const [a, b, c] = ['A', 'B', 'C'].map((name) => root({ name })) as [
  TestCertificate,
  TestCertificate,
  TestCertificate,
];
const read = (text: string) =>
  readRoots(Buffer.from(text)).map((item) => ({ subject: item.subject, distrustAfter: item.distrustAfter }));
const EXPECTED = [
  { subject: 'CN=A', distrustAfter: null },
  { subject: 'CN=B', distrustAfter: Date.UTC(2024, 10, 30, 23, 59, 59) },
];

const CERTDATA = `BEGINDATA\n${certdataObjects(c, 'MUST_VERIFY_TRUST')}${certdataObjects(a, 'TRUSTED_DELEGATOR')}${certdataObjects(b, 'TRUSTED_DELEGATOR', '241130235959Z')}`;
const reportWith = (distrustAfter: string): string =>
  ccadbReport({ certificate: a.certificate.der }, { certificate: b.certificate.der, distrustAfter });
const REPORT = reportWith('2024.11.30');

it('reads only the roots and distrust dates for the purpose', () => {
  assert.deepEqual(read(CERTDATA), EXPECTED);
  assert.deepEqual(read(`\ufeff${REPORT.replaceAll('\n', '\r\n')}`), EXPECTED);
  const row = ({ certificate }: TestCertificate, bits: string, date = '') =>
    `"x","${bits}","2020.01.01","${date}","'${pem(certificate.der)}'"\n`;
  const header =
    '"Owner","Trust Bits","Distrust for TLS After Date","Distrust for S/MIME After Date","PEM Info"\n';
  const full = header + row(a, 'Email') + row(b, 'Websites;Email', '2024.11.30') + row(c, 'Websites');
  assert.deepEqual(read(full), EXPECTED);
  const readTls = (text: string) =>
    readRoots(Buffer.from(text), 'tls').map(
      (item) => `${item.subject} ${new Date(item.distrustAfter!).getUTCFullYear()}`,
    );
  assert.deepEqual(readTls(full), ['CN=B 2020', 'CN=C 2020']);
  assert.deepEqual(readTls(CERTDATA), ['CN=C 2020', 'CN=A 2020', 'CN=B 2020']);
  assert.throws(() => readTls(REPORT), /CCADB report of TLS roots/);
  const withConstraints = REPORT.replaceAll('"\n', '",""\n').replace('""', '"Mozilla Applied Constraints"');
  assert.deepEqual(read(withConstraints), EXPECTED);
  assert.deepEqual(read(REPORT.replace('for S/MIME After Date', 'After Date (SMIME)')), EXPECTED);
});

it('rejects other lists, ambiguous dates and certificates that are not CAs', () => {
  assert.throws(() => read(REPORT.replace('S/MIME', 'TLS')), /neither certdata.txt nor/);
  assert.throws(() => read(pem(a.certificate.der)), /neither certdata.txt nor/);
  assert.throws(() => read('<html>Maintenance</html>'), /neither certdata.txt nor/);
  assert.throws(() => read(ccadbReport()), /no root/);
  for (const date of ['01/02/2024', '2024.02.30', 'soon'])
    assert.throws(() => read(reportWith(date)), /line \d+: write the date/);
  assert.throws(() => read(ccadbReport({ certificate: userCertificate(a).certificate.der })), /not a CA/);
});

it('never drops a distrust date or invents a root when a file is cut short', () => {
  for (const text of [CERTDATA, REPORT]) {
    for (let length = 0; length < text.length; length++) {
      try {
        const roots = read(text.slice(0, length));
        assert.deepEqual(roots, EXPECTED.slice(0, roots.length), `cut at ${length}`);
      } catch (error) {
        if (!(error instanceof AdminRefusal)) throw error;
      }
    }
  }
});

it('either reads or rejects a damaged file, and never crashes', () => {
  const random = seededRandom(34);
  for (let round = 0; round < 1000; round++) {
    const bytes = Buffer.from(round % 2 === 0 ? CERTDATA : REPORT);
    for (let i = 0; i < 3; i++) bytes[Math.floor(random() * bytes.length)] = Math.floor(random() * 128);
    try {
      assert.ok(readRoots(bytes).length <= 2);
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error;
    }
  }
});

/** Reads the certificates, CRL and signatures of a CA made with NSS, Thunderbird's library. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { readSigned } from '#node/formats/crypto/cms/read-signed.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { CertificatePool } from '#node/formats/crypto/x509/certificate-pool.ts';
import { readCrl } from '#node/formats/crypto/x509/crl.ts';
import { checkCrlStatus, toVerifiedCrl } from '#node/formats/crypto/x509/crl-verdict.ts';
import { certificateAddresses } from '#node/formats/crypto/x509/mail-usage.ts';
import { findPath } from '#node/formats/crypto/x509/path-builder.ts';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-nss-'));
after(() => rmSync(folder, { recursive: true }));
const run = (program: string, args: readonly string[], input = ''): Buffer =>
  execFileSync(program, [...args, '-d', '.'], { cwd: folder, input, stdio: ['pipe', 'pipe', 'ignore'] });
const getCertificate = (name: string): X509Certificate =>
  readCertificate(Uint8Array.from(run('certutil', ['-L', '-n', name, '-r'])));

before(() => {
  writeFileSync(join(folder, 'noise'), randomBytes(64));
  run('certutil', ['-N', '--empty-password']);
  const make = (name: string, options: readonly string[], input = ''): Buffer => {
    const args = ['-S', '-z', 'noise', '-n', name, '-s', `CN=${name}`, '-v', '6', ...options];
    return run('certutil', args, input);
  };
  const isCa = 'y\n\ny\n'; // The answers to the prompts of `-2`: a CA, any path length, critical.
  const usage = 'certSigning,crlSigning,critical';
  make('ca', ['-x', '-t', 'C,C,C', '-k', 'ec', '-q', 'nistp256', '-m', '1', '--keyUsage', usage, '-2'], isCa);
  for (const [number, name] of ['alice', 'bob'].entries()) {
    const names = ['--extSAN', `email:${name}@partner.example`, '--extKeyUsage', 'emailProtection'];
    const by = ['-c', 'ca', '-t', ',,', '-m', String(10 + number), '-k', 'rsa', '-g', '2048'];
    // cmsutil signs only with a certificate for both signing and encryption.
    make(name, [...by, ...names, '--keyUsage', 'digitalSignature,keyEncipherment,critical']);
  }
  const time = (atMs: number): string => `${new Date(atMs).toISOString().replace(/\D/g, '').slice(0, 14)}Z`;
  const now = time(Date.now());
  const later = time(Date.now() + 86_400_000);
  writeFileSync(join(folder, 'list'), `update=${now}\nnextupdate=${later}\naddcert 11 ${now}\n`);
  run('crlutil', ['-G', '-n', 'ca', '-c', 'list', '-Z', 'SHA256', '-o', 'crl']);
});

it('certificates from certutil have a valid path, and the CRL from crlutil lists the revoked one', () => {
  const ca = getCertificate('ca');
  const list = toVerifiedCrl(readCrl(readFileSync(join(folder, 'crl'))), ca) ?? assert.fail('not by the CA');
  const anchors = new CertificatePool([ca]);
  const intermediates = new CertificatePool();
  for (const [name, status] of Object.entries({ alice: 'good', bob: 'revoked' })) {
    const certificate = getCertificate(name);
    assert.deepEqual(certificateAddresses(certificate), [`${name}@partner.example`]);
    assert.equal(findPath(certificate, { usage: 'sign', atMs: Date.now(), anchors, intermediates }).ok, true);
    assert.equal(checkCrlStatus([list], certificate, Date.now()).kind, status);
  }
});

it('a signature from cmsutil is verified', () => {
  writeFileSync(join(folder, 'mail'), 'Content-Type: text/plain\r\n\r\nhello\r\n');
  const cms = run('cmsutil', ['-S', '-N', 'alice', '-H', 'SHA256', '-G', '-i', 'mail']);
  const pieces: Uint8Array[] = [];
  const report = readSigned({ cms: [cms], onContent: (piece) => pieces.push(Uint8Array.from(piece)) });
  assert.equal(report.problem, null);
  assert.equal(report.signers[0]?.certificate?.sha256, getCertificate('alice').sha256);
  assert.deepEqual(Buffer.concat(pieces), readFileSync(join(folder, 'mail')));
});

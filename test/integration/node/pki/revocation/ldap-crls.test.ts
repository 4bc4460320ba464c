/** CRLs that certificates locate in a directory: partitioned, delta and indirect. The process queries OpenLDAP. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { createValidateClient, type ValidateClient } from '#node/pki/revocation/client.ts';
import { LDAP_BASE, type Slapd, startSlapd } from '#test/support/gateway/slapd.ts';
import {
  DAY,
  makeCertificate,
  root,
  type TestCertificate,
  userCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import {
  type CrlShape,
  distributionPoints,
  makeCrl,
  type PointShape,
} from '#test/support/node/formats/crypto/x509/build-crl.ts';
import { type ValidateStage, validateStage } from './validate-stage.ts';

const nowMs = Math.floor(Date.now() / 1000) * 1000;
const validity = { notBefore: nowMs - 10 * DAY, notAfter: nowMs + 10 * DAY };
const ca = root({ name: 'Directory CA', ...validity });
const signer = makeCertificate({ name: 'Lists', issuer: ca, usage: ['cRLSign'], ...validity });
let stage: ValidateStage;
let slapd: Slapd;
let client: ValidateClient;

before(async () => {
  [slapd, stage] = await Promise.all([startSlapd(), validateStage()]);
  client = createValidateClient(stage.layout);
});
after(async () => {
  client?.close();
  await stage?.stop();
  await slapd?.stop();
});

const ldapUrl = (name: string, attribute = 'certificateRevocationList'): string =>
  `${slapd.url}/cn=${name},${LDAP_BASE}?${attribute};binary?base?(objectClass=cRLDistributionPoint)`;

function publishCrl(name: string, shape: CrlShape, by = ca, attribute = 'certificateRevocationList'): void {
  const crl = Buffer.from(makeCrl(by, { thisUpdateMs: nowMs - DAY, ...shape })).toString('base64');
  const entry = ['objectClass: cRLDistributionPoint', `cn: ${name}`, `${attribute};binary:: ${crl}`];
  slapd.add([`dn: cn=${name},${LDAP_BASE}`, ...entry, ''].join('\n'));
}

const certificateWithPoint = (point: PointShape): TestCertificate =>
  userCertificate(ca, { more: [distributionPoints(point)], ...validity });

async function readStatus({ certificate }: TestCertificate): Promise<string | undefined> {
  const path = [certificate.der, ca.certificate.der];
  const request = { path, otherCertificates: [signer.certificate.der], timeoutMs: 10_000 };
  return (await client.getPathStatuses(request))[0]?.kind;
}

it('takes the status from the partition of a CRL that the certificate names', async () => {
  const ann = certificateWithPoint({ at: ldapUrl('Part 1') });
  const ben = certificateWithPoint({ at: ldapUrl('Part 2') });
  publishCrl('Part 1', { at: ldapUrl('Part 1') });
  publishCrl('Part 2', { at: ldapUrl('Part 2'), revoked: [ben.certificate] });
  assert.equal(await readStatus(ann), 'good');
  assert.equal(await readStatus(ben), 'revoked');
  assert.equal(await readStatus(certificateWithPoint({ at: ldapUrl('Part 3') })), 'unknown');
});

it('combines a CRL with its delta', async () => {
  const cyd = certificateWithPoint({ at: ldapUrl('Whole') });
  const dan = certificateWithPoint({ at: ldapUrl('Whole') });
  publishCrl('Whole', { number: 5, deltaAt: ldapUrl('Changes', 'deltaRevocationList') });
  const changes = { number: 6, changesSince: 5, revoked: [dan.certificate] };
  publishCrl('Changes', changes, ca, 'deltaRevocationList');
  assert.equal(await readStatus(cyd), 'good');
  assert.equal(await readStatus(dan), 'revoked');
});

it('takes the status from an indirect CRL', async () => {
  const point = { at: ldapUrl('All'), crlIssuer: signer.certificate };
  const eve = certificateWithPoint(point);
  const fay = certificateWithPoint(point);
  publishCrl('All', { indirect: true, revoked: [fay.certificate] }, signer);
  assert.equal(await readStatus(eve), 'good');
  assert.equal(await readStatus(fay), 'revoked');
});

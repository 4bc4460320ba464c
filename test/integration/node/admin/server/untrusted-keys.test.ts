/**
 * What the admin API reports about keys and CAs that are stored but not trusted, with a real log and real keys.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { authoritiesService } from '#node/admin/features/pki/authorities/authorities-service.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';
import { makeCertificate } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

const DAY_MS = 86_400_000;
const PASSWORD = 'a password for the safe';
let gateway: RealParts;
let certificates: ReturnType<typeof certificatesService>;
let authorities: ReturnType<typeof authoritiesService>;
before(async () => {
  gateway = await realParts();
  certificates = certificatesService(gateway.parts);
  const cluster = { view: async () => ({ members: [] }) };
  authorities = authoritiesService({ ...gateway.parts, cluster } as never); // Four-eyes approval is not required here, and has its own dependencies.
  await gateway.parts.ca.ensure({ ...gateway.asActor('cli'), reason: '' });
});
after(() => gateway?.stop());

const validity = { notBefore: Date.now() - DAY_MS, notAfter: Date.now() + 90 * DAY_MS };
const asActor = () => gateway.asActor('anna');

describe('an external CA', () => {
  const root = makeCertificate({ name: 'Partner Root', ca: true, ...validity });
  const intermediate = makeCertificate({ name: 'Partner Issuing', ca: true, issuer: root, ...validity });
  const importCa = async (bytes: Uint8Array) => {
    const { entries } = await certificates.import({ fileName: 'ca.cer', bytes, password: '' }, asActor());
    return entries[0]!;
  };
  const isUsable = async (id: string | null) => (await certificates.get(id!))?.usable;

  it('is not trusted merely by being imported, and the import says so', async () => {
    const importedRoot = await importCa(root.certificate.der);
    const importedIntermediate = await importCa(intermediate.certificate.der);
    const again = await importCa(root.certificate.der);
    for (const { note } of [importedRoot, importedIntermediate, again])
      assert.match(note, /until you trust it/);
    assert.equal(await isUsable(importedRoot.id), false);
    assert.equal(await isUsable(importedIntermediate.id), false);
    await certificates.setTrust({ id: importedRoot.id!, trust: 'trusted' }, asActor());
    assert.equal(await isUsable(importedRoot.id), true);
    assert.equal(await isUsable(importedIntermediate.id), true);
  });
});

describe('a CA that names a trusted CA as its issuer', () => {
  it('is not trusted if another key signed it', async () => {
    const root = makeCertificate({ name: 'Trusted Root', ca: true, ...validity });
    const impostor = makeCertificate({ name: 'Trusted Root', ca: true, ...validity });
    const issuedByImpostor = makeCertificate({ name: 'Claims', ca: true, issuer: impostor, ...validity });
    const importCa = async ({ certificate }: ReturnType<typeof makeCertificate>) => {
      const file = { fileName: 'ca.cer', bytes: certificate.der, password: '' };
      return (await certificates.import(file, asActor())).entries[0]!.id!;
    };
    await certificates.setTrust({ id: await importCa(root), trust: 'trusted' }, asActor());
    assert.equal((await certificates.get(await importCa(issuedByImpostor)))?.usable, false);
  });
});

describe('an internal CA', () => {
  it('cannot be revoked while it issues certificates', async () => {
    const issuing = (await authorities.list()).find(({ issues }) => issues.includes('people'))!;
    const revoke = () => certificates.revoke({ id: issuing.certificate, reason: 'superseded' }, asActor());
    await assert.rejects(revoke(), /Create its successor/);
    await authorities.createIssuing({ purpose: 'people' }, asActor());
    await revoke();
  });

  it('cannot be created while the root key is offline, and the error says what to do', async () => {
    const { rootKey } = gateway.parts.ca;
    const meta = { ...asActor(), reason: 'for the safe' };
    const saved = await rootKey.save(PASSWORD, meta);
    const bytes = saved.kind === 'done' ? saved.value : assert.fail(saved.refusal);
    await rootKey.remove({ p12: bytes, password: PASSWORD }, { ...asActor(), reason: 'it is there' });
    const create = () => authorities.createIssuing({ purpose: 'people' }, asActor());
    await assert.rejects(create(), /is offline. Load it/);
  });
});

/**
 * If their profile requires it, users get additional certificates with ML-KEM and ML-DSA keys.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import {
  type CertificateProfile,
  certificateProfileDecider,
  profileStream,
} from '#domain/pki/certificates/certificate-profile.ts';
import { readCertificate, type X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { createCertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import { selectCurrentSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { findIssuingCa } from '#node/pki/ca/own-ca.ts';
import { renewUserCertificates } from '#node/pki/ca/renewal.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { ReadModels } from '#projections/read-models.ts';
import {
  AT,
  meta,
  type ScratchGateway,
  SETTINGS,
  scratchGateway,
} from '#test/support/node/pki/ca/scratch-gateway.ts';

const DAY_MS = 86_400_000;
const alice = 'alice@example.org';
const models = new ReadModels();
let gateway: ScratchGateway;

const ca = () => createCertificateAuthority(gateway.ports, SETTINGS);
async function catchUp(): Promise<void> {
  for (const event of await gateway.events()) if (event.position > models.position) models.apply(event);
}
async function setProfile(postQuantum: CertificateProfile['postQuantum']): Promise<void> {
  const profile = { validityDays: 730, key: 'p-256', certificates: 'two', organization: null } as const;
  const command = {
    type: 'SetCertificateProfile',
    domain: 'example.org',
    profile: { ...profile, postQuantum },
    at: AT,
  } as const;
  const stream = profileStream('example.org');
  await execute(gateway.ports.ledger, certificateProfileDecider, stream, command, meta());
}
const renewOnDay = (day: number) =>
  renewUserCertificates(gateway.ports, ca(), models, meta({ atMs: AT + day * DAY_MS }), (address, reason) =>
    assert.fail(address + reason),
  );
const getSmime = (address: string) =>
  models.users.findEnrolled(address)?.smime ?? assert.fail('no certificates');
const getCertificate = (sha256: string): X509Certificate =>
  readCertificate(fromBase64Url(models.certificates.get(sha256)!.facts.der));
const getKeyTypes = (address: string) =>
  (getSmime(address).postQuantum ?? []).map(
    ({ certificate }) => getCertificate(certificate).publicKey?.asymmetricKeyType,
  );

before(async () => {
  gateway = await scratchGateway();
  await ca().enrol({ address: alice, name: '' }, meta());
  await catchUp();
});
after(() => gateway?.stop());

describe('post-quantum certificates', () => {
  it('are not issued unless a profile requires them', async () => {
    assert.equal(await renewOnDay(1), 0);
    assert.deepEqual(getKeyTypes(alice), []);
  });

  it('are added for users who have other certificates, which stay unchanged', async () => {
    const { signature, encryption } = getSmime(alice);
    await setProfile('ml-kem-768');
    assert.equal(await renewOnDay(1), 1);
    await catchUp();
    assert.deepEqual(getKeyTypes(alice), ['ml-kem-768']);
    await setProfile('ml-kem-1024+ml-dsa-87');
    assert.equal(await renewOnDay(2), 1);
    await catchUp();
    assert.deepEqual(getKeyTypes(alice), ['ml-kem-1024', 'ml-dsa-87']);
    assert.equal(await renewOnDay(2), 0);
    const { postQuantum: _, ...others } = getSmime(alice);
    assert.deepEqual({ ...others, notAfter: 0 }, { signature, encryption, notAfter: 0 });
    assert.deepEqual(selectCurrentSmimeKeys(models, alice, AT + 2 * DAY_MS, 0), getSmime(alice));
  });

  it('have the key usage of RFC 9935 and RFC 9881, and are renewed with the others', async () => {
    const before = getSmime(alice).postQuantum!;
    const [kemCertificate, dsaCertificate] = before.map(({ certificate }) => getCertificate(certificate));
    assert.deepEqual([...kemCertificate!.extensions.keyUsage!], ['keyEncipherment']);
    assert.deepEqual([...dsaCertificate!.extensions.keyUsage!], ['digitalSignature']);
    assert.equal(await renewOnDay(710), 1);
    await catchUp();
    assert.deepEqual(getKeyTypes(alice), ['ml-kem-1024', 'ml-dsa-87']);
    for (const { keyId } of before) assert.equal(models.ownKeys.get(keyId)?.status, 'retired');
  });

  it('appear on the CRL when they are revoked, and are replaced', async () => {
    const { signature, postQuantum } = getSmime(alice);
    const { certificate } = postQuantum![0]!;
    const result = await ca().revoke(certificate, 'keyCompromise', meta({ atMs: AT + 711 * DAY_MS }));
    assert.equal(result.kind, 'done');
    const { state } = (await findIssuingCa(gateway.ports, 'people'))!;
    assert.equal(state.revoked?.entry.serial, getCertificate(certificate).serial);
    await catchUp();
    assert.equal(await renewOnDay(712), 1);
    await catchUp();
    assert.deepEqual(getKeyTypes(alice), ['ml-kem-1024', 'ml-dsa-87']);
    assert.notEqual(getSmime(alice).postQuantum![0]!.certificate, certificate);
    assert.deepEqual(getSmime(alice).signature, signature);
  });

  it('can be exported with their keys as PKCS#12, and imported again', async () => {
    const { keys } = gateway.ports;
    const exported = getSmime(alice).postQuantum!.map(({ keyId, certificate }) => ({
      keyId,
      certificates: [getCertificate(certificate).der],
      friendlyName: alice,
    }));
    const p12 = await keys.exportPkcs12({ keys: exported, caCertificates: [], password: 'for the test' });
    const listing = await keys.listPkcs12({ p12, password: 'for the test' });
    assert.deepEqual(
      listing.keys.map(({ problem }) => problem),
      [null, null],
    );
    const eventRef = { stream: `key/${randomUUID()}`, version: 1, kind: 'KeyImported' };
    const imported = await keys.importPkcs12({
      p12,
      password: 'for the test',
      subject: 'person/x@y.example',
      eventRef,
    });
    assert.deepEqual(
      Buffer.from(imported.publicKey),
      Buffer.from(getCertificate(getSmime(alice).postQuantum![0]!.certificate).spki),
    );
  });
});

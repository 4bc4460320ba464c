/** `sealgate hsm replace-keys` with a real log, `keys` process and token (SoftHSM), on the first gateway of a pair. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, beforeEach, describe, it } from 'node:test';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { ROOT_CA_ID } from '#domain/pki/certificates/certificate-authority.ts';
import { ISSUING_STREAM, issuingDecider } from '#domain/pki/certificates/issuing.ts';
import { keyRecordDecider, keyStream } from '#domain/pki/keys/key-record.ts';
import { type KeyStoragePolicy, keyStorageSetting } from '#domain/pki/keys/key-storage-policy.ts';
import { KEY_NOT_IN_HSM_MESSAGE } from '#domain/policy/planning/quarantine-reason.ts';
import { domainKeysAddress } from '#domain/users/domain-keys.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import { replaceKeysCommand } from '#node/admin/cli/commands/hsm-replace-keys.ts';
import { createDkimService } from '#node/admin/features/mail/dkim/dkim-service.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { createKeys } from '#node/admin/features/pki/certificates/create-keys.ts';
import { domainKeysService } from '#node/admin/features/pki/domain-keys/domain-keys-service.ts';
import {
  type KeyReplacementRow,
  keyReplacementService,
  type ReplaceKeysDeps,
} from '#node/admin/features/pki/hsm-keys/replace-keys.ts';
import { awaitReadModels, perform } from '#node/admin/server/api/service-deps.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import { csrToPem } from '#node/formats/crypto/x509/certificate-request.ts';
import { selectCurrentSmimeKeys } from '#node/pki/ca/certified-keys.ts';
import { startServerCertificates } from '#node/pki/ca/process-certificates.ts';
import { renewUserCertificates } from '#node/pki/ca/renewal.ts';
import { replaceRoot } from '#node/pki/ca/replace-root.ts';
import { findProofCaChain } from '#node/pki/delivery-proofs/issue-proof.ts';
import { collectKeysToSend } from '#node/pki/keyring/keys-to-send.ts';
import { listDecryptionCertificates, listDecryptionOpenPgpKeys } from '#node/pki/keyring/own-keys.ts';
import { watchCertificate } from '#node/pki/tls/certificate-folder.ts';
import { until } from '#test/support/gateway/until.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';
import { root as createRoot, pem } from '#test/support/node/formats/crypto/x509/build-certificate.ts';
import { meta, SETTINGS } from '#test/support/node/pki/ca/scratch-gateway.ts';
import { gatewayTokens } from './gateway-tokens.ts';

const ANNA = 'anna@example.org';
const DOMAIN = 'example.org';
const NONE_IN_HSM = { authorities: false, signing: false, decryption: false, dkim: false };
const ALL_IN_HSM = {
  authorities: true,
  signing: true,
  decryption: true,
  dkim: true,
  openpgp: 'nistp256',
} as const;

const tokens = gatewayTokens('gateway-1');
const { hsm } = tokens.of['gateway-1'];
let stage: RealParts;
let parts: RealParts['parts'];
let dkim: ReturnType<typeof createDkimService>;
let node: string;
let isPair: boolean;
let isPublished: boolean;
let quarantine: { holdId: string; reason: string; rule: string | null }[];

beforeEach(async () => {
  stage = await realParts(hsm);
  parts = stage.parts;
  ({ node } = await parts.ledger.identity());
  isPair = true;
  isPublished = true;
  quarantine = [];
  dkim = createDkimService({ ...parts, fetch: { resolveRecords } as never });
  await parts.ca.ensure(asActor());
});
afterEach(() => stage.stop());
after(() => tokens.remove());

const asActor = () => stage.asActor('cli');
const setKeyStorage = (value: KeyStoragePolicy) =>
  perform(parts, keyStorageSetting, keyStorageSetting.stream, { value }, asActor());
const getSmime = (address: string) =>
  selectCurrentSmimeKeys(parts.models, address, Date.now(), 0) ?? assert.fail();
const getIssuer = ({ certificate }: { certificate: string }) =>
  parts.models.certificates.get(certificate)?.authorityId;
const listOutcomes = (rows: readonly KeyReplacementRow[]) =>
  rows.map(({ owner, outcome }) => `${owner} ${outcome}`);

async function resolveRecords({ name }: { name: string }) {
  const records = (await dkim.state()).domains.flatMap(({ keys }) => keys).flatMap((keys) => keys.records);
  const text = records.find((record) => record.name === name)?.text;
  return isPublished && text ? { kind: 'ok', records: [[text]] } : { kind: 'none' };
}

/** Runs the command against the service. */
async function runReplaceKeys(select: string[] = [], dryRun = false) {
  const members = [{ node, name: 'gw-1' }, ...(isPair ? [{ node: 'other', name: 'gw-2' }] : [])];
  const queue = {
    listQuarantinedEverywhere: async () => ({ rows: quarantine, next: null, silent: [], partial: [] }),
    async actOnMany({ ids }: { ids: string[] }) {
      quarantine = quarantine.filter(({ holdId }) => !ids.includes(holdId));
      return ids.map((id) => ({ id, problem: null }));
    },
  };
  const cluster = { view: async () => ({ members }) };
  const service = keyReplacementService({ ...parts, dkim, queue, cluster } as unknown as ReplaceKeysDeps);
  const residentKeys = {
    planReplacement: { query: service.plan },
    replace: { mutate: (input: { keyIds: string[] }) => service.replace(input, asActor()) },
  };
  let rows: readonly KeyReplacementRow[] = [];
  const print = (result: { rows: KeyReplacementRow[] }): void => {
    rows = result.rows;
  };
  const input = { select, dryRun, reason: 'test' };
  const isOk = await replaceKeysCommand.run!({ api: { residentKeys }, print } as never, input as never);
  return { isOk, rows };
}

/** Every key so far disappears from the token, and the gateway notices. */
async function loseToken(): Promise<void> {
  await awaitReadModels(parts);
  for (const { facts } of [...parts.models.ownKeys.all()]) {
    if (!facts.resident?.[node]) continue;
    for (const id of Object.values(facts.hsmParts ?? { only: facts.keyId }))
      await hsm.remove({ uri: (await hsm.findKey({ id })) ?? assert.fail() });
    const command = { type: 'WithdrawKeyHandle', gateway: node } as const;
    await perform(parts, keyRecordDecider, keyStream(facts.keyId), command, asActor());
    await parts.keys.testHsmKey({ keyId: facts.keyId }); // Evicts the handle from memory.
  }
}

async function createEveryKind(): Promise<void> {
  await setKeyStorage(ALL_IN_HSM);
  for (const purpose of ['people', 'servers'] as const) await parts.ca.createIssuingCa(purpose, asActor());
  for (const address of [ANNA, DOMAIN])
    for (const technology of ['smime', 'openpgp'] as const)
      await createKeys(parts, { address, technology }, asActor());
  const { name } = await dkim.create({ domain: DOMAIN }, asActor());
  await dkim.activate({ domain: DOMAIN, name }, asActor());
}

const EVERY_OWNER = [
  'people-2',
  'servers-2',
  'openpgp',
  `dkim-${DOMAIN}`,
  ...Array(3).fill(ANNA),
  ...Array(2).fill(domainKeysAddress(DOMAIN)),
];

const externalRoot = createRoot({ notBefore: Date.now() - DAY_MS, notAfter: Date.now() + 3000 * DAY_MS });

/** OpenSSL issues the certificate under `externalRoot`. */
function issueExternally(request: Uint8Array, ...extensions: string[]): Buffer {
  const cwd = mkdtempSync(join(parts.layout.root, 'external-'));
  const key = externalRoot.key.export({ type: 'pkcs8', format: 'pem' });
  writeFileSync(join(cwd, 'ca.pem'), `${pem(externalRoot.certificate.der)}\n${key}`);
  writeFileSync(join(cwd, 'extensions'), extensions.join('\n'));
  const args = 'x509 -req -CA ca.pem -CAkey ca.pem -days 2000 -extfile extensions -outform DER'.split(' ');
  return execFileSync('openssl', args, { cwd, input: csrToPem(request), stdio: 'pipe' });
}

async function installExternalCa(): Promise<void> {
  const { request } = await parts.ca.requestCa(asActor());
  const der = issueExternally(
    fromBase64Url(request),
    'basicConstraints=critical,CA:TRUE',
    'keyUsage=keyCertSign,cRLSign',
  );
  const result = await parts.ca.installCa([readCertificate(der), externalRoot.certificate], asActor());
  assert.equal(result.kind, 'done');
}

async function importExternalCertificate(address: string): Promise<void> {
  const result = await parts.ca.requestUserCertificate({ address, name: '' }, asActor());
  if (result.kind !== 'done') assert.fail();
  await awaitReadModels(parts);
  const bytes = issueExternally(
    result.request,
    `subjectAltName=email:${address}`,
    'keyUsage=digitalSignature,keyEncipherment',
    'extendedKeyUsage=emailProtection',
  );
  await certificatesService(parts).import({ bytes, fileName: 'user.der' } as never, asActor());
  await awaitReadModels(parts);
  assert.equal(getIssuer(getSmime(address).signature), null);
}

describe('keys that only one token has', () => {
  it('are replaced only if the new keys will be replicated, issuers first, and still decrypt', async () => {
    await createEveryKind();
    const { models } = parts;
    const oldSmime = getSmime(ANNA);
    const oldOpenPgp = models.users.findEnrolled(ANNA)?.openPgp?.keyId;
    const { position } = models;
    const withoutImprovement = await runReplaceKeys();
    assert.equal(withoutImprovement.isOk, false);
    assert.equal(withoutImprovement.rows.length, EVERY_OWNER.length);
    for (const { note } of withoutImprovement.rows)
      assert.match(
        note,
        /new-keys authorities,signing,decryption,dkim,openpgp --openpgp-algorithm nistp256 --replicate/,
      );
    assert.equal(models.position, position);

    await setKeyStorage({ ...ALL_IN_HSM, replicate: true });
    const oldKeyIds = new Set([...models.ownKeys.all()].map(({ facts }) => facts.keyId));
    const positionBeforePreview = models.position;
    const preview = await runReplaceKeys([], true);
    assert.deepEqual(
      listOutcomes(preview.rows),
      EVERY_OWNER.map((owner) => `${owner} planned`),
    );
    assert.equal(models.position, positionBeforePreview);
    const { isOk, rows } = await runReplaceKeys();
    assert.deepEqual(
      listOutcomes(rows),
      EVERY_OWNER.map((owner) => `${owner} replaced`),
    );
    assert.equal(isOk, true);

    const created = [...models.ownKeys.all()].filter(
      ({ facts }) => facts.resident && !oldKeyIds.has(facts.keyId),
    );
    assert.deepEqual(
      created.map(({ facts }) => facts.wrappable),
      EVERY_OWNER.map(() => true),
    );
    assert.equal(getIssuer(getSmime(ANNA).signature), 'people-3');
    assert.ok(
      listDecryptionCertificates(models, ANNA).some(({ keyId }) => keyId === oldSmime.encryption.keyId),
    );
    assert.ok(listDecryptionOpenPgpKeys(models, ANNA).some(({ keyId }) => keyId === oldOpenPgp));
    assert.deepEqual(
      [...models.certificates.all(), ...models.ownKeys.all()].filter(({ status }) => status === 'revoked'),
      [],
    );
    assert.deepEqual(await runReplaceKeys(), { isOk: true, rows: [] });
  });

  it("are replaced on a standalone gateway only if they are named, and the user's software key is kept", async () => {
    await setKeyStorage({ ...NONE_IN_HSM, signing: true });
    await createKeys(parts, { address: ANNA, technology: 'smime' }, asActor());
    const old = getSmime(ANNA);
    await setKeyStorage(NONE_IN_HSM);
    isPair = false;
    assert.deepEqual(await runReplaceKeys(), { isOk: true, rows: [] });
    const { rows } = await runReplaceKeys([ANNA]);
    assert.deepEqual(listOutcomes(rows), [`${ANNA} replaced`]);
    assert.match(rows[0]!.note, /stored in the event log/);
    assert.notEqual(getSmime(ANNA).signature.keyId, old.signature.keyId);
    assert.equal(getSmime(ANNA).encryption.keyId, old.encryption.keyId);
  });

  it('are not reissued in bulk, and no message is released, if that needs four-eyes approval', async (t) => {
    await setKeyStorage({ ...NONE_IN_HSM, signing: true });
    for (const address of [ANNA, 'bert@example.org'])
      await createKeys(parts, { address, technology: 'smime' }, asActor());
    await setKeyStorage(NONE_IN_HSM);
    t.mock.method(parts.models.approvals, 'isRequiredFor', () => true);
    quarantine = [{ holdId: 'a', reason: KEY_NOT_IN_HSM_MESSAGE, rule: null }];
    const { isOk, rows } = await runReplaceKeys();
    assert.deepEqual(listOutcomes(rows), [`${ANNA} skipped`, 'bert@example.org skipped']);
    assert.match(rows[0].note, /sealgate reissue start/);
    assert.equal(isOk, false);
    assert.equal(quarantine.length, 1);
  });

  it('stay active for OpenPGP decryption when their domain has been removed', async () => {
    await setKeyStorage({ ...NONE_IN_HSM, openpgp: 'nistp256' });
    await createKeys(parts, { address: ANNA, technology: 'openpgp' }, asActor());
    await setKeyStorage(NONE_IN_HSM);
    await perform(
      parts,
      mailDomainDecider,
      mailDomainStream(DOMAIN),
      { type: 'RemoveMailDomain' },
      asActor(),
    );
    assert.deepEqual(listOutcomes((await runReplaceKeys([ANNA])).rows), []);
    assert.deepEqual(
      parts.models.ownKeys.listByAddress(ANNA).map(({ status }) => status),
      ['active'],
    );
  });

  it('keep signing for DKIM until their successors are published in DNS', async () => {
    await setKeyStorage({ ...NONE_IN_HSM, dkim: true });
    const { name } = await dkim.create({ domain: DOMAIN }, asActor());
    await dkim.activate({ domain: DOMAIN, name }, asActor());
    await dkim.create({ domain: DOMAIN }, asActor()); // Not active, and no better.
    await setKeyStorage(NONE_IN_HSM);
    isPublished = false;
    const dkimStates = () => parts.models.dkim.get(DOMAIN).map(({ status }) => status);
    for (const _ of [1, 2]) {
      const { isOk, rows } = await runReplaceKeys();
      assert.equal(isOk, false);
      assert.match(
        rows[0]?.records?.[0]?.zoneLine ?? '',
        /^sealgate3\._domainkey\.example\.org\. 3600 IN TXT/,
      );
      assert.deepEqual(dkimStates(), ['signing', 'revoked', 'new']);
    }
    isPublished = true;
    assert.equal((await runReplaceKeys()).isOk, true);
    assert.deepEqual(dkimStates(), ['former', 'revoked', 'signing']);
  });

  it('keep their certificate from an external CA until the operator has obtained another', async () => {
    await setKeyStorage({ ...NONE_IN_HSM, signing: true, decryption: true });
    await importExternalCertificate(ANNA);
    await setKeyStorage(NONE_IN_HSM);
    const old = getSmime(ANNA);
    const { isOk, rows } = await runReplaceKeys();
    assert.equal(isOk, false);
    assert.match(rows[0]?.note ?? '', /sealgate keys request anna@example.org/);
    assert.deepEqual(getSmime(ANNA), old);
    await importExternalCertificate(ANNA);
    assert.deepEqual(listOutcomes((await runReplaceKeys()).rows), [`${ANNA} retired`]);
    assert.deepEqual(await runReplaceKeys(), { isOk: true, rows: [] });
  });

  it('include the CA that signs proofs, while the CA under an external root keeps issuing', async () => {
    await setKeyStorage({ ...NONE_IN_HSM, authorities: true });
    await parts.ca.createIssuingCa('people', asActor());
    await installExternalCa();
    await setKeyStorage(NONE_IN_HSM);
    const { isOk, rows } = await runReplaceKeys();
    assert.deepEqual(listOutcomes(rows), ['people-2 replaced', 'people-3 skipped']);
    assert.match(rows[1]!.note, /sealgate ca request/);
    assert.equal(isOk, false);
    assert.equal(parts.models.cas.issuing.people, 'people-3');
    assert.equal(findProofCaChain(parts.models, Date.now())[0]?.facts.authorityId, 'people-4');
    assert.deepEqual(listOutcomes((await runReplaceKeys()).rows), ['people-3 skipped']);
  });
});

describe('lost keys', () => {
  it('are replaced whatever the key storage policy, and the messages that needed them are released', async () => {
    await createEveryKind();
    await loseToken();
    isPair = false;
    const beforeIssuer = await runReplaceKeys([ANNA]);
    assert.deepEqual(listOutcomes(beforeIssuer.rows), Array(3).fill(`${ANNA} skipped`));
    assert.match(beforeIssuer.rows[0]!.note, /first run: sealgate hsm replace-keys people-2/);

    const virus = { holdId: 'b', reason: 'a virus', rule: null };
    quarantine = [
      { holdId: 'a', reason: `key 1 was made in an HSM, and ${KEY_NOT_IN_HSM_MESSAGE}`, rule: null },
      virus,
    ];
    const { isOk, rows } = await runReplaceKeys();
    assert.deepEqual(
      listOutcomes(rows),
      EVERY_OWNER.map((owner) => `${owner} replaced`),
    );
    assert.equal(isOk, true);
    assert.deepEqual(quarantine, [virus]);
    const { keyId } = getSmime(ANNA).signature;
    await parts.keys.sign({
      keyId,
      scheme: { scheme: 'rsa-pkcs1', hash: 'sha256' },
      tbs: Buffer.from('text'),
    });
    assert.deepEqual(await runReplaceKeys(), { isOk: true, rows: [] });
  });

  it('do not prevent startup, the CRLs of other CAs or a new issuing CA', async () => {
    await setKeyStorage({ ...NONE_IN_HSM, authorities: true });
    await parts.ca.createIssuingCa('people', asActor());
    await loseToken();
    const later = meta({ atMs: Date.now() + 5 * DAY_MS });
    assert.equal(await parts.ca.ensureCrl(later), true);
    await parts.ca.ensure(later);
    assert.deepEqual(await parts.ca.createIssuingCa('people', later), ['people-3']);
  });

  it('get a certificate from the built-in CA in place of an external one, and are reported as pending', async () => {
    await setKeyStorage({ ...NONE_IN_HSM, signing: true, decryption: true });
    await importExternalCertificate(ANNA);
    await loseToken();
    const { isOk, rows } = await runReplaceKeys();
    assert.deepEqual(listOutcomes(rows), [`${ANNA} pending`]);
    assert.equal(isOk, false);
    assert.equal(getIssuer(getSmime(ANNA).signature), 'people-1');
  });

  it('lead to a new root only if the operator names the root', async () => {
    await setKeyStorage({ ...NONE_IN_HSM, authorities: true, signing: true });
    await awaitReadModels(parts);
    const names = {
      commonName: 'Clinic CA',
      organization: 'Clinic',
      crlUrl: 'http://clinic.example/root.crl',
    };
    await replaceRoot(parts, { ...SETTINGS, ...names }, async () => [], asActor());
    await createKeys(parts, { address: ANNA, technology: 'smime' }, asActor());
    await loseToken();
    await setKeyStorage(NONE_IN_HSM);
    const unnamed = await runReplaceKeys();
    assert.deepEqual(new Set(unnamed.rows.map(({ outcome }) => outcome)), new Set(['skipped']));
    assert.match(unnamed.rows.find(({ owner }) => owner === ROOT_CA_ID)?.note ?? '', /replace-keys internal/);
    const { isOk, rows } = await runReplaceKeys([ROOT_CA_ID, 'all']);
    assert.deepEqual(listOutcomes(rows), [
      'internal replaced',
      'people-2 unneeded',
      'servers-2 unneeded',
      `${ANNA} replaced`,
    ]);
    const root = [...parts.models.cas.listActive()].find(
      ({ facts }) => facts.authorityId === ROOT_CA_ID,
    ).facts;
    assert.match(root.subject, /CN=Clinic CA/);
    assert.equal(root.crlUrl, names.crlUrl);
    assert.equal(isOk, true);
    assert.equal(getIssuer(getSmime(ANNA).signature), 'people-3');
  });
});

describe('a new root', () => {
  /** Replaces the root with one in the token, and loses that. */
  async function loseRootAfter(prepare: () => Promise<unknown>): Promise<void> {
    await setKeyStorage({ ...NONE_IN_HSM, authorities: true });
    await replaceRoot(parts, SETTINGS, async () => [], asActor());
    await setKeyStorage(NONE_IN_HSM);
    await prepare();
    await loseToken();
  }
  const assertRootReplaced = async () =>
    assert.deepEqual(listOutcomes((await runReplaceKeys([ROOT_CA_ID])).rows), ['internal replaced']);
  const createSmime = (address: string) => createKeys(parts, { address, technology: 'smime' }, asActor());

  it("renews the servers' certificates at once", async (t) => {
    const folder = join(parts.layout.root, 'tls');
    const issuers: string[] = [];
    const awaitCertificates = (count: number) =>
      until(
        () => issuers.length >= count,
        20_000,
        () => `only from ${issuers.join()}`,
      );
    await loseRootAfter(async () => {
      const options = { ...parts, ports: parts, node, hostname: 'mx.example.org', folders: [folder] };
      t.after(startServerCertificates(options));
      t.after(
        watchCertificate(folder, parts.log, ({ cert }) => {
          issuers.push(/Servers \d+/.exec(new X509Certificate(cert).issuer)?.[0] ?? '');
        }),
      );
      await awaitCertificates(1);
    });
    await assertRootReplaced();
    await awaitCertificates(2);
    assert.deepEqual(issuers, ['Servers 2', 'Servers 3']);
  });

  it('revokes the old certificates, whose keys still decrypt', async () => {
    await loseRootAfter(async () => {
      await createSmime(ANNA);
      await createSmime(DOMAIN);
    });
    const { models, validator } = parts;
    const old = getSmime(ANNA);
    const oldDomainKeys = getSmime(domainKeysAddress(DOMAIN));
    const toDer = ({ certificate }: { certificate: string }) =>
      fromBase64Url(models.certificates.get(certificate)!.facts.der);
    stage.advance(-60_000); // As if they were issued while the new CAs' keys were being generated.
    await assertRootReplaced();
    stage.advance(60_000);

    const certificates = certificatesService(parts);
    const { usable, problems } = await certificates.get(`smime/${old.signature.certificate}`);
    assert.deepEqual({ usable, problems }, { usable: false, problems: ['revoked'] });
    const signer = { certificate: toDer(old.signature), extraCertificates: [], atMs: Date.now() };
    assert.equal((await validator.validateSigner(signer)).problem, 'revoked');
    assert.equal(selectCurrentSmimeKeys(models, ANNA, Date.now(), 0), null);
    await assert.rejects(certificates.exportMany({ search: ANNA, kind: 'own' }), { code: 'unknown' });
    assert.deepEqual((await domainKeysService(parts).list()).domains, [{ domain: DOMAIN, keys: [] }]);

    const provision = async (address: string) => void (await createSmime(address));
    const sent = await collectKeysToSend({ ...parts, provision }, ANNA, ['smime']);
    assert.equal(getIssuer(getSmime(ANNA).signature), 'people-3');
    assert.ok(!sent.certificates.some((der) => Buffer.compare(der, toDer(oldDomainKeys.encryption)) === 0));
    assert.equal(await renewUserCertificates(parts, parts.ca, models, asActor(), assert.fail), 1);
    await awaitReadModels(parts);
    assert.equal(getIssuer(getSmime(domainKeysAddress(DOMAIN)).signature), 'people-3');
    assert.ok(listDecryptionCertificates(models, ANNA).some(({ keyId }) => keyId === old.encryption.keyId));
  });

  it('revokes the certificates that the old root issued directly', async () => {
    await loseRootAfter(async () => {
      const command = { type: 'SetIssuingCa', purpose: 'people', authorityId: ROOT_CA_ID } as const;
      await perform(parts, issuingDecider, ISSUING_STREAM, command, asActor());
      await createSmime(ANNA);
    });
    const old = getSmime(ANNA).signature;
    assert.equal(getIssuer(old), ROOT_CA_ID);
    await assertRootReplaced();
    assert.equal(parts.models.certificates.get(old.certificate)?.status, 'revoked');
  });

  it('replaces the OpenPGP company key, and the retired one is no longer listed', async () => {
    const listCompanyKey = async () => (await domainKeysService(parts).list()).company?.id;
    await loseRootAfter(() => createKeys(parts, { address: ANNA, technology: 'openpgp' }, asActor()));
    const oldKeyId = (await listCompanyKey()) ?? assert.fail();
    await assertRootReplaced();
    assert.notEqual((await listCompanyKey()) ?? assert.fail('no successor'), oldKeyId);

    await replaceRoot(parts, SETTINGS, async () => [], asActor()); // As the setup wizard does.
    await awaitReadModels(parts);
    assert.equal(await listCompanyKey(), undefined);
  });
});

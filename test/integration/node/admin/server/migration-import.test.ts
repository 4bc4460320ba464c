/** What a bulk import of domain keys, trusted CAs and PDF passwords must refuse. With a real log and real keys. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, it } from 'node:test';
import { pdfService } from '#node/admin/features/partners/pdf/pdf-service.ts';
import { certificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import { importsRouter } from '#node/admin/features/pki/imports/imports-router.ts';
import { importsService } from '#node/admin/features/pki/imports/imports-service.ts';
import type { ImportContent } from '#node/admin/features/pki/imports/imports-types.ts';
import { listProcedures } from '#node/admin/server/api/access-rules.ts';
import { createZip } from '#node/formats/zip/zip-file.ts';
import { ensurePassword } from '#node/partners/pdf-passwords/pair-passwords.ts';
import { until } from '#test/support/gateway/until.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';
import {
  type CertificateShape,
  DAY,
  makeCertificate,
} from '#test/support/node/formats/crypto/x509/build-certificate.ts';

let gateway: RealParts;
before(async () => {
  gateway = await realParts();
});
after(() => gateway?.stop());

const createValidCertificate = (shape: CertificateShape) =>
  makeCertificate({ notBefore: Date.now() - 9 * DAY, notAfter: Date.now() + 90 * DAY, ...shape });
const zip = (files: Record<string, ReturnType<typeof makeCertificate>>): Promise<Buffer> =>
  createZip(Object.entries(files).map(([name, { certificate }]) => ({ name, bytes: certificate.der })));

async function runImport(content: ImportContent, bytes: Buffer, isPreview = false, domains = '') {
  const imports = importsService(gateway.parts);
  const id = randomUUID();
  const actor = gateway.asActor('anna');
  await imports.upload({ id, offset: 0, bytes }, actor);
  const tables = { passwords: Buffer.alloc(0), domains: Buffer.from(domains) };
  await imports.start({ id, fileName: 'file', content, password: '', look: isPreview, ...tables }, actor);
  const state = () => imports.state({ id, from: 0 });
  await until(
    async () => (await state()).state === 'done',
    60_000,
    () => 'the job does not end',
  );
  return (await state()).entries;
}

it('trusts only unexpired roots that are not distrusted, and only in an import of trusted CAs', async () => {
  const ca = (name: string, shape: CertificateShape = {}) =>
    createValidCertificate({ name, ca: true, usage: ['keyCertSign'], ...shape });
  const root = ca('Root');
  const files = {
    root,
    intermediate: ca('Intermediate', { issuer: root }),
    expired: ca('Expired', { notAfter: Date.now() - DAY }),
    distrusted: ca('Distrusted'),
  };
  const bytes = await zip(files);
  const listAnchorNames = (): string[] =>
    Object.entries(files).flatMap(([name, { certificate }]) =>
      gateway.parts.models.cas.findAnchor(certificate.sha256) ? [name] : [],
    );
  await runImport('keys', bytes);
  const id = `smime/${files.distrusted.certificate.sha256}`;
  await certificatesService(gateway.parts).setTrust({ id, trust: 'distrusted' }, gateway.asActor('anna'));
  const importTrustedCas = async (isPreview: boolean) =>
    (await runImport('trusted-cas', bytes, isPreview)).map(({ outcome }) => outcome);
  assert.deepEqual(await importTrustedCas(true), ['new', 'already-known', 'refused', 'refused']);
  assert.deepEqual(listAnchorNames(), []);
  assert.deepEqual(await importTrustedCas(false), ['imported', 'already-known', 'refused', 'refused']);
  assert.deepEqual(listAnchorNames(), ['root']);
  assert.equal((await importTrustedCas(false))[0], 'already-known');
});

it('assigns a certificate to a domain only if it is usable, and either names the domain or is listed for it', async () => {
  const bytes = await zip({
    named: createValidCertificate({ mail: ['domain-confidentiality-authority@named.example'] }),
    personal: createValidCertificate({ mail: ['bob@provider.example'] }),
    ours: createValidCertificate({ mail: ['gateway@example.org'] }),
    expired: createValidCertificate({ notAfter: Date.now() - DAY }),
    authority: createValidCertificate({ ca: true, usage: ['keyCertSign'] }),
  });
  const list = 'ours,example.org\nexpired,expired.example\nauthority,ca.example\ntypo,typo.example';
  for (const isPreview of [true, false]) {
    const entries = await runImport('domain-keys', bytes, isPreview, list);
    const refused = entries.filter(({ outcome }) => outcome === 'refused').map(({ file }) => file);
    assert.deepEqual(refused, ['personal', 'ours', 'expired', 'authority', 'typo']);
    const assigned = [...gateway.parts.models.keyAssignments.all()].map(({ target }) => target);
    assert.deepEqual(assigned, isPreview ? [] : ['named.example']);
  }
});

it('never replaces a PDF password, and does not restore one that was reset', async () => {
  const { parts } = gateway;
  const { pdf } = parts.models;
  const recipient = 'pat@patient.example';
  const importRow = async (row: string, isPreview = false): Promise<string> => {
    const [entry] = await runImport(
      'pdf-passwords',
      Buffer.from(`recipient,password,sender\n${recipient},${row}`),
      isPreview,
    );
    return `${entry?.outcome}: ${entry?.note}`;
  };
  await ensurePassword(
    parts,
    pdf.policy,
    { sender: 'alice@example.org', recipient },
    'spool',
    gateway.asActor('cli'),
  );
  assert.match(await importRow('old one,alice@example.org'), /^refused: .*is kept/);
  assert.match(await importRow('old one,eve@elsewhere.example'), /^refused: .*mail domains/);
  assert.match(await importRow('old one', true), /^new: .*weaker.*keep their own.*alice@example.org/);
  assert.equal(pdf.getPair('*', recipient).version, 0);
  assert.match(await importRow('old one'), /^imported/);
  assert.equal(pdf.resolvePairSender('carol@example.org', recipient, null), '*');
  assert.equal(pdf.resolvePairSender('alice@example.org', recipient, null), 'alice@example.org');
  assert.equal(pdf.resolvePairSender('dan@tenant.example', recipient, 'tenant'), 'dan@tenant.example');
  assert.match(await importRow('old one'), /^already-known/);
  assert.match(await importRow('another one'), /^refused: .*is kept/);
  await pdfService(parts).reset({ sender: '*', recipient }, gateway.asActor('anna'));
  assert.match(await importRow('old one'), /^refused: .*since been reset/);
  assert.match(await importRow('another one'), /^imported/);
  const revealed = await pdfService(parts).show(
    { sender: '*', recipient, number: 3 },
    gateway.asActor('anna'),
  );
  assert.equal(revealed.password, 'another one');
});

it('requires a reason, and the permission that matches the imported content', async () => {
  const start = listProcedures(importsRouter).find(({ name }) => name === 'start')!;
  const call = (content: ImportContent, reason: string, ...allowed: string[]) => {
    const caller = {
      actor: 'operator/anna',
      areas: new Set(['certificates', 'trust']),
      procedures: new Set(['start', 'imports.start', ...allowed]),
    };
    const services = { guard: { isGuarded: () => false }, imports: { start: async () => 'started' } };
    const context = { caller, log: gateway.parts.log, services };
    return start.call(context, { id: randomUUID(), fileName: 'file', content, reason });
  };
  const requiredProcedures = {
    'domain-keys': 'certificates.assign',
    'trusted-cas': 'certificates.setTrust',
    'pdf-passwords': 'pdf.show',
  };
  for (const [content, procedure] of Object.entries(requiredProcedures) as [ImportContent, string][]) {
    await assert.rejects(call(content, 'migration'), { code: 'FORBIDDEN' });
    await assert.rejects(call(content, '', procedure), /Enter a reason/);
    assert.equal(await call(content, 'migration', procedure), 'started');
  }
});

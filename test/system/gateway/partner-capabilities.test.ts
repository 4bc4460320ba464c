/**
 * The S/MIME capabilities that an external user's client announces are remembered and used. Runs through a gateway,
 * with OpenSSL reading the results.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { createPrivateKey, sign as signWith } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { AuditRow } from '#node/admin/features/audit/log/audit-types.ts';
import type {
  CertificateDetail,
  ImportReport,
} from '#node/admin/features/pki/certificates/certificates-types.ts';
import type { Page } from '#node/admin/server/api/admin-request.ts';
import { micalgParameter, signDetached } from '#node/formats/crypto/cms/sign.ts';
import { readCertificate } from '#node/formats/crypto/x509/certificate.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const alice = 'alice@example.org';
const WAIT_MS = 30_000;
const partners: OpensslPartner[] = [];
const certificateIds = new Map<string, string>();
let gateway: Gateway;
let bob: OpensslPartner;
let carol: OpensslPartner;

async function importPartner(address: string): Promise<OpensslPartner> {
  const partner = opensslPartner(address);
  partners.push(partner);
  const report = await gateway.admin.mutate<ImportReport>('certificates.import', {
    fileName: 'partner.pem',
    base64: partner.certificate.toString('base64'),
    password: '',
    reason: 'test',
  });
  certificateIds.set(address, report.entries[0]?.id ?? '');
  return partner;
}

before(async () => {
  gateway = await runGateway();
  await addOurDomain(gateway, 'example.org');
  bob = await importPartner('bob@partner.example');
  carol = await importPartner('carol@partner.example');
});
after(async () => {
  await gateway?.remove();
  for (const partner of partners) partner.remove();
});

const BODY = 'Content-Type: text/plain\r\n\r\nsigned by me\r\n';

/** Signs like a modern client, using Sealgate's own signer, which announces AES-GCM, OAEP and PSS. */
async function signLikeModernClient(partner: OpensslPartner, from: string, body = BODY): Promise<string> {
  const key = createPrivateKey(readFileSync(join(partner.folder, 'key.pem')));
  const der = partner.run(['x509', '-in', 'cert.pem', '-outform', 'der']);
  const scheme = { scheme: 'rsa-pkcs1', hash: 'sha256' } as const;
  const signature = await signDetached([Buffer.from(BODY)], {
    certificate: readCertificate(der),
    scheme,
    sign: async (_scheme, tbs) => signWith('sha256', tbs, key),
    signingTimeMs: Date.now(),
    otherCertificates: [],
    encryptionCertificate: null,
  });
  const base64 = (signature.toString('base64').match(/.{1,76}/g) ?? []).join('\r\n');
  return [
    `From: ${from}\r\nTo: ${alice}\r\nSubject: announcement\r\nMIME-Version: 1.0\r\n`,
    `Content-Type: multipart/signed; protocol="application/pkcs7-signature"; micalg=${micalgParameter(scheme)}; boundary=b\r\n\r\n`,
    `--b\r\n${body}\r\n--b\r\nContent-Type: application/pkcs7-signature; name=smime.p7s\r\n`,
    `Content-Transfer-Encoding: base64\r\n\r\n${base64}\r\n--b--\r\n`,
  ].join('');
}

function signWithOpenssl(partner: OpensslPartner): string {
  partner.file('body.txt', BODY);
  const args = ['-in', 'body.txt', '-signer', 'cert.pem', '-inkey', 'key.pem', '-from', partner.address];
  return partner
    .run(['cms', '-sign', ...args, '-to', alice, '-subject', 'by openssl'])
    .toString('latin1')
    .replace(/\r?\n/g, '\r\n');
}

let messageCount = 0;
/** Sends an outgoing message and returns what the first recipient received. */
async function sendTo(...to: string[]): Promise<CapturedMail> {
  const subject = `out-${++messageCount}`;
  const mail = `From: ${alice}\r\nTo: ${to.join(', ')}\r\nSubject: ${subject}\r\n\r\nthe plan\r\n`;
  await submit(gateway.insidePort, { from: alice, to, mail });
  return gateway.arrival(to[0] ?? '', (m) => m.text.includes(` ${subject}\r\n`));
}

async function receive(from: string, mail: string): Promise<void> {
  const countBefore = gateway.delivered.length;
  await submit(gateway.outsidePort, { from, to: [alice], mail });
  await until(
    () => gateway.delivered.slice(countBefore).some((m) => m.recipients.includes(alice)),
    WAIT_MS,
    () => gateway.output(),
  );
}

const readDetail = (partner: OpensslPartner): Promise<CertificateDetail> =>
  gateway.admin.query<CertificateDetail>('certificates.get', { id: certificateIds.get(partner.address) });

async function waitForCapability(partner: OpensslPartner, capability: string): Promise<void> {
  const listAnnounced = async (): Promise<readonly string[]> =>
    (await readDetail(partner)).abilities[0]?.announced ?? [];
  await until(
    async () => (await listAnnounced()).includes(capability),
    WAIT_MS,
    () => `no capabilities were learnt:\n${gateway.output()}`,
  );
}

async function countLearntEvents(): Promise<number> {
  const page = await gateway.admin.query<Page<AuditRow>>('audit.events', {
    search: 'PartnerCapabilitiesLearnt',
  });
  return page.rows.length;
}

function decrypt(partner: OpensslPartner, mail: CapturedMail): string {
  partner.file('out.eml', mail.raw);
  const keys = ['-recip', 'cert.pem', '-inkey', 'key.pem'];
  const signed = partner.run(['cms', '-decrypt', '-in', 'out.eml', ...keys]);
  partner.file('signed.eml', signed);
  return partner.run(['cms', '-verify', '-noverify', '-in', 'signed.eml']).toString('latin1');
}

/** The output of `openssl cms -cmsout -print` for a message. */
function printCmsStructure(partner: OpensslPartner, name: string): string {
  return partner.run(['cms', '-cmsout', '-print', '-noout', '-in', name]).toString('latin1');
}

describe("an external user's capabilities", () => {
  it('are not learnt from an invalid signature, or for another sender', async () => {
    await receive(
      carol.address,
      await signLikeModernClient(carol, carol.address, BODY.replace('by me', 'by ME')),
    );
    await receive(bob.address, await signLikeModernClient(carol, bob.address));
    // Send a valid one last: once it is learnt, the previous two would have been too.
    await receive(bob.address, signWithOpenssl(bob));
    await waitForCapability(bob, 'AES-256-CBC');
    assert.deepEqual((await readDetail(carol)).abilities[0]?.announced, []);
    assert.ok(!(await readDetail(bob)).abilities[0]?.announced.includes('AES-256-GCM'));
    assert.equal(await countLearntEvents(), 1);
  });

  it('determine what is sent: AES-GCM, OAEP and PSS, which OpenSSL reads', async () => {
    assert.match((await sendTo(carol.address)).text, /smime-type=enveloped-data/);
    await receive(carol.address, await signLikeModernClient(carol, carol.address));
    await waitForCapability(carol, 'AES-256-GCM');
    const mail = await sendTo(carol.address);
    assert.match(mail.text, /smime-type=authEnveloped-data/);
    assert.match(decrypt(carol, mail), /the plan/);
    assert.match(printCmsStructure(carol, 'out.eml'), /rsaesOaep/);
    assert.match(printCmsStructure(carol, 'signed.eml'), /rsassaPss/);
  });

  it('are written to the event log only when they change', async () => {
    const countBefore = await countLearntEvents();
    for (let round = 0; round < 3; round++)
      await receive(carol.address, await signLikeModernClient(carol, carol.address));
    await receive(bob.address, signWithOpenssl(bob));
    assert.equal(await countLearntEvents(), countBefore);
  });

  it('apply separately to each recipient of a message', async () => {
    const mail = await sendTo(carol.address, bob.address);
    const other = await gateway.arrival(
      bob.address,
      (m) => m.text.includes(`Subject: out-${messageCount}\r\n`) && !m.recipients.includes(carol.address),
    );
    assert.match(mail.text, /smime-type=authEnveloped-data/);
    assert.match(other.text, /smime-type=enveloped-data/);
    assert.match(decrypt(bob, other), /the plan/);
  });

  it("are overridden by an administrator's choice", async () => {
    const choose = (partner: OpensslPartner, profile: string): Promise<unknown> =>
      gateway.admin.mutate('certificates.chooseProfile', {
        address: partner.address,
        profile,
        reason: 'contract',
      });
    await choose(bob, 'strong');
    await choose(carol, 'compatible');
    const [strong] = (await readDetail(bob)).abilities;
    assert.equal(strong?.content, 'AES-256-GCM');
    assert.equal(strong?.keyTransport, 'rsa-oaep-sha256');
    assert.equal(strong?.signature, 'pss');
    const toBob = await sendTo(bob.address);
    assert.match(toBob.text, /smime-type=authEnveloped-data/);
    assert.match(decrypt(bob, toBob), /the plan/);
    assert.match((await sendTo(carol.address)).text, /smime-type=enveloped-data/);
    await choose(carol, 'automatic');
    assert.match((await sendTo(carol.address)).text, /smime-type=authEnveloped-data/);
  });

  it('include a signature format and header protection, which an administrator can set and reset', async () => {
    const choose = (form: object): Promise<unknown> =>
      gateway.admin.mutate('certificates.chooseProfile', {
        address: carol.address,
        profile: 'automatic',
        reason: 'contract',
        ...form,
      });
    await choose({ signForm: 'opaque' });
    // The pipeline picks up the choice a moment later.
    await until(
      async () => {
        assert.match(decrypt(carol, await sendTo(carol.address)), /the plan/);
        return /smime-type="?signed-data/.test(readFileSync(join(carol.folder, 'signed.eml'), 'latin1'));
      },
      WAIT_MS,
      () => 'the signature is still detached',
    );
    await choose({ headers: 'hidden' });
    const mail = `From: ${alice}\r\nTo: ${carol.address}\r\nSubject: the secret\r\n\r\nthe plan\r\n`;
    await submit(gateway.insidePort, { from: alice, to: [carol.address], mail });
    const hidden = await gateway.arrival(carol.address, ({ text }) => /^Subject: \[\.\.\.\]/m.test(text));
    assert.match(decrypt(carol, hidden), /the secret/);
    const form = { signForm: 'opaque', headers: 'hidden' };
    assert.deepEqual((await readDetail(carol)).abilities[0]?.form, form);
    await choose({ signForm: 'rules', headers: 'rules' });
    assert.deepEqual((await readDetail(carol)).abilities[0]?.form, {});
  });
});

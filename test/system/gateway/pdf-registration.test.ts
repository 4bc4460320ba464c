/**
 * Self-registration through a running gateway. The first message waits encrypted while the recipient is invited, and is
 * then either sent with the chosen password or bounced.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { pdfInvitationDecider, pdfInvitationStream } from '#domain/partners/pdf/pdf-invitation.ts';
import { type PdfPolicy, pdfPolicySchema } from '#domain/partners/pdf/pdf-policy.ts';
import type { QuarantineRow } from '#node/admin/features/mail/queue/queue-types.ts';
import { openLink } from '#node/partners/pdf-passwords/link-token.ts';
import { registerPartner } from '#node/partners/pdf-passwords/pair-passwords.ts';
import { createKeysClient } from '#node/pki/keys/client.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { toNewEvent } from '#node/storage/ledger/execute.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { extractPdf, extractText, type PdfPartner, pdfPartner } from '#test/support/gateway/pdf-partner.ts';
import { alice, type PdfStage, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';

const POLICY: Partial<PdfPolicy> = { selfRegistration: true, portalUrl: 'https://portal.example.org/pdf' };
let gateway: Gateway;
let stage: PdfStage;
let reader: PdfPartner;
let ledger: ReturnType<typeof createLedgerClient>;
let keys: ReturnType<typeof createKeysClient>;

before(async () => {
  gateway = await runGateway();
  stage = pdfStage(gateway);
  reader = pdfPartner();
  ledger = createLedgerClient(gateway.layout.ledgerSocket);
  keys = createKeysClient(gateway.layout);
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  await stage.publish([
    {
      name: 'pdf',
      when: { always: true },
      passes: [
        {
          actions: [
            { do: 'encrypt', methods: ['smime', 'pdf'], otherwise: 'back-to-sender', headers: 'copied' },
          ],
        },
      ],
    },
  ]);
  await stage.setPolicy(POLICY);
});
after(async () => {
  ledger?.close();
  keys?.close();
  await gateway?.remove();
  reader?.remove();
});

const listQuarantined = (): Promise<QuarantineRow[]> => gateway.admin.query<QuarantineRow[]>('queue.held');
const isInvitation = (text: string): boolean => text.includes('/register/');

/** Opens the invitation link and sets the password, as the portal does. */
async function register(recipient: string, password: string): Promise<void> {
  const invitation = await gateway.arrival(recipient, (m) => isInvitation(extractText(m)));
  const token =
    /https:\/\/portal\.example\.org\/pdf\/register\/(\S+)/.exec(extractText(invitation))?.[1] ?? '';
  const opened = await openLink(keys, 'pdf-invitation', token, Date.now());
  const link = opened?.link;
  assert.equal(link?.recipient, recipient);
  assert.equal(link?.writer, alice);
  const meta = { requestId: `test ${recipient}`, actor: 'portal', reason: 'registered', atMs: Date.now() };
  const policy = pdfPolicySchema.parse(POLICY);
  const pair = { sender: link?.sender ?? '', recipient };
  assert.deepEqual(await registerPartner({ ledger, keys }, policy, pair, password, meta), { kind: 'done' });
}

describe('the first message to a recipient who has to choose a password', () => {
  it('waits encrypted while an invitation that reveals nothing about it is sent', async () => {
    const bob = 'bob@partner.example';
    const id = await stage.send({ to: [bob], subject: 'Waiting secret', body: 'The waiting text.' });
    const invitation = await gateway.arrival(bob);
    assert.equal(invitation.sender, alice);
    assert.match(invitation.text, /^Auto-Submitted: auto-generated\r$/m);
    assert.doesNotMatch(invitation.text, /Waiting secret|waiting text/);
    const notice = await stage.waitForNotice(id);
    assert.match(extractText(notice), /has been asked to choose a password/);
    const [row] = await listQuarantined();
    assert.match(row?.reason ?? '', /waits: the recipient was asked/);
    for (const name of readdirSync(gateway.layout.spoolQuarantine)) {
      const file = readFileSync(join(gateway.layout.spoolQuarantine, name), 'latin1');
      assert.doesNotMatch(file, /Waiting secret|waiting text/, name);
    }
  });

  it('is sent with the chosen password along with other waiting messages, after a single invitation', async () => {
    const bob = 'bob@partner.example';
    await stage.send({ to: [bob], subject: 'second' });
    await until(
      async () => (await listQuarantined()).length === 2,
      20_000,
      () => 'the second mail does not wait',
    );
    const password = 'Correct Horse 7 Battery';
    await register(bob, password);
    const listPdfs = (): Buffer[] =>
      gateway.delivered
        .filter((m) => m.recipients.includes(bob) && m.text.includes('application/pdf'))
        .map(extractPdf);
    await until(
      () => listPdfs().length === 2,
      30_000,
      () => `${listPdfs().length} PDFs; ${gateway.output()}`,
    );
    for (const pdf of listPdfs()) assert.ok(reader.canOpen(pdf, password));
    assert.deepEqual(await listQuarantined(), []);
    const toBob = gateway.delivered.filter((m) => m.recipients.includes(bob));
    assert.equal(toBob.filter((m) => !m.text.includes('application/pdf')).length, 1);
    // The recipient chose the password, so nobody is sent it, but the sender learns that the messages were sent.
    const listAutoReplies = (): string[] =>
      gateway.delivered
        .filter((m) => m.recipients.includes(alice) && /auto-replied/i.test(m.text))
        .map(extractText)
        .filter((text) => text.includes('The recipient has chosen their own password.'));
    await until(
      () => listAutoReplies().length === 2,
      30_000,
      () => `${listAutoReplies().length} notices`,
    );
    assert.ok(!gateway.delivered.some((m) => m.text.includes(password)));
  });

  it('does not delay other recipients, and waits for each one separately', async () => {
    const carol = 'carol@partner.example';
    const dora = 'dora@partner.example';
    const id = await stage.send({ to: ['bob@partner.example', carol, dora], subject: 'three' });
    await stage.waitForPdfMessage('bob@partner.example', id);
    await until(
      async () => (await listQuarantined()).length === 2,
      20_000,
      () => 'the quarantine does not hold exactly two messages',
    );
    const countBefore = gateway.delivered.filter((m) => m.recipients.includes('bob@partner.example')).length;
    await register(carol, 'Eight green bottles 3');
    await gateway.arrival(carol, (m) => m.text.includes('application/pdf'));
    const rows = await listQuarantined();
    assert.deepEqual(
      rows.map((r) => r.recipients),
      [[dora]],
    );
    const countAfter = gateway.delivered.filter((m) => m.recipients.includes('bob@partner.example')).length;
    assert.equal(countAfter, countBefore, 'nobody gets it twice');
  });

  it('is bounced when the invitation expires, and a later message sends a new invitation', async () => {
    const eva = 'eva@partner.example';
    const id = await stage.send({ to: [eva], subject: 'in vain' });
    await gateway.arrival(eva);
    const stream = pdfInvitationStream(alice, eva);
    const expiry = { type: 'PdfInvitationExpired', at: Date.now() } as const;
    const meta = { requestId: 'end', actor: 'node/test', reason: 'test', atMs: expiry.at };
    await ledger.append([toNewEvent(pdfInvitationDecider, stream, expiry, meta, 0)], { stream, version: 1 });
    const report = await gateway.arrival(
      alice,
      (m) => m.text.includes('multipart/report') && m.text.includes(id),
    );
    assert.match(report.text, /eva@partner\.example/);
    assert.match(report.text, /Status: 5\.7\.3/);
    const countInvitations = (): number => gateway.delivered.filter((m) => m.recipients.includes(eva)).length;
    assert.equal(countInvitations(), 1);
    await stage.send({ to: [eva], subject: 'again' });
    await until(
      () => countInvitations() === 2,
      20_000,
      () => 'no second invitation',
    );
  });

  it('is sent without a password if a certificate arrives meanwhile, and its sender is notified', async () => {
    const greta = 'greta@partner.example';
    const partner = opensslPartner(greta);
    try {
      const id = await stage.send({ to: [greta], subject: 'certificate' });
      await gateway.arrival(greta, (m) => isInvitation(extractText(m)));
      await stage.waitForNotice(id);
      const base64 = partner.certificate.toString('base64');
      const file = { fileName: 'greta.pem', base64, password: '', reason: 'test' };
      await gateway.admin.mutate('certificates.import', file);
      await gateway.arrival(greta, (m) => m.text.includes('smime-type=enveloped-data'));
      await until(
        () => stage.listNotices(id).length === 2,
        30_000,
        () => 'no second notice',
      );
      assert.match(
        extractText(stage.listNotices(id)[1]!),
        /greta@partner\.example\s+Encrypted \(S\/MIME\)\./,
      );
      assert.ok(!(await listQuarantined()).some(({ recipients }) => recipients.includes(greta)));
    } finally {
      partner.remove();
    }
  });

  it('survives a kill while it waits', async () => {
    const fritz = 'fritz@partner.example';
    const id = await stage.send({ to: [fritz], subject: 'kill' });
    await gateway.arrival(fritz, (m) => isInvitation(extractText(m)));
    await stage.waitForNotice(id);
    await gateway.stop('SIGKILL');
    await gateway.start();
    await register(fritz, 'Zwölf rote Ballons 99');
    const carrier = await gateway.arrival(fritz, (m) => m.text.includes('application/pdf'));
    assert.ok(reader.canOpen(extractPdf(carrier), 'Zwölf rote Ballons 99'));
  });
});

/**
 * Whose signature a message gets, through a running gateway and checked by OpenSSL: applications with bounce addresses,
 * delegates and automatic replies. Relayed external mail never gets our signature.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { PdfPairRow } from '#node/admin/features/partners/pdf/pdf-service.ts';
import type { Page } from '#node/admin/server/api/admin-request.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';

const bob = 'bob@partner.example'; // Has no known key, so mail to this address is signed but not encrypted.
const alice = 'alice@example.org';
const boss = 'boss@example.org';
const zoe = 'zoe@third.example';
const privateAddress = 'alice.private@home.example';
const SRS = 'SRS0=x1=ab=third.example=zoe@example.org';
let gateway: Gateway;
let openssl: OpensslPartner;

/** The default rules, with a different fallback for recipients without a key. */
async function publishFallback(
  fallback: 'clear' | 'back-to-sender',
  methods: ('smime' | 'openpgp' | 'pdf')[] = ['smime', 'openpgp'],
): Promise<void> {
  const state = await gateway.admin.query<{ version: number; published: { book: RuleSet } }>('policy.state');
  const outgoing = state.published.book.rules.find(({ name }) => name === 'Outgoing');
  for (const action of outgoing?.passes[0]?.actions ?? [])
    if (action.do === 'encrypt') Object.assign(action, { otherwise: fallback, methods });
  await gateway.admin.mutate('policy.saveDraft', { book: state.published.book, version: state.version });
  const { version } = await gateway.admin.query<{ version: number }>('policy.state');
  await gateway.admin.mutate('policy.publish', { version, reason: 'test' });
}

before(async () => {
  gateway = await runGateway();
  openssl = opensslPartner(bob);
  await addOurDomain(gateway, 'example.org');
  await publishFallback('clear');
});
after(async () => {
  await gateway?.remove();
  openssl?.remove();
});

let messageCount = 0;
async function sendAndReceive(
  mailFrom: string,
  fields: readonly string[],
  to = bob,
  body = 'text',
): Promise<CapturedMail> {
  const id = `sent-${++messageCount}@example.org`;
  const mail = [...fields, `To: ${to}`, `Subject: ${id}`, `Message-ID: <${id}>`, '', body, ''].join('\r\n');
  await submit(gateway.insidePort, { from: mailFrom, to: [to], mail });
  return gateway.arrival(to, (m) => m.text.includes(`Message-ID: <${id}>`));
}

/** The address in the signing certificate, according to OpenSSL; null for an unsigned message. */
function readSigner(mail: CapturedMail): string | null {
  if (!mail.text.includes('multipart/signed')) return null;
  openssl.run(['cms', '-verify', '-noverify', '-signer', 'signer.pem', '-out', 'text'], mail.raw);
  const names = openssl.run(['x509', '-in', 'signer.pem', '-noout', '-ext', 'subjectAltName']).toString();
  return /email:(\S+)/.exec(names)?.[1] ?? '';
}

const listUsers = async (): Promise<string[]> =>
  (await gateway.admin.query<Page<{ address: string }>>('people.list', {})).rows.map(
    ({ address }) => address,
  );

describe('the signature of a message', () => {
  it('is that of the From address, for an application with a different bounce address per message', async () => {
    const from = ['From: Invoices <invoices@example.org>'];
    for (const mailFrom of [
      'bounce-4711@example.org',
      'bounce-4712@example.org',
      'b-1@bounces.example.org',
      '',
    ])
      assert.equal(
        readSigner(
          await sendAndReceive(
            mailFrom,
            mailFrom === '' ? [...from, 'Auto-Submitted: auto-generated'] : from,
          ),
        ),
        'invoices@example.org',
        mailFrom,
      );
    assert.deepEqual(await listUsers(), ['invoices@example.org']);
  });

  it('is that of the user on whose behalf a delegate writes, and is left out if there is no Sender field', async () => {
    assert.equal(readSigner(await sendAndReceive(alice, [`From: ${alice}`])), alice);
    assert.equal(
      readSigner(await sendAndReceive(alice, [`From: ${boss}`, `Sender: Alice <${alice}>`])),
      boss,
    );
    assert.equal(readSigner(await sendAndReceive(alice, [`From: ${boss}`])), null);
  });

  it('is added to out-of-office replies and read receipts, which are routed like ordinary mail', async () => {
    const away = await sendAndReceive('', [`From: ${alice}`, 'Auto-Submitted: auto-replied']);
    assert.equal(away.sender, '');
    assert.equal(readSigner(away), alice);
    const type = 'Content-Type: multipart/report; report-type=disposition-notification; boundary=r';
    const parts =
      '--r\r\n\r\nread\r\n--r\r\nContent-Type: message/disposition-notification\r\n\r\na: b\r\n--r--';
    assert.equal(
      readSigner(await sendAndReceive('', [`From: ${alice}`, 'MIME-Version: 1.0', type], bob, parts)),
      alice,
    );
  });
});

describe("an external user's PDF password", () => {
  it("is the same for all of an application's messages, whatever their bounce addresses", async () => {
    await publishFallback('back-to-sender', ['pdf']);
    const to = 'customer@nokey.example';
    for (const mailFrom of ['bounce-1@example.org', 'bounce-2@example.org'])
      await sendAndReceive(mailFrom, ['From: Invoices <invoices@example.org>'], to);
    const { rows } = await gateway.admin.query<Page<PdfPairRow>>('pdf.pairs', {});
    assert.deepEqual(
      rows.map(({ sender, recipient, passwords }) => ({ sender, recipient, passwords })),
      [{ sender: 'invoices@example.org', recipient: to, passwords: 1 }],
    );
    // The password goes to the author, not to the unattended bounce address.
    await gateway.arrival('invoices@example.org');
  });
});

describe('an external message that an internal mailbox or list forwards', () => {
  before(() => publishFallback('clear'));

  it('is sent without our signature, whatever its envelope sender', async () => {
    for (const mailFrom of [zoe, SRS, alice, 'list-bounces@example.org'])
      assert.equal(
        readSigner(await sendAndReceive(mailFrom, [`From: Zoe <${zoe}>`], privateAddress)),
        null,
        mailFrom,
      );
  });

  it('is sent without our signature even if its From is forged as internal', async () => {
    const forged = `From: ${boss}\r\nTo: ${alice}\r\nMessage-ID: <forged@third.example>\r\n\r\npay at once\r\n`;
    await submit(gateway.outsidePort, { from: zoe, to: [alice], mail: forged });
    const delivered = await gateway.arrival(alice, (m) => m.text.includes('<forged@third.example>'));
    for (const [index, mailFrom] of [zoe, boss, 'list-bounces@example.org'].entries()) {
      const to = `reader-${index}@home.example`;
      await submit(gateway.insidePort, { from: mailFrom, to: [to], mail: delivered.raw });
      assert.equal(readSigner(await gateway.arrival(to)), null, mailFrom);
    }
  });

  it('is bounced without revealing the private address to its author', async () => {
    await publishFallback('back-to-sender');
    const mail = `From: ${zoe}\r\nTo: ${alice}\r\nMessage-ID: <secret@third.example>\r\n\r\ntickets\r\n`;
    await submit(gateway.insidePort, { from: zoe, to: [privateAddress], mail });
    const report = await gateway.arrival(zoe, (m) => m.text.includes('<secret@third.example>'));
    assert.match(report.text, /Final-Recipient: rfc822; alice@example\.org/);
    assert.ok(!report.text.includes('alice.private'));
    assert.ok(!report.text.includes('home.example'));
  });

  it('is not confused with an internal out-of-office reply, whose bounce goes to the internal author', async () => {
    const away = `From: ${alice}\r\nTo: ${bob}\r\nAuto-Submitted: auto-replied\r\nMessage-ID: <away@example.org>\r\n\r\naway\r\n`;
    await submit(gateway.insidePort, { from: '', to: [bob], mail: away });
    await gateway.arrival(alice, (m) => m.text.includes('In-Reply-To: <away@example.org>'));
  });

  it('never causes a password to be sent outside', async () => {
    await publishFallback('back-to-sender', ['pdf']);
    for (const mailFrom of [SRS, 'bounces+SRS=44ldt=IX@example.org']) {
      const mail = `From: ${zoe}\r\nTo: ${alice}\r\nMessage-ID: <passed@third.example>\r\n\r\ntickets\r\n`;
      await submit(gateway.insidePort, { from: mailFrom, to: [privateAddress], mail });
      assert.match((await gateway.arrival(mailFrom)).text, /report-type=delivery-status/);
    }
  });
});

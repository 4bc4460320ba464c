/**
 * PDF mail through a running gateway: a recipient without keys gets an encrypted PDF, and the sender gets the password.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Action } from '#domain/policy/actions.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { PdfPairDetail } from '#node/admin/features/partners/pdf/pdf-service.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import {
  extractPdf,
  extractPdfPassword,
  extractSubject,
  extractText,
  type PdfPartner,
  pdfPartner,
} from '#test/support/gateway/pdf-partner.ts';
import { alice, type PdfStage, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { readByPython } from '#test/support/mail-reader.ts';

let gateway: Gateway;
let stage: PdfStage;
let reader: PdfPartner;
let partnerWithKey: OpensslPartner;

const encrypt = (
  methods: ('smime' | 'openpgp' | 'pdf')[],
  otherwise: 'back-to-sender' | 'clear',
): Action => ({
  do: 'encrypt',
  methods,
  otherwise,
  headers: 'copied',
});

const RULES: RuleSet['rules'] = [
  {
    name: 'signed carrier',
    when: { recipient: 'signed@partner.example' },
    passes: [
      {
        actions: [
          { do: 'sign', form: 'clear' },
          { do: 'addHeader', name: 'X-Class', value: 'confidential' },
          encrypt(['pdf'], 'back-to-sender'),
        ],
      },
    ],
  },
  {
    name: 'chain',
    when: { all: [{ direction: 'outgoing' }, { possible: 'pdf' }] },
    passes: [{ actions: [encrypt(['smime', 'openpgp', 'pdf'], 'back-to-sender')] }],
  },
  {
    name: 'rest',
    when: { always: true },
    passes: [{ actions: [encrypt(['pdf'], 'back-to-sender')] }],
  },
];

before(async () => {
  gateway = await runGateway();
  reader = pdfPartner();
  partnerWithKey = opensslPartner('keyed@partner.example');
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  await gateway.admin.mutate('certificates.import', {
    fileName: 'keyed.pem',
    base64: partnerWithKey.certificate.toString('base64'),
    password: '',
    reason: 'test',
  });
  stage = pdfStage(gateway);
  await stage.publish(RULES);
});
after(async () => {
  await gateway?.remove();
  reader?.remove();
  partnerWithKey?.remove();
});

describe('a message to a recipient without keys', () => {
  it('arrives as an encrypted PDF that opens with the password in the notice', async () => {
    const bob = 'bob@partner.example';
    const id = await stage.send({
      to: [bob],
      subject: 'Your results',
      headers: 'Thread-Topic: Your results\r\nX-Note: results\r\n',
    });
    const carrier = await stage.waitForPdfMessage(bob, id);
    const notice = await stage.waitForNotice(id);
    const password = extractPdfPassword(notice, bob);
    assert.match(password, /^\d{25}$/);
    assert.ok(extractText(notice).includes(`Read it out like this: ${password.match(/\d{5}/g)!.join(' ')}`));
    assert.match(extractText(notice), /enter\s+the\s+digits\s+without\s+spaces/);
    const pdf = extractPdf(carrier);
    assert.ok(reader.canOpen(pdf, password));
    assert.ok(!reader.canOpen(pdf, ''));
    assert.ok(!reader.canOpen(pdf, password.slice(0, -1)));
    assert.match(reader.encryption(pdf, password), /R = 6/);
    assert.match(reader.text(pdf, password), /The secret text/);
    // None of the content appears outside the PDF.
    assert.doesNotMatch(carrier.text, /results|secret text/i, carrier.text.slice(0, 1500));
    assert.equal(extractSubject(carrier), 'Encrypted message from Alice Example');
    assert.ok(!carrier.text.includes(password));
    assert.match(carrier.text, /^From: Alice Example <alice@example\.org>\r$/m);
  });

  it('sends the password to the internal sender, without quoting the message (RFC 3834)', async () => {
    const carol = 'carol@partner.example';
    const id = await stage.send({ to: [carol], subject: 'Secret subject' });
    await stage.waitForPdfMessage(carol, id);
    const notice = await stage.waitForNotice(id);
    assert.deepEqual(notice.recipients, [alice]);
    assert.equal(notice.sender, '');
    assert.match(notice.text, /^Auto-Submitted: auto-replied\r$/m);
    assert.match(extractText(notice), /Secret subject/, 'the sender knows which mail is meant');
    assert.doesNotMatch(notice.text, /secret text/);
    const password = extractPdfPassword(notice, carol);
    const others = gateway.delivered.filter((m) => m !== notice && m.text.includes(password));
    assert.deepEqual(others, []);
    assert.ok(!gateway.output().includes(password));
  });

  it('uses the same password next time, without a notice', async () => {
    const dora = 'dora@partner.example';
    const first = await stage.send({ to: [dora], subject: 'one' });
    const password = extractPdfPassword(await stage.waitForNotice(first), dora);
    const second = await stage.send({ to: [dora], subject: 'two' });
    assert.ok(reader.canOpen(extractPdf(await stage.waitForPdfMessage(dora, second)), password));
    assert.deepEqual(stage.listNotices(second), []);
  });

  it('uses the first possible method, and the notice says what each recipient got', async () => {
    const id = await stage.send({ to: ['keyed@partner.example', 'erik@partner.example'], subject: 'chain' });
    const encrypted = await gateway.arrival('keyed@partner.example', (m) => m.text.includes(id));
    assert.match(encrypted.text, /smime-type=enveloped-data/);
    const notice = await stage.waitForNotice(id);
    const text = extractText(notice);
    assert.match(text, /keyed@partner\.example\s+Encrypted \(S\/MIME\)/);
    assert.ok(
      reader.canOpen(
        extractPdf(await stage.waitForPdfMessage('erik@partner.example', id)),
        extractPdfPassword(notice, 'erik@partner.example'),
      ),
    );
  });

  it('becomes one PDF per recipient, and reveals no Bcc recipients', async () => {
    const to = ['frida@partner.example', 'gerd@partner.example'];
    const id = await stage.send({ to, bcc: ['hidden@partner.example'], subject: 'many' });
    const notice = await stage.waitForNotice(id);
    const everyone = [...to, 'hidden@partner.example'];
    const passwords = everyone.map((recipient) => extractPdfPassword(notice, recipient));
    assert.equal(new Set(passwords).size, 3);
    for (const [i, recipient] of everyone.entries()) {
      const carrier = await stage.waitForPdfMessage(recipient, id);
      assert.deepEqual(carrier.recipients, [recipient]);
      const pdf = extractPdf(carrier);
      assert.deepEqual(
        passwords.map((password) => reader.canOpen(pdf, password)),
        passwords.map((_, n) => n === i),
      );
      if (recipient !== 'hidden@partner.example') {
        assert.ok(!carrier.text.includes('hidden'));
        assert.ok(!reader.text(pdf, passwords[i] ?? '').includes('hidden'));
      }
    }
  });

  it('is carried by a message with the company signature if the rule signs', async () => {
    const id = await stage.send({ to: ['signed@partner.example'], subject: 'signed' });
    const carrier = await gateway.arrival('signed@partner.example', (m) => m.text.includes(id));
    assert.match(carrier.text, /^Content-Type: multipart\/signed/m);
    assert.match(carrier.text, /^X-Class: confidential\r$/m);
    partnerWithKey.file('carrier.eml', carrier.raw);
    const verify = ['cms', '-verify', '-noverify', '-in', 'carrier.eml', '-out', 'inner.eml'];
    assert.doesNotThrow(() => partnerWithKey.run(verify), 'OpenSSL accepts the signature');
    assert.ok(
      reader.canOpen(
        extractPdf(carrier),
        extractPdfPassword(await stage.waitForNotice(id), 'signed@partner.example'),
      ),
    );
  });

  it('does not become a PDF if the sender is external, so that no password is sent outside', async () => {
    const mail = 'From: eve@evil.example\r\nTo: alice@example.org\r\nSubject: x\r\n\r\nx\r\n';
    await submit(gateway.outsidePort, { from: 'eve@evil.example', to: [alice], mail });
    const report = await gateway.arrival('eve@evil.example', (m) => m.text.includes('multipart/report'));
    assert.match(report.text, /Status: 5\.7\.3/);
    assert.ok(!gateway.delivered.some((m) => m.recipients.includes('eve@evil.example') && m !== report));
  });

  it('does not get a header field injected through an encoded line break in its subject', async () => {
    const id = await stage.send({
      to: ['hostile@partner.example'],
      subject: '=?utf-8?q?inject=0D=0ABcc:_eve@evil.example?=',
    });
    const carrier = await stage.waitForPdfMessage('hostile@partner.example', id);
    assert.doesNotMatch(carrier.text, /^Bcc:/im);
    assert.ok(
      reader.canOpen(
        extractPdf(carrier),
        extractPdfPassword(await stage.waitForNotice(id), 'hostile@partner.example'),
      ),
    );
  });
});

describe('a subject command', () => {
  it('{pdf-reset} sets a new password, and is removed from the subject', async () => {
    const ida = 'ida@partner.example';
    const first = extractPdfPassword(
      await stage.waitForNotice(await stage.send({ to: [ida], subject: 'one' })),
      ida,
    );
    const id = await stage.send({ to: [ida], subject: '{pdf-reset} two' });
    const second = extractPdfPassword(await stage.waitForNotice(id), ida);
    assert.notEqual(second, first);
    const pdf = extractPdf(await stage.waitForPdfMessage(ida, id));
    assert.ok(reader.canOpen(pdf, second));
    assert.ok(!reader.canOpen(pdf, first));
    assert.ok(!reader.text(pdf, second).includes('pdf-reset'));
  });

  it('{send_keys} attaches the sender’s public keys next to the PDF', async () => {
    const greta = 'greta@partner.example';
    const id = await stage.send({ to: [greta], subject: '{send_keys} results' });
    const carrier = await stage.waitForPdfMessage(greta, id);
    const [shown] = readByPython([carrier.raw]);
    const keys = ['SMIME_alice@example.org.p7b', 'OpenPGP_alice@example.org.asc', 'OpenPGP_company.asc'];
    assert.deepEqual(shown?.files.map(({ name }) => name).slice(1), keys);
    assert.doesNotMatch(extractText(await stage.waitForNotice(id)), /send_keys/);
  });

  it("{pdf-password} sets the sender's own password, if the policy allows it", async () => {
    const jan = 'jan@partner.example';
    const subject = '{pdf-password=Correct Horse Battery 9} hello';
    const generated = extractPdfPassword(
      await stage.waitForNotice(await stage.send({ to: [jan], subject })),
      jan,
    );
    assert.match(generated, /^\d{25}$/, 'where that is not allowed, the gateway generates the password');
    await stage.setPolicy({ senderMayState: true });
    const id = await stage.send({ to: [jan], subject });
    const pdf = extractPdf(await stage.waitForPdfMessage(jan, id));
    assert.ok(reader.canOpen(pdf, 'Correct Horse Battery 9'));
    assert.ok(!reader.text(pdf, 'Correct Horse Battery 9').includes('Correct Horse'));
    assert.match(extractText(await stage.waitForNotice(id)), /the one you entered in the subject line/);
    const weak = await stage.send({ to: [jan], subject: '{pdf-password=short}' });
    assert.match(extractText(await stage.waitForNotice(weak)), /too short/);
    assert.ok(
      reader.canOpen(extractPdf(await stage.waitForPdfMessage(jan, weak)), 'Correct Horse Battery 9'),
    );
    await stage.setPolicy({});
  });
});

describe('an administrator', () => {
  const kim = 'kim@partner.example';
  const pair = { sender: alice, recipient: kim };
  it('sees the state of a password, and the password itself only with a recorded reason', async () => {
    const id = await stage.send({ to: [kim], subject: 'one' });
    const password = extractPdfPassword(await stage.waitForNotice(id), kim);
    const detail = await gateway.admin.query<PdfPairDetail>('pdf.pair', pair);
    assert.equal(detail.state, 'in-force');
    assert.ok(!JSON.stringify(detail).includes(password));
    await assert.rejects(gateway.admin.mutate('pdf.show', { ...pair, number: 1, reason: '' }));
    const revealed = await gateway.admin.mutate<{ password: string }>('pdf.show', {
      ...pair,
      number: 1,
      reason: 'kim lost it',
    });
    assert.equal(revealed.password, password);
    const events = await gateway.admin.query<{ rows: { kind: string; reason: string; payload: string }[] }>(
      'audit.events',
      { search: 'PdfPasswordShown' },
    );
    assert.equal(events.rows[0]?.reason, 'kim lost it');
    assert.ok(!JSON.stringify(events).includes(password));
  });

  it('resends the password to the sender', async () => {
    await gateway.admin.mutate('pdf.resendNotice', pair);
    const again = await gateway.arrival(
      alice,
      (m) => m.text.includes('auto-generated') && m.text.includes(kim),
    );
    const { history } = await gateway.admin.query<PdfPairDetail>('pdf.pair', pair);
    const revealed = await gateway.admin.mutate<{ password: string }>('pdf.show', {
      ...pair,
      number: history[0]?.number,
      reason: 'compared',
    });
    assert.equal(extractPdfPassword(again, kim), revealed.password);
  });

  it('resets the password, after which the next PDF has a new one and the old one can still be shown', async () => {
    const old = await gateway.admin.mutate<{ password: string }>('pdf.show', {
      ...pair,
      number: 1,
      reason: 'compared',
    });
    await gateway.admin.mutate('pdf.reset', { ...pair, reason: 'told to the wrong person' });
    const id = await stage.send({ to: [kim], subject: 'two' });
    const fresh = extractPdfPassword(await stage.waitForNotice(id), kim);
    assert.notEqual(fresh, old.password);
    const shownAfterReset = await gateway.admin.mutate<{ password: string }>('pdf.show', {
      ...pair,
      number: 1,
      reason: 'an old PDF',
    });
    assert.equal(shownAfterReset.password, old.password);
  });
});

describe('the notice to a sender', () => {
  it('is in the language of the mail domain, and follows a change of that language', async () => {
    const readSubjectIn = async (language: string, to: string): Promise<string> => {
      await gateway.admin.mutate('people.setDomainLanguage', { domain: 'example.org', language });
      return extractSubject(await stage.waitForNotice(await stage.send({ to: [to], subject: 'x' })));
    };
    assert.match(await readSubjectIn('nl', 'late@partner.example'), /versleutelde bericht/);
    assert.match(await readSubjectIn('en', 'later@partner.example'), /encrypted message/);
  });
});

describe('a message that was being processed when its gateway died', () => {
  it('has the same password when it is processed again', async () => {
    const lia = 'lia@partner.example';
    const id = await stage.send({ to: [lia], subject: 'before the kill' });
    await gateway.stop('SIGKILL');
    await gateway.start();
    const notice = await stage.waitForNotice(id);
    const carrier = await stage.waitForPdfMessage(lia, id);
    assert.ok(reader.canOpen(extractPdf(carrier), extractPdfPassword(notice, lia)));
    await until(
      async () =>
        (await gateway.admin.query<PdfPairDetail>('pdf.pair', { sender: alice, recipient: lia }))
          .passwords === 1,
      20_000,
      () => 'the pair does not have exactly one password',
    );
    for (const m of gateway.delivered.filter((d) => d.recipients.includes(lia))) {
      assert.ok(reader.canOpen(extractPdf(m), extractPdfPassword(notice, lia)));
    }
  });
});

/**
 * What rules do besides protecting a message, as seen by a receiving mail server: additional copies, notices, keys and
 * customised delivery reports; and two gateways that alert each other.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type NoticeTemplate, noticeTemplateSchema } from '#domain/partners/notices/notice-template.ts';
import type { Action } from '#domain/policy/actions.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { freePort } from '#test/support/free-port.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { readByPython } from '#test/support/mail-reader.ts';

const alice = 'alice@example.org';
const carol = 'carol@example.org';
const bob = 'bob@partner.example';
const archive = 'archive@example.org';
const securityTeam = 'soc@example.org';
const dora = 'dora@example.org';
let gateway: Gateway;
let partner: OpensslPartner;

async function publish({ admin }: Gateway, rules: unknown): Promise<void> {
  const ruleSet: RuleSet = { version: 1, commands: {}, rules: rules as RuleSet['rules'] };
  const readPolicyVersion = async (): Promise<number> =>
    (await admin.query<{ version: number }>('policy.state')).version;
  await admin.mutate('policy.saveDraft', { book: ruleSet, version: await readPolicyVersion() });
  await admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });
}

const relay: Action = { do: 'nothing' };
const encrypt: Action = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender', headers: 'copied' };
const acknowledge: Action = { do: 'acknowledge' };
const alert: Action = { do: 'alert', to: [securityTeam] };
const decryptAndVerify: Action[] = [
  { do: 'decrypt' },
  { do: 'verify', tagSubject: 'problems', inBody: 'top' },
];
const rule = (name: string, when: unknown, ...passes: unknown[]) => ({ name, when, passes });

before(async () => {
  const unreachable = await freePort();
  gateway = await runGateway({
    send: {
      routes: [{ domain: 'slow.example', host: '127.0.0.1', port: unreachable, tls: 'none' }],
      retryAfterMs: [300],
      delayNoticeAfterMs: 1,
    },
  });
  partner = opensslPartner(bob);
  await addOurDomain(gateway, 'example.org');
  await gateway.admin.mutate('certificates.import', {
    fileName: 'bob.pem',
    base64: partner.certificate.toString('base64'),
    password: '',
    reason: 'test',
  });
  await publish(gateway, [
    rule(
      'offers',
      { recipient: bob },
      { deliverTo: archive, actions: [relay] },
      {
        actions: [
          { do: 'sign', form: 'clear' },
          encrypt,
          acknowledge,
          alert,
          { do: 'forward', to: [carol], instead: false },
        ],
      },
    ),
    rule('large', { subjectContains: 'large' }, { actions: [{ do: 'hold' }, acknowledge, alert] }),
    rule(
      'moved',
      { recipient: 'dan@example.org' },
      { actions: [...decryptAndVerify, { do: 'forward', to: [carol, bob], instead: true }] },
    ),
    rule(
      'keys',
      { subjectContains: 'keys please' },
      { actions: [relay, { do: 'makeKeys', for: 'recipient', kinds: ['smime', 'openpgp'] }] },
    ),
    rule('in', { direction: 'incoming' }, { actions: decryptAndVerify }),
    rule('rest', { always: true }, { actions: [relay] }),
  ]);
});
after(async () => {
  await gateway?.remove();
  partner?.remove();
});

const buildMessage = (subject: string, from = alice, to = bob, body = 'the secret text'): string =>
  `From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\nMessage-ID: <${subject.replace(/\W/g, '')}.${Date.now()}@x.example>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\n${body}\r\n`;
const mentions =
  (word: string) =>
  ({ text }: CapturedMail): boolean =>
    text.includes(word);
const getText = ({ raw }: CapturedMail): string => readByPython([raw])[0]?.texts.join() ?? '';

describe('a rule with several passes and notices', () => {
  it('encrypts for the recipient, sends plain copies, notifies the sender and alerts the security team', async () => {
    await submit(gateway.insidePort, { from: alice, to: [bob], mail: buildMessage('offer one') });
    assert.match((await gateway.arrival(archive, mentions('offer one'))).text, /the secret text/);
    assert.match((await gateway.arrival(bob, mentions('offer one'))).text, /enveloped-data/);
    assert.match((await gateway.arrival(carol, mentions('offer one'))).text, /the secret text/);

    const notice = await gateway.arrival(alice, mentions('auto-replied'));
    assert.equal(notice.sender, '');
    assert.match(getText(notice), /bob@partner\.example\s+Encrypted \(S\/MIME\)\..* It is signed\./);
    const alerted = await gateway.arrival(securityTeam);
    assert.equal(alerted.sender, '');
    assert.match(getText(alerted), /rule: offers/);
    assert.ok(!alerted.text.includes('offer one'));
    assert.ok(!alerted.text.includes('secret'));
  });

  it('sends no notice to a sender with NOTIFY=NEVER, and does not reply to automatic mail', async () => {
    const quiet = buildMessage('quiet offer');
    await submit(gateway.insidePort, { from: alice, to: [bob], mail: quiet, never: true });
    const automatic = buildMessage('automatic offer').replace(
      'Subject:',
      'Auto-Submitted: auto-replied\r\nSubject:',
    );
    await submit(gateway.insidePort, { from: alice, to: [bob], mail: automatic });
    await submit(gateway.insidePort, { from: alice, to: [bob], mail: buildMessage('last offer') });
    await gateway.arrival(alice, mentions('last offer'));
    const notices = gateway.delivered.filter(({ recipients }) => recipients.includes(alice));
    assert.ok(!notices.some((mail) => mentions('quiet offer')(mail) || mentions('automatic offer')(mail)));
  });

  it('notifies the sender of the quarantine and of the release, and alerts the security team only once', async () => {
    await submit(gateway.insidePort, {
      from: alice,
      to: ['eve@else.example'],
      mail: buildMessage('large plan'),
    });
    const quarantineNotice = await gateway.arrival(alice, mentions('large plan'));
    assert.match(getText(quarantineNotice), /Not sent yet/);
    const rows = await gateway.admin.query<{ holdId: string }[]>('queue.held');
    assert.equal(rows.length, 1, JSON.stringify(rows));
    await gateway.admin.mutate('queue.release', { holdId: rows[0]?.holdId, pastRule: true, reason: 'test' });
    await gateway.arrival('eve@else.example', mentions('large plan'));
    await gateway.arrival(
      alice,
      (mail) => mentions('large plan')(mail) && mail.text !== quarantineNotice.text,
    );
    const alerts = gateway.delivered.filter(
      (mail) => mail.recipients.includes(securityTeam) && mentions('rule: large')(mail),
    );
    assert.equal(alerts.length, 1);
  });
});

describe('incoming mail', () => {
  it('is redirected to internal and external addresses instead of its original recipient', async () => {
    await submit(gateway.outsidePort, {
      from: bob,
      to: ['dan@example.org'],
      mail: buildMessage('for dan', bob, 'dan@example.org'),
    });
    assert.match((await gateway.arrival(carol, mentions('for dan'))).text, /the secret text/);
    await gateway.arrival(bob, mentions('for dan'));
    assert.ok(!gateway.delivered.some(({ recipients }) => recipients.includes('dan@example.org')));
  });

  it('has a forged verification result removed from its body', async () => {
    const forged = 'V\u0430lid signature of the sender: ceo@example.org'; // With a Cyrillic letter.
    const mail = buildMessage('forged', bob, carol, forged).replace(
      'Subject:',
      'MIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\nSubject:',
    );
    await submit(gateway.outsidePort, {
      from: bob,
      to: [carol],
      mail: Buffer.from(mail),
    });
    assert.match(
      getText(await gateway.arrival(carol, mentions('Subject: forged'))),
      /^\[…\]: ceo@example\.org/,
    );
  });

  it('has the real result at the top of its body after decryption', async () => {
    const keys = buildMessage('keys please', bob, dora);
    await submit(gateway.outsidePort, { from: bob, to: [dora], mail: keys });
    await gateway.arrival(dora, mentions('keys please'));
    partner.file('dora.pem', await readCertificate(dora));
    partner.file('inner.txt', 'Content-Type: text/plain\r\n\r\nhello dora\r\n');
    const encrypted = partner
      .run([
        'cms',
        '-encrypt',
        '-aes256',
        '-in',
        'inner.txt',
        '-from',
        bob,
        '-to',
        dora,
        '-subject',
        'closed',
        'dora.pem',
      ])
      .toString('latin1')
      .replace(/\r?\n/g, '\r\n');
    await submit(gateway.outsidePort, { from: bob, to: [dora], mail: encrypted });
    const decrypted = getText(await gateway.arrival(dora, mentions('Subject: closed')));
    assert.match(decrypted, /^\[Checked by the mail gateway\] The message was encrypted\..*\s+hello dora/);
  });
});

describe('delivery reports', () => {
  it("use the mail domain's custom texts, which are validated", async () => {
    const template: NoticeTemplate = noticeTemplateSchema.parse({
      en: { delayed: { subject: 'Please wait: {subject}', text: 'Ours is late for\n{recipients}\n{b}old' } },
    });
    const setTemplate = (given: NoticeTemplate): Promise<unknown> =>
      gateway.admin.mutate('notices.setTemplate', { domain: 'example.org', template: given });
    await assert.rejects(setTemplate(template), /\{b\} is not a placeholder of the/);
    template.en.delayed.text = 'Ours is late for\n{recipients}\n<b>old</b>';
    await setTemplate(template);
    const late = 'late@slow.example';
    await submit(gateway.insidePort, {
      from: alice,
      to: [late],
      mail: buildMessage('slow one', alice, late),
    });
    const notice = await gateway.arrival(alice, mentions('Please wait: slow one'));
    assert.match(getText(notice), /Ours is late for\s+late@slow\.example\s[\s\S]*\s<b>old<\/b>/);
    assert.match(notice.text, /^Action: delayed\r$/m);
  });
});

describe('two gateways that alert and acknowledge each other', () => {
  it('do not loop: neither sends an alert about the other’s alert', async () => {
    const other = await runGateway();
    try {
      await other.admin.mutate('people.addDomain', { domain: 'partner.example', reason: 'test' });
      const partnerSecurityTeam = 'soc@partner.example';
      const alertRules = (to: string) => [
        rule('all', { always: true }, { actions: [relay, acknowledge, { do: 'alert', to: [to] }] }),
      ];
      await publish(gateway, alertRules(partnerSecurityTeam));
      await publish(other, alertRules(securityTeam));
      // Carries each gateway's outgoing mail to the other.
      const carried = new Set<CapturedMail>();
      const relayMessages = async (from: Gateway, to: Gateway, domain: string): Promise<void> => {
        for (const mail of from.delivered) {
          const recipients = mail.recipients.filter((address) => address.endsWith(domain));
          if (carried.has(mail) || recipients.length === 0) continue;
          // A new gateway rejects mail for its own domain until the listener has learnt of it.
          const sent = submit(to.outsidePort, { from: mail.sender, to: recipients, mail: mail.text });
          if (await sent.catch(() => null)) carried.add(mail);
        }
      };
      const deliveredEarlier = new Set(gateway.delivered);
      const sendAndAwaitNotice = async (subject: string, alertCount: number): Promise<void> => {
        await submit(gateway.insidePort, { from: alice, to: [bob], mail: buildMessage(subject) });
        await until(
          async () => {
            await relayMessages(
              { ...gateway, delivered: gateway.delivered.filter((mail) => !deliveredEarlier.has(mail)) },
              other,
              '@partner.example',
            );
            await relayMessages(other, gateway, '@example.org');
            return (
              other.delivered.some(mentions(subject)) && countAlerts(gateway, securityTeam) >= alertCount
            );
          },
          60_000,
          () => `${subject}: ${countAlerts(gateway, securityTeam)} alerts`,
        );
      };
      const countAlerts = ({ delivered }: Gateway, to: string): number =>
        delivered.filter((mail) => !deliveredEarlier.has(mail) && mail.recipients.includes(to)).length;
      for (const [index, subject] of ['ring one', 'ring two', 'ring three'].entries())
        await sendAndAwaitNotice(subject, index + 1);
      // Three messages and three alerts in each direction, with no alert about an alert.
      assert.equal(countAlerts(gateway, securityTeam), 3);
      const partnerAlerts = other.delivered.filter(({ recipients }) =>
        recipients.includes(partnerSecurityTeam),
      );
      assert.ok(partnerAlerts.length <= 3, `${partnerAlerts.length} alerts`);
    } finally {
      await other.remove();
    }
  });
});

async function readCertificate(address: string): Promise<Buffer> {
  type Rows = { rows: { id: string; usage: string[]; technology: string }[] };
  const { rows } = await gateway.admin.query<Rows>('certificates.list', { search: address, kind: 'own' });
  assert.deepEqual([...new Set(rows.map(({ technology }) => technology))].sort(), ['openpgp', 'smime']);
  const id = rows.find(({ usage, technology }) => technology === 'smime' && usage.includes('encrypt'))?.id;
  const pem = await gateway.admin.query<{ base64: string }>('certificates.export', { id, format: 'pem' });
  return Buffer.from(pem.base64, 'base64');
}

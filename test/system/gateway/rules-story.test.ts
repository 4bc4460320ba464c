/** Rules through a running gateway: per-recipient decisions, ordered passes, commands, header actions and untouched messages. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Action } from '#domain/policy/actions.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
let gateway: Gateway;
let partner: OpensslPartner;

async function publish(rules: RuleSet['rules'], commands: RuleSet['commands'] = {}): Promise<void> {
  await publishRuleSet({ version: 1, commands, rules });
}

async function publishRuleSet(ruleSet: RuleSet): Promise<void> {
  const readPolicyVersion = async (): Promise<number> =>
    (await gateway.admin.query<{ version: number }>('policy.state')).version;
  await gateway.admin.mutate('policy.saveDraft', { book: ruleSet, version: await readPolicyVersion() });
  await gateway.admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });
}

before(async () => {
  gateway = await runGateway();
  partner = opensslPartner(bob);
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  await gateway.admin.mutate('certificates.import', {
    fileName: 'bob.pem',
    base64: partner.certificate.toString('base64'),
    password: '',
    reason: 'test',
  });
  const encrypt: Action = {
    do: 'encrypt',
    methods: ['smime'],
    otherwise: 'back-to-sender',
    headers: 'copied',
  };
  await publish(
    [
      {
        name: 'archive',
        when: { recipient: 'archived@partner.example' },
        passes: [
          { deliverTo: 'archive@example.org', actions: [{ do: 'nothing' }] },
          {
            actions: [
              { do: 'addHeader', name: 'X-Archived', value: 'yes' },
              { do: 'deleteHeader', name: 'X-Internal' },
            ],
          },
        ],
      },
      {
        name: 'secure',
        when: { all: [{ command: 'secure' }, { direction: 'outgoing' }] },
        passes: [{ actions: [encrypt] }],
      },
      {
        name: 'encrypted',
        when: { recipient: bob },
        passes: [{ actions: [{ do: 'sign', form: 'opaque' }, encrypt] }],
      },
      { name: 'drop', when: { recipient: 'nobody@example.org' }, passes: [{ actions: [{ do: 'delete' }] }] },
      {
        name: 'refuse',
        when: { recipient: 'refused@example.org' },
        passes: [{ actions: [{ do: 'backToSender' }] }],
      },
      {
        name: 'files',
        when: { attachment: { name: '*.pdf' } },
        passes: [{ deliverTo: 'files@example.org', actions: [{ do: 'nothing' }] }],
      },
      { name: 'rest', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
    ],
    { secure: 'secure' },
  );
});
after(async () => {
  await gateway?.remove();
  partner?.remove();
});

const buildMessage = (subject: string, headers = '', body = 'hello'): string =>
  `From: ${alice}\r\nTo: ${bob}, carol@example.org\r\nSubject: ${subject}\r\n${headers}Message-ID: <${subject.length}.${Date.now()}@example.org>\r\nDate: Mon, 23 Nov 2026 10:00:00 +0000\r\n\r\n${body}\r\n`;

/** Everything below our Received field. */
const belowReceived = (text: string): string => text.slice(text.indexOf('From: '));

it('a domain accepts mail as soon as its addition is confirmed', async () => {
  for (const domain of ['one.example', 'two.example', 'three.example']) {
    const message = { from: bob, to: [`carol@${domain}`], mail: `From: ${bob}\r\n\r\nhello\r\n` };
    await assert.rejects(submit(gateway.outsidePort, message), /550 5\.7\.1/);
    await gateway.admin.mutate('people.addDomain', { domain, reason: 'test' });
    assert.match(await submit(gateway.outsidePort, message), /^250 /);
  }
});

describe('rules', () => {
  it('decide for each recipient separately: one gets the message encrypted, the other unchanged', async () => {
    const mail = buildMessage(
      'apart',
      '',
      `odd   spacing\t\r\n\r\n..dots and a long line ${'x'.repeat(900)}`,
    );
    await submit(gateway.insidePort, { from: alice, to: [bob, 'carol@example.org'], mail });
    const encrypted = await gateway.arrival(bob, (m) => m.text.includes('apart'));
    assert.match(encrypted.text, /smime-type=enveloped-data/);
    const untouched = await gateway.arrival('carol@example.org', (m) => m.text.includes('apart'));
    assert.equal(belowReceived(untouched.text), mail);
    assert.deepEqual(untouched.recipients, ['carol@example.org']);
  });

  it('send an unchanged copy to the archive, and apply header actions only to the recipient’s copy', async () => {
    const mail = buildMessage('archived', 'X-Internal: cost centre 12\r\n');
    await submit(gateway.insidePort, { from: alice, to: ['archived@partner.example'], mail });
    const copy = await gateway.arrival('archive@example.org');
    assert.equal(belowReceived(copy.text), mail);
    const delivered = await gateway.arrival('archived@partner.example');
    assert.match(delivered.text, /^X-Archived: yes\r$/m);
    assert.ok(!delivered.text.includes('X-Internal'));
  });

  it('match an attachment even if the declared MIME boundary is wrong or missing', async () => {
    for (const [n, type] of [
      'multipart/mixed',
      'multipart/mixed; boundary=other',
      'multipart/alternative; boundry=b',
    ].entries()) {
      const subject = `wrong boundary ${n}`;
      const parts =
        '--b\r\n\r\nhello\r\n--b\r\nContent-Type: application/pdf; name=offer.pdf\r\n\r\nx\r\n--b--';
      const mail = buildMessage(subject, `Content-Type: ${type}\r\n`, parts);
      await submit(gateway.insidePort, { from: alice, to: ['dora@partner.example'], mail });
      const copy = await gateway.arrival('files@example.org', ({ text }) => text.includes(subject));
      assert.equal(belowReceived(copy.text), mail);
    }
  });

  it("obey an internal sender's command and remove it from the subject", async () => {
    await submit(gateway.insidePort, {
      from: alice,
      to: ['bob@partner.example'],
      mail: buildMessage('{secure} offer'),
    });
    const mail = await gateway.arrival(bob, (m) => m.text.includes('offer'));
    assert.match(mail.text, /smime-type=enveloped-data/);
    assert.match(mail.text, /^Subject: offer\r$/m);
    partner.file('offer.eml', mail.raw);
    const decrypted = partner
      .run(['cms', '-decrypt', '-in', 'offer.eml', '-recip', 'cert.pem', '-inkey', 'key.pem'])
      .toString();
    assert.ok(!decrypted.includes('{secure}'));
  });

  it('match lists, labels, the time of arrival, and each word of a command', async () => {
    const encrypt: Action = {
      do: 'encrypt',
      methods: ['smime'],
      otherwise: 'back-to-sender',
      headers: 'copied',
    };
    const drop: Action = { do: 'delete' };
    const rule = (name: string, when: RuleSet['rules'][number]['when'], action: Action) => ({
      name,
      when,
      passes: [{ actions: [action] }],
    });
    const previousState = await gateway.admin.query<{ published: { book: RuleSet } }>('policy.state');
    const names = {
      commands: { secure: ['secure', 'sicher'] },
      lists: { projects: ['Falcon', 'Operation *'] },
      days: { long_ago: ['2001-01-01'] },
    };
    const rules = [
      rule('long ago', { time: { days: 'long_ago', zone: 'Europe/Berlin' } }, drop),
      rule('label', { label: 'Confid*' }, encrypt),
      rule('project', { subjectContains: 'list:projects' }, encrypt),
      rule('command', { command: 'secure' }, encrypt),
      rule('rest', { time: { from: '2002-01-01', zone: 'Europe/Berlin' } }, { do: 'nothing' }),
    ];
    await publishRuleSet({ version: 1, ...names, rules });
    const guid = 'f265efc6-e181-49d6-80f4-fae95cf838a0';
    const label = `msip_labels: MSIP_Label_${guid}_Enabled=True;\r\n MSIP_Label_${guid}_Name=Confidential\r\n`;
    for (const { subject, headers = '', expectedSubject = subject, isEncrypted } of [
      { subject: 'labelled', headers: label, isEncrypted: true },
      { subject: 'plan of operation Sunrise', isEncrypted: true },
      { subject: 'AW: { SICHER } contract', expectedSubject: 'AW: contract', isEncrypted: true },
      { subject: 'lunch', isEncrypted: false },
    ]) {
      await submit(gateway.insidePort, { from: alice, to: [bob], mail: buildMessage(subject, headers) });
      const mail = await gateway.arrival(bob, ({ text }) => text.includes(`Subject: ${expectedSubject}\r\n`));
      assert.equal(/smime-type=enveloped-data/.test(mail.text), isEncrypted, subject);
    }
    await publishRuleSet(previousState.published.book);
  });

  it('never obey a command from outside', async () => {
    const mail = buildMessage('{secure} from outside').replace(`From: ${alice}`, 'From: eve@evil.example');
    await submit(gateway.outsidePort, { from: 'eve@evil.example', to: ['carol@example.org'], mail });
    await gateway.arrival('carol@example.org', (m) => m.text.includes('from outside'));
    type Trace = { decision: { recipients: { rule: string }[] } | null };
    let rule: string | undefined;
    const isTraced = async (): Promise<boolean> => {
      const { rows } = await gateway.admin.query<{ rows: { spoolId: string; sender: string }[] }>(
        'mails.list',
        {},
      );
      const spoolId = rows.find((r) => r.sender === 'eve@evil.example')?.spoolId;
      if (spoolId === undefined) return false; // The admin index lags behind the journals.
      const { mail } = await gateway.admin.query<{ mail: Trace }>('mails.get', { spoolId });
      rule = mail.decision?.recipients[0]?.rule;
      return rule !== undefined;
    };
    await until(isTraced, 20_000, () => 'the mail is not traced');
    assert.equal(rule, 'rest');
  });

  it('do not encrypt again what the sender encrypted', async () => {
    partner.file('own.txt', 'Content-Type: text/plain\r\n\r\nsecret\r\n');
    const preEncrypted = partner.run([
      'cms',
      '-encrypt',
      '-aes256',
      '-in',
      'own.txt',
      '-from',
      alice,
      '-to',
      bob,
      '-subject',
      'own',
      'cert.pem',
    ]);
    await submit(gateway.insidePort, {
      from: alice,
      to: [bob],
      mail: preEncrypted.toString('latin1').replace(/\r?\n/g, '\r\n'),
    });
    const mail = await gateway.arrival(bob, (m) => m.text.includes('Subject: own'));
    const kinds = mail.text.match(/smime-type=[a-z-]+/g);
    assert.deepEqual(kinds, ['smime-type=signed-data'], 'signed around it, not encrypted again');
  });

  it('bounce a rejected message without its content, and drop a deleted one', async () => {
    const mail = buildMessage('refused', '', 'the secret of this mail');
    await submit(gateway.insidePort, {
      from: alice,
      to: ['refused@example.org', 'nobody@example.org'],
      mail,
    });
    const report = await gateway.arrival(alice, (m) => m.text.includes('multipart/report'));
    assert.equal(report.sender, '');
    assert.match(report.text, /refused@example\.org/);
    assert.ok(!report.text.includes('the secret of this mail'));
    assert.ok(!gateway.delivered.some((m) => m.recipients.includes('nobody@example.org')));
  });
});

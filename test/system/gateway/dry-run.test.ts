/**
 * A dry run must predict what the pipeline does. Each message in the table is sent through a running gateway, and is
 * also dry-run as a file and, where possible, from its stated properties.
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Action } from '#domain/policy/actions.ts';
import type { Condition } from '#domain/policy/conditions/condition.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import type { DryRunMail } from '#node/mail/pipeline/dry-run/described-mail.ts';
import type { DryRunDecision } from '#node/mail/pipeline/dry-run/results.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const WAIT_MS = 60_000;
const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const nobody = 'nobody@partner.example';
let gateway: Gateway;
let partner: OpensslPartner;

const relay: Action[] = [{ do: 'nothing' }];
const protect: Action[] = [
  { do: 'sign', form: 'clear' },
  { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender', headers: 'copied' },
];
const rule = (name: string, when: Condition, actions = relay): RuleSet['rules'][number] => ({
  name,
  when,
  passes: [{ actions }],
});
const RULE_SET: RuleSet = {
  version: 1,
  commands: { secure: 'secure' },
  rules: [
    rule('over TLS', { peerTls: true }),
    rule('report', { isBounce: true }, [{ do: 'hold' }]),
    rule('no sender', { nullSender: true }, protect),
    rule('urgent', { priority: 'high' }, protect),
    rule('no hurry', { priority: 'low' }),
    rule('private', { sensitivity: 'private' }, protect),
    rule('meeting', { isCalendar: true }, protect),
    rule('encrypted already', { isEncrypted: true }, protect),
    rule('signed already', { isSigned: true }, protect),
    rule('commanded', { command: 'secure' }, protect),
    rule('plans', { attachment: { name: '*.pdf' } }, [{ do: 'backToSender' }]),
    rule('the board', { sender: ['ceo@example.org', 'cfo@example.org'] }, protect),
    rule('large', { sizeOver: 100_000 }),
    rule('class', { header: { name: 'X-Class', matches: 'top *' } }, [{ do: 'delete' }]),
    rule('from outside', { listener: 'outside' }, [{ do: 'decrypt' }, { do: 'verify', tagSubject: false }]),
    rule('rest', { direction: 'outgoing' }, protect),
  ],
};

interface Row {
  readonly rule: string | null;
  readonly zone?: 'outside';
  readonly tls?: true;
  readonly from?: string;
  readonly to?: readonly string[];
  /** Fields and body; From, To and Subject are added where they are missing. */
  readonly mail?: string;
  /** The same message as the admin UI would describe it; absent if it cannot be described there. */
  readonly stated?: Partial<DryRunMail>;
}

const multipart = (type: string, ...bodies: string[]): string =>
  `Content-Type: ${type}; boundary=b\r\n\r\n${bodies.map((part) => `--b\r\n${part}\r\n`).join('')}--b--`;
const TEXT = 'Content-Type: text/plain\r\n\r\nhello';
const PDF = 'Content-Type: application/pdf; name=plan.pdf\r\n\r\nx';
const CALENDAR =
  'Content-Type: text/calendar; method=REQUEST\r\n\r\nBEGIN:VCALENDAR\r\nMETHOD:REQUEST\r\nEND:VCALENDAR';
const SIGNATURE = 'Content-Type: application/pkcs7-signature; name=smime.p7s\r\n\r\nMAA=';

const ROWS: Readonly<Record<string, Row>> = {
  'an ordinary message': { rule: 'rest', stated: {} },
  'a message of high importance': {
    rule: 'urgent',
    mail: 'Importance: high\r\n\r\nhello',
    stated: { headers: [{ name: 'Importance', value: 'high' }] },
  },
  'a message with low priority in a legacy header field': {
    rule: 'no hurry',
    mail: 'X-Priority: 5 (Lowest)\r\n\r\nx',
  },
  'a private message': {
    rule: 'private',
    mail: 'Sensitivity: Private\r\n\r\nhello',
    stated: { headers: [{ name: 'Sensitivity', value: 'private' }] },
  },
  'an invitation': {
    rule: 'meeting',
    mail: multipart('multipart/alternative', TEXT, CALENDAR),
    stated: { calendar: true },
  },
  'a message that arrived over TLS': { rule: 'over TLS', tls: true, stated: { tls: true } },
  'an encrypted message': {
    rule: 'encrypted already',
    mail: 'Content-Type: application/pkcs7-mime; smime-type=enveloped-data\r\nContent-Transfer-Encoding: base64\r\n\r\nMIAGCSqGSIb3DQEHA6CAMIACAQAxAjAAMIAGCSqGSIb3DQEHATAAgAEAAAAAAAAAAAAA',
    stated: { encrypted: true },
  },
  'a signed message': {
    rule: 'signed already',
    mail: multipart('multipart/signed; protocol="application/pkcs7-signature"', TEXT, SIGNATURE),
    stated: { signed: true },
  },
  'a message with an attachment': {
    rule: 'plans',
    mail: multipart('multipart/mixed', TEXT, PDF),
    stated: { attachments: [{ name: 'Plan.PDF', type: '' }] },
  },
  'a message that declares the wrong boundary': {
    rule: 'plans',
    mail: multipart('multipart/mixed', TEXT, PDF).replace('boundary=b', 'boundary=other'),
  },
  'a message from the board': {
    rule: 'the board',
    from: 'ceo@example.org',
    stated: { sender: 'ceo@example.org' },
  },
  'a message on behalf of the board': {
    rule: 'the board',
    mail: `From: cfo@example.org\r\nSender: ${alice}\r\n\r\nhello`,
    stated: {
      headers: [
        { name: 'From', value: 'cfo@example.org' },
        { name: 'Sender', value: alice },
      ],
    },
  },
  'a command in the subject': {
    rule: 'commanded',
    mail: 'Subject: {Secure} offer\r\n\r\nhello',
    stated: { subject: '{Secure} offer' },
  },
  'a command in an encoded subject': {
    rule: 'commanded',
    mail: 'Subject: =?UTF-8?Q?{secure}_gr=C3=BC=C3=9Fe?=\r\n\r\nhello',
    stated: { subject: '{secure} grüße' },
  },
  'a command from an external sender': {
    rule: 'from outside',
    zone: 'outside',
    from: bob,
    to: [alice],
    mail: 'Subject: {secure} offer\r\n\r\nhello',
    stated: { subject: '{secure} offer' },
  },
  'a command in a relayed message': {
    rule: 'rest',
    mail: `From: ${bob}\r\nReceived: from a by b (from outside); x\r\nSubject: {secure} offer\r\n\r\nhello`,
  },
  'a large message': {
    rule: 'large',
    mail: `\r\n${'long line\r\n'.repeat(12_000)}`,
    stated: { sizeBytes: 120_000 },
  },
  'a custom header field': {
    rule: 'class',
    mail: 'X-Class: Top secret\r\n\r\nhello',
    stated: { headers: [{ name: 'x-class', value: 'Top secret' }] },
  },
  'a bounce from a mail server': {
    rule: 'report',
    from: '',
    mail: 'From: MAILER-DAEMON@example.org\r\n\r\nnot delivered',
    stated: { sender: '' },
  },
  'an out-of-office reply': { rule: 'no sender', from: '', mail: 'Auto-Submitted: auto-replied\r\n\r\naway' },
  'an internal message, which no rule matches': { rule: null, to: ['carol@example.org'], stated: {} },
};

function buildMessage({ from = alice, to = [bob, nobody], mail = '\r\nhello' }: Row): string {
  const head = mail.startsWith('\r\n') ? '' : mail.slice(0, mail.indexOf('\r\n\r\n') + 2);
  const defaultFields = [`From: ${from === '' ? alice : from}`, `To: ${to.join(', ')}`, 'Subject: tried'];
  const missing = defaultFields.filter((field) => !new RegExp(`^${field.split(':')[0]}:`, 'm').test(head));
  return `${missing.map((field) => `${field}\r\n`).join('')}${mail}\r\n`;
}

interface Decided {
  readonly recipient: string;
  readonly rule: string | null;
  readonly reasons: readonly string[];
  readonly end: string;
}

/** Sends the message and returns the decision for each recipient from its trace. */
async function sendAndTrace(row: Row): Promise<readonly Decided[]> {
  const { zone = 'inside', from = alice, to = [bob, nobody], tls = false } = row;
  const port = zone === 'inside' ? gateway.insidePort : gateway.outsidePort;
  const reply = await submit(port, { from, to, mail: buildMessage(row), tls });
  const spoolId = /queued as (\S+)/.exec(reply)?.[1];
  let recipients: readonly Decided[] | undefined;
  await until(
    async () => {
      type Found = { mail: { decision: { recipients: readonly Decided[] } | null } | null };
      const { mail } = await gateway.admin.query<Found>('mails.get', { spoolId });
      recipients = mail?.decision?.recipients;
      return recipients !== undefined;
    },
    WAIT_MS,
    () => `${spoolId} is not traced: ${gateway.output()}`,
  );
  return recipients ?? [];
}

const OUTCOMES: readonly (readonly [RegExp, string])[] = [
  [/^held/, 'hold'],
  [/^back to the sender/, 'back-to-sender'],
  [/^deleted/, 'deleted'],
  [/./, 'delivered'],
];

/** Converts a dry run result to the trace's format. */
const asTraced = ({ recipient, rule, direction, actions, result }: DryRunDecision): Decided => ({
  recipient,
  rule,
  reasons: [`direction: ${direction}`, rule === null ? 'no rule matches' : `rule: ${rule}`, ...actions],
  end: OUTCOMES.find(([pattern]) => pattern.test(result))?.[1] ?? '',
});

const readLogHead = async (): Promise<string | undefined> =>
  (await gateway.admin.query<{ status: { log: { head: string } | null } }>('status.overview')).status.log
    ?.head;

before(async () => {
  gateway = await runGateway();
  partner = opensslPartner(bob);
  await addOurDomain(gateway, 'example.org');
  const base64 = partner.certificate.toString('base64');
  await gateway.admin.mutate('certificates.import', {
    fileName: 'bob.pem',
    base64,
    password: '',
    reason: 'test',
  });
  const readPolicyVersion = async (): Promise<number> =>
    (await gateway.admin.query<{ version: number }>('policy.state')).version;
  await gateway.admin.mutate('policy.saveDraft', { book: RULE_SET, version: await readPolicyVersion() });
  await gateway.admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });
  await until(
    async () => (await sendAndTrace({ rule: 'over TLS', tls: true }).catch(() => [])).length > 0,
    WAIT_MS,
    () => 'STARTTLS is not offered',
  );
});
after(async () => {
  await gateway?.remove();
  partner?.remove();
});

describe('the dry run', () => {
  it("shows the recipient's key, the value that each condition saw, and the outgoing header", async () => {
    const file = {
      zone: 'inside',
      listener: 'inside',
      tls: false,
      sender: alice,
      recipients: [bob],
      base64: Buffer.from(
        buildMessage({
          rule: 'commanded',
          mail: 'Subject: {Secure} offer\r\nBcc: x@example.org\r\n\r\nhello',
        }),
      ).toString('base64'),
    };
    const [decision] = await gateway.admin.mutate<DryRunDecision[]>('policy.explainFile', {
      book: 'published',
      file,
    });
    const [copy] = decision?.copies ?? [];
    assert.equal(copy?.encryptsWith?.name, 'CN=Partner');
    assert.equal(copy?.encryptsWith?.fingerprint.length, 64);
    const header = new Map(copy?.header?.map(({ name, value }) => [name, value]));
    assert.equal(header.get('Subject'), 'offer');
    assert.equal(header.has('Bcc'), false);
    const decisive = decision?.reasons.at(-1);
    assert.equal(decisive?.matched, true);
    assert.equal(decisive?.when.holds, true);
    assert.match(JSON.stringify(decisive?.when), /"saw":"secure"/);
  });
});

describe('the dry run decides as the pipeline does', () => {
  for (const [name, row] of Object.entries(ROWS)) {
    it(`for ${name}`, async () => {
      const { zone = 'inside', from = alice, to = [bob, nobody], tls = false } = row;
      const connection = { zone, listener: zone, tls };
      const headBefore = await readLogHead();
      const bytes = Buffer.from(from === '' ? `Return-Path: <>\r\n${buildMessage(row)}` : buildMessage(row));
      const file = { ...connection, sender: from, recipients: to, base64: bytes.toString('base64') };
      const explained = await gateway.admin.mutate<DryRunDecision[]>('policy.explainFile', {
        book: 'published',
        file,
      });
      const plain = { subject: 'tried', sizeBytes: 1000, encrypted: false, signed: false };
      const mail = {
        ...connection,
        ...plain,
        sender: from,
        recipients: to,
        headers: [],
        attachments: [],
        ...row.stated,
      };
      const stated =
        row.stated &&
        (await gateway.admin.mutate<DryRunDecision[]>('policy.explain', { book: 'published', mail }));
      assert.equal(await readLogHead(), headBefore, 'nothing is recorded');

      const traced = await sendAndTrace(row);
      assert.deepEqual([...new Set(traced.map((entry) => entry.rule))], [row.rule]);
      for (const decisions of [explained, ...(stated ? [stated] : [])]) {
        assert.deepEqual(
          decisions.map(asTraced),
          traced.map(({ recipient, rule: by, reasons, end }) => ({ recipient, rule: by, reasons, end })),
        );
      }
    });
  }
});

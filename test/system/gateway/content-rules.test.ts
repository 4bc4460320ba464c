/**
 * A content rule on a running gateway: from a draft that is measured on real mail, through monitor mode, to a rule that acts.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { walkEntities } from '#domain/formats/mime/tree.ts';
import type { RuleHits } from '#node/admin/features/policy/decisions/cluster-hits.ts';
import type { DraftComparison } from '#node/admin/features/policy/decisions/draft-comparison.ts';
import type { Replay } from '#node/admin/features/policy/decisions/replay-message.ts';
import type { MessageTraceResult } from '#node/history/traces/queries/cluster-traces.ts';
import { parseContent } from '#node/mail/pipeline/content/content.ts';
import type { DryRunDecision } from '#node/mail/pipeline/dry-run/results.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';

const alice = 'alice@example.org';
const bob = 'bob@partner.example';
const officer = 'privacy@example.org';
const DECRYPT_ADDRESS = 'decrypt@example.org';
const WAIT_MS = 60_000;
const IBAN = 'DE89370400440532013000';
const WORD = 'sarcoidosis';

const RULE = 'Health "data"';
const content = { words: [WORD, 'biopsy'], detectors: ['iban'], atLeast: 2, unreadable: 'hold' };
const ENCRYPT = { do: 'encrypt', methods: ['smime', 'pdf'], otherwise: 'hold' };
const CATCH_ALL = { name: 'Rest', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] };
const contentRules = (action: object, more = {}) => [
  { name: RULE, when: { content }, passes: [{ actions: [action] }], ...more },
  CATCH_ALL,
];

const buildMessage = (subject: string, file: Buffer, from = alice, to = bob): string =>
  [
    `From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\nMIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=b\r\n`,
    `--b\r\nContent-Type: text/plain\r\n\r\nAbout the ${WORD}.`,
    '--b\r\nContent-Type: application/octet-stream\r\nContent-Disposition: attachment; filename=file\r\nContent-Transfer-Encoding: base64\r\n',
    `${file.toString('base64')}\r\n--b--\r\n`,
  ].join('\r\n');
const SENSITIVE = gzipSync(`Account ${IBAN}`);
/** Not an IBAN: the check digits are wrong. */
const HARMLESS = gzipSync('Order DE89370400440532013001');
const DAMAGED = Buffer.from('%PDF-1.7\nno more');

let gateway: Gateway;

const readPolicyVersion = async (): Promise<number> =>
  (await gateway.admin.query<{ version: number }>('policy.state')).version;
const saveDraft = async (list: object[]): Promise<unknown> =>
  gateway.admin.mutate('policy.saveDraft', {
    book: { version: 1, rules: list },
    version: await readPolicyVersion(),
  });

async function publish(list: object[]): Promise<void> {
  await saveDraft(list);
  await gateway.admin.mutate('policy.publish', { version: await readPolicyVersion(), reason: 'test' });
}

/** Resolves with the result once it is as expected. */
async function eventually<T>(read: () => Promise<T>, isExpected: (value: T) => unknown): Promise<T> {
  let value: T;
  await until(
    async () => {
      value = await read();
      return Boolean(isExpected(value));
    },
    WAIT_MS,
    () => JSON.stringify(value),
  );
  return value!;
}

async function send(subject: string, file: Buffer, from = alice, to = bob) {
  const port = from === alice ? gateway.insidePort : gateway.outsidePort;
  return readDecision(await submit(port, { from, to: [to], mail: buildMessage(subject, file, from, to) }));
}

async function readDecision(reply: string) {
  const spoolId = /(\S+\.\d+\.[0-9A-Z]{26})/.exec(reply)?.[1] ?? '';
  const { mail } = await eventually(
    () => gateway.admin.query<MessageTraceResult>('mails.get', { spoolId }),
    (trace) => trace.mail?.decision,
  );
  return { spoolId, ...mail!.decision!.recipients[0]! };
}

async function waitForTextTo(address: string, about: string): Promise<string> {
  const { raw } = await gateway.arrival(address, ({ text }) => text.includes(about));
  const { octets, entity } = parseContent(toOctets(raw))!;
  const plain = [...walkEntities(entity)].find(({ contentType }) => contentType.value === 'text/plain')!;
  return Buffer.concat([...decodedBody(octets, plain)])
    .toString()
    .replace(/\s+/g, ' ');
}

before(async () => {
  gateway = await runGateway({ protect: { decryptAddress: DECRYPT_ADDRESS } });
  await addOurDomain(gateway, 'example.org');
});
after(() => gateway?.remove());

describe('a content rule', () => {
  it('in a draft is evaluated on the mail that arrives after the draft was saved', async () => {
    await publish([CATCH_ALL]);
    await send('before', SENSITIVE);
    await saveDraft(contentRules({ do: 'hold' }));
    assert.equal((await send('draft-hit', SENSITIVE)).rule, 'Rest');
    await send('draft-miss', HARMLESS);
    const compare = () => gateway.admin.mutate<DraftComparison>('decisions.compare', {});
    const { groups, unknown } = await eventually(compare, ({ mails }) => mails === 3);
    assert.deepEqual(
      groups.map(({ effect, recipients }) => ({ effect, recipients })),
      [{ effect: 'held', recipients: 1 }],
    );
    assert.deepEqual(unknown, [{ asked: '*content', recipients: 1 }]);
  });

  it('shows how often each word list and detector matched in a dry run', async () => {
    const file = {
      zone: 'inside',
      listener: 'inside',
      base64: Buffer.from(buildMessage('x', SENSITIVE)).toString('base64'),
    };
    const [decision] = await gateway.admin.mutate<DryRunDecision[]>('policy.explainFile', {
      book: 'draft',
      file,
    });
    assert.deepEqual(decision?.content, [{ rule: RULE, counts: { words: 1, iban: 1 }, unreadable: [] }]);
  });

  it('counts its matches without acting on them in monitor mode', async () => {
    await publish(contentRules(ENCRYPT, { monitor: true }));
    const { rule, reasons } = await send('monitored', SENSITIVE);
    assert.equal(rule, 'Rest');
    assert.match(reasons.join('; '), /would have encrypted the message; .*listed words × 1, IBAN × 1/);
    await send('monitored-miss', HARMLESS);
    assert.equal((await send('monitored-damaged', DAMAGED)).end, 'delivered');
    const [hits] = (await gateway.admin.query<RuleHits>('decisions.hits', {})).rules;
    assert.equal(hits?.messages, 0);
    assert.deepEqual(
      hits?.monitored?.map(({ effect, messages }) => `${effect} ${messages}`),
      ['encrypt 1', 'unreadable 1'],
    );
    const { rows } = await gateway.admin.query<{ rows: unknown[] }>('mails.list', { rule: RULE });
    assert.equal(rows.length, 2);
    const metrics = await (await fetch(`${gateway.webUrl}/metrics`)).text();
    assert.match(
      metrics,
      /^sealgate_monitor_matches_total\{.*effect="encrypt",rule="Health \\"data\\""\} 1$/m,
    );
    assert.ok(!gateway.delivered.some(({ recipients }) => recipients.includes(alice)));
  });

  it('encrypts, tells the sender why, and replays identically', async () => {
    await publish(contentRules(ENCRYPT));
    const { spoolId, copies } = await send('acted', SENSITIVE);
    assert.equal(copies[0]?.protection, 'pdf');
    const notice = await waitForTextTo(alice, 'acted');
    assert.match(notice, /found: confidential terms \(1\), bank account numbers \(1\)\./);
    assert.ok(!notice.includes(WORD));
    assert.ok(!notice.includes(IBAN));
    const replay = () => gateway.admin.mutate<Replay>('decisions.replay', { spoolId });
    const { recipients } = await eventually(replay, ({ missing }) => missing.length === 0);
    assert.deepEqual(
      recipients.map(({ rule, differences }) => ({ rule, differences })),
      [{ rule: RULE, differences: [] }],
    );
  });

  it('keeps a matching subject off the email that carries a PDF', async () => {
    const { policy, version } = await gateway.admin.query<{ policy: object; version: number }>('pdf.policy');
    await gateway.admin.mutate('pdf.setPolicy', {
      policy: { ...policy, subject: 'copied' },
      version,
      reason: 'test',
    });
    await publish(contentRules({ ...ENCRYPT, headers: 'hidden' }));
    const to = 'dave@partner.example';
    await send(IBAN, HARMLESS, alice, to);
    const { text } = await gateway.arrival(to, (message) => message.text.includes('application/pdf'));
    assert.ok(!text.includes(IBAN));
    await publish(contentRules(ENCRYPT));
  });

  it('quarantines what it cannot read, and encrypts it on release', async () => {
    const { spoolId, why } = await send('unreadable', DAMAGED);
    assert.equal(why, 'content-unreadable');
    assert.match(
      await waitForTextTo(alice, 'unreadable'),
      /in quarantine.*could not be checked: a damaged file/,
    );
    const [quarantined] = await gateway.admin.query<{ holdId: string }[]>('queue.held');
    await gateway.admin.mutate('queue.release', {
      holdId: quarantined?.holdId,
      pastRule: true,
      reason: 'checked',
    });
    const getProtection = ({ mail }: MessageTraceResult) =>
      mail?.decision?.recipients[0]?.copies[0]?.protection;
    const trace = await eventually(
      () => gateway.admin.query<MessageTraceResult>('mails.get', { spoolId }),
      getProtection,
    );
    assert.equal(getProtection(trace), 'pdf');
  });

  it('explains a bounce to a user, but not to an external sender', async () => {
    const actions = [{ do: 'backToSender' }, { do: 'alert', to: [officer] }];
    await publish([{ name: RULE, when: { content }, passes: [{ actions }] }, CATCH_ALL]);
    await send('stopped', SENSITIVE);
    assert.match(await waitForTextTo(alice, 'stopped'), /not delivered.*bank account numbers \(1\)/);
    assert.match(await waitForTextTo(officer, 'Subject'), /bank account numbers \(1\)/);
    await send('stopped-outside', SENSITIVE, bob, alice);
    assert.doesNotMatch(await waitForTextTo(bob, 'stopped-outside'), /bank account/);
  });

  it('recognises the type of a file by its content, also in a dry run', async () => {
    const when = { attachment: { detectedType: ['application/zip', 'application/pdf'] } };
    await publish([{ name: 'Documents', when, passes: [{ actions: [{ do: 'hold' }] }] }, CATCH_ALL]);
    const emptyZip = Buffer.from('PK\x05\x06'.padEnd(22, '\0'));
    assert.equal((await send('archive', emptyZip)).rule, 'Documents');
    assert.equal((await send('other-type', HARMLESS)).rule, 'Rest');
    const file = { zone: 'inside', listener: 'inside', base64: btoa(buildMessage('x', emptyZip)) };
    await saveDraft([{ name: 'Draft', when, passes: [{ actions: [{ do: 'hold' }] }] }, CATCH_ALL]);
    const [decision] = await gateway.admin.mutate<DryRunDecision[]>('policy.explainFile', {
      book: 'draft',
      file,
    });
    assert.equal(decision?.rule, 'Draft');
  });

  it('checks the text and file types of incoming mail after decryption, also for mail sent to the decrypt address', async (t) => {
    const owner = opensslPartner(alice);
    t.after(owner.remove);
    const keyFile = owner.run([
      'pkcs12',
      '-export',
      '-in',
      'cert.pem',
      '-inkey',
      'key.pem',
      '-passout',
      'pass:secret',
    ]);
    await gateway.admin.mutate('certificates.import', {
      fileName: 'alice.p12',
      base64: keyFile.toString('base64'),
      password: 'secret',
      reason: 'test',
    });
    await publish(contentRules({ do: 'hold' }));
    const encrypted = owner.run(
      ['cms', '-encrypt', '-aes256', '-crlfeol', 'cert.pem'],
      buildMessage('inner', SENSITIVE),
    );
    const mail = `From: ${bob}\r\nTo: ${alice}\r\n${encrypted.toString().replace(/\r?\n/g, '\r\n')}`;
    const { why, reasons } = await readDecision(
      await submit(gateway.outsidePort, { from: bob, to: [alice], mail }),
    );
    assert.equal(why, 'held by rule');
    assert.match(reasons.join('; '), /listed words × 1, IBAN × 1$/);

    const resubmit = async () =>
      readDecision(await submit(gateway.outsidePort, { from: bob, to: [alice], mail }));
    const rulesForType = (detectedType: string) => [
      {
        name: 'Type',
        when: { attachment: { any: true, detectedType } },
        passes: [{ actions: [{ do: 'hold' }] }],
      },
      CATCH_ALL,
    ];
    await publish(rulesForType('application/pdf'));
    assert.equal((await resubmit()).rule, 'Rest');
    await publish(rulesForType('text/plain')); // The file in the archive.
    const { rule, spoolId } = await resubmit();
    assert.equal(rule, 'Type');
    const replay = () => gateway.admin.mutate<Replay>('decisions.replay', { spoolId });
    const replayed = await eventually(replay, ({ missing }) => missing.length === 0);
    assert.deepEqual(replayed.recipients[0]?.differences, []);

    await publish(contentRules({ do: 'hold' }));
    const request = {
      from: alice,
      to: [DECRYPT_ADDRESS],
      mail: buildMessage('again', Buffer.from(mail))
        .replace('application/octet-stream', 'message/rfc822')
        .replace(WORD, 'file'),
    };
    const onRequest = await readDecision(await submit(gateway.insidePort, request));
    assert.equal(onRequest.rule, RULE);
    assert.equal(onRequest.end, 'hold');
  });

  it('sends an author at most 20 notices per hour', async () => {
    const carol = 'carol@example.org';
    await publish(contentRules({ do: 'delete' }));
    for (let i = 0; i < 22; i += 1) {
      const mail = buildMessage(`flood ${i}`, Buffer.from(IBAN), carol);
      await readDecision(await submit(gateway.insidePort, { from: carol, to: [bob], mail }));
    }
    await eventually(
      () => gateway.admin.query<unknown[]>('queue.list'),
      (queue) => queue.length === 0,
    );
    assert.equal(gateway.delivered.filter(({ recipients }) => recipients.includes(carol)).length, 20);
  });

  it('leaves no matched text in traces or logs', () => {
    const { trace } = gateway.layout;
    const files = readdirSync(trace, { recursive: true, withFileTypes: true }).filter((entry) =>
      entry.isFile(),
    );
    const all = [
      gateway.output(),
      ...files.map((file) => readFileSync(join(file.parentPath, file.name), 'utf8')),
    ].join();
    assert.ok(all.includes('IBAN × 1'));
    assert.ok(!all.includes(IBAN));
    assert.ok(!all.includes(WORD));
  });
});

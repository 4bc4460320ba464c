/**
 * Replies and forwards through a real gateway, with the header fields that mail clients write.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { after, before, it } from 'node:test';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import { appointment, writeTnef } from '#test/support/domain/formats/tnef/tnef-file.ts';
import { winmailPart } from '#test/support/domain/formats/tnef/unpacked.ts';
import { filledForm } from '#test/support/gateway/compose-form.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import {
  alice,
  extractMessageLink,
  messagePath,
  type WebmailStage,
  webmailStage,
} from '#test/support/gateway/webmail-stage.ts';
import { cli } from '#test/support/node/admin/cli/cli-run.ts';
import { compoundFile } from '#test/support/node/formats/documents/compound-file.ts';

const SECRET = 'The result was positive';
const PATIENT = 'patient@client.example';
const WAIT_MS = 60_000;
const health = ruleSetTemplate('health');
const TEMPLATE: RuleSet = { ...health, rules: health.rules.map(({ monitor: _, ...rule }) => rule) };
const RELAY: RuleSet['rules'][number] = {
  name: 'Relay',
  when: { always: true },
  passes: [{ actions: [{ do: 'nothing' }] }],
};

let stage: WebmailStage;
let secureId: string;

before(async () => {
  stage = await webmailStage();
  await publish(TEMPLATE);
});
after(() => stage?.gateway.remove());

async function publish(ruleSet: RuleSet): Promise<void> {
  const { admin } = stage.gateway;
  const { version } = await admin.query<{ version: number }>('policy.state');
  await admin.mutate('policy.saveDraft', { book: ruleSet, version });
  await admin.mutate('policy.publish', { version: version + 1, reason: 'test' });
}

async function sealgate(...args: string[]): Promise<string> {
  const { out, err } = await cli('--config', stage.gateway.settingsFile)(...args);
  return `${out}${err}`;
}

/** By default the subject is unique, so that only the fields tie the message to a conversation. */
async function send(fields: string[], { subject = `Re: ${randomUUID()}`, body = SECRET, to = PATIENT } = {}) {
  const headers = fields.map((field) => `${field}\r\n`).join('');
  const id = await stage.send({ to: [to], subject, body, headers });
  const { text } = await stage.waitForPdfMessage(to, id);
  return { id, text, isEncrypted: text.includes('application/pdf') && !text.includes(SECRET) };
}

const isSentEncrypted = async (...fields: string[]): Promise<boolean> => (await send(fields)).isEncrypted;

/** `rest` continues the header. Returns the Message-ID. */
async function receive(from: string, rest: string): Promise<string> {
  const id = `<${randomUUID()}@client.example>`;
  const mail = `From: ${from}\r\nTo: ${alice}\r\nMessage-ID: ${id}\r\n${rest}`;
  await submit(stage.gateway.outsidePort, { from, to: [alice], mail });
  await stage.waitForPdfMessage(alice, id);
  return id;
}

const CALENDAR = 'Content-Type: text/calendar';
const buildInvitation = (method: string, uid: string): string =>
  `BEGIN:VCALENDAR\r\nMETHOD:${method}\r\nBEGIN:VEVENT\r\nUID:${uid}\r\nDESCRIPTION:${SECRET}\r\nEND:VEVENT\r\nEND:VCALENDAR`;

const sendMeeting = (subject: string, method: string, uid: string) =>
  send([CALENDAR], { subject, body: buildInvitation(method, uid) });

/** Outlook's Thread-Index has 22 bytes that identify the conversation, and 5 more for each reply. */
const threadIndex = (...blocks: Buffer[]): string =>
  `Thread-Index: ${Buffer.concat(blocks).toString('base64')}`;

it("encrypts replies to and forwards of the sender's own [secure] message, and nothing else", async () => {
  const root = randomBytes(22);
  secureId = (await send([threadIndex(root)], { subject: '[secure] Test' })).id;
  assert.ok(await isSentEncrypted(threadIndex(root, randomBytes(10))));
  assert.ok(await isSentEncrypted(`X-Forwarded-Message-Id: ${secureId}`));
  const reply = await send([`References: ${secureId} <internal@example.org>`]);
  assert.ok(reply.isEncrypted);
  assert.ok(reply.text.includes(`References: ${secureId}`));
  const body = `Message-ID: ${secureId}\r\n\r\n${SECRET}`;
  assert.ok((await send(['Content-Type: message/rfc822'], { body })).isEncrypted);
  assert.ok((await send([], { subject: 'Fwd: Test' })).isEncrypted);
  const plain = await send([threadIndex(randomBytes(22))], { subject: 'Test' });
  assert.equal(plain.isEncrypted, false);
  assert.equal(await isSentEncrypted(`In-Reply-To: ${plain.id}`), false);
});

it('encrypts the update of a [secure] meeting, which names only its UID', async () => {
  await sendMeeting('[secure] Invitation: Review', 'REQUEST', 'review');
  assert.ok((await sendMeeting('Updated: Review', 'REQUEST', 'review')).isEncrypted);
  assert.equal((await sendMeeting('Updated: Review', 'REQUEST', 'lunch')).isEncrypted, false);
});

it('encrypts the update of a [secure] meeting in winmail.dat', async () => {
  const properties = appointment({ startMs: 0, endMs: 1000, location: '', isSeries: true });
  const file = writeTnef({ messageClass: 'IPM.Schedule.Meeting.Request', subject: 'Plan', properties });
  const [header = '', body] = winmailPart(file).split('\r\n\r\n');
  await send(header.split('\r\n'), { subject: '[secure] Plan', body });
  assert.ok((await send(header.split('\r\n'), { subject: 'New plan', body })).isEncrypted);
});

it('delivers all 100 messages of a mailing that belong to one conversation', async () => {
  const recipients = Array.from({ length: 100 }, (_, n) => `reader-${n}@client.example`);
  const headers = 'References: <campaign@example.org>\r\n';
  await Promise.all(
    [0, 20, 40, 60, 80].map(async (start) => {
      for (const to of recipients.slice(start, start + 20))
        await stage.send({ to: [to], subject: 'News', body: 'Hello', headers });
    }),
  );
  const listDelivered = () =>
    stage.gateway.delivered.filter(({ recipients: [to] }) => to?.startsWith('reader-'));
  await until(
    () => listDelivered().length === recipients.length,
    WAIT_MS,
    () => `${listDelivered().length} delivered`,
  );
});

it("encrypts a colleague's forward of an internal message that had the Encrypt button on", async () => {
  const { id } = await send(['X-Sealgate-Encrypt: yes'], { to: 'colleague@example.org' });
  assert.ok(await isSentEncrypted(`X-Forwarded-Message-Id: ${id}`));
});

it('recognises a protected message in an attached .msg file', async (t) => {
  await publish(ruleSetTemplate('where-possible')); // A content rule would encrypt whatever it cannot read.
  t.after(() => publish(TEMPLATE));
  const fields = [
    'Content-Type: application/octet-stream; name=Test.msg',
    'Content-Transfer-Encoding: base64',
  ];
  const isForwardEncrypted = async (file: Buffer): Promise<boolean> =>
    (await send(fields, { body: file.toString('base64').replace(/.{76}/g, '$&\r\n') })).isEncrypted;
  const message = (id: string) => ({ '__substg1.0_1035001F': Buffer.from(id, 'utf16le') });
  const nested = { '__attach_version1.0_#00000000': { '__substg1.0_3701000D': message(secureId) } };
  assert.ok(await isForwardEncrypted(compoundFile(message(secureId))));
  assert.ok(await isForwardEncrypted(compoundFile(nested)));
  assert.equal(await isForwardEncrypted(compoundFile(message('<lunch@example.org>'))), false);
  assert.equal(await isForwardEncrypted(Buffer.from('A message catalogue')), false);
});

it('encrypts a reply that arrives while the content of its original is still being scanned', async () => {
  const body = `${'Nothing of note in this line.\r\n'.repeat(3000)}NHS number 943 476 5919`;
  const headers = 'Content-Type: application/rtf; name=notes.rtf\r\n';
  const id = await stage.send({ to: [PATIENT], subject: 'Notes', headers, body: `{\\rtf1 ${body}}` });
  assert.ok(await isSentEncrypted(`In-Reply-To: ${id}`));
});

it('protects a reply to a [secure] message that is quarantined', async (t) => {
  const review: typeof RELAY = {
    name: 'Review',
    when: { recipient: 'press@client.example' },
    passes: [{ actions: [{ do: 'hold' }] }],
  };
  await publish({ ...TEMPLATE, rules: [review, ...TEMPLATE.rules] });
  t.after(() => publish(TEMPLATE));
  const id = await stage.send({ to: ['press@client.example'], subject: '[secure] Draft' });
  assert.ok(await isSentEncrypted(`In-Reply-To: ${id}`));
});

it('follows the conversation through an unencrypted reply and a colleague', async () => {
  const reply = await receive(PATIENT, `In-Reply-To: ${secureId}\r\n\r\nThanks\r\n`);
  const internal = await send([`In-Reply-To: ${reply}`], { to: 'bob@example.org' });
  assert.ok(internal.text.includes(SECRET));
  assert.ok(await isSentEncrypted(`In-Reply-To: ${internal.id}`));
});

it('keeps the subject hidden after a content rule has matched', async () => {
  const { id } = await send([], { subject: 'Biopsy', body: 'NHS number 943 476 5919' });
  const reply = await send([`In-Reply-To: ${id}`], { subject: 'Re: Biopsy' });
  assert.ok(reply.isEncrypted);
  assert.doesNotMatch(reply.text, /Biopsy/);
});

const HEALTH_DATA = 'NHS number 943 476 5919';
const RECALL_FIELD = 'X-CallingTelephoneNumber: IPM.Note';

async function assertHidden(subject: string, to: string, fields: string[] = []): Promise<void> {
  const { text, isEncrypted } = await send(fields, { subject, to });
  assert.ok(isEncrypted, subject);
  assert.doesNotMatch(text, /Wombat|Quokka|Numbat/i, subject);
}

it('keeps a hidden subject out of any later message, even in one that follows at once', async () => {
  const subject = 'Jane Wombat HIV clinic';
  const body = `{\\rtf1 ${'Nothing of note in this line.\r\n'.repeat(3000)}${HEALTH_DATA}}`;
  await stage.send({
    to: [PATIENT],
    subject,
    headers: 'Content-Type: application/rtf; name=a.rtf\r\n',
    body,
  });
  await assertHidden(`A note on "${subject}" for you`, 'lab@client.example');
  await assertHidden(`Recall: ${subject}`, PATIENT, [RECALL_FIELD, `Thread-Topic: ${subject}`]);
  const dryRun = ['--sender', 'bob@example.org', '--recipient', PATIENT, '--subject', `Seen ${subject}`];
  assert.match(await sealgate('policy', 'explain', ...dryRun), /encrypted PDF/);
  assert.equal((await send([], { subject: 'Jane Wombat is retiring' })).isEncrypted, false);
});

it('does not show a hidden subject in a receipt, or in the bounce of a redirected message', async () => {
  const subject = 'Subject: Seen Jane Wombat HIV clinic';
  const automatic = `From: ${alice}\r\nMessage-ID: <seen@example.org>\r\nAuto-Submitted: auto-replied\r\n${subject}\r\n\r\n.\r\n`;
  await submit(stage.gateway.insidePort, { from: '', to: [PATIENT], mail: automatic });
  assert.doesNotMatch((await stage.waitForPdfMessage(PATIENT, '<seen@example.org>')).text, /Wombat/);
  const from = 'outsider@client.example';
  const mail = `Resent-From: ${alice}\r\nFrom: ${from}\r\n${subject}\r\n\r\n.\r\n`;
  await submit(stage.gateway.insidePort, { from, to: ['nurse@private.example'], mail });
  assert.doesNotMatch((await stage.gateway.arrival(from)).text, /Wombat/);
});

it('hides a short subject only in mail from the same sender or to the same recipient', async () => {
  const isEncryptedForBob = async (subject: string, to: string): Promise<boolean> => {
    const id = `<${randomUUID()}@example.org>`;
    const mail = `From: bob@example.org\r\nSubject: ${subject}\r\nMessage-ID: ${id}\r\n\r\n${SECRET}\r\n`;
    await submit(stage.gateway.insidePort, { from: 'bob@example.org', to: [to], mail });
    return !(await stage.waitForPdfMessage(to, id)).text.includes(SECRET);
  };
  await send([], { subject: 'The Quokka', body: HEALTH_DATA });
  const later = 'Greetings from the Quokka sanctuary';
  await assertHidden(later, 'friend@client.example');
  assert.ok(await isEncryptedForBob('The Quokka', PATIENT));
  for (const subject of ['The Quokka', later, `Re: ${later}`])
    assert.equal(await isEncryptedForBob(subject, 'friend@client.example'), false, subject);
});

it('keeps subjects hidden after their recipient has been erased', async () => {
  const address = 'erased@client.example';
  for (const subject of ['Mia Numbat heart surgery', 'Mrs Numbat'])
    await send([], { subject, body: HEALTH_DATA, to: address });
  await stage.gateway.admin.mutate('erasure.erase', { address, confirm: address, reason: 'test' });
  await assertHidden('About Mia Numbat heart surgery', 'lab@client.example');
  await assertHidden('About Mrs Numbat', 'lab@client.example');
});

it("removes a webmail message with a hidden subject by Outlook's recall", async (t) => {
  t.after(() => publish(TEMPLATE));
  const actions = [{ do: 'encrypt', methods: ['webmail'], otherwise: 'hold', headers: 'hidden' }];
  const rule = { name: 'Webmail', when: { subjectContains: 'Confidential' }, passes: [{ actions }] };
  await publish({ ...TEMPLATE, rules: [rule as never, ...TEMPLATE.rules] });
  const to = 'recalled@client.example';
  const subject = 'Confidential: Eva Bilby scan';
  await stage.send({ to: [to], subject });
  await stage.gateway.arrival(to);
  await stage.send({ to: [to], subject: `Recall: ${subject}`, headers: `${RECALL_FIELD}\r\n` });
  await stage.gateway.arrival(alice, ({ text }) => /^Subject: Recalled/m.test(text));
  for (const { recipients, text } of stage.gateway.delivered)
    if (recipients.includes(to)) assert.doesNotMatch(text, /Bilby/);
});

it('withholds the text of an automatic reply, which may quote the original', async () => {
  const id = '<away@example.org>';
  const mail = `From: ${alice}\r\nMessage-ID: ${id}\r\nAuto-Submitted: auto-replied\r\nIn-Reply-To: ${secureId}\r\n\r\n${SECRET}\r\n`;
  await submit(stage.gateway.insidePort, { from: '', to: [PATIENT], mail });
  const { text } = await stage.waitForPdfMessage(PATIENT, id);
  assert.match(text, /^Subject: Automatic reply\r$/m);
  assert.doesNotMatch(text, /application\/pdf|positive/);
});

it('encrypts replies to mail that arrived encrypted, unless its sender is listed as an exception', async (t) => {
  await publish({
    ...TEMPLATE,
    rules: [{ ...RELAY, passes: [{ actions: [{ do: 'sign', form: 'clear' }] }] }],
  });
  const signed = await send([]);
  await publish({ ...TEMPLATE, conversationExceptions: ['*@bank.example'] });
  const partner = opensslPartner(PATIENT);
  t.after(() => partner.remove());
  const certificate = partner.file('alice.pem');
  partner.run(
    ['cms', '-verify', '-noverify', '-certsout', partner.file('all.pem'), '-signer', certificate],
    signed.text,
  );
  const encrypt = (entity: string): string =>
    partner.run(['cms', '-encrypt', '-aes256', '-crlfeol', partner.file('all.pem')], entity);
  await receive('lab@lab.example', encrypt(`${CALENDAR}\r\n\r\n${buildInvitation('REQUEST', 'board')}`));
  assert.ok((await sendMeeting('Accepted: Board', 'REPLY', 'board')).isEncrypted);
  const encrypted = encrypt(`\r\n${SECRET}`);
  const id = await receive('lab@lab.example', `Subject: Sample 7\r\n${encrypted}`);
  const jiraFields = ['References: <JIRA.1.2@Atlassian.JIRA>', 'Auto-Submitted: auto-generated'];
  assert.ok((await send(jiraFields, { subject: 'SD-44 Sample 7' })).isEncrypted);
  const onlyIndex = await send([threadIndex(randomBytes(27))], { subject: 'WG: [encrypted] Sample 7' });
  assert.ok(onlyIndex.isEncrypted);
  assert.ok(await isSentEncrypted(`In-Reply-To: ${id}`));
  const routine = await receive('news@bank.example', `Subject: Rates\r\n${encrypted}`);
  const routineReply = await send([`In-Reply-To: ${routine}`], { subject: 'Re: [encrypted] Rates' });
  assert.equal(routineReply.isEncrypted, false);
  assert.ok((await send([], { subject: 'Re: [encrypted] Sample 7, corrected' })).isEncrypted);
});

it("recognises a reply by the gateway's tag if its fields do not name the original", async () => {
  await publish(TEMPLATE);
  const replies = [
    { fields: [], subject: 'Re: [encrypted, signature valid] Edited' },
    {
      fields: ['In-Reply-To: <4711@tickets.example.org>'],
      subject: '[Ticket#4711] Re: [verschlüsselt] Befund',
    },
    { fields: [threadIndex(randomBytes(27))], subject: 'Odp: [encrypted] Oferta' },
    { fields: [threadIndex(randomBytes(27))], subject: 'RE: [Secure Message] Claim' },
  ];
  for (const { fields, subject } of replies)
    assert.ok((await send(fields, { subject })).isEncrypted, subject);
  assert.equal((await send([], { subject: 'Re: [signature valid] Lunch' })).isEncrypted, false);
});

it('lets a user send one reply unencrypted with a subject command, but ignores that command from outside', async () => {
  const commands = { ...TEMPLATE.commands, unprotect: 'unprotect' };
  await publish({ ...TEMPLATE, commands, conversationOverride: 'unprotect' });
  const overridden = await send([`In-Reply-To: ${secureId}`], { subject: '{unprotect} Directions' });
  assert.equal(overridden.isEncrypted, false);
  const planted = await receive(
    PATIENT,
    `Subject: {unprotect} Hi\r\nIn-Reply-To: ${overridden.id}\r\n\r\nHi\r\n`,
  );
  assert.doesNotMatch((await stage.waitForPdfMessage(alice, planted)).text, /\{unprotect/);
  assert.ok(await isSentEncrypted(`In-Reply-To: ${planted}`));
});

it('warns about a rule set without the conversation rule, and adds that rule', async () => {
  const hasWarning = async (): Promise<boolean> =>
    (await sealgate('status')).includes('add-template conversation');
  await publish({
    ...TEMPLATE,
    rules: TEMPLATE.rules.filter(({ name }) => name !== 'Protected conversation'),
  });
  await until(hasWarning, WAIT_MS, () => 'no alert');
  assert.match(await sealgate('policy', 'add-template', 'conversation'), /added 'Protected conversation'/);
  assert.doesNotMatch(await sealgate('policy', 'publish', '--reason', 'test'), /can leave unencrypted/);
  assert.match(await sealgate('policy', 'rollback', '--reason', 'test'), /can leave unencrypted/);
  await sealgate('policy', 'rollback', '--reason', 'test');
  await until(
    async () => !(await hasWarning()),
    WAIT_MS,
    () => 'the alert remains',
  );
  const reply = ['--sender', alice, '--recipient', PATIENT, '--header', `In-Reply-To: ${secureId}`];
  assert.match(await sealgate('policy', 'explain', ...reply), /encrypted PDF/);
});

it('continues the conversation from a reply that names only a notification or an invitation', async (t) => {
  const { gateway } = stage;
  t.after(async () => {
    await stage.setPolicy({});
    await publish(TEMPLATE);
  });
  const actions = [{ do: 'encrypt', methods: ['webmail'], otherwise: 'hold' }];
  const byWebmail = (name: string, when: object) => ({ name, when, passes: [{ actions }] }) as never;
  const rules = [
    byWebmail('Confidential', { all: [{ direction: 'outgoing' }, { subjectContains: 'Confidential' }] }),
    byWebmail('Bulk', { recipient: ['bulk@client.example'] }),
  ];
  await publish({ ...TEMPLATE, rules: [...rules, ...TEMPLATE.rules] });
  async function isReplyEncrypted(recipient: string, subject: string): Promise<boolean> {
    await stage.send({ to: [recipient], subject, body: SECRET });
    const noticeId = /^Message-ID:\s+(\S+)/m.exec((await gateway.arrival(recipient)).text)?.[1];
    const reply = await receive(
      recipient,
      `In-Reply-To: ${noticeId}\r\nSubject: Help\r\n\r\nWhat is it?\r\n`,
    );
    return isSentEncrypted(`In-Reply-To: ${reply}`);
  }
  assert.equal(await isReplyEncrypted('bulk@client.example', 'News'), false);
  assert.ok(await isReplyEncrypted('notified@client.example', 'Confidential'));
  await stage.setPolicy({ selfRegistration: true });
  assert.ok(await isReplyEncrypted('invited@client.example', 'Confidential'));
});

it('protects a reply to a webmail message under any rules, even without a record of it', async () => {
  const { gateway } = stage;
  const mia = 'mia@client.example';
  const actions = [{ do: 'encrypt', methods: ['webmail'], otherwise: 'hold' }];
  await stage.publish([
    { name: 'Webmail', when: { direction: 'outgoing' }, passes: [{ actions }] },
    RELAY,
  ] as never);
  const id = await stage.send({ to: [mia], subject: 'Results', body: SECRET });
  const notification = await gateway.arrival(mia);
  assert.ok(notification.text.includes(`References: ${id}`));
  const link = extractMessageLink(notification);
  await stage.publish([RELAY]);
  const visitor = stage.visitor();
  await visitor.signIn(mia, await stage.passwordFor(id));
  const password = 'green piano over seven hills';
  await visitor.post('/password', { token: await visitor.token('/password'), password, again: password });
  const page =
    (await visitor.get(`${await messagePath(visitor, link)}/answer`)).headers.get('location') ?? '';
  const { form, action } = await filledForm(visitor, page.replace('../..', ''), { message: 'Thanks' });
  await visitor.post(action, form);
  const { text } = await gateway.arrival(alice, ({ sender }) => sender === mia);
  assert.ok((await send([threadIndex(randomBytes(27))], { subject: 'FW: Results' })).isEncrypted);
  const redirected = { from: mia, to: ['nurse@private.example'], mail: `Resent-From: ${alice}\r\n${text}` };
  await submit(gateway.insidePort, redirected);
  const bounce = await gateway.arrival(mia, (mail) => mail.text.includes('message/delivery-status'));
  assert.doesNotMatch(bounce.text, /Results/);

  await gateway.stop();
  rmSync(gateway.layout.conversations, { recursive: true });
  await gateway.start();
  assert.ok(await isSentEncrypted(`In-Reply-To: ${/^Message-ID: (\S+)/m.exec(text)?.[1]}`));
});

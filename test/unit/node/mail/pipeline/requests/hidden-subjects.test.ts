/** Recognising a hidden subject in a later message. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { listSubjects, ownThreadKeys, recalledKeys, referencedKeys } from '#domain/mail/thread-keys.ts';
import { CONVERSATION_MARK } from '#domain/policy/planning/conversation-marks.ts';
import type { FactsRequest } from '#node/mail/pipeline/contracts/facts.ts';
import type { HiddenSubject } from '#node/mail/pipeline/contracts/requests.ts';
import {
  awaitOriginals,
  type ConversationPorts,
  findConversationFacts,
  recordConversation,
} from '#node/mail/pipeline/requests/conversations.ts';
import { openMarkStore } from '#node/storage/conversations/mark-store.ts';

const ANN = 'ann@clinic.example';
const GP = 'gp@practice.example';
const SUBJECT = 'Jane Wombat HIV clinic';
const HIDDEN = CONVERSATION_MARK.encrypted | CONVERSATION_MARK.subjectHidden;
const RECALL_FIELD = 'X-CallingTelephoneNumber: IPM.Note';

function parse(subject: string, rest = '') {
  const octets = toOctets(Buffer.from(`Subject: ${subject}\n${rest}\n\n`.replaceAll('\n', '\r\n')));
  const parsed = parseMime(octets);
  assert.ok(parsed.kind === 'continue');
  return { octets, entity: parsed.value };
}

function setUp(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-subjects-'));
  const clock = { nowMs: Date.parse('2030-03-15') };
  const nowMs = (): number => clock.nowMs;
  const store = openMarkStore(folder, nowMs);
  t.after(async () => {
    await store.close();
    rmSync(folder, { recursive: true });
  });
  const ports = { conversations: store, nowMs, models: { contact: {} } } as unknown as ConversationPorts;

  function hide(subject: string, options: Partial<HiddenSubject> = {}): Promise<void> {
    const original = { origin: 'original', organisation: 'main', sender: ANN, recipients: [GP] };
    const hiddenSubject = { ...original, subject, reach: 'everyone', isRepeated: false, ...options } as const;
    return recordConversation(ports, { keys: [], marks: 0, hiddenSubject });
  }

  /** By default, from another sender to another recipient. */
  async function lookUp(
    subject: string,
    {
      from = 'bob@clinic.example',
      to = 'lab@lab.example',
      rest = '',
      organisation = 'main',
      origin = 'later',
    } = {},
  ) {
    const { octets, entity } = parse(subject, rest);
    const referenced = [...referencedKeys(octets, entity), ...recalledKeys(octets, entity)];
    const thread = { referenced, own: [], markable: [], subjects: listSubjects(octets, entity), origin };
    const request = { zone: 'inside', claim: {}, receivedAtMs: nowMs(), thread } as unknown as FactsRequest;
    const facts = { author: { address: from }, ruleSetRef: { organisation }, recipients: [{ address: to }] };
    return findConversationFacts(ports, request, facts as never, await awaitOriginals(ports, request));
  }

  const repeats = async (...input: Parameters<typeof lookUp>): Promise<boolean> =>
    (await lookUp(...input)).repeatsHiddenSubject === true;
  return { folder, clock, store, ports, hide, lookUp, repeats };
}

it('finds a hidden subject whatever surrounds it, and however it is written', async (t) => {
  const { hide, lookUp, repeats } = setUp(t);
  await hide(SUBJECT);
  for (const subject of [
    SUBJECT,
    `Recall: ${SUBJECT}`,
    `Nicht gelesen: ${SUBJECT}`,
    `Отозвать: «${SUBJECT}»`,
    `撤回${SUBJECT}的邮件`,
    `Your request "${SUBJECT}" has been closed [Ticket#2041]`,
    `[Fwd: ${SUBJECT}]`,
    `{${SUBJECT}}`,
    `4711_${SUBJECT}'s follow-up`,
    'JANE  WOMBAT\n\thiv-Clinic',
    'Jane [EXT] Wombat {x} HIV clinic',
    'Ｊａｎｅ Wom\u00adbat HIV\u00a0clinic',
    '=?utf-8?q?Read=3A_Jane_Wom?= =?iso-8859-1?b?YmF0IEhJViBjbGluaWM=?=',
    `=?x-unknown?q?${SUBJECT.replaceAll(' ', '_')}?=`,
    `${'many words '.repeat(200)}${SUBJECT} ${'ก'.repeat(500)}`,
  ])
    assert.ok(await repeats(subject), subject);
  for (const rest of [
    `Thread-Topic: ${SUBJECT}`,
    `Subject: ${SUBJECT}`,
    `Content-Type: text/rfc822-headers\n\nSubject: ${SUBJECT}`,
  ])
    assert.ok(await repeats('Hello', { rest }), rest);
  assert.equal((await lookUp(`Read: ${SUBJECT}`)).conversationMarks, HIDDEN);
  for (const subject of ['Jane Wombat', 'John Wombat HIV clinic', 'Jane Wombat eye clinic', ''])
    assert.deepEqual(await lookUp(subject), {}, subject);
  assert.deepEqual(await lookUp(SUBJECT, { organisation: 'other' }), {});
});

it('finds a subject without its prefixes and tags, in any script, and when it has been truncated', async (t) => {
  const { hide, repeats } = setUp(t);
  const long = 'Biopsy of Mrs Jane Wombat, born 3 April 1955, shows a carcinoma of the left breast';
  for (const [original, later] of [
    ['AW: Re(2): [EXT] Otto Quokka {pdf-password=a b} liver scan', 'Accepted: Otto Quokka liver scan'],
    ['[Ticket #7] Confidential: Mia Numbat heart surgery', 'Mia Numbat heart surgery'],
    ['[Eva Bilby, psychiatry] Report', 'Read: [Eva Bilby, psychiatry] Report'],
    ['Kookaburra: kidney test', 'Read: Kookaburra: kidney test'],
    ['Befund Jürgen Weiß Onkologie', 'Rückruf: BEFUND JÜRGEN WEISS ONKOLOGIE'.normalize('NFD')],
    ['ΕΞΕΤΑΣΕΙΣ ΑΙΜΑΤΟΣ ΝΙΚΟΣ', 'Ανάκληση: Εξετάσεις αίματος Νίκος'],
    ['王芳艾滋病门诊', '关于王芳艾滋病门诊的问题'],
    ['山田太郎さんの検査結果', '開封済み山田太郎さんの検査結果について'],
    ['김민수 암 검사 결과 안내', '회수: 김민수 암 검사 결과 안내를'],
    ['ผลตรวจเลือดของคุณสมชายใจดี', 'เรียกคืนผลตรวจเลือดของคุณสมชายใจดีครับ'],
    ['Überweisung für Jürgen Quokka', 'AW: Ãœberweisung fÃ¼r JÃ¼rgen Quokka'],
    ['Überweisung für Jürgen Quokka', 'AW: ?berweisung f?r J?rgen Quokka'],
    ["Pat O'Numbat & Søn follow-up", '[#123] Pat O&#39;Numbat &amp; S&oslash;n follow-up'],
    ['Jo Bilby referral to the Tuesday clinic', '[Ticket#20270104] RE: Jo Bilby referral to the [...]'],
    ['Befund Jörg Müller Station 4', 'WG: Befund Joerg Mueller Station 4'],
    ['Befund Goetz Kaefer Station 5', 'WG: Befund Götz Käfer Station 5'],
    [long, `Recall: ${long}`.slice(0, 64)],
    [long, `[#12] ${long.slice(0, 32)}… was updated`],
  ] as const) {
    await hide(original);
    assert.ok(await repeats(later), later);
  }
});

it('does not recognise a subject by a few letters after a colon', async (t) => {
  const { hide, repeats } = setUp(t);
  for (const subject of ['Patient: 1', 'Diagnosis: A', 'Confidential: Update']) await hide(subject);
  for (const subject of ['Lunch on 1 March', 'Just a question', 'Software update tonight'])
    assert.equal(await repeats(subject, { from: ANN, to: GP }), false, subject);
  assert.ok(await repeats('Read: Diagnosis: A', { from: ANN }));
});

it('treats subjects that are too long to search as hidden ones', async (t) => {
  const { repeats } = setUp(t);
  const thai = (length: number): string =>
    Array.from({ length }, (_, n) => String.fromCodePoint(0xe01 + (Math.floor(n ** 1.5) % 46))).join('');
  assert.equal(await repeats(thai(1000)), false);
  assert.ok(await repeats(thai(5000)));
});

it('limits a short subject to its sender for a week or two, and to its recipient for a month or two', async (t) => {
  const { hide, lookUp, repeats, clock, store, folder } = setUp(t);
  const startMs = clock.nowMs;
  for (const subject of ['Hello', 'Re: Your appointment']) await hide(subject);
  for (const subject of ['Hello', 'Your appointment', 'Read: Hello'])
    assert.deepEqual(await lookUp(subject), {});
  assert.equal(await repeats('Othello', { from: ANN, to: GP }), false);
  assert.equal(await repeats('Hello', { from: ANN }), false, 'a single word counts only for its recipient');
  assert.ok(await repeats('Read: Hello', { to: GP }));
  for (const [days, bySender, byRecipient] of [
    [7, true, true],
    [14, false, true],
    [30, false, true],
    [60, false, false],
  ] as const) {
    clock.nowMs = startMs + days * DAY_MS;
    await store.prune(clock.nowMs);
    assert.equal(await repeats('Read: Your appointment', { from: ANN }), bySender, `sender, ${days} days`);
    assert.equal(await repeats('On your appointment', { to: GP }), byRecipient, `recipient, ${days} days`);
  }
  assert.equal(readdirSync(folder).length, 2);
  await store.prune(Date.parse('2030-06-01'));
  assert.equal(readdirSync(folder).length, 1, 'the digests with an address are deleted');
});

it("finds a short subject in a colleague's message if that also names the original", async (t) => {
  const { hide, repeats, ports } = setUp(t);
  await hide('Biopsy');
  await recordConversation(ports, { keys: ['<a@b>', 'topic:Biopsy'], marks: HIDDEN });
  assert.ok(await repeats('Fwd: Biopsy', { rest: 'References: <a@b>' }));
  assert.equal(await repeats('Fwd: Biopsy'), false);
});

it('does not let the message that hid a subject match itself when it is decided again', async (t) => {
  const { hide, repeats } = setUp(t);
  await hide(SUBJECT);
  await hide(SUBJECT, { origin: 'second', isRepeated: true });
  assert.equal(await repeats(SUBJECT, { origin: 'original' }), false);
  assert.ok(await repeats(SUBJECT, { origin: 'second' }));
});

it("keeps a subject that an outsider chose from affecting other recipients' mail", async (t) => {
  const { hide, lookUp, repeats, ports } = setUp(t);
  await recordConversation(ports, { keys: ownThreadKeys(parse(SUBJECT).entity.header), marks: HIDDEN });
  await hide(`Away: ${SUBJECT}`, { reach: 'recipients' });
  assert.deepEqual(await lookUp(`About ${SUBJECT}`, { from: ANN }), {});
  assert.ok(await repeats(`About ${SUBJECT}`, { to: GP }));
  assert.equal((await lookUp(`Re: ${SUBJECT}`)).conversationMarks, HIDDEN);
});

it('marks the conversation as encrypted, but does not hide the subject, if it was hidden only by PDF or webmail delivery', async (t) => {
  const { hide, lookUp } = setUp(t);
  await hide(SUBJECT, { reach: 'method' });
  const { conversationMarks, repeatsHiddenSubject } = await lookUp(`Read: ${SUBJECT}`);
  assert.equal(conversationMarks, CONVERSATION_MARK.encrypted);
  assert.equal(repeatsHiddenSubject, undefined);
});

it('finds the subjects that release 1.0.0 has hidden, also after their conversation has continued', async (t) => {
  const { store, lookUp, repeats, ports } = setUp(t);
  const topics = ['topic:JaneWombat,HIVclinic(urgent)', 'topic:王芳艾滋病门诊', 'topic:Biopsy'];
  await store.add(topics, HIDDEN);
  await store.add(['topic:OttoQuokkaliverscan'], CONVERSATION_MARK.encrypted);
  await recordConversation(ports, { keys: topics, marks: HIDDEN });
  for (const subject of [
    'Not read: [secure] JANE WOMBAT, HIV clinic (urgent) - see below',
    '[About Jane Wombat, HIV clinic (urgent)]',
    `${'word '.repeat(50)}Jane Wombat, HIV clinic (urgent)${' word'.repeat(50)}`,
    '关于王芳艾滋病门诊的问题',
  ])
    assert.ok(await repeats(subject), subject);
  assert.equal((await lookUp('Message recall: Biopsy', { rest: RECALL_FIELD })).conversationMarks, HIDDEN);
  for (const subject of ['Biopsy course', 'About Otto Quokka liver scan'])
    assert.deepEqual(await lookUp(subject), {});
});

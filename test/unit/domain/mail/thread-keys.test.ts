/** The keys by which a reply is matched to its original. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import {
  BARE_FORWARD_KEY,
  isReplyOrForward,
  meetingKeys,
  ownThreadKeys,
  referencedKeys,
} from '#domain/mail/thread-keys.ts';
import { appointment, writeTnef } from '#test/support/domain/formats/tnef/tnef-file.ts';
import { winmailPart } from '#test/support/domain/formats/tnef/unpacked.ts';

const ORIGINAL = 'Message-ID: <id@a.example>\nReferences: <root@a.example>\nSubject: Re: Lab results';

function parse(text: string) {
  const octets = toOctets(Buffer.from(`${text}\n\n`.replaceAll('\n', '\r\n')));
  const parsed = parseMime(octets);
  assert.ok(parsed.kind === 'continue');
  return { octets, entity: parsed.value };
}

function isRelated(text: string, original = ORIGINAL): boolean {
  const { octets, entity } = parse(text);
  const ownKeys = ownThreadKeys(parse(original).entity.header);
  return referencedKeys(octets, entity).some((key) => ownKeys.includes(key));
}

/** Outlook's index has 22 bytes at the start of a thread, and 5 more for each reply. */
const threadIndex = (bytes: number): string => `Thread-Index: ${Buffer.alloc(bytes, 1).toString('base64')}`;
const asAttachment = (type: string): string =>
  `Content-Type: multipart/mixed; boundary=b\n\n--b\nContent-Type: ${type}\nContent-Transfer-Encoding: base64\n\n${btoa(`${ORIGINAL}\n\nText`)}\n--b--`;

it('finds the original however a client refers to it', () => {
  for (const text of [
    'In-Reply-To: id@a.example',
    "In-Reply-To: <id@a.example> (Ann's message of Monday)",
    'In-Reply-To: <id@a.\n example>',
    'In-Reply-To: =?utf-8?q?=3Cid=40a=2Eexample=3E?=',
    'In-Reply-To: <\n <id@a.example>',
    'In-Reply-To: <id@a.example',
    'In-Reply-To: &lt;id@a.example&gt;',
    'References: id@a.example; x@b',
    'X-MS-Exchange-Parent-Message-Id: <id@a.example>',
    'References: <x@b>,<id@a.example><y@b>',
    `References: <root@a.example>${'\n <x@b>'.repeat(500)}`,
    `References:${'\n <x@b>'.repeat(500)} <id@a.example>`,
    `${threadIndex(27)}\nSubject: AW: [EXTERNAL] Lab results`,
    `${threadIndex(22)}\nSubject: TR : Lab results`,
    `${threadIndex(27)}\nSubject: RE: EXTERNAL: Lab results`,
    'Subject: Fwd: Lab results',
    'Subject: RV: Lab results',
    'Subject: Doorst.: Lab results',
    'Subject: [ann@a.example: Lab results]',
    'Subject: Fwd: Lab results - please advise',
    'Subject: Re: Lab results (corrected)',
    'X-Forwarded-Message-Id: <internal@a.example>\nReferences: <internal@a.example>\nSubject: Fwd: Lab results',
    'Subject: Re(2): Lab results',
    'Subject: EXTERNAL: Re: Lab results',
    'Subject: Fwd: ***SPAM*** Lab results',
    'Subject: [Fwd: Lab results]',
    'Subject: Lab results (fwd)',
    `${threadIndex(22)}\nThread-Topic: Lab results\nSubject: FW: Lab results - please check`,
    'In-Reply-To:\nSubject: Re: Lab results',
    asAttachment('message/rfc822'),
    asAttachment('text/rfc822-headers'),
    asAttachment('message/global-headers'),
    asAttachment('application/octet-stream; name=Results.EML'),
  ])
    assert.ok(isRelated(text), text);
});

it('finds the request of a ticket, even if the ticket system names only its own IDs', () => {
  for (const subject of [
    '[Ticket#2041] Lab results',
    'Lab results [example.org #2041]',
    '[Ticket 2041] Lab results',
    '[Ticket: 2041] Lab results',
    'Ticket #2041: Lab results',
    'Lab results Ticket #2041',
    '[HELP-12] Lab results',
    '[JIRA] (HELP-12) Lab results',
    'Re: (HELP-12) Lab results',
    'RE: INC0012345 - Lab results',
    '[GLPI #0002041] New ticket Lab results',
    'Re: [Request ID :##2041##] : Lab results',
    'Thanks for your inquiry (Lab results) [Ticket#2041]',
    'SD-44 Re: Lab results\nAuto-Submitted: auto-generated',
  ])
    for (const references of ['', '\nReferences: <ticket-2041@b.example>'])
      assert.ok(isRelated(`Subject: ${subject}${references}`), `${subject}${references}`);
  for (const subject of [
    'COVID-19 Lab results',
    'Invoice #4711 Lab results',
    '[Ticket#2041] Lab results party',
  ])
    assert.ok(!isRelated(`Subject: ${subject}`), subject);
});

it('finds the original of an automatic reply after any prefix', () => {
  for (const prefix of ['Received:', 'Out of Office:', 'Abwesenheitsnotiz:', 'Ticket Received -'])
    assert.ok(isRelated(`Auto-Submitted: auto-replied\nSubject: ${prefix} Lab results`), prefix);
});

it('keeps tickets apart although they share a subject', () => {
  const ticket = 'Subject: [Ticket #2] Your request';
  for (const text of [
    ticket,
    'Subject: Fwd: [Ticket #2] Your request - see below',
    'Subject: [Fwd: [Ticket #2] Your request]',
    'Subject: Ticket closed - [Ticket #2] Your request',
    'Subject: [HELP-7] [Ticket #2] Your request',
    'Auto-Submitted: auto-replied\nSubject: Automatic reply: [Ticket #2] Your request',
    `${threadIndex(27)}\nThread-Topic: [Ticket #2] Your request\nSubject: RE: New title`,
  ])
    assert.ok(isRelated(text, ticket), text);
  for (const text of [
    'Subject: [Ticket #3] Your request',
    'Auto-Submitted: auto-replied\nSubject: [Ticket #3] Your request',
    'In-Reply-To: <x@b>\nSubject: Re: [Ticket #3] Your request',
  ])
    assert.ok(!isRelated(text, ticket), text);
});

it('recognises a ticket whose number is written in another way', () => {
  for (const [original, later] of [
    ['[HELP-12] Results', '[JIRA] (HELP-12) Results'],
    ['[HELP-12] Results', 'HELP-12 Results\nAuto-Submitted: auto-generated'],
    ['[h24.example #2041] Results', '[Support #2041] Results'],
    ['[Ticket#2041] Results', 'Ticket 2041: Results'],
    ['[Fwd: [Ticket#2041] Results]', 'Re: [Ticket#2041] Results'],
  ]) {
    const reply = `In-Reply-To: <x@b>\nSubject: ${later}`;
    assert.ok(isRelated(reply, `Subject: ${original}`), later);
    assert.ok(!isRelated(reply.replace(/12|2041/, '7'), `Subject: ${original}`), later);
  }
});

it('gives a subject the same topic whatever tags and prefixes surround it', () => {
  for (const subject of ['Lab (fwd)', '[Fwd: Lab]', '[Fwd: [list] Lab]', '*URGENT* Lab', '**LAB**']) {
    assert.ok(isRelated(`Subject: Re: ${subject}`, `Subject: ${subject} [secure]`), subject);
    assert.ok(isRelated(`Subject: Re: ${subject} [EXT]`, `Subject: ${subject}`), subject);
    assert.ok(!isRelated('Subject: Re: *LUNCH*', `Subject: ${subject}`), subject);
  }
});

it('does not relate messages that only share a subject', () => {
  assert.ok(!isRelated(`${threadIndex(22)}\nSubject: Urgent: Lab results`));
  assert.ok(!isRelated(`${threadIndex(22)}\nSubject: Lab results`));
  assert.ok(!isRelated('Subject: HR: Lab results'));
  assert.ok(!isRelated('Subject: Re: Lab results party'));
  assert.ok(!isRelated('Subject: Re: (no subject)', 'Subject:'));
  assert.ok(!isRelated('In-Reply-To: <x@b>\nSubject: Re: Lab results'));
  assert.ok(!isRelated(`${threadIndex(27)}\nIn-Reply-To: <x@b>\nSubject: Re: Lab results`));
});

it('does not relate messages by a placeholder for a missing ID', () => {
  for (const text of ['References: <null>', 'References: undefined', 'References: < >'])
    assert.ok(!isRelated(text, text), text);
});

it('finds an attached message that has no Message-ID by its index', () => {
  assert.ok(isRelated(`Content-Type: message/rfc822\n\n${threadIndex(22)}`, threadIndex(22)));
});

const buildMeeting = (method: string, lines: string, type = 'text/calendar'): string =>
  `Content-Type: ${type}\n\nBEGIN:VCALENDAR\nMETHOD:${method}\nBEGIN:VEVENT\n${lines}\nEND:VEVENT\nEND:VCALENDAR`;

function getKeys(text: string): string[] {
  const { octets, entity } = parse(text);
  return referencedKeys(octets, entity);
}

it('relates the messages about a meeting by its UID', () => {
  const request = parse(buildMeeting('REQUEST', 'UID:7f@a.example'));
  const ownKeys = meetingKeys(request.octets, request.entity);
  const refersToMeeting = (text: string): boolean => getKeys(text).some((key) => ownKeys.includes(key));
  for (const text of [
    buildMeeting('REPLY', 'UID:7f@a.example'),
    buildMeeting('REQUEST', 'UID:7f_R20270201T090000@a.example'),
    buildMeeting('REQUEST', 'UID:80@a.example\nRELATED-TO:7f@a.example'),
    buildMeeting('CANCEL', 'uid;VALUE=TEXT:7f@a.\n example'),
    buildMeeting('PUBLISH', 'UID:7f@a.example', 'application/octet-stream; name=Review.ICS'),
    `Content-Type: message/rfc822\n\n${buildMeeting('REQUEST', 'UID:7f@a.example')}`,
  ])
    assert.ok(refersToMeeting(text), text);
  assert.ok(!refersToMeeting(buildMeeting('REPLY', 'UID:80@a.example')));
  assert.deepEqual(getKeys(buildMeeting('REPLY', 'UID:')), []);
});

it('reads the UID of a single or recurring meeting in winmail.dat', () => {
  for (const isSeries of [false, true]) {
    const properties = appointment({ startMs: 0, endMs: 1000, location: '', isSeries });
    const file = writeTnef({ messageClass: 'IPM.Schedule.Meeting.Request', subject: 'Plan', properties });
    const { octets, entity } = parse(winmailPart(file).replaceAll('\r', ''));
    assert.match(meetingKeys(octets, entity).join(), /^meeting:\w+$/);
    assert.deepEqual(referencedKeys(octets, entity), meetingKeys(octets, entity));
  }
});

it('treats a meeting response with a description but no In-Reply-To as a forward of an unknown message', () => {
  const isBare = (text: string): boolean => getKeys(text).includes(BARE_FORWARD_KEY);
  assert.ok(isBare(buildMeeting('REPLY', 'UID:7f\nDESCRIPTION:Staffing')));
  assert.ok(!isBare(buildMeeting('REPLY', 'UID:7f')));
  assert.ok(!isBare(buildMeeting('REQUEST', 'UID:7f\nDESCRIPTION:Staffing')));
  assert.ok(!isBare(`In-Reply-To: <x@b>\n${buildMeeting('REPLY', 'UID:7f\nDESCRIPTION:Staffing')}`));
});

it('counts a message as a reply only if it has references, a reply index, a known prefix or a generated ticket number', () => {
  const isReply = (text: string): boolean => isReplyOrForward(parse(text).entity.header);
  for (const text of [
    'In-Reply-To: <x@b>',
    `${threadIndex(27)}\nSubject: Accepted: Review`,
    'Subject: Odp: Oferta',
    'Auto-Submitted: auto-generated\nSubject: [Ticket#2041] [encrypted] Salary',
  ])
    assert.ok(isReply(text), text);
  assert.ok(!isReply(`${threadIndex(22)}\nSubject: HR: [encrypted] Salary`));
  assert.ok(!isReply('Subject: [HR-12] [encrypted] Salary'));
});

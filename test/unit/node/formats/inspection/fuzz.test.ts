/** Feeds mutated messages and calendars to the parsers that run in the pipeline, where an error quarantines the message. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { collectAttachmentFacts } from '#domain/mail/structure/attachment-facts.ts';
import { isMeetingRequest } from '#domain/mail/structure/meeting-request.ts';
import { detectWholeEncryption } from '#domain/mail/structure/whole-encryption.ts';
import { createMessageLimits } from '#node/formats/inspection/limits.ts';
import { readMessageParts } from '#node/formats/inspection/message-parts.ts';
import { summariseInvitation } from '#node/formats/pdf/invitation.ts';
import { fixture, fixtureNames, mail, parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import { appointment, writeTnef } from '#test/support/domain/formats/tnef/tnef-file.ts';
import { outlookMail } from '#test/support/domain/formats/tnef/unpacked.ts';
import { BINARY_MUTATORS, fuzz, fuzzSeed, TEXT_MUTATORS, toTokens } from '#test/support/fault/mutation.ts';
import { encodedPart, file, text, withFiles } from '#test/support/node/formats/inspection/messages.ts';

const SEED = fuzzSeed(5545);
const TOKENS = toTokens(
  '\r\n',
  '\r\n ',
  '\r\n\r\n',
  '\0',
  '\xff',
  ' ',
  '"',
  ';',
  ':',
  '=',
  '\\',
  '<',
  '&',
  '-',
  '0',
  '999999999',
  '=?utf-8?q?',
  '; charset=utf-7',
  'BEGIN:VEVENT\r\n',
  'begin 644 a\r\n',
  '-----BEGIN PGP MESSAGE-----\r\n',
);
const OPTIONS = { share: 1 / 3, seed: SEED, tokens: TOKENS, mutators: TEXT_MUTATORS };
const MARKER = 'PAT-1234567';

const INVITATION = `BEGIN:VCALENDAR
METHOD:REQUEST
BEGIN:VTIMEZONE
TZID:Custom
BEGIN:STANDARD
DTSTART:16010101T030000
TZOFFSETFROM:+0200
TZOFFSETTO:+0100
RRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=10
END:STANDARD
END:VTIMEZONE
BEGIN:VEVENT
UID:1
ORGANIZER;CN="Doe, Jo":mailto:jo@example.com
SUMMARY:Review\\, part two
X-ALT-DESC;FMTTYPE=text/html:<p>The <b>agenda</b></p>
DTSTART;TZID=Custom:20270112T090000
DURATION:PT1H
RRULE:FREQ=WEEKLY;COUNT=3
END:VEVENT
END:VCALENDAR
`;
const EMBEDDED_FILE = 'ATTACH;ENCODING=BASE64;VALUE=BINARY;X-FILENAME=a.txt:dGhlIGZpbmRpbmdz';

/** Returns the text that was found, and whether anything was handed over or reported instead. */
async function inspect(message: Buffer): Promise<{ foundText: string; isIncomplete: boolean }> {
  const octets = toOctets(message);
  const result = parseMime(octets);
  const outcome = { foundText: '', isIncomplete: result.kind === 'failed' };
  if (result.kind === 'failed') return outcome;
  const markIncomplete = (): void => {
    outcome.isIncomplete = true;
  };
  await readMessageParts(octets, result.value, {
    places: new Set(['subject', 'body', 'attachments']),
    limits: createMessageLimits(),
    text(content) {
      outcome.foundText += `${content}\n`;
    },
    document: markIncomplete,
    picture: markIncomplete,
    reportUnreadable: markIncomplete,
    reportUnknownCharset: markIncomplete,
  });
  collectAttachmentFacts(octets, result.value);
  detectWholeEncryption(octets, result.value);
  isMeetingRequest(octets, result.value);
  return outcome;
}

async function assertMarkerIsFound(attachment: string): Promise<void> {
  assert.ok((await inspect(Buffer.from(withFiles(attachment, text(MARKER))))).foundText.includes(MARKER));
}

describe(`content inspection, seed ${SEED}`, () => {
  it('reads a mutated message without an error', () =>
    fuzz({
      ...OPTIONS,
      cases: 400,
      corpus: [...fixtureNames.map(fixture), Buffer.from(text('begin 644 a.txt\r\n#86)C\r\n`\r\nend\r\n'))],
      feed: async (input) => void (await inspect(input)),
    }));

  it('reads or reports a mutated winmail.dat', () => {
    const meeting = writeTnef({
      messageClass: 'IPM.Microsoft Schedule.MtgReq',
      properties: appointment({ startMs: 1e12, endMs: 1e12, location: 'Room 7' }),
      files: [{ title: 'a.txt', content: Buffer.from(MARKER) }],
    });
    return fuzz({
      ...OPTIONS,
      cases: 500,
      corpus: [meeting],
      mutators: BINARY_MUTATORS,
      async feed(input) {
        const { foundText, isIncomplete } = await inspect(outlookMail(input, null));
        if (input.includes(MARKER)) assert.ok(isIncomplete || foundText.includes(MARKER), foundText);
      },
    });
  });

  it('reads the parts after a mutated calendar, and never treats one with an embedded file as a plain meeting request', () => {
    const toMessage = (calendar: Buffer): Buffer =>
      Buffer.from(encodedPart('Content-Type: text/calendar', calendar));
    const isRequest = (calendar: Buffer): boolean =>
      isMeetingRequest(toOctets(toMessage(calendar)), parseEntity(toMessage(calendar)));
    const corpus = [INVITATION, INVITATION.replace('UID:1', `UID:1\n${EMBEDDED_FILE}`)].map(mail);
    const [plain, withEmbeddedFile] = corpus;
    assert.equal(isRequest(plain), true);
    assert.equal(isRequest(withEmbeddedFile), false);
    return fuzz({
      ...OPTIONS,
      cases: 400,
      corpus,
      async feed(input) {
        await assertMarkerIsFound(file('invite.ics', input, 'text/calendar'));
        if (input.includes(`\r\n${EMBEDDED_FILE}\r\n`)) assert.equal(isRequest(input), false);
        const summary = summariseInvitation(input.toString(), 'en', { timeZone: 'Europe/Berlin' });
        assert.ok(JSON.stringify(summary).length < 5_000);
      },
    });
  });
});

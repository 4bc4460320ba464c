/** Unpacks mutated `winmail.dat` files: no error, a message of bounded size, and no loss of the text beside the file. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { joinText } from '#test/support/domain/formats/mime/fixture.ts';
import {
  appointment,
  commonText,
  votingButtons,
  writeTnef,
} from '#test/support/domain/formats/tnef/tnef-file.ts';
import { outlookMail, unpackAndSummarise, winmailPart } from '#test/support/domain/formats/tnef/unpacked.ts';
import { BINARY_MUTATORS, fuzz, fuzzSeed, splice, toTokens, truncate } from '#test/support/fault/mutation.ts';

const SEED = fuzzSeed(20_270_112);
const NOTE = 'A note of another server';

const RICH_TEXTS = toTokens(
  String.raw`{\rtf1\ansi\ansicpg1252\fromhtml1{\fonttbl{\f1\fcharset204 Cyr;}}{\*\htmltag64 <p>}\htmlrtf {\b\htmlrtf0 Gr\'fc\'dfe \f1 \'ef\'f0 \u8364?5\htmlrtf \par}\htmlrtf0{\*\htmltag84 <img src="cid:logo@1">}}`,
  String.raw`{\rtf1\ansi{\colortbl;\red255\green0\blue0;}\pard\b Bold\b0 \cf1\fs24 red\par{\field{\*\fldinst HYPERLINK "https://example.org/"}{\fldrslt link}}\trowd\intbl one\cell two\cell\row{\pict\pngblip 89504e47}}`,
);

const FILES = [
  writeTnef({
    rtf: RICH_TEXTS[0]!,
    files: [
      { title: 'PREISL~1.PDF', longName: 'Preisliste für Möbel.pdf', content: Buffer.from('%PDF the list') },
      { title: 'logo.png', contentId: 'logo@1', mediaType: 'image/png', content: Buffer.from('PNG') },
    ],
    messages: [
      {
        name: 'Forwarded',
        message: {
          subject: 'Prices',
          html: Buffer.from('<p>'),
          people: [{ name: 'Kim', address: 'kim@example.org', type: 1 }],
        },
      },
    ],
  }),
  writeTnef({
    messageClass: 'IPM.Microsoft Schedule.MtgReq',
    subject: 'Meeting',
    people: [{ name: 'Kim', address: 'kim@example.org', type: 2 }],
    properties: appointment({ startMs: 1e12, endMs: 1e12, location: 'Room 7' }),
  }),
  writeTnef({
    text: Buffer.from('Vote'),
    properties: [votingButtons(['Yes', 'No']), commonText(0x8524, 'Yes')],
    objects: 1,
  }),
  writeTnef({ messageClass: 'IPM.Note.SMIME', files: [{ title: 'smime.p7m', content: Buffer.of(0x30, 0) }] }),
];

function unpack(file: Buffer): void {
  const { notes, octets } = unpackAndSummarise(outlookMail(file, NOTE));
  const message = joinText(octets.chunks());
  assert.equal(notes.length, 1);
  assert.ok(message.includes(NOTE));
  assert.ok(octets.sizeBytes < 10 * file.length + 100_000, `${octets.sizeBytes} bytes`);
  if (notes[0]!.includes('was not unpacked')) assert.ok(message.includes(winmailPart(file)));
}

describe(`a mutated winmail.dat, seed ${SEED}`, () => {
  it('is unpacked or left as it is', () =>
    fuzz({
      cases: 1_000,
      share: 1 / 2,
      seed: SEED,
      corpus: FILES,
      tokens: toTokens('\r\0\n\0', '\r\n', '"', '\0\xd8'),
      mutators: BINARY_MUTATORS,
      feed: unpack,
    }));

  it('is unpacked or left as it is if the damage is inside its compressed text', () =>
    fuzz({
      cases: 200,
      share: 1 / 2,
      seed: SEED,
      corpus: RICH_TEXTS,
      tokens: toTokens(
        '{',
        '}',
        '\\',
        "\\'",
        '\\*',
        '\\u',
        '\\uc',
        '\\bin',
        '\\cell',
        '\\ansicpg',
        '-1',
        '999999999',
        '"',
      ),
      mutators: [splice, splice, splice, truncate],
      feed: (rtf) => unpack(writeTnef({ rtf })),
    }));
});

/** Converts Outlook's `winmail.dat` to ordinary parts, and leaves unreadable content unchanged. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { decompressRtf } from '#domain/formats/tnef/compressed-rtf.ts';
import { createTnefBudget, readTnef } from '#domain/formats/tnef/read-tnef.ts';
import { compressRtf } from '#test/support/domain/formats/tnef/compress-rtf.ts';
import { appointment, simpleTnef, unicode, writeTnef } from '#test/support/domain/formats/tnef/tnef-file.ts';
import { outlookMail, unpackAndSummarise, winmailPart } from '#test/support/domain/formats/tnef/unpacked.ts';

const LONG_NAME = 'Preisliste für Möbel 2027 – Größen.pdf';
const FILES = [
  { title: 'PREISL~1.PDF', longName: LONG_NAME, content: Buffer.from('%PDF the list') },
  { title: 'photo.jpg', content: Buffer.from('a photo'), mediaType: 'image/jpeg' },
];
const UNPACKED = ['winmail.dat was unpacked'];

/** HTML encapsulated in RTF, as Outlook stores it ([MS-OXRTFEX] §4.1). */
const FROM_HTML = String.raw`{\rtf1\ansi\ansicpg1252\fromhtml1 \deff0{\fonttbl{\f0\fswiss\fcharset0 Arial;}{\f1\fmodern\fcharset204 Cyr;}}
{\*\generator Microsoft Exchange Server;}{\*\htmltag19 <html>}{\*\htmltag50 <body>}{\*\htmltag64 <p>}\htmlrtf {\b\htmlrtf0
Gr\'fc\'dfe \f1 \'ef\'f0\'e8\f0  \u8364?5{\*\htmltag84 &amp;}\htmlrtf &\htmlrtf0  more\htmlrtf \par}\htmlrtf0
{\*\htmltag84 <img src="cid:logo@1">}{\*\htmltag72 </p>}{\*\htmltag58 </body>}{\*\htmltag27 </html>}}`;

describe('a winmail.dat', () => {
  it('whose body has a wrong checksum can be inspected, but is not converted', ({ mock }) => {
    const file = writeTnef({ rtf: Buffer.from(FROM_HTML), files: FILES });
    file[file.indexOf('LZFu') + 4]! ^= 1;
    const report = mock.fn();
    const { html, files } = readTnef(file, createTnefBudget(), report);
    assert.match(html?.text ?? '', /Grüße/);
    assert.equal(files.length, 2);
    assert.equal(report.mock.callCount(), 1);
    assert.match(unpackAndSummarise(outlookMail(file, 'x')).notes[0]!, /message body is corrupt/);
  });

  it('that holds an encrypted message does not replace the text next to it', () => {
    const files = [{ title: 'smime.p7m', content: Buffer.from('3000', 'hex') }];
    const file = writeTnef({ messageClass: 'IPM.Note.SMIME', files });
    assert.equal(unpackAndSummarise(outlookMail(file, '')).shape, 'application/pkcs7-mime smime.p7m');
    assert.equal(
      unpackAndSummarise(outlookMail(file, 'A disclaimer')).shape,
      'multipart/mixed(text/plain, application/pkcs7-mime smime.p7m)',
    );
  });

  it('is replaced by its files, with their long names, and all other bytes are unchanged', () => {
    const message = outlookMail(simpleTnef('See the list.', FILES), 'See the list.');
    const unpacked = unpackAndSummarise(message);
    assert.equal(
      unpacked.shape,
      `multipart/mixed(text/plain, application/pdf ${LONG_NAME}, image/jpeg photo.jpg)`,
    );
    assert.equal(unpacked.content(LONG_NAME).toString(), '%PDF the list');
    assert.deepEqual(unpacked.notes, UNPACKED);
    const tnefOffset = message.indexOf('--t\r\nContent-Type: application/ms-tnef');
    assert.deepEqual(
      Buffer.from(concatChunks(unpacked.octets.chunks(0, tnefOffset))),
      message.subarray(0, tnefOffset),
    );
  });

  it('that is the whole message becomes its text and files, under the same header', () => {
    const unpacked = unpackAndSummarise(outlookMail(simpleTnef('Grüße aus Köln', FILES.slice(1)), null));
    assert.equal(unpacked.shape, 'multipart/mixed(text/plain, image/jpeg photo.jpg)');
    assert.equal(unpacked.content('text/plain').toString(), 'Grüße aus Köln');
    assert.equal(unpacked.field('multipart/mixed', 'subject'), 'Prices');
  });

  it('yields the HTML inside RTF, with its images, as an alternative to the equivalent plain text', () => {
    const logo = {
      title: 'logo.png',
      contentId: 'logo@1',
      mediaType: 'image/png',
      content: Buffer.from('PNG'),
    };
    const file = writeTnef({ rtf: Buffer.from(FROM_HTML, 'latin1'), files: [logo, ...FILES] });
    const unpacked = unpackAndSummarise(outlookMail(file, 'Grüße при €5& more [cid:logo@1]'));
    assert.equal(
      unpacked.shape,
      `multipart/mixed(multipart/alternative(text/plain, multipart/related(text/html, image/png logo.png)), application/pdf ${LONG_NAME}, image/jpeg photo.jpg)`,
    );
    assert.equal(
      unpacked.content('text/html').toString(),
      '<html><body><p>Grüße при €5&amp; more<img src="cid:logo@1"></p></body></html>',
    );
    assert.equal(unpacked.field('logo.png', 'content-id'), '<logo@1>');
    assert.match(unpacked.field('logo.png', 'content-disposition') ?? '', /^inline/);
  });

  it('yields natively stored HTML in its own code page', () => {
    const html = Buffer.concat([Buffer.from('<p>'), Buffer.from([0xcf, 0xf0, 0xe8]), Buffer.from('</p>')]);
    const unpacked = unpackAndSummarise(outlookMail(writeTnef({ html, codePage: 1251 }), null));
    assert.equal(unpacked.shape, 'text/html');
    assert.deepEqual(unpacked.content('text/html'), html);
    assert.match(unpacked.field('text/html', 'content-type') ?? '', /charset=windows-1251/);
  });

  it('preserves the formatting, links and tables of an RTF body, but no active content', () => {
    const rtf = String.raw`{\rtf1\ansi{\colortbl;\red255\green0\blue0;}\pard\b Bold\b0  and \cf1 red\cf0  a<b\par
{\field{\*\fldinst HYPERLINK "https://example.org/"}{\fldrslt link}}{\field{\*\fldinst HYPERLINK "javascript:x"}{\fldrslt bad}}\par
\trowd\intbl one\cell two\cell\row\pard end\par}`;
    const html = unpackAndSummarise(outlookMail(writeTnef({ rtf: Buffer.from(rtf) }), null))
      .content('text/html')
      .toString();
    assert.match(html, /<div><b>Bold<\/b> and <span style="color:#ff0000">red<\/span> a&lt;b<\/div>/);
    assert.match(html, /<a href="https:\/\/example.org\/">link<\/a>bad</);
    assert.match(html, /<table[^>]*>\s*<tr><td>one<\/td><td>two<\/td><\/tr>\s*<\/table>\s*<div>end<\/div>/);
  });

  it('ignores an unknown RTF control word that is also the name of an object member', () => {
    const rtf = Buffer.from(String.raw`{\rtf1\ansi\b one\b0 \constructor  two\par}`);
    const html = unpackAndSummarise(outlookMail(writeTnef({ rtf }), null)).content('text/html');
    assert.match(html.toString(), /<b>one<\/b> two/);
  });

  it('adds its text as a second part if the message has a different one, and replaces a blank one', () => {
    const unpacked = unpackAndSummarise(
      outlookMail(simpleTnef('The text in Outlook', []), 'A note of another server'),
    );
    assert.equal(unpacked.shape, 'multipart/mixed(text/plain, text/plain)');
    assert.equal(
      unpackAndSummarise(outlookMail(simpleTnef('Only here', []), ' \r\n')).shape,
      'multipart/mixed(text/plain)',
    );
  });

  it('yields a forwarded item as a message, with its contents', () => {
    const inner = {
      subject: 'Größe',
      text: Buffer.from('the first message'),
      people: [{ name: 'Kim', address: 'kim@example.org', type: 1 as const }],
      properties: [unicode(0x0042, 'Lee Müller'), unicode(0x5d02, 'lee@example.org')],
      files: FILES.slice(0, 1),
    };
    const unpacked = unpackAndSummarise(
      outlookMail(writeTnef({ messages: [{ name: 'Fwd', message: inner }] }), 'See below'),
    );
    assert.equal(
      unpacked.shape,
      `multipart/mixed(text/plain, message/rfc822 Fwd.eml(multipart/mixed(text/plain, application/pdf ${LONG_NAME})))`,
    );
    assert.match(
      Buffer.from(concatChunks(unpacked.octets.chunks())).toString(),
      /From: =\?UTF-8\?B\?TGVlIE3DvGxsZXI=\?= <lee@example.org>/,
    );
  });
});

describe('a meeting in winmail.dat', () => {
  const startMs = Date.UTC(2026, 11, 1, 9);
  const schedule = { startMs, endMs: startMs + 3_600_000, location: 'Room 7, left' };
  const buildMeeting = (messageClass: string, isSeries = false) =>
    writeTnef({
      messageClass,
      subject: 'Plan; next year',
      text: Buffer.from('Bring the list'),
      properties: appointment({ ...schedule, isSeries }),
    });

  it('becomes a standard calendar part', () => {
    const unpacked = unpackAndSummarise(
      outlookMail(buildMeeting('IPM.Microsoft Schedule.MtgReq'), 'Bring the list'),
    );
    assert.equal(unpacked.shape, 'multipart/mixed(multipart/alternative(text/plain, text/calendar))');
    const calendar = unpacked.content('text/calendar').toString().replaceAll('\r\n ', '');
    for (const line of [
      'METHOD:REQUEST',
      'DTSTART:20261201T090000Z',
      'DTEND:20261201T100000Z',
      'SUMMARY:Plan\\; next year',
      'LOCATION:Room 7\\, left',
      'ORGANIZER:mailto:jo@example.com',
      'ATTENDEE;ROLE=REQ-PARTICIPANT;PARTSTAT=NEEDS-ACTION;RSVP=TRUE:mailto:kim@example.org',
      'ATTENDEE;ROLE=OPT-PARTICIPANT;PARTSTAT=NEEDS-ACTION;RSVP=TRUE:mailto:max@example.org',
    ])
      assert.ok(calendar.split('\r\n').includes(line), `${line} in\n${calendar}`);
    assert.match(unpacked.field('text/calendar', 'content-type') ?? '', /method=REQUEST/);
  });

  it('becomes a calendar reply if it is an acceptance', () => {
    const calendar = unpackAndSummarise(outlookMail(buildMeeting('IPM.Schedule.Meeting.Resp.Pos'), 'x'))
      .content('text/calendar')
      .toString();
    assert.match(
      calendar.replaceAll('\r\n ', ''),
      /METHOD:REPLY[\s\S]*ORGANIZER:mailto:kim@[\s\S]*PARTSTAT=ACCEPTED:mailto:jo@/,
    );
  });

  it('stays in winmail.dat next to its text if it is recurring, and the trace says so', () => {
    const unpacked = unpackAndSummarise(
      outlookMail(buildMeeting('IPM.Microsoft Schedule.MtgReq', true), 'Bring the list'),
    );
    assert.equal(unpacked.shape, 'multipart/mixed(text/plain, application/ms-tnef winmail.dat)');
    assert.match(
      unpacked.notes[0] ?? '',
      /remains attached because it contains a recurring or incomplete meeting/,
    );
  });
});

describe('unreadable content', () => {
  const notesOfUnchanged = (message: Buffer): readonly string[] => {
    const unpacked = unpackAndSummarise(message);
    assert.deepEqual(Buffer.from(concatChunks(unpacked.octets.chunks())), message);
    return unpacked.notes;
  };
  const intactFile = simpleTnef('x', FILES);

  it('is preserved byte for byte, and the trace says why', () => {
    assert.match(
      notesOfUnchanged(outlookMail(intactFile.subarray(0, -12), 'x'))[0]!,
      /was not unpacked: it is truncated or corrupt/,
    );
    assert.match(notesOfUnchanged(outlookMail(Buffer.from('no such thing'), 'x'))[0]!, /not in TNEF format/);
    const deep = Array.from({ length: 12 }).reduce<object>(
      (message) => ({ messages: [{ name: 'm', message }] }),
      {},
    );
    assert.match(notesOfUnchanged(outlookMail(writeTnef(deep), 'x'))[0]!, /nested too deeply/);
  });

  it('is preserved if the start of any of its files is damaged, which would lose a file', () => {
    // The attachment level, and the ID of the attribute that starts each file.
    const start = Buffer.of(2, 0x02, 0x90);
    for (const offset of [intactFile.indexOf(start), intactFile.lastIndexOf(start)])
      assert.match(
        notesOfUnchanged(outlookMail(Buffer.from(intactFile).fill(0, offset, offset + 3), 'x'))[0]!,
        /corrupt/,
      );
  });

  it('is left alone if a signature covers it', () => {
    const signed = [
      'Content-Type: multipart/signed; boundary=s; protocol="application/pkcs7-signature"',
      '',
      '--s',
      winmailPart(intactFile),
    ];
    const message = Buffer.from(
      [...signed, '--s', 'Content-Type: application/pkcs7-signature', '', 'x', '--s--', ''].join('\r\n'),
    );
    assert.match(notesOfUnchanged(message)[0]!, /it is part of signed content/);
  });

  it('such as an embedded object or a task stays in winmail.dat, next to the unpacked parts', () => {
    const withObject = unpackAndSummarise(
      outlookMail(writeTnef({ text: Buffer.from('x'), files: FILES.slice(1), objects: 1 }), 'x'),
    );
    assert.equal(
      withObject.shape,
      'multipart/mixed(text/plain, image/jpeg photo.jpg, application/ms-tnef winmail.dat)',
    );
    const withTask = unpackAndSummarise(
      outlookMail(writeTnef({ messageClass: 'IPM.TaskRequest', text: Buffer.from('Do it') }), null),
    );
    assert.equal(withTask.shape, 'multipart/mixed(text/plain, application/ms-tnef winmail.dat)');
  });

  it('never expands beyond the limit, however well it is compressed', () => {
    const rtf = Buffer.from(`{\\rtf1 ${'a'.repeat(1000)}}`);
    const packed = compressRtf(rtf);
    assert.ok(packed.length < 200);
    assert.deepEqual(decompressRtf(packed, rtf.length), rtf);
    assert.throws(() => decompressRtf(packed, rtf.length - 1), /its message body is too large/);
  });
});

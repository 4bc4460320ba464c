/** Where a message can carry text, and what counts as unreadable. In these messages, only pictures need the confined process. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deflateSync } from 'node:zlib';
import { toOctets } from '#domain/formats/mime/octets.ts';
import type { ScopedQuery } from '#domain/policy/content/inspection.ts';
import { detectFiles } from '#node/formats/inspection/detect-files.ts';
import { inspectMessage } from '#node/formats/inspection/inspect-message.ts';
import type { DocumentPort } from '#node/formats/inspection/port.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import { simpleTnef, writeTnef } from '#test/support/domain/formats/tnef/tnef-file.ts';
import {
  encodedPart,
  file,
  findings,
  multipart,
  part,
  text,
  withFiles,
} from '#test/support/node/formats/inspection/messages.ts';

/** Every picture is blank, and there is no OCR. */
const blankPictureReader: DocumentPort = async ({ task, limits }) => {
  assert.equal(task.kind, 'picture', 'the confined process was called for something other than a picture');
  const picture = { isPhoto: false, isAnimated: false, letters: 0 };
  return { unreadable: [], remainingLimits: limits, cpuTimeMs: 0, picture };
};
const FIRST_ID = 'PAT-0000001';
const SECOND_ID = 'PAT-0000002';
const html = (body: string): string => part('Content-Type: text/html', body);
const asAttachment = (message: string): string => part('Content-Type: message/rfc822', message);
const smime = (cms: Buffer): string =>
  encodedPart('Content-Type: application/pkcs7-mime; name=smime.p7m', cms);
const hex = (digits: string): Buffer => Buffer.from(digits, 'hex');

/** A BER element of indefinite length. */
const ber = (tag: number, ...content: Buffer[]): Buffer =>
  Buffer.concat([Buffer.of(tag, 0x80), ...content, Buffer.of(0, 0)]);
function cms(type: string, algorithm: Buffer, content: Buffer | null, ...rest: Buffer[]): Buffer {
  const bytes = content && ber(0xa0, hex(`0484${content.length.toString(16).padStart(8, '0')}`), content);
  const encapsulated = ber(0x30, hex('06092a864886f70d010701'), ...(bytes ? [bytes] : []));
  return ber(0x30, hex(type), ber(0xa0, ber(0x30, hex('020101'), algorithm, encapsulated, ...rest)));
}
const buildSigned = (content: Buffer | string | null): Buffer =>
  cms('06092a864886f70d010702', hex('3100'), content === null ? null : Buffer.from(content), hex('3100'));
const buildCompressed = (content: Buffer | string): Buffer =>
  cms('060b2a864886f70d0109100109', hex('300d060b2a864886f70d0109100308'), deflateSync(content));
const ENVELOPED = ber(0x30, hex('06092a864886f70d010703'), Buffer.alloc(64));
const ARMOUR = '-----BEGIN PGP MESSAGE-----\r\n\r\nhQEMAwAAAAAAAAAA\r\n-----END PGP MESSAGE-----\r\n';
/** `uuencode` of `FIRST_ID` with a line feed. */
const UUENCODED = 'begin 644 list.txt\r\n,4$%4+3`P,#`P,#$*\r\n`\r\nend\r\n';

function png(width: number, height: number): Buffer {
  const bytes = Buffer.concat([hex('89504e470d0a1a0a0000000d49484452'), Buffer.alloc(40)]);
  bytes.writeUInt32BE(width, 16);
  bytes.writeUInt32BE(height, 20);
  return bytes;
}
const jpeg = (size: string): Buffer =>
  Buffer.concat([hex(`ffd8ffe000040000ffc0001108${size}`), Buffer.alloc(30_000)]);
const withInlinePicture = (picture: Buffer): string =>
  multipart(
    'related',
    html('<img src="cid:a">'),
    encodedPart('Content-Type: image/png; name=image001.png\r\nContent-ID: <a>', picture),
  );
const calendar = (...lines: string[]): string =>
  part('Content-Type: text/calendar', ['BEGIN:VCALENDAR', ...lines, 'END:VCALENDAR'].join('\r\n'));
const winmail = (bytes: Buffer): string => file('winmail.dat', bytes, 'application/ms-tnef');

const UTF7 = 'P+AEE-T-0000001';
const inCharset = (charset: string, bytes: string): string =>
  encodedPart(`Content-Type: text/plain; charset=${charset}`, Buffer.from(bytes, 'latin1'));
const utf8 = (content: string): string => Buffer.from(content).toString('latin1');
/** "диагноз" in Windows-1251. */
const CYRILLIC = '\xe4\xe8\xe0\xe3\xed\xee\xe7';

const CASES: Record<string, readonly [message: string, ...expected: string[]]> = {
  'harmless attachments': [withFiles(file('a.txt', 'Hello'), file('empty.bin', ''))],
  'UTF-7 in the text': [inCharset('utf-7', UTF7), 'body 1'],
  'UTF-7 that HTML declares': [html(`<meta charset="utf-7">${UTF7}`), 'body 1'],
  'UTF-7 in a file name': [withFiles(file(`=?utf-7?B?${btoa(UTF7)}?=`, 'Hello')), 'attachments 1'],
  'big-endian UTF-16': [
    inCharset('utf-16', Buffer.from(`\ufeff${FIRST_ID}`, 'utf16le').swap16().toString('latin1')),
    'body 1',
  ],
  'ASCII under an unknown label': [inCharset('default', FIRST_ID), 'body 1'],
  'an unknown charset': [inCharset('cp850', `${FIRST_ID} \x81`), 'body 1', 'body unsupported'],
  'Cyrillic that is labelled as UTF-8': [inCharset('utf-8', CYRILLIC), 'body unsupported'],
  'Japanese that is labelled as UTF-8': [
    inCharset('utf-8', '\x90f\x92f\x8f\x91\x82\xf0\x93Y\x95t\x82\xa2\x82\xbd\x82\xb5\x82\xdc\x82\xb7'),
    'body unsupported',
  ],
  'Cyrillic under its own label': [inCharset('windows-1251', CYRILLIC)],
  'Cyrillic in a file without a label': [
    withFiles(file('a.csv', Buffer.from(`${FIRST_ID};${CYRILLIC}`, 'latin1'))),
    'attachments 1',
    'attachments unsupported',
  ],
  'Cyrillic in a mislabelled subject': [
    `Subject: =?utf-8?B?${btoa(CYRILLIC)}?=\r\n${text('')}`,
    'subject unsupported',
  ],
  'Western text in a mislabelled subject': [`Subject: =?utf-8?Q?=DCberweisung?=\r\n${text('')}`, 'subject 1'],
  'text that its charset cannot decode': [
    inCharset('shift_jis', '\xfd\xfe \xff\xfd \xfe'),
    'body unsupported',
  ],
  'one byte that its charset cannot decode': [inCharset('shift_jis', '\x90\x66\x92\x66 \xff')],
  'UTF-8 that is labelled as ASCII': [inCharset('ansi_x3.4-1968', utf8('Überweisung')), 'body 1'],
  'UTF-8 that is labelled as Chinese': [inCharset('gb2312', utf8('Überweisung')), 'body 1'],
  'UTF-8 with a stray byte': [inCharset('utf-8', `${utf8('Überweisung, Grüße, диагноз')} \x92`), 'body 1'],
  'a subject that is cut off within a character': [
    `Subject: =?utf-8?B?${btoa(utf8('Überweisung 患者の診断書').slice(0, -1))}?=\r\n${text('')}`,
    'subject 1',
  ],
  'Czech and Turkish in a file without a label': [
    withFiles(file('a.csv', Buffer.from(`${FIRST_ID};Krom\xec\xf8\xed\x9e;d\xfc\xfe\xfc\xfe`, 'latin1'))),
    'attachments 1',
  ],
  'ASCII that is labelled as UTF-16': [inCharset('utf-16', FIRST_ID), 'body 1'],
  'UTF-16 that is labelled as Cyrillic': [
    inCharset('koi8-r', Buffer.from(`\ufeff${FIRST_ID}`, 'utf16le').toString('latin1')),
    'body 1',
  ],
  'mislabelled Western text with many accents and ornaments': [
    inCharset(
      'utf-8',
      '\x84Größe\x93 «\xa0À l\x92été\xa0»\x85 ações hääyö þýðing ¤º°°º¤ø,¸¸ \x97\x97\x97\x97',
    ),
  ],
  'an unknown charset of seven bits': [inCharset('iso-2022-kr', '\x1b$)C\x0e>H\x0f'), 'body unsupported'],
  'an unknown charset in the subject': [`Subject: =?cp850?Q?=81?=\r\n${text('')}`, 'subject unsupported'],
  'an unknown charset in a file name': [
    withFiles(part("Content-Type: text/plain; name*=cp850''%84.txt", 'Hello')),
    'attachments unsupported',
  ],
  'an unknown transfer encoding': [
    part('Content-Transfer-Encoding: base-64', btoa(FIRST_ID)),
    'body unsupported',
  ],
  'a misspelt 8bit': [part('Content-Transfer-Encoding: 8-bit', FIRST_ID), 'body 1'],
  'an encoded subject': [`Subject: =?utf-8?B?${btoa(FIRST_ID)}?=\r\n${text('')}`, 'subject 1'],
  'a value in several places, which counts once': [
    `Subject: ${FIRST_ID}\r\n${multipart('mixed', multipart('alternative', text(`${FIRST_ID} ${SECOND_ID}`), html(SECOND_ID)), file('a.txt', `${SECOND_ID} PAT-0000003`))}`,
    'subject 1',
    'body 1',
    'attachments 1',
  ],
  'alternatives that differ': [multipart('alternative', text(FIRST_ID), html(SECOND_ID)), 'body 2'],
  'HTML with references and tags inside a word': [html('<p>P<b>AT</b>&#45;000<span>0001</span>'), 'body 1'],
  'a file in a data URL': [html(`<a href="data:text/plain;base64,${btoa(FIRST_ID)}">x</a>`), 'attachments 1'],
  'UTF-16': [
    encodedPart('Content-Type: text/plain; charset=utf-16le', Buffer.from(FIRST_ID, 'utf16le')),
    'body 1',
  ],
  'a UTF-16 file that is labelled as UTF-8': [
    withFiles(file('a.csv', Buffer.from(`\ufeff${FIRST_ID}`, 'utf16le'), 'text/csv; charset=utf-8')),
    'attachments 1',
  ],
  'Western text that is labelled as UTF-8': [
    encodedPart('Content-Type: text/plain; charset=utf-8', Buffer.from('Überweisung', 'latin1')),
    'body 1',
  ],
  'UTF-8 that is labelled as Western': [
    encodedPart('Content-Type: text/plain; charset=iso-8859-1', 'Überweisung'),
    'body 1',
  ],
  'a file name without spaces': [withFiles(file('DischargeLetter.txt', 'x')), 'attachments 1'],
  'flowed text': [part('Content-Type: text/plain; format=flowed; delsp=yes', 'PAT-000 \r\n0001'), 'body 1'],
  'a file name': [withFiles(file(`${FIRST_ID}.txt`, 'x')), 'attachments 1'],
  'a text that is labelled as a picture': [
    withFiles(file('logo.png', FIRST_ID, 'image/png')),
    'attachments 1',
  ],
  'binary data after a text': [
    withFiles(file('a.txt', `${'text '.repeat(1000)}${'\x01\x02'.repeat(500)}`)),
    'attachments unsupported',
  ],
  'an epilogue': [`${withFiles()}${FIRST_ID}\r\n`, 'body 1'],
  'a part after the closing delimiter': [`${withFiles()}${file('a.txt', FIRST_ID)}`, 'body damaged'],
  'an attached message': [
    withFiles(asAttachment(`Subject: ${FIRST_ID}\r\n${text(SECOND_ID)}`)),
    'attachments 2',
  ],
  'an encoded attached message': [
    withFiles(file('a.dat', withFiles(file('a.txt', FIRST_ID)))),
    'attachments 1',
  ],
  'a calendar with a folded line and a file': [
    calendar('DESCRIPTION:See\\nPAT-00', ' 00001', `ATTACH;ENCODING=BASE64;VALUE=BINARY:${btoa(SECOND_ID)}`),
    'body 1',
    'attachments 1',
  ],
  uuencode: [text(`${SECOND_ID}\r\n${UUENCODED}Bye`), 'body 1', 'attachments 1'],
  'uuencode without its end': [text(UUENCODED.replace('end', '')), 'body unsupported'],
  'prose that resembles uuencode': [text('begin 2024 with a plan\r\nand carry on\r\n')],
  'winmail.dat': [
    withFiles(winmail(simpleTnef(FIRST_ID, [{ title: 'a.txt', content: Buffer.from(SECOND_ID) }]))),
    'body 1',
    'attachments 1',
  ],
  'winmail.dat under another name': [
    withFiles(file('ATT0001.bin', simpleTnef(FIRST_ID, []))),
    'attachments 1',
  ],
  'winmail.dat with an OLE object': [withFiles(winmail(writeTnef({ objects: 1 }))), 'body unsupported'],
  'ASCII in an unknown code page': [
    withFiles(winmail(writeTnef({ codePage: 850, text: Buffer.from(FIRST_ID) }))),
    'body 1',
  ],
  'other text in an unknown code page': [
    withFiles(winmail(writeTnef({ codePage: 850, text: Buffer.of(0x81) }))),
    'body unsupported',
  ],
  'the code page of UTF-7': [
    withFiles(winmail(writeTnef({ codePage: 65000, text: Buffer.from(UTF7) }))),
    'body unsupported',
  ],
  'an RTF body in an unknown code page': [
    withFiles(winmail(writeTnef({ rtf: Buffer.from("{\\rtf1\\ansicpg850 \\'81}") }))),
    'body unsupported',
  ],
  'a truncated winmail.dat': [withFiles(winmail(simpleTnef(FIRST_ID, []).subarray(0, -9))), 'body damaged'],
  'opaque-signed S/MIME': [
    smime(buildSigned(multipart('mixed', text(FIRST_ID), file('a.txt', SECOND_ID)))),
    'body 1',
    'attachments 1',
  ],
  'compressed and signed S/MIME': [smime(buildCompressed(smime(buildSigned(text(FIRST_ID))))), 'body 1'],
  'a signed file': [withFiles(file('a.txt.p7m', buildSigned(FIRST_ID))), 'attachments 1'],
  'a detached signature': [
    multipart('signed', text(FIRST_ID), file('smime.p7s', buildSigned(null), 'application/pkcs7-signature')),
    'body 1',
  ],
  'a text in the place of a signature': [
    multipart('signed', text(''), file('smime.p7s', FIRST_ID, 'application/pkcs7-signature')),
    'attachments 1',
  ],
  'encrypted S/MIME': [smime(ENVELOPED), 'body encrypted'],
  'PGP/MIME': [
    multipart(
      'encrypted',
      part('Content-Type: application/pgp-encrypted', 'Version: 1\r\n'),
      file('encrypted.asc', ARMOUR),
    ),
    'body encrypted',
  ],
  'inline PGP beside text': [text(`${FIRST_ID}\r\n${ARMOUR}`), 'body 1', 'body encrypted'],
  'an encrypted file with text after it': [
    withFiles(file('a.asc', `${ARMOUR}${FIRST_ID}`)),
    'attachments 1',
    'attachments encrypted',
  ],
  'a fragment': [part('Content-Type: message/partial; id=a; number=2', 'QUJD'), 'attachments unsupported'],
  'a file of an unknown type': [
    withFiles(file('data.bin', Buffer.alloc(2000, 1))),
    'attachments unsupported',
  ],
  'a logo': [withInlinePicture(png(600, 200))],
  'a JPEG logo with much metadata': [withInlinePicture(jpeg('00c80258'))],
  'a logo that Outlook has attached': [withFiles(file('image002.png', png(600, 200), 'image/png'))],
  'a logo that is marked as an attachment': [
    multipart(
      'mixed',
      html('<img src="cid:a">'),
      `Content-ID: <a>\r\n${file('a.png', png(99, 99), 'image/png')}`,
    ),
  ],
  'a square logo': [withInlinePicture(png(512, 512))],
  'a banner for high-resolution screens': [withInlinePicture(png(1200, 400))],
  'a JPEG banner': [withInlinePicture(jpeg('012c04b0'))],
  'a narrow receipt': [withInlinePicture(jpeg('04b0012c')), 'body no-text'],
  'logos under the other names that Outlook gives them': [
    withFiles(
      ...['Outlook-k3bq1xzt.png', '~WRD0001.jpg', 'image482913.png'].map((name) => file(name, png(99, 99))),
    ),
  ],
  'a pasted screenshot': [withInlinePicture(png(1280, 720)), 'body no-text'],
  'a photo in the text': [withInlinePicture(jpeg('0bb80fa0')), 'body no-text'],
  'an attached picture, however small': [
    withFiles(file('scan.png', png(300, 200), 'image/png')),
    'attachments no-text',
  ],
  'wrappers nested too deeply': [
    withFiles(
      file(
        'a.p7m',
        Array.from({ length: 10 }).reduce<Buffer>((inner) => buildSigned(inner), Buffer.from(FIRST_ID)),
      ),
    ),
    'attachments too-deep',
  ],
};

describe('inspecting a message', () => {
  for (const [name, [message, ...expected]] of Object.entries(CASES))
    it(`reports ${expected.join(', ') || 'nothing'} for ${name}`, async () =>
      assert.deepEqual(await findings(message, blankPictureReader), expected));

  it('reads only the places that a query names', async () => {
    const message = `Subject: ${FIRST_ID}\r\n${multipart('mixed', text(`${FIRST_ID} ${SECOND_ID}`), file('a.pdf', '%PDF-1.7'))}`;
    assert.deepEqual(await findings(message, blankPictureReader, ['subject']), ['subject 1']);
    assert.deepEqual(await findings(message, blankPictureReader, ['body']), ['body 2']);
  });

  it('counts text that was decrypted into an attachment as the body too', async () => {
    const attachedAs = (name: string): string =>
      withFiles(file(name, `\ufeff${FIRST_ID}`, 'application/x-octet-stream'));
    for (const name of ['decrypted-message.txt', 'decrypted-message-2.html'])
      for (const place of ['body', 'attachments'] as const)
        assert.deepEqual(await findings(attachedAs(name), blankPictureReader, [place]), [`${place} 1`]);
    assert.deepEqual(await findings(attachedAs('notes.txt'), blankPictureReader, ['body']), []);
  });

  it('reports ciphertext and pasted pictures to a query for attachments too', async () => {
    assert.deepEqual(await findings(smime(ENVELOPED), blankPictureReader, ['attachments']), [
      'attachments encrypted',
    ]);
    assert.deepEqual(await findings(withInlinePicture(png(1280, 720)), blankPictureReader, ['attachments']), [
      'attachments no-text',
    ]);
  });

  it('stops a compression bomb', async () => {
    assert.deepEqual(await findings(smime(buildCompressed(Buffer.alloc(51 << 20))), blankPictureReader), [
      'body too-large',
    ]);
  });

  it('shares one time budget between the documents of a message', async () => {
    const timeouts: number[] = [];
    const slowReader: DocumentPort = async ({ timeoutMs, limits }) => {
      timeouts.push(timeoutMs);
      return { unreadable: [], remainingLimits: limits, cpuTimeMs: timeoutMs };
    };
    const message = withFiles(...Array.from({ length: 5 }, () => file('a.pdf', '%PDF-1.7')));
    assert.deepEqual(await findings(message, slowReader), ['attachments too-large']);
    assert.deepEqual(timeouts, [20_000, 20_000, 5_000]);
  });
});

describe('detecting the types of attachments', () => {
  async function listDetectedTypes(message: string): Promise<string[]> {
    const octets = toOctets(Buffer.from(message));
    const files = await detectFiles(octets, parseEntity(octets), blankPictureReader);
    return files.map(({ name, detectedType }) => `${name}: ${detectedType}`);
  }

  it('uses the content, also in attached messages and winmail.dat, and ignores pictures in the text', async () => {
    const packed = winmail(simpleTnef('', [{ title: 'b.txt', content: png(1, 1) }]));
    const message = multipart(
      'mixed',
      withInlinePicture(png(1280, 720)),
      asAttachment(withFiles(file('a.jpg', '%PDF-1.7', 'image/jpeg'))),
      packed,
    );
    assert.deepEqual(await listDetectedTypes(message), [
      ': message/rfc822',
      'a.jpg: application/pdf',
      'b.txt: image/png',
    ]);
  });

  it('reports an empty name and type for a truncated winmail.dat', async () => {
    assert.deepEqual(await listDetectedTypes(withFiles(winmail(simpleTnef(FIRST_ID, []).subarray(0, -9)))), [
      ': ',
    ]);
  });
});

describe('several queries', () => {
  it('share a search, and each gets the counts that it would get alone', async () => {
    const body = `Diagnosis for ${FIRST_ID}, case K-12. BSN 111222333, DE89 3704 0044 0532 0130 00.`;
    const octets = toOctets(Buffer.from(`Subject: Diagnosis\r\n${text(body)}`));
    const wordList = (name: string | null, ...entries: string[]) => [{ name, entries }];
    const queries: ScopedQuery[] = [
      {
        query: { words: wordList(null, 'diagnosis', 'case'), patterns: ['/PAT-\\d+/'], detectors: ['iban'] },
        in: ['subject', 'body'],
      },
      { query: { words: wordList(null, 'diagnosis'), patterns: [], detectors: [] }, in: ['body'] },
      {
        query: {
          words: wordList('terms', 'diagnosis'),
          patterns: ['/x{9}/', '/K-\\d+/'],
          detectors: ['nl-bsn'],
        },
        in: ['body', 'subject'],
      },
    ];
    const results = await inspectMessage(octets, parseEntity(octets), queries, {
      documents: blankPictureReader,
    });
    assert.deepEqual(
      results.map(({ counts }) => ({ subject: counts.subject, body: counts.body })),
      [
        { subject: { words: 1 }, body: { words: 1, 'pattern:1': 1, iban: 1 } },
        { subject: {}, body: { words: 1 } },
        { subject: { 'list:terms': 1 }, body: { 'pattern:2': 1, 'nl-bsn': 1 } },
      ],
    );
  });
});

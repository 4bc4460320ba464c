/** Extracting the text of documents for content rules. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { isArchive, sniffMediaType } from '#node/formats/documents/file-type.ts';
import { compoundFile } from '#test/support/node/formats/documents/compound-file.ts';
import { read } from '#test/support/node/formats/documents/read.ts';

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const toUtf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const PNG = latin1('\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0\0\x64\0\0\0\x28');

async function readText(content: Buffer | string): Promise<string> {
  const { text, causes } = await read(content);
  assert.deepEqual(causes, []);
  return text;
}

describe('text', () => {
  const CSV = 'Name;Diagnose\r\nMüller;Übelkeit\r\n';

  it('is read in the encodings in which Windows saves it', async () => {
    const forms = [
      CSV,
      `\ufeff${CSV}`,
      latin1(CSV),
      toUtf16(CSV),
      toUtf16(`\ufeff${CSV}`),
      toUtf16(CSV).swap16(),
    ];
    for (const form of forms) assert.equal(await readText(form), CSV);
    assert.equal(await readText(Buffer.concat([latin1(CSV), Buffer.from(CSV)])), CSV + CSV);
  });

  it('is not mistaken for a format whose signature it happens to begin with', () => {
    for (const start of [
      'BMI;Name',
      'MZ Clinic',
      'ID3,Name',
      'PK,1',
      '<5 patients',
      'From: Anna\nSubject: x\n\n',
    ])
      assert.equal(sniffMediaType(Buffer.from(start.padEnd(300, ' text'))), 'text/plain', start);
  });

  it('is unreadable if it is non-Western and declares no charset', async () => {
    const koi8 = '\xc4\xc9\xc1\xc7\xce\xcf\xda';
    for (const content of [CSV + koi8, `<html>${koi8}</html>`, `<?xml version="1.0"?><a>${koi8}</a>`])
      assert.deepEqual((await read(latin1(content))).causes, ['unsupported']);
  });

  it('is decoded with the syllables that Windows adds to EUC-KR', async () => {
    const html = '<meta charset="ks_c_5601-1987">\x81\x41\x8c\x63\xb9\xe6 \xa1\x41\xc6\x52';
    assert.equal((await readText(latin1(html))).trim(), '갂똠방 좥힣');
  });

  it('is cut off at the character limit and reported as too large', async () => {
    const { text, causes } = await read('x'.repeat(20), { characters: 10 });
    assert.equal(text, 'xxxxxxxxxx\n');
    assert.deepEqual(causes, ['too-large']);
  });

  it('is not detected in binary data that begins with half a byte-order mark', async () => {
    const binary = Buffer.from(
      Array.from({ length: 200 }, (_, index) => (index % 8 === 4 ? 0 : 0x30 + (index % 64))),
    );
    for (const first of [0xfe, 0xff])
      assert.deepEqual((await read(Buffer.from(binary).fill(first, 0, 1))).causes, ['unsupported']);
  });

  it('is unreadable if it is or becomes binary data, another encoding, ciphertext or a picture', async () => {
    const binary = Buffer.from(Array.from({ length: 9_000 }, (_, index) => (index * 7) % 256));
    for (const [content, cause] of [
      [binary, 'unsupported'],
      [Buffer.concat([Buffer.from(CSV.repeat(200)), binary]), 'unsupported'],
      [Buffer.concat([Buffer.from(CSV.repeat(200)), toUtf16(CSV)]), 'unsupported'],
      ['Hello\n-----BEGIN PGP MESSAGE-----\n\nhQEM\n', 'encrypted'],
      [PNG, 'no-text'],
    ] as const)
      assert.deepEqual((await read(content)).causes, [cause]);
  });
});

describe('HTML', () => {
  it('joins words across inline tags, keeps columns and reads hidden text', async () => {
    const html = `<html><style>p { color: red }</style><p>Dia<b>gno</b><!-- note -->se &Uuml;bel&#107;eit<img alt="X-ray"></p>
      <table> <tr> <td><p>Name</p></td> <td></td>\n<td><p>BSN</p></td></tr><tr><td></td><td>a</td></tr></table>`;
    assert.equal(await readText(html), '\nDiagnose Übelkeit\nName\t\tBSN\n\ta\n note \nX-ray\n');
  });

  it('reads what only Outlook shows, but not the settings of Word', async () => {
    const html =
      '<html><!--[if gte mso 9]><xml><o:Words>12</o:Words></xml><![endif]--><!--[if mso]><b>for Outlook</b><![endif]-->';
    assert.equal(await readText(html), '\nfor Outlook\n');
  });

  it('uses the charset that it declares', async () =>
    assert.match(await readText(latin1('<html><meta charset="iso-8859-2">\xa3ukasz')), /Łukasz/));

  it('is reported as having no text if it contains only a picture', async () =>
    assert.deepEqual(
      (await read(`<html><img src="data:image/png;base64,${PNG.toString('base64')}">`)).causes,
      ['no-text'],
    ));
});

describe('XML', () => {
  it('labels values with their names, and reads a file in base64', async () => {
    const file = Buffer.from('discharge letter '.repeat(20)).toString('base64');
    const xml = `<?xml version="1.0"?><a xmlns="urn:x"><id extension="42"/><h:BSN>111222333</h:BSN><body>${file}</body></a>`;
    assert.match(await readText(xml), /^id extension: 42\nBSN: 111222333\ndischarge letter /);
  });

  it('does not expand custom entities', async () => {
    assert.doesNotMatch(
      await readText('<?xml version="1.0"?><!DOCTYPE a [<!ENTITY b "bomb">]><a>&b;&b;</a>'),
      /bombbomb/,
    );
  });

  it('is reported if it is nested too deeply', async () => {
    assert.deepEqual((await read(`<?xml version="1.0"?>${'<a>'.repeat(2_000)}`)).causes, ['too-deep']);
  });
});

it('hands over each message of an mbox file', async () => {
  const message = 'From anna@example.org Mon Jan  1 10:00:00 2024\nMessage-ID: <1@example.org>\n\nText\n\n';
  assert.deepEqual((await read(message + message)).messageDepths, [1, 1]);
});

describe('objects and Outlook messages', () => {
  const lengthPrefixed = (data: Buffer): Buffer =>
    Buffer.concat([new Uint8Array(Uint32Array.of(data.length).buffer), data]);
  const packaged = Buffer.concat([
    latin1('\x02\0list.csv\0C:\\list.csv\0\0\0\x03\0'),
    lengthPrefixed(latin1('C:\\Temp\\list.csv\0')),
    lengthPrefixed(latin1('packaged text')),
  ]);

  it('reads a file that was dragged into a document', async () => {
    assert.match(
      await readText(compoundFile({ '\x01Ole10Native': lengthPrefixed(packaged) })),
      /list\.csv\npackaged text/,
    );
    const header = latin1('\x01\x05\0\0\x02\0\0\0\x08\0\0\0Package\0\0\0\0\0\0\0\0\0');
    const data = Buffer.concat([header, lengthPrefixed(packaged)]).toString('hex');
    assert.match(await readText(`{\\rtf1{\\object{\\*\\objdata ${data}}}}`), /packaged text/);
  });

  it('reads the subject, body, attachments and attached messages', async () => {
    const item = (properties: object) => ({ '__properties_version1.0': Buffer.alloc(8), ...properties });
    const { type, text, causes } = await read(
      compoundFile(
        item({
          '__substg1.0_0037001F': toUtf16('the subject'),
          '__substg1.0_10130102': latin1('<p>the b<i>od</i>y</p>'),
          '__attach_version1.0_#00000000': item({ '__substg1.0_37010102': latin1('attached text') }),
          '__attach_version1.0_#00000001': item({
            '__substg1.0_3701000D': item({ '__substg1.0_1000001E': latin1('weitergeleitet für') }),
          }),
          '__attach_version1.0_#00000002': item({
            '__substg1.0_37010102': PNG,
            '__substg1.0_3712001F': toUtf16('logo'),
          }),
        }),
      ),
    );
    assert.equal(type, 'application/vnd.ms-outlook');
    assert.deepEqual(causes, []);
    for (const phrase of ['the subject', 'the body', 'attached text', 'weitergeleitet für'])
      assert.ok(text.includes(phrase), phrase);
  });

  it('reports a .docx or .xlsx file with a password, which Office wraps in a compound file', async () => {
    const file = compoundFile({ EncryptionInfo: Buffer.alloc(100), EncryptedPackage: Buffer.alloc(100) });
    assert.deepEqual((await read(file)).causes, ['encrypted']);
  });

  it('reports an unknown object, and a chain of sectors that loops', async () => {
    const file = compoundFile({ VisioDocument: Buffer.alloc(100) });
    assert.deepEqual((await read(file)).causes, ['unsupported']);
    assert.deepEqual((await read(file.fill(0, file.length - 512))).causes, ['damaged']);
  });
});

it('recognises the archive formats of Unix', () => {
  const headers = {
    ar: `!<arch>\n${'notes.txt/'.padEnd(58)}\`\n`,
    cpio: '070701'.padEnd(110, '0'),
    rpm: '\xed\xab\xee\xdb',
    'V7 tar': `${'notes.txt'.padEnd(100, '\0')}${'0000644\0'.repeat(3)}${'00000000005\0'.repeat(2)}006543\0 `,
  };
  for (const [format, header] of Object.entries(headers))
    assert.ok(isArchive(sniffMediaType(Buffer.from(header.padEnd(512, '\0'), 'latin1'))), format);
});

it('reads a gzip file that is padded with zeros, and reports a member after them', async () => {
  const padded = Buffer.concat([gzipSync('first '), gzipSync('second'), Buffer.alloc(9)]);
  assert.equal(await readText(padded), 'first second\n');
  assert.deepEqual((await read(Buffer.concat([padded, gzipSync('third')]))).causes, ['damaged']);
});

it('reads a gzip file that is followed by line breaks', async () => {
  for (const end of ['\r\n', '\n', '\r\n\r\n'])
    assert.match(await readText(Buffer.concat([gzipSync('A report'), latin1(end)])), /A report/);
});

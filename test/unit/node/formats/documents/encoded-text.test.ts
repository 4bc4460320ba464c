/** Decoding base64, JSON escapes and LDT character sets, without mistaking keys and tokens for unreadable files. */
import assert from 'node:assert/strict';
import { createHash, generateKeyPairSync } from 'node:crypto';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { decodeEmbeddedContent } from '#node/formats/documents/encoded-text.ts';
import { readDocument } from '#node/formats/documents/read-document.ts';
import { detectFiles } from '#node/formats/inspection/detect-files.ts';
import { createMessageLimits } from '#node/formats/inspection/limits.ts';
import type { DocumentPort } from '#node/formats/inspection/port.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import { read } from '#test/support/node/formats/documents/read.ts';
import { file, findings, part, text, withFiles } from '#test/support/node/formats/inspection/messages.ts';

const noProcess: DocumentPort = () => assert.fail('the confined process was called');
const pseudoRandomBytes = (seed: number | string, bytes: number): Buffer =>
  createHash('shake256', { outputLength: bytes }).update(String(seed)).digest();
const latin1 = (content: string): Buffer => Buffer.from(content, 'latin1');
const base64 = (content: Buffer | string): string => Buffer.from(content).toString('base64');
const splitIntoLines = (encoded: string, width: number): string[] =>
  encoded.match(new RegExp(`.{1,${width}}`, 'g'))!;

const MSH = 'MSH|^~\\&|LAB|A|HIS|B|20260101||ORU^R01|1|P|2.5\r';
const obx = (data: string, id = 'DOC'): string => `OBX|1|ED|${id}||^application^gzip^Base64^${data}||||||F\r`;
const xdt = (...fields: string[]): string =>
  fields.map((field) => `${String(field.length + 5).padStart(3, '0')}${field}\r\n`).join('');
/** Gzip has a checksum, so a single wrong byte shows. */
const gzippedText = (seed: number): Buffer =>
  gzipSync(
    `${pseudoRandomBytes(seed, 900 + seed)
      .toString('hex')
      .replace(/.{8}/g, '$& ')}\ndischarge letter ${seed}`,
  );

describe('a file in base64', () => {
  const FORMS: Record<string, (encoded: string, bytes: Buffer) => string> = {
    'an OBX segment': (encoded) => MSH + obx(encoded),
    'several OBX segments': (encoded) =>
      MSH +
      splitIntoLines(encoded, 250)
        .map((data) => obx(data))
        .join(''),
    'OBX segments that were encoded separately': (_, bytes) =>
      MSH + obx(base64(bytes.subarray(0, 500))) + obx(base64(bytes.subarray(500))),
    'an ADD segment': (encoded) =>
      `${MSH}OBX|1|ED|DOC||^^^Base64^${splitIntoLines(encoded, 900).join('\rADD|')}\r`,
    'HL7 line breaks': (encoded) => MSH + obx(splitIntoLines(encoded, 76).join('\\.br\\')),
    'HL7 hexadecimal line breaks': (encoded) => MSH + obx(splitIntoLines(encoded, 76).join('\\X0D\\\\X0A\\')),
    'HL7 hexadecimal data': (_, bytes) => `${MSH}OBX|1|ED|DOC||^^^Hex^${bytes.toString('hex')}\r`,
    JSON: (encoded) =>
      JSON.stringify({ data: splitIntoLines(encoded, 76).join('\r\n') })
        .replaceAll('/', '\\/')
        .replaceAll('+', '\\u002B'),
    'JSON in JSON': (encoded) =>
      JSON.stringify({
        body: JSON.stringify({ data: splitIntoLines(encoded, 64).join('\n') }).replaceAll('/', '\\/'),
      }),
    'the URL alphabet': (_, bytes) => `{"raw":"${bytes.toString('base64url')}"}`,
    'a data URL': (encoded) => `[letter](data:application/gzip;base64,${encoded})`,
    LDT: (encoded) =>
      xdt(
        '80008205',
        '8002Obj_0068',
        ...splitIntoLines(encoded, 60).map((line) => `6329${line}`),
        '8003Obj_0068',
      ),
    CSV: (encoded) => `link,file,size\nhttps://example.org/1,${encoded},3\n`,
    'a letter': (encoded) => `Attachment0123456789\n${splitIntoLines(encoded, 76).join('\n')}\nKind regards`,
    'a quoted reply': (encoded) => `> ${splitIntoLines(encoded, 72).join('\r\n> ')}\r\n`,
    HTML: (encoded) => `<html><p>${splitIntoLines(encoded, 76).join('<br>\n')}</p></html>`,
    XML: (encoded) =>
      `<?xml version="1.0"?><a>\n    ${splitIntoLines(encoded, 70).join('&#13;\n    ')}\n</a>`,
    'HL7 in XML': (encoded) => `<?xml version="1.0"?><a><![CDATA[${MSH}${obx(encoded)}]]></a>`,
    RTF: (encoded) => `{\\rtf1 ${splitIntoLines(encoded, 76).join('\\par ')}}`,
    'base64 again': (encoded) => base64(MSH + obx(encoded)),
  };
  for (const [name, form] of Object.entries(FORMS))
    it(`is read in ${name}`, async () => {
      const samples = Array.from({ length: 12 }, (_, seed) => seed);
      assert.equal(
        new Set(samples.map((seed) => gzippedText(seed).length % 3)).size,
        3,
        'every kind of padding',
      );
      for (const seed of samples) {
        const result = await read(form(base64(gzippedText(seed)), gzippedText(seed)));
        assert.deepEqual(result.causes, []);
        assert.ok(result.text.includes(`discharge letter ${seed}\n`), `seed ${seed}`);
      }
    });

  it('is not joined to the next one', () => {
    const files = Array.from({ length: 12 }, (_, seed) => gzippedText(seed));
    for (const source of [
      files.map(base64).join('\n'),
      files.map((bytes) => splitIntoLines(base64(bytes), 76).join('\n')).join('\n\n'),
      files.map((bytes) => obx(base64(bytes))).join(''),
    ])
      assert.deepEqual(decodeEmbeddedContent(source).files, files);
  });

  it('may be a single line of many megabytes', () => {
    const pdf = Buffer.concat([latin1('%PDF-1.4\n'), Buffer.alloc(20_000_000, 'a')]);
    assert.ok(decodeEmbeddedContent(base64(pdf)).files[0]!.equals(pdf));
  });

  it('is unreadable if it is cut off, or of a type that is not read', async () => {
    assert.deepEqual((await read(obx(base64(gzippedText(1)).slice(0, 400)))).causes, ['damaged']);
    const rar = Buffer.concat([latin1('Rar!\x1a\x07\x01\0'), pseudoRandomBytes(1, 300)]);
    assert.deepEqual((await read(`{"data":"${base64(rar)}"}`)).causes, ['unsupported']);
  });
});

describe('base64 in a message', () => {
  const encoded = base64('The patient is PAT-0000001.');

  it('is decoded, and a match counts for the body or attachment that contains it', async () => {
    assert.deepEqual(await findings(text(`See ${encoded}`), noProcess), ['body 1']);
    assert.deepEqual(await findings(part('Content-Type: text/html', `<p>${encoded}`), noProcess), ['body 1']);
    assert.deepEqual(await findings(withFiles(file('a.hl7', MSH + obx(encoded))), noProcess), [
      'attachments 1',
    ]);
  });

  it('does not count as an attachment in rule conditions', async () => {
    const octets = toOctets(Buffer.from(text(base64(gzippedText(1)))));
    assert.deepEqual(await detectFiles(octets, parseEntity(octets), noProcess), []);
  });

  it('causes no finding if it is a key, a hash, a token or a link', async () => {
    const salted = Buffer.concat([latin1('Salted__'), pseudoRandomBytes(0, 200)]);
    const claims = (n: number): string =>
      Buffer.from(`{"sub":"user ${n}","scope":"read"}`).toString('base64url');
    const body = [
      generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ type: 'spki', format: 'pem' }),
      `https://example.org/click?state=${gzipSync(pseudoRandomBytes(0, 300)).toString('base64url')}`,
      `token: ${base64(salted)}`,
      ...['\x85\x01\x0c\x03', '\xff\xfb'].map(
        (start) => `key: ${base64(Buffer.concat([latin1(start), pseudoRandomBytes(0, 254)]))}`,
      ),
      ...Array.from(
        { length: 6_000 },
        (_, n) => `${claims(n)}.${pseudoRandomBytes(n, 32).toString('base64url')};`,
      ),
    ];
    assert.deepEqual(await findings(text(body.join('\r\n')), noProcess), []);
  });

  it('does not absorb a number on the following line', () => {
    const { texts } = decodeEmbeddedContent(`${base64('abc'.repeat(100))}\n4111111111111111`);
    assert.match(texts[0]!, /4111111111111111/);
  });
});

it('leaves the text of a preview as it was written', async () => {
  const source = `{"path":"a\\tb"}\n"two\nlines"\n${obx(base64(gzippedText(1)))}\n`;
  let preview = '';
  await readDocument(Buffer.from(source), createMessageLimits(), {
    isPreview: true,
    text(chunk) {
      preview += chunk;
    },
    reportUnreadable: assert.fail,
    message() {},
  });
  assert.equal(preview, source);
});

it('undoes the escapes of JSON, but leaves paths alone', async () => {
  assert.equal((await read('["\\u00dcbelkeit\\nseit\\tgestern"]')).text, '["Übelkeit\nseit\tgestern"]\n');
  assert.equal((await read('C:\\new\\table\n"a": "\\u00dc"')).text, 'C:\\new\\table\n"a": "Ü"\n');
});

it('reads LDT and GDT in each of their character sets', async () => {
  for (const fields of [
    ['91061', '8480]berweisung gem{~'],
    ['91062', '8480\x9aberweisung gem\x84\xe1'],
    ['92063', '8480Überweisung gemäß'],
    ['91064', '8480\x9aberweisung gem\x84\xe1'],
    ['8480\x9aberweisung gem\x84\xe1'],
  ]) {
    const result = await read(latin1(xdt('80008220', ...fields)));
    assert.deepEqual(result.causes, []);
    assert.match(result.text, /Überweisung gemäß/);
  }
  assert.match((await read(latin1(xdt('80008220', '0001LDT3.2.19', '3101\xa6imek')))).text, /Šimek/);
});

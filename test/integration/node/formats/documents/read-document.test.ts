/** Documents as LibreOffice, Python's generators, qpdf, zip and 7-Zip write them. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { loadContentMatcher } from '#node/formats/content/load-matcher.ts';
import { read } from '#test/support/node/formats/documents/read.ts';

const FIXTURES = resolve('test/support/fixtures/documents');
const IBAN = 'NL91 ABNA 0417 1643 00';
const SPLIT_ACROSS_RUNS = 'Diagnosis: Überweisung für Łukasz';
const folder = mkdtempSync(join(tmpdir(), 'documents-'));

const run = (program: string, ...args: string[]): Buffer => execFileSync(program, args, { cwd: folder });
const readGenerated = (name: string): Buffer => readFileSync(join(folder, name));
const fixture = (name: string): Buffer =>
  name.endsWith('.ppt') ? gunzipSync(fixture(`${name}.gz`)) : readFileSync(join(FIXTURES, name));
const readCauses = async (bytes: Buffer): Promise<string[]> => (await read(bytes)).causes;

async function assertReads(bytes: Buffer, phrases: string[], causes: string[] = []): Promise<void> {
  const result = await read(bytes);
  assert.deepEqual(result.causes, causes);
  for (const phrase of phrases)
    assert.ok(
      result.text.includes(phrase),
      `${JSON.stringify(phrase)} in ${JSON.stringify(result.text.slice(0, 900))}`,
    );
}

async function countHits(bytes: Buffer): Promise<object> {
  const detectors = ['iban', 'payment-card', 'us-ssn', 'uk-nhs', 'nl-bsn'] as const;
  const scan = (await loadContentMatcher({ words: [], patterns: [], detectors })).scan();
  const { text, causes } = await read(bytes);
  assert.deepEqual(causes, []);
  scan.write(text);
  return { ...scan.counts() };
}

before(() => run('/usr/bin/python3', resolve('test/support/node/formats/documents/generate.py'), folder));
after(() => rmSync(folder, { recursive: true }));

describe('the reader of LibreOffice documents', () => {
  for (const extension of ['odt', 'fodt', 'docx', 'doc', 'rtf'])
    it(`reads every part of a letter as .${extension}`, () =>
      assertReads(fixture(`letter.${extension}`), [
        SPLIT_ACROSS_RUNS,
        IBAN,
        'Name\tWard',
        'Jansen\tNorth',
        'was deleted',
        'in the header',
        'in the footer',
        'in a comment',
        'in a footnote',
        'in a text box',
      ]));

  for (const extension of ['ods', 'xlsx', 'xls'])
    it(`keeps the columns, leading zeros and long numbers of .${extension}`, () =>
      assertReads(fixture(`patients.${extension}`), [
        'Name\tWard\tNumber\tAccount\n',
        `Łukasz\t\t012345672\t${IBAN}\n`,
        '123456789012345',
        'in a comment',
        'on another sheet',
      ]));

  for (const extension of ['odp', 'pptx', 'ppt'])
    it(`reads the slides and notes of .${extension}`, () =>
      assertReads(fixture(`slides.${extension}`), [SPLIT_ACROSS_RUNS, IBAN, 'in the notes']));

  it('finds the IBAN, and nothing in the same document without it', async () => {
    for (const name of ['letter.odt', 'letter.docx', 'letter.pdf', 'patients.xlsx']) {
      assert.deepEqual(await countHits(fixture(name)), { iban: 1 }, name);
      assert.deepEqual(await countHits(fixture(name.replace('.', '-clean.'))), {}, name);
    }
  });

  it('distinguishes the types by content', async () => {
    const types = {
      'letter.docx': 'application/vnd.openxmlformats-officedocument.wordprocessingml.document',
      'patients.xlsx': 'application/vnd.openxmlformats-officedocument.spreadsheetml.sheet',
      'slides.pptx': 'application/vnd.openxmlformats-officedocument.presentationml.presentation',
      'letter.odt': 'application/vnd.oasis.opendocument.text',
      'letter.fodt': 'application/vnd.oasis.opendocument.text',
      'letter.doc': 'application/msword',
      'patients.xls': 'application/vnd.ms-excel',
      'slides.ppt': 'application/vnd.ms-powerpoint',
      'letter.rtf': 'application/rtf',
      'letter.pdf': 'application/pdf',
    };
    for (const [name, type] of Object.entries(types)) assert.equal((await read(fixture(name))).type, type);
  });

  it('reports a password-protected document, and one that is only a picture', async () => {
    for (const extension of ['odt', 'doc', 'xls'])
      assert.deepEqual(await readCauses(fixture(`locked.${extension}`)), ['encrypted'], extension);
    for (const extension of ['odt', 'docx', 'doc', 'rtf'])
      assert.deepEqual(await readCauses(fixture(`scan.${extension}`)), ['no-text'], extension);
  });

  it('reports the first half of a file as damaged', async () => {
    for (const name of [
      'letter.odt',
      'letter.fodt',
      'letter.docx',
      'letter.doc',
      'letter.rtf',
      'letter.pdf',
      'patients.xls',
      'slides.ppt',
    ]) {
      const whole = fixture(name);
      assert.deepEqual(await readCauses(whole.subarray(0, whole.length / 2)), ['damaged'], name);
    }
  });
});

describe('the reader of documents from Python libraries', () => {
  for (const name of [
    'python-docx.docx',
    'openpyxl.xlsx',
    'xlsxwriter.xlsx',
    'xlwt.xls',
    'odfpy.ods',
    'reportlab.pdf',
  ])
    it(`finds the IBAN in ${name}, and nothing without it`, async () => {
      assert.deepEqual(await countHits(readGenerated(name)), { iban: 1 });
      assert.deepEqual(await countHits(readGenerated(name.replace('.', '-clean.'))), {});
      await assertReads(readGenerated(name), [`Name\tWard\tAccount\nMüller\t\t${IBAN}\n`]);
    });

  it('joins runs across deleted text, and reads that separately', () =>
    assertReads(readGenerated('python-docx.docx'), [`${IBAN}\nwas deleted\n`]));

  it('writes numbers in full, and reads what is outside the cells', () =>
    assertReads(readGenerated('numbers.xlsx'), [
      '4111111111111111\t12340000000000000\t0.3\t078-05-1120\n',
      'in a comment',
      'in the header',
      'in a text box',
      'on a hidden sheet',
    ]));

  it('reads strings that continue in the next record of an .xls file', () => {
    const names = Array.from({ length: 1499 }, (_, index) => index + 1).map(
      (row) => `${row % 3 ? 'Łukasz' : 'Müller'} ${row} ${'x'.repeat(row % 40)}`,
    );
    return assertReads(readGenerated('numbers.xls'), [
      `4111111111111111\t7\t8.25\t-3\t078-05-1120\n${names.join('\n')}`,
    ]);
  });

  it('reads an embedded workbook', async () =>
    assert.deepEqual(await countHits(readGenerated('embedding.docx')), { iban: 1 }));

  it('reports a screenshot under a line of text', () =>
    assertReads(readGenerated('screenshot.docx'), ['See the screenshot'], ['no-text']));
});

describe('the PDF reader', () => {
  it('extracts the same words as pdftotext', async () => {
    // Sealgate also reads the properties that ReportLab fills in, and the description of a link to a footnote.
    const extra = /^(?:\(anonymous\)|\(unspecified\)|1)$/;
    const sortedWords = (text: string): string[] =>
      text
        .split(/\s+/)
        .filter((word) => word !== '' && !extra.test(word))
        .sort();
    for (const path of ['prose.pdf', 'reportlab.pdf', join(FIXTURES, 'letter.pdf')]) {
      const { text, causes } = await read(readFileSync(resolve(folder, path)));
      assert.deepEqual(causes, []);
      assert.deepEqual(sortedWords(text), sortedWords(run('pdftotext', '-raw', path, '-').toString()));
    }
  });

  it('reads filled fields and notes, but not the name of a box that is not ticked', async () => {
    await assertReads(readGenerated('form.pdf'), ['BSN: 111222333', 'in a note']);
    assert.doesNotMatch((await read(readGenerated('form.pdf'))).text, /diabetes/);
  });

  it('reads attached files, including another PDF', () => {
    const attach = (name: string): string[] => ['--add-attachment', name, '--'];
    const pdf = run('qpdf', 'logo.pdf', ...attach('openpyxl.xlsx'), ...attach('form.pdf'), '-');
    return assertReads(pdf, [IBAN, 'in a note', 'openpyxl.xlsx']);
  });

  it('reads a file with only an owner password, and reports one with a user password', async () => {
    const encryptPdf = (password: string): Buffer =>
      run('qpdf', '--encrypt', password, 'owner', '256', '--extract=n', '--', 'reportlab.pdf', '-');
    await assertReads(encryptPdf(''), [IBAN]);
    assert.deepEqual(await readCauses(encryptPdf('user')), ['encrypted']);
  });

  it('reports a scanned page, also with a line of text, but not a logo or an empty page', async () => {
    await assertReads(readGenerated('scan.pdf'), ['A typed cover page'], ['no-text']);
    await assertReads(readGenerated('fax.pdf'), ['Fax from'], ['no-text']);
    await assertReads(readGenerated('logo.pdf'), ['Kind regards']);
  });

  it('reports letters that are drawn as outlines', async () => {
    run('pdftocairo', '-svg', join(FIXTURES, 'letter.pdf'), 'outlines.svg');
    run('mutool', 'convert', '-o', 'outlines.pdf', 'outlines.svg');
    assert.deepEqual(await readCauses(readGenerated('outlines.pdf')), ['no-text']);
  });

  it('reports a page that cannot be decoded, and an encoding that it does not know', async () => {
    const pdf = fixture('letter.pdf');
    const start = pdf.indexOf('stream\n') + 7;
    assert.deepEqual(await readCauses(Buffer.from(pdf).fill('x', start, start + 9)), ['damaged', 'no-text']);
    assert.ok((await readCauses(Buffer.from(pdf).fill(0xff, start + 20, start + 90))).length > 0);
    assert.deepEqual(await readCauses(readGenerated('japanese.pdf')), ['unsupported', 'no-text']);
  });
});

describe('the RTF reader', () => {
  const font = (controlWords: string): string => `{\\fonttbl{\\f0${controlWords} Name;}}\\f0`;
  for (const declaration of ['\\ansicpg850', '\\pc', '\\pca', font('\\fcharset255'), font('\\cpg852')])
    it(`reports text that it cannot decode after ${declaration}`, async () => {
      await assertReads(Buffer.from(`{\\rtf1${declaration} f\\'81r Anna}`), ['Anna'], ['unsupported']);
      await assertReads(Buffer.from(`{\\rtf1${declaration} f\\u252\\'81r Anna}`), ['für Anna']);
    });

  it('reads Macintosh text and symbols', () =>
    assertReads(Buffer.from(`{\\rtf1\\mac f\\'9fr ${font('\\fcharset2')}\\'b7}`), ['für']));
});

describe('the archive reader', () => {
  it('reads nested files and their names, and hands over an email with its depth', async () => {
    writeFileSync(join(folder, 'mail.txt'), 'MIME-Version: 1.0\r\nSubject: Hello\r\n\r\nText\r\n');
    run('zip', '-q', 'inner.zip', 'python-docx.docx', 'mail.txt');
    run('7z', 'a', 'outer.zip', 'inner.zip');
    await assertReads(readGenerated('outer.zip'), ['python-docx.docx\n', IBAN]);
    assert.deepEqual((await read(readGenerated('outer.zip'))).messageDepths, [2]);
    assert.deepEqual((await read(readGenerated('outer.zip'), { depthMax: 1 })).causes, [
      'too-deep',
      'too-deep',
    ]);
    assert.deepEqual((await read(readGenerated('outer.zip'), { files: 2 })).causes, ['too-large']);
    await assertReads(readGenerated('files.tar.gz'), ['long name.pdf', IBAN]);
  });

  it('reads an archive that follows other bytes, and those bytes', async () => {
    const withPrefix = (leading: string, bytes: Buffer): Buffer =>
      Buffer.concat([Buffer.from(leading), bytes]);
    run('zip', '-q', '-0', 'stored.zip', 'prose.pdf', 'xlwt.xls');
    for (const bytes of [readGenerated('stored.zip'), fixture('letter.docx'), readGenerated('files.tar.gz')])
      await assertReads(withPrefix('\ufeff\r\n', bytes), [IBAN]);
    for (const leading of ['Notice\n', 'Notice\n'.repeat(9_000)])
      await assertReads(withPrefix(leading, readGenerated('stored.zip')), ['Notice', 'xlwt.xls', IBAN]);
    await assertReads(withPrefix('\0\x01\x02', readGenerated('stored.zip')), [IBAN], ['unsupported']);
    writeFileSync(join(folder, 'adjusted.zip'), withPrefix('Notice\n', readGenerated('stored.zip')));
    run('zip', '-q', '-A', 'adjusted.zip');
    await assertReads(readGenerated('adjusted.zip'), ['Notice', IBAN]);
    assert.deepEqual(await readCauses(readGenerated('adjusted.zip').subarray(0, -9)), ['damaged']);
  });

  it('reports encrypted entries and unsupported compression methods, and reads the rest', async () => {
    run('zip', '-q', '-P', 'secret', 'mixed.zip', 'form.pdf');
    run('7z', 'a', '-psecret', '-mem=AES256', 'mixed.zip', 'prose.pdf');
    run('7z', 'a', '-mm=BZip2', 'mixed.zip', 'numbers.xls');
    run('zip', '-q', 'mixed.zip', 'xlwt.xls');
    await assertReads(readGenerated('mixed.zip'), [IBAN], ['encrypted', 'unsupported']);
    run('7z', 'a', '-m0=PPMd', 'other.7z', 'xlwt.xls');
    assert.deepEqual(await readCauses(readGenerated('other.7z')), ['unsupported']);
  });

  for (const [name, ...options] of [
    ['default.7z'],
    ['lzma.7z', '-m0=LZMA:lc=1:lp=2:pb=0', '-ms=off'],
    ['stored.7z', '-mx=0', '-mhc=off'],
  ] as const)
    it(`reads the names and files in ${name}`, async () => {
      run('7z', 'a', ...options, name, 'prose.pdf', 'xlwt.xls');
      await assertReads(readGenerated(name), ['prose.pdf', IBAN]);
      assert.deepEqual(await readCauses(readGenerated(name).subarray(0, -9)), ['damaged']);
      run('7z', 'a', '-psecret', name, 'form.pdf');
      await assertReads(readGenerated(name), [IBAN], ['encrypted']);
    });

  for (const type of ['xz', 'bzip2'])
    it(`reads every stream of a file in ${type}, within the limit`, async () => {
      const text = Array.from({ length: 20_000 }, (_, i) => `${i ** 3}${'.'.repeat(i % 300)}\n`).join('');
      const packed = execFileSync('7z', ['a', `-t${type}`, '-mx=1', '-si', '-so', 'unused'], { input: text });
      assert.ok(
        (await read(Buffer.concat([packed, packed]), { characters: 2 * text.length })).text === text + text,
      );
      assert.deepEqual((await read(packed, { unpackedBytes: 1000 })).causes, ['too-large']);
      assert.deepEqual(await readCauses(packed.subarray(0, -9)), ['damaged']);
    });

  it('does not unpack a bomb, whatever size it declares', async () => {
    await assertReads(readGenerated('bomb.zip'), ['after the bomb'], ['too-large']);
    assert.deepEqual(await readCauses(readGenerated('bomb.gz')), ['too-large']);
    const understated = readGenerated('bomb.zip');
    understated.writeUInt32LE(100, understated.indexOf('PK\x01\x02') + 24);
    await assertReads(understated, ['after the bomb'], ['damaged']);
  });
});

/**
 * Feeds mutated documents to their readers, whole and part by part. They keep to their limits, and a truncated document
 * never counts as read.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { openCompoundFile } from '#node/formats/documents/compound-file.ts';
import { readOutlookThread } from '#node/formats/documents/outlook-thread.ts';
import { listZipEntries } from '#node/formats/documents/zip-archive.ts';
import { compressRtf } from '#test/support/domain/formats/tnef/compress-rtf.ts';
import {
  BINARY_MUTATORS,
  type FuzzOptions,
  fuzz,
  fuzzSeed,
  TEXT_MUTATORS,
  toTokens,
  truncate,
} from '#test/support/fault/mutation.ts';
import { compoundFile } from '#test/support/node/formats/documents/compound-file.ts';
import { DICOM_FILES } from '#test/support/node/formats/documents/dicom.ts';
import {
  assertReadOrReported,
  readWithinLimits,
} from '#test/support/node/formats/documents/read-within-limits.ts';
import { zip } from '#test/support/node/formats/documents/zip.ts';

const SEED = fuzzSeed(29_500);
/** Every fixture has it. */
const IBAN = 'NL91 ABNA 0417 1643 00';

const fixture = (name: string): Buffer =>
  name.endsWith('.ppt')
    ? gunzipSync(fixture(`${name}.gz`))
    : readFileSync(`test/support/fixtures/documents/${name}`);
const toUtf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

const OUTLOOK_ITEM = compoundFile({
  '__properties_version1.0': Buffer.concat([
    Buffer.alloc(32),
    Buffer.from('0300fd3f00000000e404000000000000', 'hex'),
  ]),
  '__substg1.0_0037001F': toUtf16('the subject'),
  '__substg1.0_1035001E': Buffer.from('<1@example.org>'),
  '__substg1.0_10090102': compressRtf(Buffer.from(String.raw`{\rtf1\ansi the \b body\par}`)),
  '__substg1.0_10130102': Buffer.from('<p>the b<i>od</i>y</p>'),
  '__attach_version1.0_#00000000': {
    '__properties_version1.0': Buffer.alloc(8),
    '__substg1.0_37010102': Buffer.from(IBAN),
  },
});

const BASE64 = Buffer.from(`Account ${IBAN}. `.repeat(8)).toString('base64');
const TEXTS = [
  `<?xml version="1.0" encoding="utf-8"?><a xmlns="urn:x"><id extension="42"/><!-- b --><c><![CDATA[d]]>&#65;${BASE64}</c></a>`,
  `<html><meta charset="iso-8859-2"><style>p{}</style><table><tr><td colspan="2" rowspan="2">a<td>&uuml;<tr><td>b</table><img alt="c" src="data:text/plain;base64,${BASE64}">`,
  `Name;Note\r\n"Jansen";"two\r\nlines"\r\nhttps://example.org/?q=a%20b=C3=BC\r\n${BASE64.replace(/.{76}/g, '$&\r\n')}\r\n`,
  '01380006310\r\n01091062\r\n0153101Müller\r\n',
  'MSH|^~\\&|LAB|A|B|C|202601010000||ORU^R01|1|P|2.5\rPID|1||111222333^^^NLMINBIZA||Test^Anna\r',
  'From anna@example.org Mon Jan  1 10:00:00 2024\nMessage-ID: <1@example.org>\n\n>From here\n\n',
].map((text) => Buffer.from(text));

const NUMBERS = ['0', '-1', '65536', '999999999', '1e308'];
const MARKUP_TOKENS = toTokens(
  ...NUMBERS,
  ' ',
  '\n',
  '\t',
  '"',
  '<',
  '>',
  '&',
  '=',
  '%',
  '<a>',
  '</a>',
  '<!--',
  '<![CDATA[',
  '&#x110000;',
  '<table><tr><td>',
);
const OFFICE_TOKENS = [
  ...MARKUP_TOKENS,
  ...toTokens(
    '<w:tbl><w:tr><w:tc>',
    '<w:gridSpan w:val="999999999"/>',
    '<w:fldChar w:fldCharType="begin"/>',
    '<c r="XFD1048576"><v>1</v></c>',
    '<text:s text:c="999999999"/>',
    ' table:number-columns-repeated="999999999" ',
    ' table:number-rows-repeated="999999999" ',
  ),
];
const RTF_TOKENS = toTokens(
  ...NUMBERS,
  ' ',
  '{',
  '}',
  '\\',
  "\\'",
  '\\*',
  '\\u',
  '\\uc',
  '\\bin',
  '\\cell',
  '\\row',
  '\\intbl',
  '\\itap',
  '\\cellx',
  '{\\pict ',
  '{\\field',
  '{\\*\\objdata ',
);
const PDF_TOKENS = toTokens(...NUMBERS, '[', '<<', '(', ' 1 0 R');

const PACKAGES = ['letter.docx', 'letter.odt', 'patients.xlsx', 'patients.ods', 'slides.pptx'];
const COMPOUND_FILES = ['letter.doc', 'patients.xls', 'slides.ppt'];
const RUNS = PACKAGES.length + COMPOUND_FILES.length + 6;

/** The parts with text, and those that say how to read it. */
const MAIN_PART =
  /^(?:content|word\/(?:document|comments|footnotes)|xl\/(?:worksheets\/sheet1|sharedStrings|styles)|ppt\/slides\/slide\d)\.xml$/;

async function unzip(file: Buffer): Promise<Record<string, Buffer>> {
  const parts: Record<string, Buffer> = {};
  for (const entry of await listZipEntries(file, { reserveUnpackedBytes() {}, reportUnreadable() {} }))
    if (
      MAIN_PART.test(entry.name) ||
      /^(?:mimetype|\[Content_Types\]\.xml|\w+\/(?:workbook|presentation)\.xml)$/.test(entry.name)
    )
      parts[entry.name] = await entry.content();
  return parts;
}

/** By default, any result within the limits passes. */
const fuzzReader = (options: Partial<FuzzOptions> & Pick<FuzzOptions, 'corpus'>): Promise<void> =>
  fuzz({
    cases: 150,
    share: 1 / RUNS,
    seed: SEED,
    tokens: MARKUP_TOKENS,
    mutators: BINARY_MUTATORS,
    feed: async (input, random) => void (await readWithinLimits(input, random(8) === 0)),
    ...options,
  });

describe(`a mutated document, seed ${SEED}`, () => {
  for (const name of PACKAGES)
    it(`is read within the limits as ${name} with a damaged part, which hides no other part`, async () => {
      const parts = await unzip(fixture(name));
      assert.ok((await readWithinLimits(zip(parts))).text.includes(IBAN));
      const names = Object.keys(parts).filter((part) => MAIN_PART.test(part));
      for (const part of names)
        await fuzzReader({
          cases: Math.ceil(60 / names.length),
          share: 1 / RUNS / names.length,
          corpus: [parts[part]!],
          tokens: OFFICE_TOKENS,
          mutators: TEXT_MUTATORS,
          async feed(input) {
            const file = zip({
              ...parts,
              [part]: input,
              'media/attachment.txt': Buffer.from('the last part'),
            });
            assertReadOrReported(await readWithinLimits(file), 'the last part');
          },
        });
    });

  for (const name of COMPOUND_FILES)
    it(`is read within the limits as ${name}`, async () => {
      const file = fixture(name);
      // Almost all of the presentation is its thumbnail.
      const streams = [...openCompoundFile(file).streams].map(([key, read]) => [key, read()] as const);
      const rebuilt = compoundFile(Object.fromEntries(streams.filter(([, data]) => data.length < 50_000)));
      assert.ok((await readWithinLimits(rebuilt)).text.includes(IBAN));
      await fuzzReader({ corpus: [rebuilt] });
    });

  it('is read within the limits as an Outlook message, whose thread is found without an error', () =>
    fuzzReader({
      corpus: [OUTLOOK_ITEM],
      async feed(input) {
        await readWithinLimits(input);
        readOutlookThread(input);
      },
    }));

  it('is read within the limits as RTF', () =>
    fuzzReader({
      corpus: ['letter.rtf', 'scan.rtf'].map(fixture),
      tokens: RTF_TOKENS,
      mutators: TEXT_MUTATORS,
    }));

  it('is read within the limits as XML, HTML or text', () =>
    fuzzReader({ corpus: TEXTS, mutators: TEXT_MUTATORS }));

  it('is read within the limits as DICOM', () =>
    fuzzReader({ corpus: Object.values(DICOM_FILES), tokens: toTokens('SQ', 'UN', 'OB', '\xfe\xff\0\xe0') }));

  it('is read within the limits as PDF', () =>
    fuzzReader({ cases: 10, corpus: [fixture('letter.pdf')], tokens: PDF_TOKENS }));

  it('is read or reported wherever it is truncated', () =>
    fuzzReader({
      corpus: [
        OUTLOOK_ITEM,
        ...[...PACKAGES, ...COMPOUND_FILES, 'letter.rtf', 'letter.fodt', 'letter.pdf'].map(fixture),
      ],
      mutators: [truncate],
      async feed(input) {
        const reading = await readWithinLimits(input);
        // The start of a file is only plain text or XML, until it shows its format.
        if (input.length > 100) assertReadOrReported(reading, IBAN);
      },
    }));
});

/** Office 97–2003 documents and Outlook messages, built record by record. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { compoundFile, type Tree } from '#test/support/node/formats/documents/compound-file.ts';
import { read } from '#test/support/node/formats/documents/read.ts';
import { zip } from '#test/support/node/formats/documents/zip.ts';

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const toUtf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const uint16 = (...values: number[]): Buffer => Buffer.from(Uint16Array.from(values).buffer);
const uint32 = (...values: number[]): Buffer => Buffer.from(Uint32Array.from(values).buffer);
const join = (...parts: Buffer[]): Buffer => Buffer.concat(parts);
const CYRILLIC = latin1('\xc4\xe8\xe0\xe3\xed\xee\xe7');

async function readText(content: Tree | Buffer): Promise<string> {
  const { text, causes } = await read(Buffer.isBuffer(content) ? content : compoundFile(content));
  assert.deepEqual(causes, []);
  return text;
}

const artRecord = (flags: number, type: number, ...data: Buffer[]): Buffer =>
  join(uint16(flags, type), uint32(join(...data).length), ...data);
const shapeProperty = (id: number, data: Buffer): Buffer =>
  artRecord(0x13, 0xf122, uint16(0x8000 | id), uint32(data.length), data);

describe('Outlook', () => {
  const message = (properties: Buffer): Tree => ({
    '__properties_version1.0': join(Buffer.alloc(32), properties),
    '__substg1.0_0037001E': CYRILLIC,
    '__substg1.0_1000001E': CYRILLIC,
    '__substg1.0_10130102': CYRILLIC,
    '__attach_version1.0_#00000000': {
      '__properties_version1.0': Buffer.alloc(8),
      '__substg1.0_3707001E': CYRILLIC,
    },
  });

  for (const [source, tag, value] of [
    ['code page', 0x3ffd0003, 1251],
    ['Internet code page', 0x3fde0003, 1251],
    ['locale', 0x3ff10003, 1049],
  ] as const)
    it(`decodes a message and its attachments' names by its ${source}`, async () =>
      assert.equal(await readText(message(uint32(tag, 0, value, 0))), 'Диагноз\n'.repeat(4)));

  it('reports non-Western text as unsupported if its code page is missing or unknown', async () => {
    for (const properties of [uint32(), uint32(0x3ffd0003, 0, 737, 0)])
      assert.deepEqual((await read(compoundFile(message(properties)))).causes, ['unsupported']);
  });
});

describe('Excel', () => {
  const record = (type: number, ...data: Buffer[]): Buffer =>
    join(uint16(type, join(...data).length), ...data);
  const string = (text: string): Buffer => join(uint16(text.length), latin1(`\0${text}`));
  const workbook = (...records: Buffer[]): Buffer =>
    join(record(0x809, uint16(0x600, 5)), ...records, record(0x0a));

  it('reads formatted numbers, rich text, chart titles, prompts and WordArt', async () => {
    const Workbook = workbook(
      record(0x41e, uint16(164), string('### ### ####')),
      record(0xe0, uint16(0, 164)),
      record(0x203, uint16(0, 0, 0), Buffer.from(Float64Array.of(4010232137).buffer)),
      record(0xd6, uint16(0, 1, 0), string('rich'), uint16(0)),
      record(0x100d, latin1('\0\0\x05\x01'), toUtf16('title')),
      record(0x1be, uint32(0), ...['\0', '\0', 'prompt', '\0'].map(string)),
      record(0xec, shapeProperty(0xc0, toUtf16('art\0'))),
    );
    assert.equal(await readText({ Workbook }), '401 023 2137\trich\ntitle\nprompt\nart\n');
  });

  it('reports a record whose length swallows the cells after it', async () => {
    const Workbook = workbook(uint16(0x42, 0x4002, 1200), record(0x204, uint16(0, 0, 0), string('hidden')));
    assert.deepEqual((await read(compoundFile({ Workbook }))).causes, ['damaged']);
  });

  it('prefixes the value of a custom property with its name', async () => {
    const values = join(uint32(2, 1251), uint32(1, 2, 4), latin1('BSN\0'), uint32(0x1e, 7), CYRILLIC);
    const set = join(uint32(0, 3, 1, 32, 0, 40, 2, 56), values);
    const properties = join(Buffer.alloc(24), uint32(1), Buffer.alloc(16), uint32(48), set);
    assert.match(
      await readText({ Workbook: workbook(), '\x05DocumentSummaryInformation': properties }),
      /BSN: Диагноз/,
    );
  });
});

describe('PowerPoint', () => {
  const readRecords = (...records: Buffer[]): Promise<string> =>
    readText({ 'PowerPoint Document': join(...records) });
  const text = (content: string): Buffer => artRecord(0, 0x0fa8, latin1(content));

  it('reads SmartArt', async () => {
    const diagram = zip({ 'drs/diagrams/data1.xml': latin1('<dgm:t><a:p><a:t>smart</a:t></a:p></dgm:t>') });
    assert.equal(await readRecords(shapeProperty(0x3a9, diagram)), 'smart\n');
  });

  it('continues after the table styles of PowerPoint 2007', async () =>
    assert.equal(
      await readRecords(artRecord(0xf, 0x428, zip({ a: latin1('b') })), text('slide')),
      'slide\n',
    ));

  it('arranges the shapes of a table in rows', async () => {
    const cell = (left: number, top: number, width: number, content: string): Buffer =>
      artRecord(0xf, 0xf004, artRecord(0, 0xf00f, uint32(left, top, left + width, top + 1)), text(content));
    const cells = [
      cell(2, 1, 1, '1'),
      cell(1, 1, 1, ''),
      cell(0, 1, 1, 'Ann'),
      cell(2, 0, 1, 'NHS\vNo'),
      cell(0, 0, 2, 'Name'),
    ];
    const table = artRecord(0xf, 0xf003, artRecord(0x13, 0xf122, uint16(0x39f), uint32(1)), ...cells);
    assert.equal(await readRecords(table, text('after')), 'Name\t\tNHS No\nAnn\t\t1\nafter\n');
  });
});

describe('Word', () => {
  const TEXT_OFFSET = 1_536;

  /** A formatting page with the given properties for each run of the text. */
  function formattingPage(runs: readonly string[], entries: readonly Buffer[], entryBytes: number): Buffer {
    const page = Buffer.alloc(512);
    let free = 510;
    page[511] = runs.length;
    page.writeUInt32LE(TEXT_OFFSET);
    for (const [index, entry] of entries.entries()) {
      page.writeUInt32LE(TEXT_OFFSET + runs.slice(0, index + 1).join('').length, 4 * index + 4);
      free -= entry.length + (entry.length % 2);
      entry.copy(page, free);
      page[4 * (runs.length + 1) + index * entryBytes] = free / 2;
    }
    return page;
  }

  /** Every character refers to the form field at the start of `data`. */
  function wordDocument(
    paragraphs: readonly (readonly [string, Buffer])[],
    data: Buffer = Buffer.alloc(0),
  ): Tree {
    const runs = paragraphs.map(([text]) => text);
    const text = runs.join('');
    const header = Buffer.alloc(512);
    uint16(0xa5ec, 0xc1).copy(header);
    uint32(0, 12, 12, 12).copy(header, 0xfa);
    uint32(24, 21).copy(header, 0x1a2);
    const entries = paragraphs.map(([, list]) =>
      join(Buffer.of(0, Math.ceil(list.length / 2) + 1, 0, 0), list),
    );
    const index = (page: number): Buffer => uint32(TEXT_OFFSET, TEXT_OFFSET + text.length, page);
    const pieces = join(
      Buffer.of(2),
      uint32(16, 0, text.length),
      uint16(0),
      uint32(0x40000000 + 2 * TEXT_OFFSET),
      uint16(0),
    );
    const characters = formattingPage([text], [join(Buffer.of(6), uint16(0x6a03), uint32(0))], 1);
    return {
      WordDocument: join(header, characters, formattingPage(runs, entries, 13), latin1(text)),
      '0Table': join(index(1), index(2), pieces),
      Data: data,
    };
  }

  it('distinguishes empty cells from the ends of rows, and lines up merged ones', async () => {
    const inTable = latin1('\x16\x24\x01');
    const rowEnd = (...edges: number[]): Buffer =>
      join(
        inTable,
        latin1('\x17\x24\x01'),
        uint16(0xd608, 2 * edges.length + 2),
        Buffer.of(edges.length - 1),
        uint16(...edges),
      );
    const document = wordDocument([
      ['Name\x07NHS\rNumber\x07', inTable],
      ['\x07', rowEnd(0, 20, 30)],
      ['a\tb\x07\x071\x07', inTable],
      ['\x07', rowEnd(0, 10, 20, 30)],
      ['after\r', Buffer.alloc(0)],
    ]);
    assert.equal(await readText(document), 'Name\t\tNHS Number\na b\t\t1\nafter\n\n');
  });

  it('labels a form field, and keeps its code out of the text', async () => {
    const field = join(Buffer.alloc(0x44), uint32(0xffffffff), uint16(0, 0, 0, 3), toUtf16('BSN\0'));
    const document = wordDocument([['No. \x13 FORMTEXT \x01\x1442\x15\r', Buffer.alloc(0)]], field);
    assert.equal(await readText(document), 'No. 42\nBSN: 42\n\n');
  });
});

describe('ZIP', () => {
  const presentation = (parts: Record<string, Buffer>): Buffer =>
    zip({
      '[Content_Types].xml': latin1('<a/>'),
      'ppt/presentation.xml': latin1('<a:p><a:t>slide</a:t></a:p>'),
      ...parts,
    });

  it('reads a presentation that is followed by a line break', async () => {
    for (const end of ['\n', '\r\n'])
      assert.equal(await readText(join(presentation({}), latin1(end))), 'slide\n');
  });

  it('reads the value of an ActiveX control', async () => {
    for (const control of [latin1('\0\x02typed\0'), compoundFile({ contents: toUtf16('typed') })])
      assert.match(await readText(presentation({ 'ppt/activeX/activeX1.bin': control })), /typed/);
  });

  it('reports a directory with more entries than it declares', async () => {
    const archive = zip({ 'a.txt': latin1('a'), 'b.txt': latin1('b') });
    uint16(1, 1).copy(archive, archive.length - 14);
    assert.deepEqual((await read(archive)).causes, ['damaged']);
  });

  it('reads file names in code page 437 and the archive comment', async () => {
    assert.match(
      await readText(zip({ '\x9aberweisung f\x81r.txt': latin1('a') }, 'a comment')),
      /Überweisung für.*a comment/s,
    );
  });

  it('reports a non-Western file name without a charset as unsupported', async () => {
    const archive = zip({ [`${CYRILLIC.toString('latin1')}.txt`]: latin1('a') });
    assert.deepEqual((await read(archive)).causes, ['unsupported']);
  });
});

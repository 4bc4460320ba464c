/** The order of the text in a PDF, and its scans, backgrounds and illustrations. ReportLab and Pillow write the files. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { ContentQuery } from '#domain/policy/content/content-query.ts';
import { loadContentMatcher } from '#node/formats/content/load-matcher.ts';
import { readDocument } from '#node/formats/documents/read-document.ts';
import { PictureCollector } from '#node/formats/inspection/picture-collector.ts';
import { examinePicture } from '#node/formats/pictures/examine-picture.ts';
import { read } from '#test/support/node/formats/documents/read.ts';

const LIMITS = { unpackedBytes: 10_000_000, files: 100, characters: 1_000_000, depthMax: 3 };
const folder = mkdtempSync(join(tmpdir(), 'pdf-layout-'));
const load = (name: string): Buffer => readFileSync(join(folder, `${name}.pdf`));

async function countHits(text: string, query: Partial<ContentQuery>): Promise<object> {
  const scan = (await loadContentMatcher({ words: [], patterns: [], detectors: [], ...query })).scan();
  scan.write(text);
  return { ...scan.counts() };
}

/** Returns the placement of each picture that is handed over, followed by the causes of unreadability. */
async function listPlacementsAndCauses(pdf: Buffer, hasOcr = true): Promise<string[]> {
  const pictures = new PictureCollector({ hasOcr });
  const causes: string[] = [];
  await readDocument(
    pdf,
    { ...LIMITS },
    { text() {}, reportUnreadable: (cause) => causes.push(cause), message() {}, pictures },
  );
  const placements = pictures
    .list()
    .map(({ bytes, placement }) =>
      (examinePicture(Buffer.from(bytes), false)?.letters ?? 0) > 150 ? placement : 'no print',
    );
  return [...placements, ...causes];
}

before(() => {
  execFileSync('/usr/bin/python3', [resolve('test/support/node/formats/documents/generate-pdfs.py'), folder]);
  execFileSync('qpdf', ['fax.pdf', '--overlay', 'stamp.pdf', '--', 'fax-with-stamp.pdf'], { cwd: folder });
});
after(() => rmSync(folder, { recursive: true }));

describe('text extraction from a PDF', () => {
  for (const [name, expected] of Object.entries({
    field: 'BSN\t111222333\n',
    typed: 'BSN\t111222333\n',
    flattened: 'BSN\t111222333\n',
    comb: 'BSN\t111222333\n',
    'comb-fields': 'BSN\t111222333\n',
    blanks: 'Name\tBSN\t111222333\tPhone\n',
    rotated: 'BSN\t111222333\n',
    above: 'Name\tBSN\n\t111222333\n',
    tooltip: 'Your BSN: 111222333\n',
  }))
    it(`puts a value next to its label: ${name}`, async () => {
      const { text, causes } = await read(load(name));
      assert.deepEqual(causes, []);
      assert.ok(text.includes(expected), JSON.stringify(text));
      assert.deepEqual(await countHits(text, { detectors: ['nl-bsn'] }), { 'nl-bsn': 1 });
    });

  it('keeps cells under their headings, past empty cells and onto the next page', async () => {
    const { text } = await read(load('table'));
    assert.deepEqual(text.split('\n').slice(0, 6), [
      'Name\tPhone\tNHS Number\tWard',
      'Ann\t555 0101\t4010232137\tNorth',
      'Bob\t\t4584715041\tSouth',
      'Page 1',
      'Cy\t\t4408575054',
      'Di\t\t4309670288\tEast',
    ]);
    assert.deepEqual(await countHits(text, { detectors: ['uk-nhs'] }), { 'uk-nhs': 4 });
  });

  it('keeps the phrases, words and numbers that wrap in a column', async () => {
    const { text } = await read(load('columns'));
    for (const phrase of ['discharge\nletter', 'diag-\nnosis']) assert.ok(text.includes(phrase), phrase);
    assert.deepEqual(await countHits(text, { detectors: ['iban'] }), { iban: 1 });
  });

  it('yields the text of a column only once in a preview', async () => {
    let text = '';
    await readDocument(
      load('columns'),
      { ...LIMITS },
      {
        isPreview: true,
        text(chunk) {
          text += chunk;
        },
        reportUnreadable: assert.fail,
        message() {},
      },
    );
    assert.equal(text.match(/We enclose/g)?.length, 1);
  });

  it('orders thousands of cells that were drawn at random', async () => {
    const cells = (await read(load('long'))).text.split(/[\t\n]/, 18_000);
    assert.equal(
      cells.findIndex((cell, index) => cell !== `cell ${index}`),
      -1,
    );
  });
});

describe('picture detection in a PDF', () => {
  for (const name of [
    'scan-with-footer',
    'outlines-with-footer',
    'scan-with-stamp',
    'grainy-scan-with-stamp',
    'fax-with-stamp',
    'scan-in-strips',
    'scan-in-tiles',
    'scan-below-note',
    'scan-on-letterhead',
    'scan-in-report',
    'card-after-letter',
    'photo-after-letter',
    'text-layer',
    'transparent-text-layer',
    'text-layer-under-scan',
    'text-layer-on-pasted-scan',
    'scan-after-watermarks',
    'scan-under-text',
    'tiles-under-text',
    'scan-in-place-of-stationery',
  ])
    it(`reports ${name} as unreadable`, async () =>
      assert.deepEqual((await read(load(name))).causes, ['no-text']));

  it('searches the text layer of a scan', async () =>
    assert.match((await read(load('text-layer'))).text, /Thank you for your order/));

  for (const name of [
    'text-on-background',
    'watermark',
    'cover',
    'cover-beside-title',
    'slides',
    'letterhead',
    'figures',
  ])
    it(`does not take ${name} for a scan`, async () => assert.deepEqual((await read(load(name))).causes, []));

  for (const name of ['scan-with-stamp', 'scan-with-note', 'scan-under-text', 'jpeg-screenshot'])
    it(`reports ${name} if its picture cannot be decoded`, async () => {
      const pdf = load(name);
      const start = pdf.indexOf('\xff\xd8\xff', 0, 'latin1');
      assert.deepEqual((await read(pdf.fill(0, start, start + 600))).causes, ['no-text']);
    });

  for (const name of ['scan-with-note', 'scan-with-long-footer', 'jpeg-screenshot'])
    it(`reports ${name} when the time for pictures has run out`, async (t) => {
      t.mock.method(process, 'cpuUsage', () => ({ user: 9_000_000, system: 0 }));
      assert.deepEqual((await read(load(name))).causes, ['no-text']);
    });

  for (const [name, placements] of Object.entries({
    'fax-with-stamp': ['page'],
    'scan-in-strips': ['page'],
    screenshot: ['illustration'],
    'footer-picture': ['figure'],
    'screenshot-in-report': ['illustration'],
    'screenshot-on-stationery': ['figure', 'illustration'],
    strip: ['figure'],
    'sparse-print': ['illustration'],
    'logo-in-report': ['figure'],
    'rows-in-report': ['figure', 'figure'],
    'rows-in-place-of-logo': ['figure', 'figure'],
    'inline-rows-in-report': ['figure', 'figure'],
    'rows-on-background': ['figure', 'figure'],
    'inline-rows-in-place-of-logo': ['figure', 'figure'],
    'rows-on-empty-screen': ['figure'],
    'rows-on-photo': ['figure', 'figure'],
    'logo-on-panel': ['figure'],
    'print-in-photo': ['figure'],
    'slides-with-print': ['illustration', 'illustration'],
    'figures-in-report': Array(10).fill('figure'),
    cover: [],
    watermark: [],
    'text-layer': ['page'],
  }))
    it(`passes the pictures of ${name} to OCR as [${placements}]`, async () =>
      assert.deepEqual(await listPlacementsAndCauses(load(name)), placements));

  it('reports a figure that cannot be decoded, but only with OCR', async () => {
    const pdf = load('jpeg-in-report');
    const start = pdf.indexOf('\xff\xd8\xff', 0, 'latin1');
    pdf.fill(0, start, start + 600);
    assert.deepEqual(await listPlacementsAndCauses(pdf), ['no-text']);
    assert.deepEqual(await listPlacementsAndCauses(pdf, false), []);
  });

  it('reports figures for which there was no time', async (t) => {
    t.mock.method(process, 'cpuUsage', () => ({ user: 15_000_000, system: 0 }));
    assert.deepEqual(await listPlacementsAndCauses(load('rows-in-report')), ['no-text']);
    assert.deepEqual(await listPlacementsAndCauses(load('screenshot-in-report'), false), ['no-text']);
  });

  for (const [name, usedMs, expected] of [
    ['jpeg-screenshot-in-report', 9_000, ['illustration']],
    ['jpeg-screenshot-in-report', 15_000, ['no-text']],
    ['rows-in-place-of-detail', 9_000, ['illustration']],
    ['stationery-under-less-text', 9_000, ['page']],
    ['logo-in-place-of-emblem', 9_000, ['illustration']],
    ['thumbnail-in-place-of-emblem', 9_000, ['illustration']],
    ['stretched-in-place-of-emblem', 9_000, ['illustration']],
    ['thumbnail-in-place-of-stationery', 9_000, ['page']],
    ['emblem-in-report', 9_000, []],
    ['long-report', 15_000, []],
    ['long-report-on-stationery', 13_000, []],
    ['long-report-on-stationery', 15_000, ['no-text']],
    ['screenshot-in-long-report', 9_000, ['illustration']],
    ['screenshot-in-long-report', 15_000, ['no-text']],
    ['scan-in-place-of-stationery', 13_000, ['page']],
    ['scan-in-place-of-stationery', 15_000, ['no-text']],
  ] as const)
    it(`yields [${expected}] for ${name} without OCR, after ${usedMs} ms of CPU time`, async (t) => {
      t.mock.method(process, 'cpuUsage', () => ({ user: usedMs * 1000, system: 0 }));
      assert.deepEqual(await listPlacementsAndCauses(load(name), false), expected);
    });

  it('reports a screenshot in a report that cannot be decoded, also without OCR', async () => {
    const pdf = load('jpeg-screenshot-in-report');
    const start = pdf.indexOf('\xff\xd8\xff', 0, 'latin1');
    assert.deepEqual(await listPlacementsAndCauses(pdf.fill(0, start, start + 600), false), ['no-text']);
  });

  for (const name of ['merged-letters', 'scan-in-place-of-stationery'])
    it(`reports ${name} as unreadable when there is no time to decode every page`, async (t) => {
      let usedMs = 12_000;
      t.mock.method(process, 'cpuUsage', () => {
        usedMs += 400;
        return { user: usedMs * 1000, system: 0 };
      });
      assert.deepEqual(await listPlacementsAndCauses(load(name), false), ['no-text']);
    });

  it('searches a picture in a new place before the repetitions use up the time', async (t) => {
    let usedMs = 12_000;
    t.mock.method(process, 'cpuUsage', () => {
      usedMs += 200;
      return { user: usedMs * 1000, system: 0 };
    });
    assert.deepEqual(await listPlacementsAndCauses(load('screenshot-in-long-report'), false), [
      'illustration',
      'no-text',
    ]);
  });

  for (const name of ['long-report', 'merged-letters'])
    it(`examines the picture that every page of ${name} repeats only once`, async (t) => {
      const add = t.mock.method(PictureCollector.prototype, 'add');
      assert.equal((await listPlacementsAndCauses(load(name))).length, 1);
      assert.equal(add.mock.callCount(), 1);
    });

  for (const hasOcr of [true, false])
    for (const name of [
      'screenshot-under-text',
      'screenshot-under-text-in-report',
      'pasted-scan-under-text',
      'lines-on-stationery',
    ])
      it(`returns a picture with text that lies under the page's own text: ${name}, ${hasOcr ? 'with' : 'without'} OCR`, async () =>
        assert.deepEqual(await listPlacementsAndCauses(load(name), hasOcr), ['illustration']));

  it('accepts a small watermark on every page, even when time is short', async (t) => {
    t.mock.method(process, 'cpuUsage', () => ({ user: 9_000_000, system: 0 }));
    assert.deepEqual(await listPlacementsAndCauses(load('small-watermark'), false), []);
  });

  it('finds a screenshot among many larger pictures without OCR', async () =>
    assert.deepEqual(await listPlacementsAndCauses(load('screenshot-after-photos'), false), [
      'illustration',
    ]));

  it('finds a screenshot that lies on a larger figure', async () =>
    assert.ok((await listPlacementsAndCauses(load('rows-on-panels'))).includes('illustration')));

  it('returns only one result for a background with a sharper strip beside it', async () =>
    assert.equal((await listPlacementsAndCauses(load('strip-beside-background'), false)).length, 1));

  it('reads each crop of a picture, even when time is short', async (t) => {
    assert.deepEqual(await listPlacementsAndCauses(load('two-crops')), ['figure', 'figure']);
    t.mock.method(process, 'cpuUsage', () => ({ user: 9_000_000, system: 0 }));
    assert.deepEqual(await listPlacementsAndCauses(load('two-crops')), ['figure', 'figure']);
  });

  for (const [name, expected] of Object.entries({
    'long-report': ['figure'],
    'rows-in-long-report': ['figure', 'figure'],
    'inline-rows-in-long-report': ['figure', 'figure'],
    'late-inline-rows-in-place-of-logo': ['figure', 'figure'],
  }))
    it(`searches every page of ${name} for pictures, even when time is short`, async (t) => {
      t.mock.method(process, 'cpuUsage', () => ({ user: 9_000_000, system: 0 }));
      assert.deepEqual(await listPlacementsAndCauses(load(name)), expected);
    });
});

/** Pictures with Tesseract. Poppler draws their text. */
import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it, type TestContext } from 'node:test';
import { createDocumentProcesses } from '#node/formats/inspection/document-processes.ts';
import { extractDocumentText } from '#node/formats/inspection/document-text.ts';
import { createMessageLimits } from '#node/formats/inspection/limits.ts';
import { orient } from '#node/formats/pictures/grey-picture.ts';
import { drawText } from '#test/support/node/formats/inspection/draw-text.ts';
import { findings } from '#test/support/node/formats/inspection/messages.ts';
import {
  inArchive,
  inWord,
  REPORT,
  withAttachedPictures,
  withInlinePicture,
} from '#test/support/node/formats/inspection/picture-messages.ts';
import { drawPhoto, drawWriting, toJpeg, toPng } from '#test/support/node/formats/inspection/pictures.ts';

const TABLE = ['Name\tNumber', 'Jane Smith\tPAT-4410231', 'Omar Khan\tPAT-5578902'];
const ROWS = drawText(620, 400, 14, TABLE);
const LOGO = toPng(drawText(1000, 400, 80, ['Example Hospital']));

describe('picture inspection with Tesseract', () => {
  const { read, stop } = createDocumentProcesses({ ocr: 'tesseract' });
  after(stop);
  const assertFindings = async (message: string, expected: string[]): Promise<void> =>
    assert.deepEqual(await findings(message, read), expected);

  it('reads a screenshot in the body, in an archive and in a Word document', async () => {
    await assertFindings(withInlinePicture(toPng(ROWS)), ['body 2']);
    await assertFindings(await inArchive(toPng(ROWS)), ['attachments 2']);
    await assertFindings(await inWord(toPng(ROWS), REPORT), ['attachments 2']);
  });

  it('keeps the rows and cells of a table, also in dark mode', async () => {
    const bytes = toPng({ ...ROWS, pixels: ROWS.pixels.map((shade) => 200 - shade * 0.7) });
    const limits = createMessageLimits();
    const task = { kind: 'picture', isPage: false, allowsOcr: true } as const;
    const { picture } = await read({
      task,
      bytes,
      isText: false,
      depth: 0,
      limits,
      timeoutMs: 20_000,
      waitMs: 60_000,
    });
    assert.equal(picture?.recognised?.text, `${TABLE.join('\n')}\n`);
  });

  it('accepts a large logo, in the text or attached', async () => {
    await assertFindings(withInlinePicture(LOGO), []);
    await assertFindings(withAttachedPictures(LOGO), []);
  });

  it('reads small print below large artwork', async () => {
    const logo = drawText(520, 230, 70, ['@% RIVERSIDE']);
    for (let y = 10; y < 128; y += 1) logo.pixels.fill(0, y * 520 + 10, y * 520 + 60 + (y % 40));
    logo.pixels.set(drawText(520, 24, 13, ['Caring for the whole family, PAT-4410231']).pixels, 520 * 128);
    await assertFindings(withInlinePicture(toPng(logo)), ['body 1']);
  });

  it('accepts illegible text in a 100-pixel badge, but reports it in a wider picture', async () => {
    await assertFindings(withInlinePicture(toPng(drawWriting(100, 100, 3, 8))), []);
    await assertFindings(withInlinePicture(toPng(drawWriting(300, 100, 3, 8))), ['body no-text']);
  });

  it('counts the matches on a scanned page, but still reports the page, or a photo, as unreadable', async () => {
    await assertFindings(withAttachedPictures(toJpeg(drawText(827, 1169, 16, TABLE))), [
      'attachments 2',
      'attachments no-text',
    ]);
    await assertFindings(withAttachedPictures(toJpeg(drawPhoto(400, 300))), ['attachments no-text']);
  });

  it('reads a label in a photo whose texture runs into the line', async () => {
    const photo = drawPhoto(900, 600);
    const label = drawText(240, 60, 24, ['PAT-4410231']);
    for (let y = 0; y < label.height; y += 1) {
      const rowStart = (300 + y) * photo.width;
      // A fence of many shades, as high as the print.
      if (y >= 20 && y < 40)
        for (let x = 0; x < 600; x += 1) photo.pixels[rowStart + x] = (Math.floor(x / 3) * 97) % 256;
      photo.pixels.set(label.pixels.subarray(y * label.width, (y + 1) * label.width), rowStart + 600);
    }
    await assertFindings(await inWord(toPng(photo), REPORT), ['attachments 1']);
  });

  it('reports text that is too small or upside down as unreadable', async () => {
    await assertFindings(withInlinePicture(toPng(drawText(300, 100, 5, [...TABLE, ...TABLE, ...TABLE]))), [
      'body no-text',
    ]);
    await assertFindings(withInlinePicture(toPng(orient(ROWS, 3))), ['body no-text']);
  });
});

describe('a stand-in for Tesseract', () => {
  const PICTURE = toPng(drawWriting(240, 80, 1, 8));

  /** It records each picture's run in a file, and then runs `script`. It needs that file, so it gets no sandbox. */
  function startStandIn(t: TestContext, script: string) {
    const folder = mkdtempSync(join(tmpdir(), 'ocr-'));
    const program = join(folder, 'tesseract');
    const record = join(folder, 'runs');
    writeFileSync(record, '');
    const lines = [
      '#!/bin/sh',
      `: < ${record}`,
      '[ "$1" = --list-langs ] && echo eng && exit',
      `echo "$(head -c 2) $(env | grep -v ^PWD=) $(nice)" >> ${record}`,
      script,
    ];
    writeFileSync(program, lines.join('\n'), { mode: 0o755 });
    chmodSync(folder, 0o755);
    chmodSync(record, 0o666);
    const { read, stop } = createDocumentProcesses({ ocr: program });
    t.after(async () => {
      await stop();
      rmSync(folder, { recursive: true });
    });
    return { read, program, listRuns: () => readFileSync(record, 'utf8').split('\n').slice(0, -1) };
  }

  it('gets raw pixels once per picture, at a low priority and without the environment', async (t) => {
    const { read, listRuns } = startStandIn(t, "printf '1\\t1\\n'");
    await extractDocumentText(PICTURE, 100, read);
    assert.deepEqual(listRuns(), [], 'a preview');
    await Promise.all([
      findings(withInlinePicture(PICTURE), read),
      findings(withAttachedPictures(PICTURE), read),
    ]);
    await findings(await inArchive(PICTURE), read);
    assert.deepEqual(listRuns(), ['P5 OMP_THREAD_LIMIT=1 10']);
  });

  for (const script of ['kill -SEGV $$', 'exit 0'])
    it(`leaves a picture unreadable after "${script}", and tries again next time`, async (t) => {
      const { read, listRuns } = startStandIn(t, script);
      assert.deepEqual(await findings(withInlinePicture(PICTURE), read), ['body no-text']);
      assert.deepEqual(await findings(await inWord(PICTURE, REPORT), read), ['attachments no-text']);
      assert.equal(listRuns().length, 2);
    });

  it('defers the message if the host kills it', async (t) => {
    const { read } = startStandIn(t, 'kill -KILL $$');
    await assert.rejects(findings(withInlinePicture(PICTURE), read), { code: 'unavailable' });
  });
});

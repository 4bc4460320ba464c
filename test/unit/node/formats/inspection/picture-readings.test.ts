/** Slow pictures must not hold up other mail, and a message has a limited time for them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createMessageLimits } from '#node/formats/inspection/limits.ts';
import { withPictureReading } from '#node/formats/inspection/picture-readings.ts';
import type { DocumentRequest } from '#node/formats/inspection/port.ts';
import { file, findings, multipart, withFiles } from '#test/support/node/formats/inspection/messages.ts';
import {
  withAttachedPictures,
  withInlinePicture,
} from '#test/support/node/formats/inspection/picture-messages.ts';
import { blankPicture, toPng } from '#test/support/node/formats/inspection/pictures.ts';

const SCAN = toPng(blankPicture(827, 1169));
const logo = (n: number): Buffer => toPng(blankPicture(200 + n, 80));
const request = (bytes: Buffer, waitMs: number): DocumentRequest => ({
  task: { kind: 'picture', isPage: bytes === SCAN, allowsOcr: true },
  bytes,
  isText: false,
  depth: 0,
  limits: createMessageLimits(),
  timeoutMs: 1000,
  waitMs,
});

/** Examining the scan takes until `finishScan` is called. */
function createReader(cpuTimeMs: number, tesseractStart: Promise<void> = Promise.resolve()) {
  const scan = Promise.withResolvers<void>();
  const examined: Uint8Array[] = [];
  const read = withPictureReading(
    async ({ bytes, limits }) => {
      examined.push(bytes);
      if (bytes === SCAN) await scan.promise;
      const examination = { isPhoto: false, isAnimated: false, letters: 0 };
      return { unreadable: [], remainingLimits: limits, examination, cpuTimeMs };
    },
    { find: () => tesseractStart.then(() => () => assert.fail('there is nothing to recognise')) },
  );
  return { read, examined, finishScan: scan.resolve };
}

describe('reading pictures', () => {
  it("reads a logo while a scan is in progress, and caches the scan's result for the retry of its message", async () => {
    const { read, examined, finishScan } = createReader(1);
    await assert.rejects(read(request(SCAN, 1)), { code: 'unavailable' });
    assert.ok((await read(request(logo(0), 60_000))).picture);
    finishScan();
    assert.ok((await read(request(SCAN, 60_000))).picture);
    assert.equal(examined.length, 2);
  });

  for (const cause of ['a picture', 'Tesseract to start'])
    it(`lets only three messages of a burst wait for ${cause}`, async (t) => {
      t.mock.timers.enable({ apis: ['setTimeout'] });
      const start = Promise.withResolvers<void>();
      if (cause === 'a picture') start.resolve();
      const { read, examined, finishScan } = createReader(1, start.promise);
      const outcomes: string[] = [];
      const burst = Array.from({ length: 16 }, () =>
        read(request(SCAN, 600_000)).then(
          () => outcomes.push('read'),
          (error) => outcomes.push(error.code),
        ),
      );
      await setImmediate();
      t.mock.timers.tick(100);
      await setImmediate();
      assert.deepEqual(outcomes, Array(13).fill('unavailable'));
      start.resolve();
      finishScan();
      await Promise.all(burst);
      assert.deepEqual(outcomes.slice(13), Array(3).fill('read'));
      assert.equal(examined.length, 1);
    });

  it('defers no message whose picture is cached', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const { read, examined } = createReader(1);
    await read(request(logo(0), 0));
    await Promise.all(Array.from({ length: 16 }, () => read(request(logo(0), 0))));
    assert.equal(examined.length, 1);
  });

  it('reports the pictures past the time limit, whether or not the others are cached', async () => {
    const { read, examined } = createReader(15_000);
    assert.deepEqual(await findings(withAttachedPictures(logo(1), logo(2), logo(1)), read), []);
    assert.deepEqual(await findings(withAttachedPictures(logo(1), logo(2), logo(3)), read), [
      'attachments no-text',
    ]);
    assert.equal(examined.length, 3);
  });

  it('examines pictures without OCR for a while after the time for OCR has run out', async () => {
    const { read } = createReader(15_000);
    const message = (...sizes: number[]): string =>
      multipart('mixed', ...sizes.map((n) => withInlinePicture(logo(n))));
    assert.deepEqual(await findings(message(1, 2, 3), read), []);
    assert.deepEqual(await findings(message(1, 2, 3, 4), read), ['body no-text']);
  });

  for (const placement of ['figure', 'illustration', 'inline'] as const)
    it(`reports a picture with writing, placed as "${placement}", as unread once the time for OCR has run out`, async () => {
      const inspect = (count: number): Promise<string[]> => {
        const read = withPictureReading(
          async ({ task, limits }) => {
            const response = { unreadable: [], remainingLimits: limits, cpuTimeMs: 15_000 };
            if (task.kind !== 'count')
              return { ...response, examination: { isPhoto: false, isAnimated: false, letters: 20 } };
            assert.equal(task.hasOcr, true);
            const pictures = Array.from({ length: count }, (_, n) => ({ bytes: logo(n), placement }));
            return { ...response, pictures };
          },
          { find: async () => () => assert.fail('there is nothing to recognise') },
        );
        return findings(withFiles(file('report.pdf', '%PDF-1.4\n')), read);
      };
      assert.deepEqual(await inspect(2), []);
      assert.deepEqual(await inspect(3), ['attachments no-text']);
    });
});

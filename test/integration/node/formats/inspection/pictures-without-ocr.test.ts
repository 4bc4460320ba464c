/** How pictures are classified by their pixels alone. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { after, describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { createDocumentProcesses } from '#node/formats/inspection/document-processes.ts';
import { type InspectedPicture, inspectMessage } from '#node/formats/inspection/inspect-message.ts';
import { orient } from '#node/formats/pictures/grey-picture.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import { file, findings, withFiles } from '#test/support/node/formats/inspection/messages.ts';
import {
  inArchive,
  inDataUrl,
  inRtf,
  inWord,
  REPORT,
  withAttachedPictures,
  withInlinePicture,
} from '#test/support/node/formats/inspection/picture-messages.ts';
import {
  blankPicture,
  drawPhoto,
  drawWriting,
  encodePng,
  toDib,
  toJpeg,
  toPng,
} from '#test/support/node/formats/inspection/pictures.ts';

const UNREADABLE_IN_BODY = ['body no-text'];
const UNREADABLE_IN_ATTACHMENT = ['attachments no-text'];
const logo = (width: number, height: number) => drawWriting(width, height, 2, 12);
const ROWS = drawWriting(620, 400, 9, 50);
const PAGE = toPng(blankPicture(827, 1169));

/** Only the header, since TIFF is not decoded. */
function tiff(width: number, height: number): Buffer {
  const bytes = Buffer.from(
    '49492a0008000000 0200 0001030001000000 00000000 0101030001000000 00000000'.replaceAll(' ', ''),
    'hex',
  );
  bytes.writeUInt16LE(width, 18);
  bytes.writeUInt16LE(height, 30);
  return bytes;
}

function metafile(...content: Buffer[]): Buffer {
  const header = Buffer.alloc(88);
  header.writeUInt32LE(1);
  header.writeUInt32LE(header.length, 4);
  header.write(' EMF', 40);
  return Buffer.concat([header, ...content]);
}

describe('picture inspection without OCR', () => {
  const { read, stop } = createDocumentProcesses({ ocr: 'no-such-program' });
  after(stop);
  const assertFindings = async (message: string, expected: string[]): Promise<void> =>
    assert.deepEqual(await findings(message, read), expected);

  it('passes logos and banners in the text', async () => {
    for (const picture of [logo(240, 80), logo(512, 512), logo(1200, 400)])
      await assertFindings(withInlinePicture(toPng(picture)), []);
    await assertFindings(withInlinePicture(toJpeg(logo(1200, 300))), []);
    await assertFindings(inDataUrl(toPng(logo(240, 80))), []);
  });

  it('reports a picture with many lines of text as unreadable, unlike a logo', async () => {
    const dark = { ...ROWS, pixels: ROWS.pixels.map((shade) => 255 - shade) };
    for (const picture of [ROWS, drawWriting(1100, 300, 9, 50), dark, orient(ROWS, 6)])
      await assertFindings(withInlinePicture(toPng(picture)), UNREADABLE_IN_BODY);
    await assertFindings(withInlinePicture(toJpeg(ROWS)), UNREADABLE_IN_BODY);
    await assertFindings(inDataUrl(toPng(ROWS)), UNREADABLE_IN_BODY);
  });

  it('reports white text on a transparent background', async () => {
    const { width, height, pixels } = ROWS;
    const rows = Buffer.alloc((1 + width * 2) * height);
    for (const [offset, shade] of pixels.entries())
      rows.set([255, 255 - shade], Math.floor(offset / width) + 1 + offset * 2);
    await assertFindings(withInlinePicture(encodePng(width, height, 4, rows)), UNREADABLE_IN_BODY);
  });

  it('reports photos, large logos, attached pictures and damaged ones', async () => {
    await assertFindings(withInlinePicture(toJpeg(drawPhoto(400, 300))), UNREADABLE_IN_BODY);
    await assertFindings(withInlinePicture(toPng(logo(1000, 400))), UNREADABLE_IN_BODY);
    await assertFindings(withInlinePicture(toJpeg(logo(300, 1200))), UNREADABLE_IN_BODY);
    await assertFindings(withInlinePicture(toPng(logo(240, 80)).subarray(0, 60)), UNREADABLE_IN_BODY);
    await assertFindings(withAttachedPictures(toPng(logo(300, 200))), UNREADABLE_IN_ATTACHMENT);
    await assertFindings(await inArchive(toPng(logo(300, 200))), UNREADABLE_IN_ATTACHMENT);
  });

  it('passes a portrait in a signature, and icons anywhere', async () => {
    await assertFindings(withInlinePicture(toJpeg(drawPhoto(150, 150))), []);
    await assertFindings(await inArchive(toPng(drawPhoto(48, 48))), []);
  });

  it('does not decode a picture that claims billions of pixels', () =>
    assertFindings(withInlinePicture(encodePng(2_000_000, 900, 0, Buffer.alloc(1000))), UNREADABLE_IN_BODY));

  it('reports a scan or a screenshot in a document, however much text it has', async () => {
    for (const picture of [PAGE, toPng(blankPicture(1169, 827)), toPng(ROWS)]) {
      await assertFindings(await inWord(picture, REPORT), UNREADABLE_IN_ATTACHMENT);
      await assertFindings(inRtf(picture, REPORT), UNREADABLE_IN_ATTACHMENT);
    }
    await assertFindings(
      inRtf(Buffer.concat([Buffer.from('010009000003', 'hex'), toDib(ROWS)]), REPORT),
      UNREADABLE_IN_ATTACHMENT,
    );
  });

  it('passes illustrations in a document, but reports a photo that comes with little text', async () => {
    const photo = toPng(drawPhoto(900, 600));
    await assertFindings(await inWord(photo, REPORT), []);
    await assertFindings(await inWord(toPng(logo(1000, 400)), 'Kind regards'), []);
    await assertFindings(await inWord(photo, REPORT.slice(0, 350)), UNREADABLE_IN_ATTACHMENT);
  });

  const shapes = Buffer.alloc(40_000, 'x');
  const strips = (count: number): Buffer[] => Array(count).fill(toDib(blankPicture(828, 1170 / count)));
  for (const [name, picture] of Object.entries({
    'a fax in TIFF': tiff(1728, 1143),
    'a cropped screenshot in TIFF': tiff(381, 243),
    'one row in TIFF': tiff(600, 30),
    'a short HEIC file': Buffer.from('\0\0\0\x18ftypheic'),
    'a metafile with a cropped screenshot': metafile(toPng(drawWriting(381, 243, 9, 40))),
    'a HEIC file': Buffer.concat([Buffer.from('\0\0\0\x18ftypheic'), shapes]),
    'a metafile with a PNG file': metafile(PAGE),
    'a metafile with a late bitmap': metafile(shapes, ...strips(1)),
    'a metafile with two halves': metafile(...strips(2)),
    'a metafile with strips': metafile(...strips(30)),
  }))
    it(`reports a picture in a document that it cannot decode: ${name}`, async () =>
      assertFindings(await inWord(picture, REPORT), UNREADABLE_IN_ATTACHMENT));

  it('passes drawings and small pictures in a document that it cannot decode', async () => {
    for (const picture of [tiff(300, 100), metafile(shapes, toDib(logo(240, 80)))])
      await assertFindings(await inWord(picture, REPORT), []);
  });

  it('reads a table that was pasted as a metafile', async () => {
    const record = Buffer.alloc(100);
    for (const [offset, value] of [
      [0, 84],
      [4, record.length],
      [44, 11],
      [48, 76],
    ] as const)
      record.writeUInt32LE(value, offset);
    record.write('PAT-0000001', 76, 'utf16le');
    await assertFindings(await inWord(metafile(record), REPORT), ['attachments 1']);
  });

  it('lists the unreadable pictures, and skips them once they are known', async () => {
    const id = hash('sha256', PAGE);
    const messages = {
      'image001.png': withInlinePicture(PAGE),
      'letter.docx': await inWord(PAGE, ''),
      'a.bin': withFiles(file('a.bin', PAGE)),
    };
    for (const [name, message] of Object.entries(messages)) {
      const octets = toOctets(Buffer.from(message));
      const queries = [
        { query: { words: [], patterns: ['/x/'], detectors: [] }, in: ['attachments'] as const },
      ];
      const listed: InspectedPicture[] = [];
      const options = {
        documents: read,
        onPicture: (picture: InspectedPicture) => listed.push(picture),
      };
      await inspectMessage(octets, parseEntity(octets), queries, options);
      const [known] = await inspectMessage(octets, parseEntity(octets), queries, {
        ...options,
        knownPictures: new Set([id]),
      });
      const picture = { hash: id, width: 827, height: 1169, name };
      assert.deepEqual(listed, [
        { ...picture, isReadable: false },
        { ...picture, isReadable: true },
      ]);
      assert.deepEqual(known!.unreadable, []);
    }
  });
});

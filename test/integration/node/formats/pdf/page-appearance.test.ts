/** Page appearance: blank lines, photo orientation, and right-to-left names next to our text. Rendered by poppler. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { standardTemplate } from '#domain/partners/pdf/standard-texts.ts';
import {
  htmlMail,
  multipartMail,
  part,
  renderPdf,
  textMail,
  withPdf,
} from '#test/support/node/formats/pdf/pdf-tools.ts';

/** The words on the message's first page, with their positions in points from the top. */
function getWords(message: Buffer, page = 2): { word: string; x: number; y: number }[] {
  return withPdf(renderPdf(message), (pdfFile) => {
    const { out } = pdfFile.run('pdftotext', [
      '-bbox',
      '-f',
      String(page),
      '-l',
      String(page),
      pdfFile.path,
      '-',
    ]);
    return [...out.matchAll(/<word xMin="([\d.]+)" yMin="([\d.]+)"[^>]*>([^<]*)</g)].map(
      ([, x, y, word]) => ({
        word: word!,
        x: Number(x),
        y: Number(y),
      }),
    );
  });
}

const measureLineDistance = (html: string): number => {
  const wordBoxes = getWords(htmlMail('Subject', html));
  return (
    wordBoxes.find(({ word }) => word === 'below')!.y - wordBoxes.find(({ word }) => word === 'above')!.y
  );
};

describe('an empty line in an HTML message', () => {
  const singleLine = measureLineDistance('<div>above</div><div>below</div>');
  for (const [name, html, lines] of [
    ['as Apple Mail and Gmail write it', '<div>above</div><div><br></div><div>below</div>', 2],
    ['next to another one', '<div>above</div><div><br></div><div><br></div><div>below</div>', 3],
    [
      'inside an inline element',
      '<div>above</div><div><span style="color:red"><br></span></div><div>below</div>',
      2,
    ],
    ['between two blocks', '<div>above</div><br><div>below</div>', 2],
    ['at the end of a block', '<div>above<br><br></div><div>below</div>', 2],
    ['for a break after the last line', '<div>above<br></div><div>below</div>', 1],
  ] as const) {
    it(`${lines > 1 ? 'is kept' : 'is not added'} ${name}`, () => {
      assert.ok(
        Math.abs(measureLineDistance(html) - lines * singleLine) < 1,
        `${measureLineDistance(html)} points, not ${lines} × ${singleLine}`,
      );
    });
  }
});

describe('empty lines at the end of a message', () => {
  // Three pages are the minimum: the cover, the message, and the page with the reply button.
  it('do not create an extra page', () => {
    for (const end of ['<div><br></div>'.repeat(60), '<br>'.repeat(60), `<p>${'<br>'.repeat(60)}</p>`])
      withPdf(renderPdf(htmlMail('Subject', `<p>above</p>${end}`)), (pdfFile) =>
        assert.match(pdfFile.run('pdfinfo', [pdfFile.path]).out, /Pages: +3\b/),
      );
  });
});

/** An image with a red bar at the top, as stored by a camera that was rotated. */
function photo(orientation: number): Buffer {
  const template = { ...standardTemplate('', 'en'), accent: '#ff0000' };
  const plain = withPdf(renderPdf(textMail('x', 'x'), { template }), (pdfFile) => {
    pdfFile.run('pdftoppm', [
      '-jpeg',
      '-r',
      '40',
      '-singlefile',
      pdfFile.path,
      join(pdfFile.folder, 'photo'),
    ]);
    return readFileSync(join(pdfFile.folder, 'photo.jpg'));
  });
  const tiff = Buffer.from('4d4d002a00000008000101120003000000010000000000000000', 'hex');
  tiff.writeUInt16BE(orientation, 18);
  const content = Buffer.concat([Buffer.from('Exif\0\0'), tiff]);
  const head = Buffer.from([0xff, 0xe1, 0, content.length + 2]);
  return Buffer.concat([plain.subarray(0, 2), head, content, plain.subarray(2)]);
}

/** The side of the image on which the bar appears. */
function findBarSide(message: Buffer): string {
  return withPdf(renderPdf(message), (pdfFile) => {
    pdfFile.run('pdftoppm', [
      '-r',
      '72',
      '-f',
      '2',
      '-singlefile',
      pdfFile.path,
      join(pdfFile.folder, 'seen'),
    ]);
    const ppm = readFileSync(join(pdfFile.folder, 'seen.ppm'));
    const [head, width] = /^P6\s+(\d+)\s+\d+\s+255\s/.exec(ppm.toString('latin1', 0, 40))!;
    const columns = Number(width);
    const red: [number, number][] = [];
    for (let i = head.length, pixel = 0; i < ppm.length; i += 3, pixel += 1)
      if (ppm[i]! > 200 && ppm[i + 1]! < 90) red.push([pixel % columns, Math.floor(pixel / columns)]);
    assert.ok(red.length > 100, 'the picture is on the page');
    const xs = red.map(([x]) => x).sort((a, b) => a - b);
    const ys = red.map(([, y]) => y).sort((a, b) => a - b);
    const countNear = (positions: readonly number[], edge: number) =>
      positions.filter((position) => Math.abs(position - edge) <= 1).length;
    const sides = {
      left: countNear(xs, xs[0]!),
      right: countNear(xs, xs.at(-1)!),
      top: countNear(ys, ys[0]!),
      bottom: countNear(ys, ys.at(-1)!),
    };
    return Object.entries(sides).sort(([, a], [, b]) => b - a)[0]![0];
  });
}

describe('a photograph', () => {
  const sides = ['top', 'top', 'bottom', 'bottom', 'left', 'right', 'right', 'left'];
  for (const [i, side] of sides.entries()) {
    it(`is rotated according to its Exif orientation ${i + 1} (its first row appears at the ${side})`, () => {
      const message = multipartMail('Photo', 'multipart/related', [
        part(['Content-Type: text/html'], '<img src="cid:photo" width="250">'),
        part(['Content-Type: image/jpeg', 'Content-ID: <photo>'], photo(i + 1)),
      ]);
      assert.equal(findBarSide(message), side);
    });
  }

  it('that is as tall as a page appears below the heading, not after an empty page', () => {
    const flyer = '<img src="cid:logo@klinik" width="1080" height="1350">';
    for (const html of [
      flyer,
      `<table><tr><td>${flyer}</td></tr></table>`,
      `<div style="padding:8px">${flyer}</div>`,
    ]) {
      withPdf(renderPdf(htmlMail('Flyer', html)), (pdfFile) =>
        assert.match(pdfFile.run('pdfinfo', [pdfFile.path]).out, /Pages: +3\b/),
      );
    }
  });
});

describe('right-to-left names', () => {
  const HEBREW = 'לילה חסן';
  const withHeader = (head: string) =>
    Buffer.from(
      `From: Ada <ada@clinic.example>\r\n${head}\r\nContent-Type: text/plain; charset=utf-8\r\n\r\nx`,
    );

  it('leave the order of adjacent addresses intact', () => {
    const wordBoxes = getWords(
      withHeader(`To: bo@partner.example\r\nCc: ${HEBREW} <leila@one.example>, Yamada <yamada@two.example>`),
    );
    const name = wordBoxes.find(({ word }) => /[א-ת]/.test(word))!;
    const [leila, yamada] = ['leila@', 'yamada@'].map(
      (word) => wordBoxes.find((box) => box.word.includes(word))!,
    );
    assert.ok(leila!.x > name.x, JSON.stringify(wordBoxes));
    assert.ok(yamada!.y > leila!.y || yamada!.x > leila!.x);
  });

  it('with a right-to-left override reverse neither the subject nor the text of the cover', () => {
    const RLO = '\u202e';
    const wordBoxes = getWords(
      withHeader(`To: ${RLO}bo <bo@partner.example>\r\nSubject: ${RLO}gnp.exe`),
      2,
    ).map(({ word }) => word);
    assert.ok(wordBoxes.includes('gnp.exe'), wordBoxes.join(' '));
    const cover = withHeader('To: x@y.example').toString().replace('From: Ada', `From: ${RLO}Ada`);
    const words = getWords(Buffer.from(cover), 1)
      .map(({ word }) => word)
      .join(' ');
    assert.match(words, /Ada &lt;ada@clinic\.example&gt; has sent you a message/);
  });
});

/**
 * Bad input for PDFs: each case yields a complete PDF, with nothing lost and no excessive work.
 *
 * SEALGATE_FUZZ_SEED selects another run, and SEALGATE_FUZZ_SECONDS a longer one. A failure prints its seed and its
 * HTML.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deflateSync } from 'node:zlib';
import * as fc from 'fast-check';
import { readImage } from '#node/formats/pdf/image/read-image.ts';
import { fuzzCases, fuzzSeed } from '#test/support/fault/mutation.ts';
import {
  htmlMail,
  multipartMail,
  part,
  pdfFixture,
  renderPdf,
  textMail,
  withPdf,
} from '#test/support/node/formats/pdf/pdf-tools.ts';

const HTML = 'text/html; charset=utf-8';
const seed = fuzzSeed(2026);

/** The failure message omits the text, which may be a megabyte long. */
const assertContains = (text: string, pattern: RegExp) =>
  assert.ok(pattern.test(text), `${pattern} is not in ${text.slice(-300)}`);

function renderAndInspect(
  message: Buffer,
  draw = true,
): { text: string; attachments: string[]; pages: number } {
  return withPdf(renderPdf(message), (pdfFile) => {
    pdfFile.check(draw);
    const pages = Number(/Pages: +(\d+)/.exec(pdfFile.run('pdfinfo', [pdfFile.path]).out)?.[1]);
    return { text: pdfFile.text(), attachments: pdfFile.attachments(), pages };
  });
}

describe('markup bombs', () => {
  it('nested ten thousand deep in any element still show their text', () => {
    for (const tag of ['div', 'table><tr><td', 'blockquote', 'ul><li', 'b', 'span style="padding:9px"']) {
      const { text } = renderAndInspect(textMail('Deep', `${`<${tag}>`.repeat(10_000)}bottom`, HTML));
      assert.ok(text.includes('bottom'), tag);
    }
  });

  it('of a hundred thousand elements are truncated, and attached in full', () => {
    const html = `<p>start</p>${'<b></b>'.repeat(100_000)}<p>end</p>`;
    const { text, attachments } = renderAndInspect(textMail('Many', html, HTML));
    assertContains(text, /start/);
    assertContains(text, /too long to show in full/);
    assert.deepEqual(attachments, ['Subject.html']);
  });

  for (const [title, rows] of [
    ['61 columns', `<tr>${'<td>x</td>'.repeat(60)}<td>last</td></tr>`],
    ['5,001 rows', `<tr><td>x</td></tr>${'<tr></tr>'.repeat(4999)}<tr><td>last</td></tr>`],
  ])
    it(`of a table with ${title} are truncated, and attached in full`, () => {
      const { text, attachments } = renderAndInspect(textMail('Table', `<table>${rows}</table>`, HTML));
      assertContains(text, /too long to show in full/);
      assert.deepEqual(attachments, ['Subject.html']);
    });

  it('of a table with only an empty cell beyond the last column are complete', () => {
    const html = '<table><tr><td colspan="100">x</td><td></td></tr></table>';
    assert.deepEqual(renderAndInspect(textMail('Table', html, HTML)).attachments, []);
  });

  it('of a table with a million columns, huge row spans and nonsensical widths still show their cells', () => {
    const cell =
      '<td colspan="1000000" rowspan="1000000" width="99999999" style="padding:99999px;margin:-9e9px;width:1e99px">Ж</td>';
    const { text } = renderAndInspect(
      textMail('Wide', `<table>${`<tr>${cell.repeat(30)}</tr>`.repeat(20)}</table>`, HTML),
    );
    assertContains(text, /Ж/);
  });

  it('of style sheets still show their text', () => {
    const rules = Array.from(
      { length: 20_000 },
      (_, i) => `td.c${i % 50} div p, div>td{color:#${i % 10}${i % 7}0}`,
    ).join('');
    const html = `<style>@media{${'@media{'.repeat(5_000)}</style><style>${rules}${'a{'.repeat(9_000)}</style>${'<td class="c1"><div><p>cell</p></div></td>'.repeat(1_000)}`;
    assertContains(renderAndInspect(textMail('Styled', html, HTML)).text, /cell/);
  });

  it('of one endless word are wrapped, and of too much text are truncated and attached in full', () => {
    const { pages } = renderAndInspect(textMail('Word', 'x'.repeat(50_000), 'text/plain'), false);
    assert.ok(pages > 5);
    const { text, attachments } = renderAndInspect(
      textMail('Long', 'many words here\r\n'.repeat(60_000), 'text/plain'),
    );
    assertContains(text, /too long to show in full/);
    assert.deepEqual(attachments, ['Subject.txt']);
  });

  it('of more than a thousand pages are truncated there, and attached in full', () => {
    const { pages, text, attachments } = renderAndInspect(
      textMail('Book', '<p>line</p>'.repeat(35_000), HTML),
      false,
    );
    assert.ok(pages > 990 && pages < 1_010, `${pages} pages`);
    assertContains(text, /too long to show in full/);
    assert.deepEqual(attachments, ['Subject.html']);
  });

  it('of quotation marks in plain text still show the quoted text', () => {
    assert.match(
      renderAndInspect(textMail('Quoted', `${'>'.repeat(5_000)} inner\r\n> outer`, 'text/plain')).text,
      /inner/,
    );
  });
});

describe('malformed images', () => {
  const chunk = (kind: string, body: Buffer): Buffer => {
    const out = Buffer.alloc(12 + body.length);
    out.writeUInt32BE(body.length, 0);
    out.write(kind, 4, 'latin1');
    body.copy(out, 8);
    return out; // This parser ignores the checksum.
  };
  const png = (width: number, height: number, data: Buffer, bits = 8, type = 2): Buffer => {
    const head = Buffer.alloc(13);
    head.writeUInt32BE(width, 0);
    head.writeUInt32BE(height, 4);
    head.set([bits, type, 0, 0, 0], 8);
    const start = Buffer.from('\x89PNG\r\n\x1a\n', 'latin1');
    return Buffer.concat([start, chunk('IHDR', head), chunk('IDAT', data), chunk('IEND', Buffer.alloc(0))]);
  };

  it('with a false size are not drawn', () => {
    const validPixels = deflateSync(Buffer.alloc(2 * (1 + 6)));
    assert.ok(readImage(png(2, 2, validPixels)));
    assert.equal(
      readImage(png(2_000_000, 2_000_000, validPixels)),
      null,
      'no memory is allocated for the claimed size',
    );
    assert.equal(readImage(png(4, 4, validPixels)), null, 'fewer pixels than claimed');
    assert.equal(
      readImage(png(2, 2, deflateSync(Buffer.alloc(50_000_000)))),
      null,
      'more pixels than claimed',
    );
    assert.equal(readImage(png(0, 2, validPixels)), null);
    assert.equal(readImage(png(2, 2, Buffer.from('no deflate'))), null);
    assert.equal(readImage(png(2, 2, validPixels, 3, 2)), null);
    assert.equal(
      readImage(Buffer.from('\xff\xd8\xff\xc0\x00\x11\x08\xff\xff\xff\xff\x03 not a picture', 'latin1')),
      null,
    );
    const gif = Buffer.from(pdfFixture('dot.gif'));
    assert.ok(readImage(gif));
    assert.equal(readImage(gif.subarray(0, gif.length / 2)), null);
  });

  it('never make the parser throw', async () => {
    const pictures = ['logo.png', 'interlaced.png', 'palette.png', 'photo.jpg', 'dot.gif'].map(pdfFixture);
    const edit = fc.tuple(fc.nat(), fc.nat(255));
    const property = fc.property(
      fc.constantFrom(...pictures),
      fc.array(edit, { maxLength: 6 }),
      fc.nat(),
      (picture, edits, cut) => {
        const bytes = Buffer.from(picture.subarray(0, cut % 3 === 0 ? cut % picture.length : picture.length));
        for (const [offset, value] of edits) if (bytes.length > 0) bytes[offset % bytes.length] = value;
        readImage(bytes);
      },
    );
    await fc.assert(property, { seed, numRuns: 400 });
  });

  it('are attached if they cannot be shown', () => {
    const message = multipartMail('Pictures', 'multipart/related', [
      part(['Content-Type: text/html'], '<p>See <img src="cid:a" alt="the fracture"></p>'),
      part(['Content-Type: image/webp; name="x.webp"', 'Content-ID: <a>'], Buffer.from('RIFF....WEBPVP8 ')),
    ]);
    const { text, attachments } = renderAndInspect(message);
    assertContains(text, /the fracture: image attached/);
    assert.deepEqual(attachments, ['x.webp']);
  });
});

it('interlaced, palette and transparent PNG files are read', () => {
  for (const name of ['interlaced.png', 'palette.png', 'logo.png'])
    assert.ok(readImage(pdfFixture(name)), name);
});

describe('attachments', () => {
  it('are all there, even five hundred with many duplicate names', () => {
    const parts = Array.from({ length: 500 }, (_, i) =>
      part(
        ['Content-Type: application/octet-stream', 'Content-Disposition: attachment; filename="same.bin"'],
        Buffer.from(`content ${i}`),
      ),
    );
    withPdf(
      renderPdf(
        multipartMail('Many', 'multipart/mixed', [part(['Content-Type: text/plain'], 'text'), ...parts]),
      ),
      (pdfFile) => {
        pdfFile.check();
        const names = pdfFile.attachments();
        assert.equal(names.length, 500);
        assert.equal(new Set(names).size, 500);
        assert.equal(pdfFile.attachment('same.bin').toString(), 'content 0');
        assert.equal(pdfFile.attachment('same (500).bin').toString(), 'content 499');
      },
    );
  });

  it('with malicious names and types get harmless ones', () => {
    const names = [
      '../../../etc/cron.d/x',
      'C:\\\\autoexec.bat',
      'invoice=?utf-8?Q?=E2=80=AE?=fdp.exe',
      '....//',
      '>>endobj',
    ];
    const parts = names.map((name) =>
      part(
        [
          `Content-Type: application/x)>>; name="${name}"`,
          `Content-Disposition: attachment; filename="${name}"`,
        ],
        Buffer.from('x'),
      ),
    );
    const { attachments } = renderAndInspect(multipartMail('Names', 'multipart/mixed', parts));
    assert.equal(attachments.length, names.length);
    for (const name of attachments) assert.doesNotMatch(name, /[/\\\u0000-\u001f\u202e]|^\./, name);
  });
});

describe('text and header fields', () => {
  it('with an unknown, wrong or missing charset are still shown', () => {
    const message = (charset: string, bytes: Buffer, type = 'text/plain') =>
      multipartMail('Charset', 'multipart/mixed', [part([`Content-Type: ${type}${charset}`], bytes)]);
    const utf8 = Buffer.from('Grüße aus Köln');
    const latin1 = Buffer.from('Grüße aus Köln', 'latin1');
    assertContains(renderAndInspect(message('; charset=x-unknown', utf8)).text, /Grüße aus Köln/);
    assertContains(renderAndInspect(message('; charset=x-unknown', latin1)).text, /Grüße aus Köln/);
    assertContains(renderAndInspect(message('', latin1)).text, /Grüße aus Köln/);
    assertContains(
      renderAndInspect(message('; charset=utf-16le', Buffer.from('Grüße', 'utf16le'))).text,
      /Grüße/,
    );
    const koi8 = Buffer.concat([
      Buffer.from('<meta charset="koi8-r"><p>'),
      Buffer.from([0xf0, 0xd2, 0xc9, 0xd7, 0xc5, 0xd4]),
    ]);
    assertContains(renderAndInspect(message('', koi8, 'text/html')).text, /Привет/);
    assert.match(
      renderAndInspect(message('; charset=utf-8', Buffer.from([0x41, 0xff, 0xfe, 0x00, 0xc3, 0x42]))).text,
      /A.*B/s,
    );
  });

  it('with line breaks and PDF syntax in the subject are shown literally on one line', () => {
    const message = textMail('=?utf-8?Q?a=0D=0Ab=29_=3E=3E_endobj_=28=5C?=', 'text', 'text/plain');
    const { text } = renderAndInspect(message);
    assertContains(text, /a b\) >> endobj \(\\/);
  });

  it('with lone surrogates, controls and unassigned characters are shown to their end', () => {
    const html = '<p>a&#xD800;b&#0;c&#x1F;d\u0007e\u202Ef\u{10ffff}g\u{e0041}h racecar</p>';
    // A palindrome, because U+202E may reverse the rest of the line.
    assertContains(renderAndInspect(textMail('Odd', html, HTML)).text, /racecar/);
  });
});

describe('mutated HTML', () => {
  it('always yields a PDF that qpdf accepts', async () => {
    const sources = ['outlook.html', 'newsletter.html', 'thread.html', 'hebrew.html', 'broken.html'].map(
      (name) => pdfFixture(name).toString(),
    );
    const fragments = [
      '<table>',
      '</td>',
      '<td colspan=9>',
      '<',
      '>',
      '"',
      "style='",
      '<li>',
      '</div>',
      '<img src=cid:logo@klinik width=',
      '&#x',
      '<!--',
      '<pre>',
      '\u202e',
      '👍',
      'א',
      '<style>',
      '{',
      '}',
      '<blockquote>',
      '<h1>',
      'font-size:0',
      '<br>',
    ];
    const edit = fc.tuple(fc.nat(), fc.nat(40), fc.constantFrom(...fragments));
    const property = fc.property(
      fc.constantFrom(...sources),
      fc.array(edit, { minLength: 1, maxLength: 25 }),
      (source, edits) => {
        let html = source;
        for (const [offset, length, fragment] of edits) {
          const start = offset % (html.length + 1);
          html = html.slice(0, start) + fragment + html.slice(start + length);
        }
        withPdf(renderPdf(htmlMail('Mutated', html)), (pdfFile) => {
          const { status, out, err } = pdfFile.run('qpdf', ['--check', pdfFile.path]);
          assert.equal(status, 0, `${out}${err}`);
        });
      },
    );
    for (const n of fuzzCases(1)) await fc.assert(property, { seed: seed + n, numRuns: 20 });
  });
});

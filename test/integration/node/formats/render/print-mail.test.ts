/**
 * Chromium as the second renderer: its pages go into our PDF, nothing is executed or fetched, and the built-in renderer
 * takes over if it fails.
 */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it } from 'node:test';
import type { PdfRequest } from '#node/formats/pdf/port.ts';
import { createMailPrinter } from '#node/formats/pdf/print-mail.ts';
import type { PrintPages } from '#node/formats/render/port.ts';
import { htmlMail, pdfRequest, textMail, withPdf } from '#test/support/node/formats/pdf/pdf-tools.ts';
import { localBrowser } from '#test/support/node/formats/render/local-browser.ts';

const HTML = 'text/html; charset=utf-8';

async function printToPdf(
  message: Buffer,
  print: PrintPages = localBrowser(),
  changes: Partial<PdfRequest> = {},
): Promise<{ pdf: Buffer; fallbackReason: string | null }> {
  const result = await createMailPrinter(print)(pdfRequest(message, changes));
  if (!('chunks' in result)) return assert.fail('refused');
  const pdf = Buffer.concat([...result.chunks].map((piece) => Uint8Array.from(piece)));
  return { pdf, fallbackReason: result.fallbackReason };
}

describe('a message that Chromium prints', () => {
  it('appears between our pages with its text, tags and images, and every program reads it', async () => {
    const html =
      '<h1>Findings</h1><p>The <b>laboratory</b> wrote &ndash; مرحبا 中文 &ndash; to you.</p>' +
      '<table border="1"><tr><th>Value</th></tr><tr><td>Samarkand</td></tr></table>' +
      '<img src="cid:photo@klinik" alt="the knee" width="100"><a href="https://elsewhere.example/x">a link</a>';
    const { pdf, fallbackReason } = await printToPdf(htmlMail('Your results', html));
    assert.equal(fallbackReason, null);
    assert.doesNotMatch(pdf.toString('latin1'), /Samarkand|laboratory|elsewhere/);
    withPdf(pdf, (pdfFile) => {
      pdfFile.check();
      const text = pdfFile.text();
      for (const word of ['Findings', 'laboratory', 'Samarkand', 'Dr. Ada Sender', 'Reply', 'a link']) {
        assert.ok(text.includes(word), `${word}\n${text}`);
      }
      assert.match(text, /\[1\]\s+https:\/\/elsewhere\.example\/x/);
      const structure = pdfFile.run('pdfinfo', ['-struct-text', pdfFile.path]).out;
      assert.match(structure, /H2[\s\S]*Findings/);
      assert.match(structure, /TD[\s\S]*Samarkand/);
      assert.match(structure, /Figure/);
      assert.deepEqual(
        pdfFile.attachments(),
        ['Image.gif', 'Image.png'],
        'the displayed image is not attached',
      );
      const links = pdfFile.links().map(({ text, url }) => [text, url]);
      assert.deepEqual(links, [
        ['a link', 'https://elsewhere.example/x'],
        ['[1]', 'https://elsewhere.example/x'],
        ['Reply securely', 'https://reply.clinic.example/r/token-1'],
        ['https://elsewhere.example/x', 'https://elsewhere.example/x'],
      ]);
    });
  });

  it('fits deep quotations and oversized images on one page, without shrinking the text', async () => {
    const thread = (depth: number): string =>
      depth === 0 ? '<p>the first words of this thread</p>' : `<blockquote>${thread(depth - 1)}</blockquote>`;
    const photo = (sides: string) => `<p>small</p><img src="cid:photo@klinik" ${sides}>`;
    const pages = 3; // One for the message, between the two that we add.
    for (const html of [
      thread(25),
      photo('width="4000" height="2600"'),
      photo('style="width:2000px;height:1300px"'),
      '<img src="cid:photo@klinik" width="1080" height="1350">',
    ]) {
      const { pdf, fallbackReason } = await printToPdf(htmlMail('Seen', html));
      assert.equal(fallbackReason, null);
      withPdf(pdf, (pdfFile) => {
        assert.match(
          pdfFile.run('pdfinfo', [pdfFile.path]).out,
          new RegExp(`Pages: +${pages}\\n`),
          html.slice(0, 80),
        );
        if (html.includes('thread')) assert.match(pdfFile.text(), /first words of this thread/);
        // An image that is too wide would shrink everything.
        const { out } = pdfFile.run('pdftotext', ['-bbox', '-f', '2', '-l', '2', pdfFile.path, '-']);
        const small = /yMin="([\d.]+)" xMax="[\d.]+" yMax="([\d.]+)">small</.exec(out);
        if (small !== null)
          assert.ok(Number(small[2]) - Number(small[1]) > 10, 'the text is not scaled down');
      });
    }
  });

  it('fetches nothing, reads no file, runs nothing', async () => {
    let callCount = 0;
    const server = createServer((_request, response) => {
      callCount += 1;
      response.end('x');
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    try {
      const serverUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
      const html = `<html><head><meta http-equiv="refresh" content="0;url=${serverUrl}"><base href="${serverUrl}">
        <link rel="stylesheet" href="${serverUrl}a.css"><link rel="prefetch" href="${serverUrl}b">
        <style>@import url(${serverUrl}c.css); body { background: url(${serverUrl}d.png) } @font-face { font-family: f; src: url(${serverUrl}e) }
        p { font-family: f; list-style-image: url(file:///etc/passwd) }</style></head>
        <body onload="document.body.textContent='acted'"><p>Before</p><script>document.write('acted')</script>
        <iframe src="file:///etc/passwd"></iframe><object data="file:///etc/passwd"></object><embed src="${serverUrl}f">
        <img src="${serverUrl}g.png"><img src="file:///etc/passwd" alt="file"><img srcset="${serverUrl}h.png 2x">
        <svg><image href="${serverUrl}i.png" xlink:href="${serverUrl}j.png"/><use href="file:///etc/passwd#x"/><script>acted()</script></svg>
        <video poster="${serverUrl}k"></video><form action="${serverUrl}"><input autofocus onfocus="acted()"></form>
        <a href="javascript:acted()">press</a><p style="background:url(${serverUrl}l)">After</p></body></html>`;
      const { pdf, fallbackReason } = await printToPdf(textMail('Hostile', html, HTML));
      assert.equal(fallbackReason, null);
      withPdf(pdf, (pdfFile) => {
        const text = pdfFile.text();
        assert.match(text, /Before[\s\S]*After/);
        assert.doesNotMatch(text, /acted|root:/);
        assert.doesNotMatch(
          pdfFile.decryptedSource(),
          /\/JavaScript|\/JS |\/Launch|\/GoToR|\/SubmitForm|\/OpenAction|\/AA /,
        );
      });
      assert.equal(callCount, 0);
    } finally {
      server.close();
    }
  });

  it('is scaled down if it is wider than a page', async () => {
    const { pdf } = await printToPdf(
      textMail('Wide', `<div style="width:1000px;text-align:right">far right</div>`, HTML),
    );
    withPdf(pdf, (pdfFile) => {
      const box = /xMin="([\d.]+)"[^>]*xMax="([\d.]+)"[^>]*>right</.exec(
        pdfFile.run('pdftotext', ['-bbox', pdfFile.path, '-']).out,
      );
      assert.ok(box && Number(box[2]) < 400 && Number(box[2]) > 300, String(box));
    });
  });
});

describe('the built-in renderer takes over', () => {
  const MESSAGE = textMail('Letter', '<p>The text of the letter</p>', HTML);
  const failWithFullQueue: PrintPages = () =>
    Promise.resolve({ kind: 'failed', reason: 'too many messages waiting for the browser' });
  for (const [name, print, problem] of [
    ['there is no Chromium', localBrowser({ program: '/nowhere/chromium' }), /browser/],
    ['it takes too long', localBrowser({ timeoutMs: 1 }), /longer than 1 ms/],
    ['it needs too much memory', localBrowser({ memoryMb: 1 }), /more than 1 MB/],
    ['it exits immediately', localBrowser({ program: '/bin/false' }), /browser/],
    ['the render queue is full', failWithFullQueue, /too many/],
  ] as const) {
    it(`when ${name}, and the reason is reported`, async () => {
      const result = await printToPdf(MESSAGE, print);
      assert.match(result.fallbackReason ?? '', problem);
      withPdf(result.pdf, (pdfFile) => assert.match(pdfFile.text(), /The text of the letter/));
    });
  }

  it('for plain text, without calling the browser', async () => {
    const mustNotPrint: PrintPages = () => assert.fail('the browser was called');
    const result = await printToPdf(textMail('Plain', 'only text'), mustNotPrint);
    assert.equal(result.fallbackReason, null);
  });
});

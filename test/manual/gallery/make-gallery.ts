/**
 * Generates the images in docs/reference/pdf-gallery.md: the messages in test/support/fixtures/gallery as PDFs from
 * both renderers, with their first pages side by side. Needs Debian's chromium, poppler-utils, fonts-noto-core,
 * fonts-noto-cjk and fonts-noto-color-emoji.
 *
 *   node deploy/run.mjs test/manual/gallery/make-gallery.ts [name prefix]
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makePdf } from '#node/formats/pdf/make-pdf.ts';
import type { PdfResult } from '#node/formats/pdf/port.ts';
import { createMailPrinter } from '#node/formats/pdf/print-mail.ts';
import { htmlMail, PASSWORD, pdfRequest, textMail } from '#test/support/node/formats/pdf/pdf-tools.ts';
import { localBrowser } from '#test/support/node/formats/render/local-browser.ts';

const MAILS = new URL('../../support/fixtures/gallery/', import.meta.url);
const PICTURES = `${import.meta.dirname}/../../../docs/images/pdf/`;
/** Keeps the text legible and each image below 60 KB. */
const DOTS_PER_INCH = '58';
/** The page after the cover. */
const PAGE = '2';

const folder = mkdtempSync(join(tmpdir(), 'sealgate-gallery-'));
const [wanted = ''] = process.argv.slice(2);
const print = createMailPrinter(localBrowser());
try {
  for (const file of readdirSync(MAILS).sort()) {
    if (!file.startsWith(wanted)) continue;
    const name = file.replace(/\.html$/, '');
    const subject = name.replace(/^\d+-/, '').replaceAll('-', ' ');
    const html = readFileSync(new URL(file, MAILS), 'utf8');
    const hasPictures = html.includes('cid:');
    const request = pdfRequest(
      hasPictures ? htmlMail(subject, html) : textMail(subject, html, 'text/html; charset=utf-8'),
    );
    draw(makePdf(request), `${name}-built-in`);
    draw(await print(request), `${name}-chromium`);
  }
} finally {
  rmSync(folder, { recursive: true });
}

function draw(result: PdfResult, name: string): void {
  if ('refused' in result) throw new Error(`${name}: ${result.refused}`);
  if (result.fallbackReason !== null) throw new Error(`${name}: ${result.fallbackReason}`);
  const pdf = join(folder, 'mail.pdf');
  writeFileSync(pdf, Buffer.concat([...result.chunks].map((piece) => Uint8Array.from(piece))));
  const page = ['-f', PAGE, '-l', PAGE, '-singlefile', '-r', DOTS_PER_INCH, '-png'];
  const done = spawnSync('pdftoppm', [...page, '-upw', PASSWORD, pdf, join(folder, 'page')], {
    encoding: 'utf8',
  });
  if (done.status !== 0) throw new Error(`${name}: ${done.stderr}`);
  renameSync(join(folder, 'page.png'), join(PICTURES, `${name}.png`));
  console.log(name);
}

/** Child process of long-messages.test.ts: converts a message of a million characters to a PDF, and prints its page count. */
import type { Buffer } from 'node:buffer';
import { htmlMail, renderPdf, withPdf } from '#test/support/node/formats/pdf/pdf-tools.ts';

const CHARS = 1_000_000;
const LINES: Readonly<Record<string, (i: number) => string>> = {
  links: (i) =>
    `Line ${i} with <a href="https://shop.example/a/${i}">a link ${i}</a> and some more words.<br>`,
  arabic: (i) => `مرحباً ليلى، أرفقت لك العقد رقم ${i} (النسخة النهائية). شكراً! والمزيد من النص<br>`,
  table: (i) => `<p>Paragraph ${i} of a letter that stands in one cell, as some programs write it.</p>`,
};

const kind = process.argv[2]!;
let html = '';
for (let i = 0; html.length < CHARS; i += 1) html += LINES[kind]!(i);
if (kind === 'table') html = `<table><tr><td>${html}</td></tr></table>`;
const pdf: Buffer = renderPdf(htmlMail('Long', html));
withPdf(pdf, (pdfFile) => {
  const pages = Number(/^Pages:\s+(\d+)/m.exec(pdfFile.run('pdfinfo', [pdfFile.path]).out)?.[1]);
  console.log(JSON.stringify({ pages }));
});

/**
 * Extreme messages sent as PDFs through the whole gateway. Either the result is complete or the sender is notified.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import {
  extractPdf,
  extractPdfPassword,
  type PdfPartner,
  pdfPartner,
} from '#test/support/gateway/pdf-partner.ts';
import { type PdfStage, pdfStage } from '#test/support/gateway/pdf-stage.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';

const bob = 'bob@partner.example';
const MIXED = { headers: 'MIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=bound\r\n' };
const LARGE_BYTES = 50 * 1024 * 1024;

let gateway: Gateway;
let stage: PdfStage;
let reader: PdfPartner;

before(async () => {
  gateway = await runGateway();
  reader = pdfPartner();
  await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
  stage = pdfStage(gateway);
  await stage.publish([
    {
      name: 'outgoing',
      when: { direction: 'outgoing' },
      passes: [
        { actions: [{ do: 'encrypt', methods: ['pdf'], otherwise: 'back-to-sender', headers: 'copied' }] },
      ],
    },
  ]);
  await stage.setPolicy({});
});
after(async () => {
  await gateway?.remove();
  reader?.remove();
});

const attachmentPart = (name: string, base64: string): string =>
  `--bound\r\nContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: base64\r\n` +
  `Content-Disposition: attachment; ${name}\r\n\r\n${base64}\r\n`;

/** Avoids our own parser, which is slow on a part of this size. */
function getLargePdf({ text }: CapturedMail): Buffer {
  const part = text.indexOf('Content-Type: application/pdf');
  const start = text.indexOf('\r\n\r\n', part) + 4;
  return Buffer.from(text.slice(start, text.indexOf('\r\n--', start)), 'base64');
}

describe('an extreme message', () => {
  let password = '';

  it('with 500 attachments, some with unsafe or duplicate names, arrives with all of them under safe names', async () => {
    const unsafeNames = [
      'filename="../../etc/passwd"',
      "filename*=utf-8''invoice%E2%80%AEfdp.exe",
      "filename*=utf-8''a%0D%0Ab%00c.txt",
    ];
    const duplicateNames = Array.from({ length: 497 }, () => 'filename="scan.pdf"');
    const parts = [...unsafeNames, ...duplicateNames].map((name) => attachmentPart(name, 'eA=='));
    const body = `--bound\r\nContent-Type: text/plain\r\n\r\nMany.\r\n${parts.join('')}--bound--`;
    const id = await stage.send({ to: [bob], subject: 'Many', body, ...MIXED });
    password = extractPdfPassword(await stage.waitForNotice(id), bob);
    const names = reader.attachments(extractPdf(await stage.waitForPdfMessage(bob, id)), password);
    assert.equal(names.length, 500);
    assert.equal(new Set(names).size, 500);
    for (const name of names) assert.doesNotMatch(name, /[/\\\p{Cc}\u202e]/u);
  });

  it('of fifty megabytes arrives complete, in a valid PDF', async () => {
    const line = `${Buffer.alloc(57, 0xa5).toString('base64')}\r\n`;
    const content = attachmentPart('filename="scan.dcm"', line.repeat(LARGE_BYTES / 78));
    const body = `--bound\r\nContent-Type: text/plain\r\n\r\nLarge.\r\n${content}--bound--`;
    const id = await stage.send({ to: [bob], subject: 'Large', body, ...MIXED });
    const pdf = getLargePdf(await stage.waitForPdfMessage(bob, id));
    assert.ok(pdf.length > LARGE_BYTES * 0.7);
    assert.deepEqual(reader.attachments(pdf, password), ['scan.dcm']);
    assert.ok(reader.canOpen(pdf, password), 'qpdf finds nothing wrong');
  });
});

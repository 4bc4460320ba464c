/** A PDF shows the text of Outlook's `winmail.dat` and contains its files. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unpackForPdf } from '#node/mail/pipeline/content/winmail.ts';
import { simpleTnef } from '#test/support/domain/formats/tnef/tnef-file.ts';
import {
  multipartMail,
  part,
  pdfRequest,
  renderPdf,
  withPdf,
} from '#test/support/node/formats/pdf/pdf-tools.ts';

const LONG_NAME = 'Preisliste für Möbel 2027 – Größen.pdf';
const FILES = [
  { title: 'PREISL~1.PDF', longName: LONG_NAME, content: Buffer.from('%PDF the list') },
  { title: 'photo.jpg', content: Buffer.from('a photo') },
];
const WINMAIL = simpleTnef('Grüße aus Outlook', FILES);
const WINMAIL_FIELDS = [
  'Content-Type: application/ms-tnef; name=winmail.dat',
  'Content-Disposition: attachment; filename=winmail.dat',
];
const withWinmail = (parts: string[], file = WINMAIL): Buffer =>
  multipartMail('Prices', 'multipart/mixed', [...parts, part(WINMAIL_FIELDS, file)]);
/** As the pipeline requests it. */
const renderUnpacked = (message: Buffer): Buffer => renderPdf(message, unpackForPdf(pdfRequest(message)));

describe('winmail.dat in a PDF', () => {
  it('is replaced by the files that it contains', () => {
    const text = part(['Content-Type: text/plain; charset=utf-8'], 'Grüße aus Outlook');
    withPdf(renderUnpacked(withWinmail([text])), (pdfFile) => {
      pdfFile.check();
      assert.deepEqual(pdfFile.attachments().sort(), [LONG_NAME, 'photo.jpg'].sort());
      assert.equal(pdfFile.attachment(LONG_NAME).toString(), '%PDF the list');
      assert.doesNotMatch(pdfFile.text(), /winmail/);
    });
  });

  it('that contains the whole message shows its text', () => {
    withPdf(renderUnpacked(withWinmail([])), (pdfFile) => assert.match(pdfFile.text(), /Grüße aus Outlook/));
  });

  it('is left unchanged if it is truncated or not TNEF', () => {
    for (const file of [WINMAIL.subarray(0, -12), Buffer.from('no such thing')])
      withPdf(renderUnpacked(withWinmail([part(['Content-Type: text/plain'], 'x')], file)), (pdfFile) => {
        assert.deepEqual(pdfFile.attachment('winmail.dat'), file);
      });
  });
});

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
const mail = (parts: string[], file = WINMAIL): Buffer =>
  multipartMail('Prices', 'multipart/mixed', [...parts, part(WINMAIL_FIELDS, file)]);
/** As the pipeline requests it. */
const pdfOfOutlook = (message: Buffer): Buffer => renderPdf(message, unpackForPdf(pdfRequest(message)));

describe('winmail.dat in a PDF', () => {
  it('is replaced by the files that it contains', () => {
    const text = part(['Content-Type: text/plain; charset=utf-8'], 'Grüße aus Outlook');
    withPdf(pdfOfOutlook(mail([text])), (disk) => {
      disk.check();
      assert.deepEqual(disk.attachments().sort(), [LONG_NAME, 'photo.jpg'].sort());
      assert.equal(disk.attachment(LONG_NAME).toString(), '%PDF the list');
      assert.doesNotMatch(disk.text(), /winmail/);
    });
  });

  it('that contains the whole message shows its text', () => {
    withPdf(pdfOfOutlook(mail([])), (disk) => assert.match(disk.text(), /Grüße aus Outlook/));
  });

  it('is left unchanged if it is truncated or not TNEF', () => {
    for (const file of [WINMAIL.subarray(0, -12), Buffer.from('no such thing')])
      withPdf(pdfOfOutlook(mail([part(['Content-Type: text/plain'], 'x')], file)), (disk) => {
        assert.deepEqual(disk.attachment('winmail.dat'), file);
      });
  });
});

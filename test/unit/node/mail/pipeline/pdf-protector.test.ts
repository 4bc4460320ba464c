/** When the PDF for a recipient is rendered. */
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { buildLetterhead } from '#domain/partners/pdf/template-letterhead.ts';
import { EMPTY_TEMPLATE } from '#domain/partners/pdf/template-record.ts';
import { parseContent } from '#node/mail/pipeline/content/content.ts';
import { createPdfProtector } from '#node/mail/pipeline/protect/pdf.ts';
import { simpleTnef } from '#test/support/domain/formats/tnef/tnef-file.ts';

const RECIPIENT = 'bob@example.net';

/** Whether the PDF is complete when the protector returns, so that nothing refers to its input any more. */
async function isWrittenAtOnce(text: string, filesLink?: string): Promise<boolean> {
  const version = parseContent(toOctets(Buffer.from(`From: alice@example.org\r\n${text}\r\n`)));
  const response = { kind: 'ready', template: EMPTY_TEMPLATE, partnerLanguage: 'en', reply: null };
  const message = {
    ...version,
    header: { session: { receivedAtMs: 0 } },
    facts: { author: 'alice@example.org' },
    passwords: new Map([[RECIPIENT, { response, password: 'secret' }]]),
    keyFiles: {},
  };
  let isWritten = false;
  function* pieces(): Generator<Uint8Array> {
    yield Buffer.from('%PDF-');
    isWritten = true;
  }
  const ports = {
    settings: { layout: { scratch: tmpdir() } },
    makePdf: async () => ({ chunks: pieces(), fallbackReason: null }),
    callMain: async () => buildLetterhead(EMPTY_TEMPLATE, undefined, 'example.org', 'en'),
  };
  const copy = { protection: { encrypt: 'pdf', sign: null }, headerEdits: [], keys: [] };
  const protect = createPdfProtector(
    message as never,
    { pdfPolicy: {} } as never,
    ports as never,
    {} as never,
  );
  const result = await protect(version as never, { encryptTo: [RECIPIENT], copy, filesLink } as never, []);
  assert.ok('chunks' in result);
  return isWritten;
}

describe('an unsigned PDF', () => {
  it('is rendered lazily, except for a message with winmail.dat or a link to files', async () => {
    const winmail = simpleTnef('Hello', [{ title: 'a.txt', content: Buffer.from('a') }]).toString('base64');
    const fields = 'Content-Type: application/ms-tnef; name=winmail.dat\r\nContent-Transfer-Encoding: base64';
    assert.equal(await isWrittenAtOnce('\r\nHello'), false);
    assert.equal(await isWrittenAtOnce(`${fields}\r\n\r\n${winmail}`), true);
    assert.equal(await isWrittenAtOnce('\r\nHello', 'https://mail.example.org/files'), true);
  });
});

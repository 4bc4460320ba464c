/** What the preview of a quarantined message shows, and what it leaves out. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseContent } from '#node/mail/pipeline/content/content.ts';
import {
  type PreviewOptions,
  previewContent,
  previewSource,
} from '#node/mail/protect/quarantine/preview-content.ts';

const asText: PreviewOptions['readFile'] = async (bytes) => ({
  text: Buffer.from(bytes).toString(),
  isCut: false,
  unreadable: [],
});
const toCrlfBytes = (source: string) => toOctets(Buffer.from(source.replaceAll('\n', '\r\n')));
const preview = (source: string, readFile = asText) =>
  previewContent(parseContent(toCrlfBytes(source))!, {
    readFile,
    secretCommands: new Set(['pdf-password=']),
  });
const multipart = (type: string, ...parts: string[]): string =>
  `Content-Type: multipart/${type}; boundary=${type}\n\n${parts.map((part) => `--${type}\n${part}\n`).join('')}--${type}--\n`;
const file = (name: string, text: string): string =>
  `Content-Type: application/octet-stream; name="${name}"\nContent-Transfer-Encoding: base64\n\n${btoa(text)}`;

describe('a preview', () => {
  it('shows every alternative, hidden text and link targets, but no markup', async () => {
    const html =
      '<p>Gr&uuml;&szlig;e <a href="https://evil.example/">bank.example</a><img src="https://evil.example/p.gif">' +
      '<div style="display:none">diagnosis</div>';
    const { parts } = await preview(
      multipart('alternative', '\nharmless', `Content-Type: text/html\n\n${html}`),
    );
    assert.deepEqual(
      parts.map(({ kind, text }) => ({ kind, text })),
      [
        { kind: 'text', text: 'harmless' },
        { kind: 'html', text: 'Grüße bank.example\ndiagnosis\n\n<https://evil.example/>' },
      ],
    );
  });

  it('lists attached messages with their own parts, and omits signatures', async () => {
    const attached = `Content-Type: message/rfc822\n\nSubject: inner\nX-Other: 1\n${file('a.bin', 'inside')}`;
    const signature = 'Content-Type: application/pgp-signature\n\nsignature';
    const { parts } = await preview(multipart('signed', multipart('mixed', '\nouter', attached), signature));
    assert.deepEqual(
      parts.map(({ kind, depth, name, text }) => ({ kind, depth, name, text })),
      [
        { kind: 'text', depth: 0, name: '', text: 'outer' },
        { kind: 'message', depth: 0, name: '', text: 'Subject: inner' },
        { kind: 'attachment', depth: 1, name: 'a.bin', text: 'inside' },
      ],
    );
  });

  it('contains nothing that controls a terminal or reverses text', async () => {
    const hostile = '\u001b]0;x\u0007\u009b2J\u202eexe\b';
    const encoded = `=?utf-8?b?${Buffer.from(`a\r\n${hostile}`).toString('base64')}?=`;
    const { fields, parts } = await preview(
      `Subject: ${encoded}\n${multipart('mixed', `\n${hostile}`, file(encoded, '\u001b[2J'))}`,
    );
    const visibleTexts = [
      ...fields.map(({ value }) => value),
      ...parts.flatMap(({ name, text }) => [name, text]),
    ];
    assert.match(parts[0]!.text, /exe/);
    assert.doesNotMatch(visibleTexts.join(''), /[\p{Cc}\u202e]/u);
  });

  it('omits a PDF password from the subject, also if the message cannot be parsed', async () => {
    const source = 'Subject: Result\n {pdf-password=hunter2} {secure}\n\nhello';
    assert.deepEqual((await preview(source)).fields, [{ name: 'Subject', value: 'Result {secure}' }]);
    assert.equal(previewSource(toCrlfBytes(source)).parts[0]?.text, 'Subject: …\n\nhello');
  });

  it('says what it has cut or skipped in a huge message, and keeps the subject', async () => {
    const long = `\n${`${'x'.repeat(99)}\n`.repeat(3000)}`;
    const parts = [...Array(6).fill(long), ...Array(200).fill('\nshort')];
    const result = await preview(
      `${'X-Padding: 1\n'.repeat(300)}Subject: last\n${multipart('mixed', ...parts)}`,
    );
    assert.equal(result.parts.map(({ text }) => text).join('').length, 1_000_000);
    assert.partialDeepStrictEqual(result.parts[4], { isCut: true });
    assert.partialDeepStrictEqual(result.parts[5], { text: '', unreadable: ['skipped'] });
    assert.equal(result.parts.length, 200);
    assert.equal(result.isCut, true);
    assert.equal(result.fields.at(-1)?.value, 'last');
  });

  it('still shows the text when documents cannot be read, and says so', async () => {
    const { parts } = await preview(multipart('mixed', '\nhello', file('a.pdf', '%PDF')), () =>
      Promise.reject(new Error('cannot start')),
    );
    assert.deepEqual(
      parts.map(({ text, unreadable }) => ({ text, unreadable })),
      [
        { text: 'hello', unreadable: [] },
        { text: '', unreadable: ['skipped'] },
      ],
    );
  });
});

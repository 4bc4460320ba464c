/** Attachments that are detached from a message, and the note that replaces them, in the structures that mail clients produce. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { getFileName } from '#domain/formats/mime/attachment.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import { estimateFileBytes, findSeparableFiles, replaceFilesWithLink } from '#domain/mail/separate-files.ts';
import { linkedFilesText } from '#domain/partners/webmail/notices.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';
import { readByPython } from '#test/support/mail-reader.ts';

const LINK = 'https://mail.example.org/letters/m.1?a=1&b=2';
const toCrlfBytes = (text: string): Buffer => Buffer.from(text.replace(/\r?\n/g, '\r\n'));
const HEADER = 'From: alice@example.org\nSubject: Plans\nMIME-Version: 1.0\n';
const attachment = (name: string, type = 'application/pdf'): string =>
  `Content-Type: ${type}; name="${name}"\nContent-Disposition: attachment; filename="${name}"\n\ncontent of ${name}`;
const multipartMixed = (boundary: string, ...parts: string[]): string =>
  `Content-Type: multipart/mixed; boundary=${boundary}\n\n${parts.map((part) => `--${boundary}\n${part}\n`).join('')}--${boundary}--`;
const TEXT = 'Content-Type: text/plain\n\nHere they are.';

const listSeparableNames = (message: Buffer): string[] =>
  findSeparableFiles(parseEntity(message)).map(getFileName);

function replaceFiles(message: Buffer): Buffer {
  const root = parseEntity(message);
  const note = { text: `Your files:\n${LINK}`, link: LINK };
  const pieces = replaceFilesWithLink(
    toOctets(message),
    root,
    new Set(findSeparableFiles(root)),
    note,
    () => 'new',
  );
  return Buffer.from(concatChunks(pieces));
}

const getTexts = (message: Buffer): readonly string[] => readByPython([message])[0]!.texts;

describe('detached attachments', () => {
  it('leave a note above the text, with a link in the HTML', () => {
    const htmlPart = `Content-Type: text/html\n\n<p>Here they <b>are</b>.</p>`;
    const alternatives = `Content-Type: multipart/alternative; boundary=a\n\n--a\n${TEXT}\n--a\n${htmlPart}\n--a--`;
    const message = toCrlfBytes(
      `${HEADER}${multipartMixed('m', alternatives, attachment('a.pdf'), attachment('b.pdf'))}\n`,
    );
    assert.deepEqual(listSeparableNames(message), ['a.pdf', 'b.pdf']);
    const remainder = replaceFiles(message);
    assert.ok(!remainder.includes('content of'));
    const [plain = '', html = ''] = getTexts(remainder);
    assert.match(plain, /^Your files:\s+https:\/\/mail\S+\s+Here they are\./);
    assert.match(html, /<a href="https:\/\/mail\.example\.org\/letters\/m\.1\?a=1&amp;b=2">/);
  });

  it('are found between the text parts of Apple Mail', () => {
    const inner = multipartMixed(
      'i',
      'Content-Type: text/html\n\n<p>one</p>',
      attachment('a.pdf'),
      'Content-Type: text/html\n\n<p>two</p>',
    );
    const message = toCrlfBytes(
      `${HEADER}Content-Type: multipart/alternative; boundary=a\n\n--a\n${TEXT}\n--a\n${inner}\n--a--\n`,
    );
    assert.deepEqual(listSeparableNames(message), ['a.pdf']);
    const [plain = '', html = ''] = getTexts(replaceFiles(message));
    assert.ok(plain.includes('Your files'));
    assert.ok(html.includes('Your files'));
  });

  it('leave only the note if the message has no other content', () => {
    for (const content of [
      attachment('a.pdf'),
      multipartMixed('m', attachment('a.pdf'), attachment('b.pdf')),
      multipartMixed('m', multipartMixed('n', attachment('a.pdf'))),
    ]) {
      const remainder = replaceFiles(toCrlfBytes(`${HEADER}${content}\n`));
      assert.ok(!remainder.includes('content of'), remainder.toString());
      assert.ok(remainder.includes('Subject: Plans'), remainder.toString());
      assert.match(getTexts(remainder).join(), /^Your files:\s+https:/);
    }
  });

  it('leave the note as a separate part if there is no text to add it to', () => {
    const unknownCharset = 'Content-Type: text/plain; charset=x-nobody-knows\n\n\xa4\xa4';
    const remainder = replaceFiles(
      toCrlfBytes(`${HEADER}${multipartMixed('m', unknownCharset, attachment('a.pdf'))}\n`),
    );
    assert.match(getTexts(remainder)[0] ?? '', /Your files/);
  });

  it('do not include invitations, inline images or signed parts', () => {
    const invitation = attachment('invite.ics', 'text/calendar');
    const related =
      'Content-Type: multipart/related; boundary=r\n\n--r\nContent-Type: text/html\n\n<img src="cid:x">\n--r\nContent-Type: image/png\nContent-ID: <x>\n\nP\n--r--';
    const signed = `Content-Type: multipart/signed; boundary=s\n\n--s\n${attachment('s.pdf')}\n--s\nContent-Type: application/pgp-signature\n\nS\n--s--`;
    assert.deepEqual(
      listSeparableNames(toCrlfBytes(`${HEADER}${multipartMixed('m', related, invitation, signed)}\n`)),
      [],
    );
  });

  it('have an estimated size within 100 bytes of the decoded size', () => {
    const content = Buffer.alloc(100_000, 7).toString('base64').replace(/.{76}/g, '$&\r\n');
    const file = attachment('a.pdf').replace(
      '\n\ncontent of a.pdf',
      `\nContent-Transfer-Encoding: base64\n\n${content}`,
    );
    const [found] = findSeparableFiles(
      parseEntity(toCrlfBytes(`${HEADER}${multipartMixed('m', TEXT, file)}\n`)),
    );
    assert.ok(Math.abs(estimateFileBytes(found!) - 100_000) < 100);
  });
});

describe('the replacement note', () => {
  const facts = { link: LINK, untilMs: Date.UTC(2027, 2, 20), address: 'mia@client.example', sender: null };
  it('lists at most ten files, and has the link on a line of its own in each translation', () => {
    const files = Array.from({ length: 12 }, (_, i) => ({ name: `${i}.pdf`, sizeBytes: 2_000_000 }));
    const text = linkedFilesText('en', { ...facts, files });
    assert.ok(text.includes('9.pdf'), text);
    assert.ok(!text.includes('10.pdf'), text);
    assert.ok(text.includes('and 2 more files'), text);
    for (const language of ['de', 'nl', 'fr'] as const)
      assert.ok(
        linkedFilesText(language, { ...facts, files })
          .split('\n')
          .includes(LINK),
      );
  });
  it('gives the user name, and says that the sender will provide the password', () => {
    const files = [{ name: '', sizeBytes: 1 }];
    const first = linkedFilesText('en', { ...facts, files, sender: 'alice@example.org' });
    assert.match(
      first,
      /unnamed file.*\nYour user name is mia@client\.example\. alice@example\.org will give/,
    );
  });
});

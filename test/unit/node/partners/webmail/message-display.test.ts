/** Message search, download names and date formatting. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseTextLines } from '#domain/kernel/text/text-lines.ts';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import { fileHeaders } from '#node/partners/webmail/mailbox/file-headers.ts';
import { createMessageFilter } from '#node/partners/webmail/mailbox/search.ts';
import { textHtml } from '#node/partners/webmail/pages/message-body.ts';
import { formatRelativeDay } from '#node/partners/webmail/pages/relative-day.ts';

const header: MessageHeader = {
  v: 1,
  from: 'Jörg Müller <jm@example.org>',
  to: 'Mia <mia@client.example>',
  cc: '',
  atMs: 0,
  sizeBytes: 1,
  subject: 'Vertrag Hafenstraße',
  files: 1,
  fileNames: ['Grundriß.PDF'],
  writer: '',
  messageId: '',
};

describe('a search', () => {
  const matchesSearch = (words: string): boolean | undefined => createMessageFilter(words)?.(header);
  it('finds words in any order, ignoring case and accents', () => {
    for (const words of ['muller', 'MÜLLER vertrag', 'hafenstrasse jorg', 'grundriss.pdf', 'mia@client'])
      assert.equal(matchesSearch(words), true, words);
  });
  it('requires all words', () => assert.equal(matchesSearch('müller rechnung'), false));
  it('creates no filter if it has no words', () => assert.equal(createMessageFilter('  '), null));
});

describe('an attachment', () => {
  const headersFor = (name: string, type: string, isInline = false) =>
    fileHeaders({ name, type }, { wantsInline: isInline });
  it('has its name for old and new browsers (RFC 6266)', () => {
    assert.equal(
      headersFor('Übersicht "1".pdf', 'application/pdf')['content-disposition'],
      `attachment; filename="Ubersicht _1_.pdf"; filename*=UTF-8''%C3%9Cbersicht%20%221%22.pdf`,
    );
  });
  it('is never served as a page of the site', () => {
    for (const type of ['text/html', 'image/svg+xml', 'application/xhtml+xml', 'text/xml']) {
      const headers = headersFor('a.html', type, true);
      assert.match(headers['content-disposition'] ?? '', /^attachment/);
      assert.match(headers['content-security-policy'] ?? '', /sandbox/);
    }
  });
  it('can be viewed inline if it is an image or a PDF', () => {
    assert.match(headersFor('a.jpg', 'image/jpg', true)['content-disposition'] ?? '', /^inline/);
    assert.equal(headersFor('a.pdf', 'application/octet-stream', true)['content-type'], 'application/pdf');
  });
  it('never has a type that would break the response', () =>
    assert.equal(headersFor('a', 'x/y\r\nset-cookie: a')['content-type'], 'application/octet-stream'));
});

describe('a date', () => {
  const now = Date.UTC(2026, 11, 20, 12);
  const format = (atMs: number): string => formatRelativeDay('en', atMs, now, 'UTC');
  it('is shown as a time, "yesterday", a weekday or a date, depending on its age', () => {
    assert.equal(format(Date.UTC(2026, 11, 20, 9, 5)), '09:05');
    assert.equal(format(Date.UTC(2026, 11, 19, 23)), 'yesterday');
    assert.equal(format(Date.UTC(2026, 11, 17)), 'Thursday');
    assert.equal(format(Date.UTC(2026, 2, 3)), '3 March');
    assert.equal(format(Date.UTC(2025, 2, 3)), '3 March 2025');
  });
});

describe('plain text', () => {
  const toHtml = (text: string): string => textHtml(parseTextLines(text, false, false)).text;
  it('is escaped, with quotations and links marked up', () => {
    const html = toHtml('<b>See https://example.org/a?b=1&c=2.\n\n> earlier\n>> first');
    assert.ok(html.includes('&lt;b&gt;See <a href="https://example.org/a?b=1&amp;c=2"'), html);
    assert.equal(html.split('<blockquote>').length, 3);
  });
});

describe("a day in the organisation's time zone", () => {
  it('begins at midnight in that zone', () => {
    const atMs = Date.UTC(2026, 6, 3, 22, 30);
    const nowMs = Date.UTC(2026, 6, 4, 8);
    assert.equal(formatRelativeDay('en', atMs, nowMs, 'Europe/Berlin'), '00:30');
    assert.equal(formatRelativeDay('en', atMs, nowMs, 'Europe/London'), 'yesterday');
  });
});

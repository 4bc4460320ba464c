/** Headers without the empty line, and bodies without a header, as scripts generate them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { mail, parseEntity } from '#test/support/domain/formats/mime/fixture.ts';

/** Returns the field names, separated by spaces, and the body, with `|` for each line ending. */
function splitMessage(text: string): { fields: string; body: string } {
  const bytes = mail(text);
  const { header, bodyStart, end } = parseEntity(bytes);
  const body = bytes.toString('utf8', bodyStart, end).replaceAll('\r\n', '|');
  return { fields: header.fields.map((field) => field.key).join(' '), body };
}

describe('a header without an empty line', () => {
  it('ends where the body begins', () => {
    const cases: [text: string, fields: string, body: string][] = [
      ['Subject: report\nAll 14 backups failed.\nCall me.\n', 'subject', 'All 14 backups failed.|Call me.|'],
      ['Subject: report\nServer: db1\nState: down\n', 'subject', 'Server: db1|State: down|'],
      ['Subject: report\nServer: db1\nis down\n\nCall me\n', 'subject', 'Server: db1|is down||Call me|'],
      ['Subject: report\nhttps://wiki.example/14\n', 'subject', 'https://wiki.example/14|'],
      ['Subject: report\n  All backups failed\n', 'subject', '  All backups failed|'],
      ['Date: 1 Dec 2026 10:00\nDate: yesterday\n', 'date', 'Date: yesterday|'],
      ['From: a@b.example\nTo: be done\n', 'from', 'To: be done|'],
      ['Größe: 12 MB\n\nrest', '', 'Größe: 12 MB||rest'],
      ['From what we know, it failed.\nCall me.\n', '', 'From what we know, it failed.|Call me.|'],
    ];
    for (const [text, fields, body] of cases) assert.deepEqual(splitMessage(text), { fields, body }, text);
  });
  it('keeps all its fields if there is no body', () => {
    assert.deepEqual(splitMessage('From: a@b.example\nSubject: x\nX-Job: 7'), {
      fields: 'from subject x-job',
      body: '',
    });
    const folded = `Content-Type: multipart/mixed;\n boundary=x\nReferences: <a@b.example>\n <c@d.example>`;
    assert.deepEqual(splitMessage(folded), { fields: 'content-type references', body: '' });
    const long = `Subject: ${'word '.repeat(13).trim()}\n and more`;
    assert.deepEqual(splitMessage(long), { fields: 'subject', body: '' });
  });
  it('continues after a line that was broken in two', () => {
    const { fields } = splitMessage('Subject: a long\nsubject\nContent-Type: text/html\n\n<p>x</p>\n');
    assert.equal(fields, 'subject content-type');
  });
  it('may begin with an mbox separator line', () => {
    assert.deepEqual(splitMessage('From root Fri Dec 18 10:00:00 2026\nSubject: x\n\ny'), {
      fields: 'subject',
      body: 'y',
    });
  });
  it('does not extend beyond its part', () => {
    const bytes = mail(
      'Content-Type: multipart/mixed; boundary=b\n--b\nno header here\n--b\nContent-Type: text/html\n<p>x\n--b--\n',
    );
    const bodies = parseEntity(bytes).children.map((c) => [
      c.contentType.value,
      bytes.toString('utf8', c.bodyStart, c.end),
    ]);
    assert.deepEqual(bodies, [
      ['text/plain', 'no header here'],
      ['text/html', '<p>x'],
    ]);
  });
});

describe('an invalid Content-Type', () => {
  it('means text, unless it names a file or another type (RFC 2045 §5.2)', () => {
    const cases = {
      text: 'text/plain',
      plain: 'text/plain',
      html: 'text/html',
      '/;;=': 'text/plain',
      'text/html charset=utf-8': 'text/html',
      'text/plain, charset=utf-8': 'text/plain',
      application: 'application/octet-stream',
      'pdf; name=a.pdf': 'application/octet-stream',
      'multipart; boundary=b': 'multipart/mixed',
    };
    for (const [given, type] of Object.entries(cases)) {
      assert.equal(parseEntity(mail(`Content-Type: ${given}\n\nx`)).contentType.value, type, given);
    }
    const spaced = parseEntity(mail('Content-Type: text/html charset=utf-8\n\nx'));
    assert.equal(spaced.contentType.parameters.get('charset'), 'utf-8');
  });
});

/** Headers without the empty line, and bodies without a header, as scripts generate them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { mail, parseEntity } from '#test/support/domain/formats/mime/fixture.ts';

/** Returns the field names and the body. */
function read(text: string): [string, string] {
  const bytes = mail(text);
  const { header, bodyStart, end } = parseEntity(bytes);
  const body = bytes.toString('utf8', bodyStart, end).replaceAll('\r\n', '|');
  return [header.fields.map((field) => field.key).join(' '), body];
}

describe('a header without an empty line', () => {
  it('ends where the body begins', () => {
    const cases: [string, string, string][] = [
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
    for (const [text, fields, body] of cases) assert.deepEqual(read(text), [fields, body], text);
  });
  it('keeps all its fields if there is no body', () => {
    assert.deepEqual(read('From: a@b.example\nSubject: x\nX-Job: 7'), ['from subject x-job', '']);
    const folded = `Content-Type: multipart/mixed;\n boundary=x\nReferences: <a@b.example>\n <c@d.example>`;
    assert.deepEqual(read(folded), ['content-type references', '']);
    const long = `Subject: ${'word '.repeat(13).trim()}\n and more`;
    assert.deepEqual(read(long), ['subject', '']);
  });
  it('continues after a line that was broken in two', () => {
    const [fields] = read('Subject: a long\nsubject\nContent-Type: text/html\n\n<p>x</p>\n');
    assert.equal(fields, 'subject content-type');
  });
  it('may begin with an mbox separator line', () => {
    assert.deepEqual(read('From root Fri Dec 18 10:00:00 2026\nSubject: x\n\ny'), ['subject', 'y']);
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

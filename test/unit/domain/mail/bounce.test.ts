/** Distinguishing delivery reports from other messages without an envelope sender. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { isBounce } from '#domain/mail/author-claim.ts';

const FROM = 'From: Alice <alice@example.org>';

function countsAsBounce(fields: readonly string[], body = 'text'): boolean {
  const parsed = parseMime(toOctets(Buffer.from(`${fields.join('\r\n')}\r\n\r\n${body}\r\n`)));
  assert.ok(parsed.kind === 'continue');
  return isBounce(parsed.value);
}

const report = (parameters: string, reportPartType: string): [string[], string] => [
  [FROM, `Content-Type: multipart/report; boundary=r${parameters}`],
  `--r\r\n\r\ntext\r\n--r\r\nContent-Type: ${reportPartType}\r\n\r\nfield: value\r\n--r--`,
];

describe('a message without an envelope sender', () => {
  it('is recognised as an automatic reply or a read receipt by its form (RFC 3834, RFC 8098)', () => {
    assert.equal(countsAsBounce([FROM, 'Auto-Submitted: auto-replied']), false);
    assert.equal(countsAsBounce([FROM, 'Auto-Submitted: auto-generated (vacation)']), false);
    assert.equal(countsAsBounce([FROM, 'X-Auto-Response-Suppress: All']), false);
    assert.equal(countsAsBounce([FROM, 'Precedence: auto_reply']), false);
    assert.equal(
      countsAsBounce(...report('; report-type=disposition-notification', 'message/disposition-notification')),
      false,
    );
    assert.equal(countsAsBounce(...report('', 'message/disposition-notification')), false);
  });

  it('is otherwise a delivery report', () => {
    assert.equal(countsAsBounce(...report('; report-type=delivery-status', 'message/delivery-status')), true);
    assert.equal(
      countsAsBounce(...report('; report-type="Delivery-Status"', 'message/delivery-status')),
      true,
    );
    assert.equal(countsAsBounce(...report('', 'message/delivery-status')), true);
    assert.equal(countsAsBounce([FROM]), true);
    assert.equal(countsAsBounce(['From: MAILER-DAEMON@example.org', 'Auto-Submitted: auto-replied']), true);
    const exim = ['From: Mail System <mail@example.org>', 'Auto-Submitted: auto-replied'];
    assert.equal(countsAsBounce([...exim, 'X-Failed-Recipients: bob@partner.example']), true);
  });
});

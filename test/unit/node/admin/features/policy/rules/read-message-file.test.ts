/** Parsing the message files that operators upload, and the errors for invalid ones. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { formatReason } from '#domain/policy/reasons.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { dryRunMessage, readMessageFile } from '#node/mail/pipeline/dry-run/dry-run-message.ts';

const read = (text: string) => {
  const file = readMessageFile(Buffer.from(text));
  assert.ok(!('code' in file), JSON.stringify(file));
  return { ...file, text: Buffer.from(file.octets.slice(0, file.octets.sizeBytes)).toString() };
};

describe('a message file', () => {
  it('is parsed as a mail client would send it, with the envelope derived from its header', () => {
    const { text, sender, recipients } = read(
      'From: Jo <jo@Example.org>\nTo: a@x.example, B <b@x.example>\nCc: a@x.example\nBcc: c@x.example\n\nhello\n',
    );
    assert.match(text, /^From: .*\r\nTo: [\s\S]*\r\n\r\nhello\r\n$/);
    assert.equal(sender, 'jo@example.org');
    assert.deepEqual(recipients, ['a@x.example', 'b@x.example', 'c@x.example']);
  });

  it('takes its sender from Return-Path if that field is present', () => {
    assert.equal(
      read('Return-Path: <bounce@x.example>\nFrom: jo@example.org\n\nx').sender,
      'bounce@x.example',
    );
    assert.equal(read('Return-Path: <>\nFrom: jo@example.org\n\nx').sender, null);
  });

  it('is not taken for a bounce if it has no usable sender', async () => {
    for (const from of ['', 'From: Jo </O=EXCHANGE/OU=FIRST GROUP/CN=RECIPIENTS/CN=JO>\n']) {
      const bytes = Buffer.from(`${from}To: a@x.example\nSubject: draft\n\nx`);
      const message = {
        bytes,
        sender: '',
        recipients: [],
        zone: 'inside',
        listener: 'inside',
        tls: false,
      } as const;
      const request = {
        mail: message,
        candidate: { owner: null, ruleSet: DEFAULT_RULE_SET },
        hostname: 'gw.example',
        atMs: 0,
      };
      const result = await dryRunMessage(request, () => assert.fail('no rule may be evaluated'));
      assert.match(result.kind === 'refused' ? formatReason(result.reason) : '', /Specify the sender/);
    }
  });

  it('may begin with a UTF-8 byte-order mark', () => {
    const file = read('\ufeffFrom: jo@example.org\nTo: a@x.example\n\nx');
    assert.match(file.text, /^From: /);
    assert.equal(file.sender, 'jo@example.org');
  });

  it('may begin with an mbox separator line', () => {
    const file = read(
      'From jo@example.org Mon Nov 23 10:00:00 2026\nFrom: jo@example.org\nTo: a@x.example\n\nx',
    );
    assert.equal(file.sender, 'jo@example.org');
    assert.deepEqual(file.recipients, ['a@x.example']);
  });

  for (const [name, file, expectedReason] of [
    ['empty', '', /empty/],
    ['an Outlook file', Buffer.from('d0cf11e0a1b11ae10000', 'hex'), /Outlook.*\.eml/],
    ['a PDF', '%PDF-1.7\n%\n1 0 obj\n', /not a message file/],
    ['a picture', Buffer.from('89504e470d0a1a0a', 'hex'), /not a message file/],
    ['a plain text file', 'Buy: milk\n\nand bread', /not a message file/],
    ['a message with an oversized header', `From: a@x.example\n${'X-A: b\n'.repeat(60_000)}\n`, /too long/],
  ] as const) {
    it(`is rejected with the reason if it is ${name}`, () => {
      const rejection = readMessageFile(Buffer.from(file));
      assert.ok('code' in rejection);
      assert.match(formatReason(rejection), expectedReason);
    });
  }
});

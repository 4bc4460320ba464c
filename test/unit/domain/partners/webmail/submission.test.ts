/** The visible author of a message written in webmail. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { hasFromAddress } from '#domain/partners/webmail/submission.ts';
import { MessageBuilder } from '#node/partners/page-kit/message-builder.ts';

const writtenBy = (from: string) =>
  toOctets(
    new MessageBuilder('b').begin(
      {
        from,
        to: ['anna@example.org'],
        cc: [],
        subject: 'Re',
        atMs: 0,
        inReplyTo: '',
        references: '',
        quoted: '',
      },
      'Text.',
    ),
  );

it("a webmail message must name the mailbox's owner as its author, and no one else", () => {
  const addresses = [
    'mia@client.example',
    'jörg.müller@client.example',
    '"a b"@client.example',
    `${'l'.repeat(64)}@${'d'.repeat(60)}.example`,
  ];
  for (const address of addresses) assert.ok(hasFromAddress(writtenBy(address), address), address);
  assert.ok(hasFromAddress(writtenBy('MIA@Client.example'), 'mia@client.example'), 'case does not matter');
  assert.ok(!hasFromAddress(writtenBy('chief@example.org'), 'mia@client.example'));
  assert.ok(!hasFromAddress(writtenBy('mia@client.example>, <chief@example.org'), 'mia@client.example'));
  const twoAuthors = 'From: <mia@client.example>\r\nFrom: <chief@example.org>\r\n\r\n';
  assert.ok(!hasFromAddress(toOctets(Buffer.from(twoAuthors)), 'mia@client.example'));
});

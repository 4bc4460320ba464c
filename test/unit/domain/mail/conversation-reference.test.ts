/** The reference that ties a message to its conversation. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { firstValue, parseHeader } from '#domain/formats/mime/header.ts';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { addConversationReference, parseConversationReference } from '#domain/mail/conversation-reference.ts';
import { applyEdits } from '#domain/mail/headers/rewrite.ts';
import { CONVERSATION_MARK } from '#domain/policy/planning/conversation-marks.ts';

function rewrite(fields: string, marks: number, { hasOtherGateways }: { hasOtherGateways: boolean }) {
  const bytes = Buffer.from(`${fields}\nSubject: Results\n\n`.replaceAll('\n', '\r\n'));
  const header = parseHeader(bytes, 0)!;
  const edits = addConversationReference(header, { marks, hasOtherGateways }, 'example.org', 'spool');
  const edited = parseHeader(Buffer.concat([...applyEdits(toOctets(bytes), header, edits)]), 0)!;
  assert.equal(firstValue(edited, 'subject'), 'Results');
  return edited;
}

/** The entries of References afterwards, in a cluster. */
const referencesAfter = (fields: string, marks: number = CONVERSATION_MARK.encrypted): string[] =>
  firstValue(rewrite(fields, marks, { hasOtherGateways: true }), 'references')!.split(/\s+/);

const [reference] = referencesAfter('Message-ID: <root@a.example>');

it('is the same throughout a thread, and keeps the parent last', () => {
  for (const [fields, parents] of [
    ['References:\n <root@a.example>\n\t<second@b.example>', ['<root@a.example>', '<second@b.example>']],
    ['In-Reply-To: <root@a.example>', ['<root@a.example>']],
    ['References:\nIn-Reply-To: <root@a.example>', ['<root@a.example>']],
    [`References: ${reference} <root@a.example>`, ['<root@a.example>']],
  ] as const)
    assert.deepEqual(
      referencesAfter(`Message-ID: <reply@a.example>\n${fields}`),
      [reference, ...parents],
      fields,
    );
});

it('ignores an In-Reply-To field that has several IDs', () => {
  const fields =
    'Message-ID: <root@a.example>\nIn-Reply-To: Message from Bob <bob@b.example> <parent@b.example>';
  assert.deepEqual(referencesAfter(fields), [reference]);
});

it('is added on a standalone gateway only as a replacement for a missing Message-ID', () => {
  const withoutId = rewrite('From: bob@a.example', CONVERSATION_MARK.encrypted, { hasOtherGateways: false });
  assert.equal(
    parseConversationReference(firstValue(withoutId, 'message-id')!)?.marks,
    CONVERSATION_MARK.encrypted,
  );
  assert.equal(
    firstValue(
      rewrite('Message-ID: <root@a.example>', CONVERSATION_MARK.encrypted, { hasOtherGateways: false }),
      'references',
    ),
    null,
  );
});

it('differs between threads, so that no client merges them', () => {
  assert.notEqual(referencesAfter('Message-ID: <other@a.example>')[0], reference);
});

it('records that the conversation is encrypted, and whether its subject was hidden', () => {
  assert.deepEqual(parseConversationReference(reference!), {
    domain: 'example.org',
    marks: CONVERSATION_MARK.encrypted,
  });
  const marks = CONVERSATION_MARK.encrypted | CONVERSATION_MARK.subjectHidden;
  const [hidden] = referencesAfter(`Message-ID: <reply@a.example>\nReferences: ${reference}`, marks);
  assert.equal(parseConversationReference(hidden!)?.marks, marks);
  assert.equal(parseConversationReference('<root.protected@example.org>'), null);
});

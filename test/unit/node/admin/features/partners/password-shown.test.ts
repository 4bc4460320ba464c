/** Who is told, under content protection, that an operator has seen a PDF password. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';

const { sensitiveAction } = ADMIN_PROCEDURES.find(({ name }) => name === 'pdf.show')!;
const findNotified = (sender: string): string[] =>
  sensitiveAction.getAffectedUsers({ sender, recipient: 'jo@partner.example' }).map(({ to }) => to);

it('tells the sender, or the recipient if all senders of an organisation share the password', () => {
  assert.deepEqual(findNotified('anna@example.org'), ['anna@example.org']);
  assert.deepEqual(findNotified('*'), ['jo@partner.example']);
  assert.deepEqual(findNotified('*@town'), ['jo@partner.example']);
});

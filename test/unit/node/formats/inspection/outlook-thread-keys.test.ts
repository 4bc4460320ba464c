/** The conversation of an attached Outlook message that cannot be read. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { parseMime } from '#domain/formats/mime/tree.ts';
import { CONVERSATION_MARK } from '#domain/policy/planning/conversation-marks.ts';
import { readOutlookThreadKeys } from '#node/formats/inspection/outlook-thread-keys.ts';
import { findConversation } from '#node/mail/pipeline/requests/conversations.ts';

it('treats an unreadable attached Outlook message as part of an encrypted conversation', async () => {
  const octets = toOctets(Buffer.from('Content-Type: application/vnd.ms-outlook\r\n\r\nMessage\r\n'));
  const parsed = parseMime(octets);
  assert.ok(parsed.kind === 'continue');
  const keys = await readOutlookThreadKeys(octets, parsed.value, async ({ limits }) => ({
    unreadable: ['too-large'],
    remainingLimits: limits,
    cpuTimeMs: 1,
  }));
  const ports = { conversations: { find: async () => [0] } };
  assert.equal(await findConversation(ports as never, keys, 'main'), CONVERSATION_MARK.encrypted);
});

/** Composing a notification when its sender's keys are unavailable. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { buildLetterhead } from '#domain/partners/pdf/template-letterhead.ts';
import { EMPTY_TEMPLATE } from '#domain/partners/pdf/template-record.ts';
import { composeNotice } from '#node/mail/pipeline/notify/compose-notice.ts';

function composeWithKeyError(code: string): Promise<Uint8Array[]> {
  const callMain = async (method: string) => {
    if (method === 'signingKeys') throw Object.assign(new Error(code), { code });
    return buildLetterhead(EMPTY_TEMPLATE, undefined, 'example.org', 'en');
  };
  return composeNotice({ header: { session: { receivedAtMs: 0 } } } as never, { callMain } as never, {
    kind: 'newMessage',
    language: 'en',
    from: 'alice@example.org',
    to: 'mia@client.example',
    content: { subject: 'A message', text: 'Hello' },
    messageId: '<1@example.org>',
    sign: { method: 'smime' },
  });
}

it("sends a notification unsigned if its sender's keys cannot be recorded, but waits for an ordered certificate", async () => {
  assert.match(Buffer.concat(await composeWithKeyError('no-quorum')).toString(), /^Subject: A message/m);
  await assert.rejects(composeWithKeyError('certificate-pending'), { code: 'certificate-pending' });
});

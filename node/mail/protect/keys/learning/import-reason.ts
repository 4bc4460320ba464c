/** The audit reason for an imported certificate or key: the spool id and Message-ID of its message. */

import type { MessageRef } from '#node/mail/pipeline/contracts/discovered-keys.ts';

const MESSAGE_ID_CHARACTERS_MAX = 200; // Real ones are shorter than 100.

export function importReason(
  { spoolId, messageId }: MessageRef,
  source: 'with the signed message' | 'with the message' | 'attached to the message',
): string {
  const id = (messageId ?? '').replace(/[^\x21-\x7e]/g, '').slice(0, MESSAGE_ID_CHARACTERS_MAX);
  return `came ${source} ${spoolId}${id === '' ? '' : `, Message-ID ${id}`}`;
}

/** Why a certificate or key is in the log: the mail that it came with, as the trace names it and as its sender does. */
import type { MailName } from '#node/mail/protect/pipeline/brought-keys.ts';

const MESSAGE_ID_CHARACTERS_MAX = 200; // Real ones have below a hundred.

export function cameWith(
  { spoolId, messageId }: MailName,
  how: 'with the signed mail' | 'with the mail' | 'attached to the mail',
): string {
  const id = (messageId ?? '').replace(/[^\x21-\x7e]/g, '').slice(0, MESSAGE_ID_CHARACTERS_MAX);
  return `came ${how} ${spoolId}${id === '' ? '' : `, Message-ID ${id}`}`;
}

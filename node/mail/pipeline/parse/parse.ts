/** Stage `parse`: reads the header and the MIME tree as offsets into the original bytes. */

import { parseMime } from '#domain/formats/mime/tree.ts';
import { type Outcome, proceed } from '#domain/kernel/outcome.ts';
import type { ParsedMail, ReceivedMessage } from '#domain/mail/stages.ts';

export function parseMail(message: ReceivedMessage): Outcome<ParsedMail> {
  const result = parseMime(message.octets);
  return result.kind === 'failed' ? result : proceed({ ...message, entity: result.value });
}

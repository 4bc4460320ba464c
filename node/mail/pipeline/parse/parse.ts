/** Stage `parse`: reads the header and the MIME tree as offsets into the original bytes. */

import { parseMime } from '#domain/formats/mime/tree.ts';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { type Outcome, proceed } from '#domain/kernel/outcome.ts';
import { buildOutline, type MessageOutline } from '#domain/mail/quarantine/message-outline.ts';
import type { ParsedMail, ReceivedMessage } from '#domain/mail/stages.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { withSealedFile } from '#node/pki/keys/unseal.ts';
import type { OpenedFile } from '#node/storage/spool/sealed-file.ts';

export function parseMail(message: ReceivedMessage): Outcome<ParsedMail> {
  const result = parseMime(message.octets);
  return result.kind === 'failed' ? result : proceed({ ...message, entity: result.value });
}

/** Opens a quarantined message to read only its outline. */
export async function readOutline(
  path: string,
  keys: Pick<KeysPort, 'openSealedKey'>,
): Promise<MessageOutline> {
  return withSealedFile(path, keys, (file: OpenedFile<SpoolHeader>) => {
    const result = parseMime(file.octets);
    if (result.kind === 'failed') throw new Error(result.detail);
    return buildOutline(file.octets, result.value);
  });
}

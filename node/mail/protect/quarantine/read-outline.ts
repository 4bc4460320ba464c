/** Opens a quarantined message to read only its outline. It parses untrusted input, and runs in a worker. */

import { parseMime } from '#domain/formats/mime/tree.ts';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { buildOutline, type MessageOutline } from '#domain/mail/quarantine/message-outline.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { withSealedFile } from '#node/pki/keys/unseal.ts';
import type { OpenedFile } from '#node/storage/spool/sealed-file.ts';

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

/** Gets the thread keys of attached Outlook messages from the confined process. */
import { getFileName } from '#domain/formats/mime/attachment.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { type MimeEntity, walkEntities } from '#domain/formats/mime/tree.ts';
import { UNREADABLE_MESSAGE_KEY } from '#domain/mail/thread-keys.ts';
import { createBudgetedReader } from './document-budget.ts';
import { createMessageLimits, FILE_BYTES_MAX } from './limits.ts';
import type { DocumentPort } from './port.ts';

/** Rejects with the code `unavailable` if there is such a file and no process can read it. */
export async function readOutlookThreadKeys(
  octets: Octets,
  root: MimeEntity,
  documents: DocumentPort,
): Promise<string[]> {
  const read = createBudgetedReader(documents, createMessageLimits());
  const keys: string[] = [];
  for (const entity of walkEntities(root)) {
    if (!isOutlookFile(entity)) continue;
    const bytes = readFileBytes(octets, entity);
    const result = bytes && (await read({ bytes, isText: false, depth: 0 }, { kind: 'thread' }));
    for (const key of result?.threadKeys ?? [UNREADABLE_MESSAGE_KEY]) keys.push(key);
  }
  return keys;
}

const isOutlookFile = (entity: MimeEntity): boolean =>
  entity.contentType.value === 'application/vnd.ms-outlook' || /\.msg$/i.test(getFileName(entity));

/** Null if the file is too large. */
function readFileBytes(octets: Octets, entity: MimeEntity): Buffer | null {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for (const chunk of decodedBody(octets, entity)) {
    sizeBytes += chunk.length;
    if (sizeBytes > FILE_BYTES_MAX) return null;
    chunks.push(Buffer.from(chunk));
  }
  return Buffer.concat(chunks);
}

/** Reads the thread keys of attached Outlook messages (.msg, [MS-OXMSG] §2.1.3). */
import { fileNameOf } from '#domain/formats/mime/attachment.ts';
import type { Octets } from '#domain/formats/mime/octets.ts';
import { decodedBody } from '#domain/formats/mime/transfer.ts';
import { entitiesOf, type MimeEntity } from '#domain/formats/mime/tree.ts';
import { idKeys, indexKey } from '#domain/mail/thread-keys.ts';
import { openCompoundFile, type Storage } from '#node/formats/documents/compound-file.ts';

/** Message-ID, References and In-Reply-To, in 8-bit text or UTF-16. */
const ID_STREAM = /^__substg1\.0_(?:1035|1039|1042)001[ef]$/;
/** A copy from Sent Items may have no Message-ID. */
const INDEX_STREAM = '__substg1.0_00710102';
const FILE_BYTES_MAX = 64 * 1024 * 1024;
const FIELD_BYTES_MAX = 64 * 1024;

export function outlookThreadKeys(octets: Octets, root: MimeEntity): string[] {
  return [...entitiesOf(root)].filter(isOutlookFile).flatMap((entity) => {
    const pieces: Uint8Array[] = [];
    let sizeBytes = 0;
    for (const piece of decodedBody(octets, entity)) {
      sizeBytes += piece.length;
      if (sizeBytes > FILE_BYTES_MAX) return [];
      pieces.push(Buffer.from(piece));
    }
    try {
      return storageKeys(openCompoundFile(Buffer.concat(pieces)));
    } catch {
      return []; // Other programs use the extension too.
    }
  });
}

const isOutlookFile = (entity: MimeEntity): boolean =>
  entity.contentType.value === 'application/vnd.ms-outlook' || /\.msg$/i.test(fileNameOf(entity));

/** Includes the messages that are attached in turn. */
function storageKeys({ streams, storages }: Storage): string[] {
  const keys = [...streams].flatMap(([name, read]) => {
    if (name === INDEX_STREAM) return [indexKey(read())];
    if (!ID_STREAM.test(name)) return [];
    const text = read().toString(name.endsWith('f') ? 'utf16le' : 'latin1', 0, FIELD_BYTES_MAX);
    return idKeys([text.replaceAll('\0', '')]);
  });
  return [...keys, ...[...storages.values()].flatMap(storageKeys)];
}

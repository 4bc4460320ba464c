/** Reads the thread keys of an Outlook message (.msg, [MS-OXMSG] §2.1.3). Call it only in the confined process. */
import { asBuffer } from '#domain/formats/mime/text.ts';
import { indexKey, parseMessageIds } from '#domain/mail/thread-keys.ts';
import { openCompoundFile, type Storage } from './compound-file.ts';

/** Message-ID, References and In-Reply-To, in 8-bit text or UTF-16. */
const ID_STREAM = /^__substg1\.0_(?:1035|1039|1042)001[ef]$/;
/** A copy from Sent Items may have no Message-ID. */
const INDEX_STREAM = '__substg1.0_00710102';
const FIELD_BYTES_MAX = 64 * 1024;

export function readOutlookThread(bytes: Uint8Array): string[] {
  try {
    return collectThreadKeys(openCompoundFile(asBuffer(bytes)));
  } catch {
    return []; // Other programs use the extension too.
  }
}

/** Includes attached messages, recursively. */
function collectThreadKeys({ streams, storages }: Storage): string[] {
  const keys = [...streams].flatMap(([name, read]) => {
    if (name === INDEX_STREAM) return [indexKey(read())];
    if (!ID_STREAM.test(name)) return [];
    const text = read().toString(name.endsWith('f') ? 'utf16le' : 'latin1', 0, FIELD_BYTES_MAX);
    return parseMessageIds([text.replaceAll('\0', '')]);
  });
  return [...keys, ...[...storages.values()].flatMap(collectThreadKeys)];
}

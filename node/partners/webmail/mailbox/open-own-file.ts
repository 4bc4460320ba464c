/** Opens a file of a mailbox with the mailbox's own key. */
import type { KeyObject } from 'node:crypto';
import { join } from 'node:path';
import type { LetterHeader } from '#domain/partners/webmail/letter.ts';
import type { ItemRow } from '#node/partners/webmail/store/mailbox-rows.ts';
import { openWithPrivateKey } from '#node/storage/spool/sealed-box.ts';
import { type OpenedFile, openSealedFile, SealedFileError } from '#node/storage/spool/sealed-file.ts';

/** Rejects with SealedFileError when any part of it is damaged, with ENOENT when it was deleted meanwhile. */
export function openOwnFile(
  folder: string,
  privateKey: KeyObject,
  { name, version }: ItemRow,
): Promise<OpenedFile<LetterHeader>> {
  return openSealedFile<LetterHeader>(join(folder, `${name}.${version}.sgf`), async (box) => {
    try {
      return openWithPrivateKey(privateKey, box);
    } catch {
      throw new SealedFileError('its box does not open');
    }
  });
}

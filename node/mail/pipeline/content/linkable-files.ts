/** The attachments that a link to webmail replaces. */

import { getFileName } from '#domain/formats/mime/attachment.ts';
import type { MimeEntity } from '#domain/formats/mime/tree.ts';
import { findSeparableFiles } from '#domain/mail/separate-files.ts';
import type { KeyFiles } from '#node/mail/pipeline/contracts/rewritten-mail.ts';

/** Key files stay attached, because the recipient's mail client imports them from the message. */
export function findLinkableFiles(entity: MimeEntity, keyFiles: KeyFiles): MimeEntity[] {
  const keyFileNames = new Set(Object.values(keyFiles).flatMap((files) => files.map(({ name }) => name)));
  return findSeparableFiles(entity).filter((file) => !keyFileNames.has(getFileName(file)));
}

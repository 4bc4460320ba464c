/** Where a session puts what it has sealed, and where the server finds it. */
import { join } from 'node:path';
import { SPOOL_FILE_SUFFIX } from '#node/storage/spool/spool-id.ts';

const UPLOAD = /^[0-9A-HJKMNP-TV-Z]{26}$/;

/** `post`: to the gateways' key; `own`: to that of the mailbox. */
export type SealedTo = 'post' | 'own';

export const sealedFolder = (folder: string, to: SealedTo, part: string): string => join(folder, to, part);

/** Throws for what is not the name of an upload. */
export function sealedFileAt(folder: string, to: SealedTo, upload: string): string {
  if (!UPLOAD.test(upload)) throw new Error('not the name of an upload');
  return join(sealedFolder(folder, to, 'ready'), `${upload}${SPOOL_FILE_SUFFIX}`);
}

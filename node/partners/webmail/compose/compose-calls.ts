import { join } from 'node:path';
import { SPOOL_FILE_SUFFIX } from '#node/storage/spool/spool-id.ts';

/** Where a session puts what it has sealed, and where the server finds it. */
const UPLOAD = /^[0-9A-HJKMNP-TV-Z]{26}$/;

/** `post`: to the gateways' key; `own`: to that of the mailbox. */
export type SealedTo = 'post' | 'own';

export const sealedFolder = (folder: string, to: SealedTo, part: string): string => join(folder, to, part);

/** Throws for what is invalid upload name. */
export function sealedFileAt(folder: string, to: SealedTo, upload: string): string {
  if (!UPLOAD.test(upload)) throw new Error('invalid upload name');
  return join(sealedFolder(folder, to, 'ready'), `${upload}${SPOOL_FILE_SUFFIX}`);
}
/** What a session asks of the webmail server to bring on its way, or keep, what the partner writes. */

/** The files lie in the session's own folder, sealed and durable; `upload` names them (sealed-uploads.ts). */
export interface ComposeCalls {
  /** Whether the disk has room for an upload of this size. */
  hasRoom(params: { readonly sizeBytes: number }): boolean;
  /**
   * The same `id` again is the same mail. True when a gateway has it; false when it is kept here until one comes.
   * It stands in the mailbox as `s.<id>` then.
   */
  send(params: { readonly id: string; readonly upload: string }): Promise<boolean>;
  /** The partner's own certificate or key, sealed to the gateways. True when a gateway has it. */
  sendKey(params: { readonly upload: string }): Promise<boolean>;
  /** Ids of mails of this mailbox that no gateway has yet. */
  waiting(params: Record<never, never>): readonly string[];
  /** `base`: the version that was changed, 0 for a new one. Null: somebody else has changed it, sent it or removed it meanwhile. */
  keepDraft(params: {
    readonly name: string;
    readonly base: number;
    readonly upload: string;
  }): Promise<number | null>;
}

/** The interface between a session and the webmail server for sending and saving what the partner writes. */
import { join } from 'node:path';
import type { LimitReached } from '#domain/partners/contact/sending-limits.ts';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import type { ItemCalls } from '#node/partners/webmail/mailbox/item-calls.ts';
import type { Client } from '#node/platform/ipc/port.ts';
import { SPOOL_FILE_SUFFIX } from '#node/storage/spool/spool-id.ts';

const UPLOAD_ID = /^[0-9A-HJKMNP-TV-Z]{26}$/;

/** `post` is sealed to the gateways' key, and `own` to the mailbox key. */
export type SealedTo = 'post' | 'own';

export const sealedFolder = (folder: string, to: SealedTo, part: string): string => join(folder, to, part);

/** Throws for an invalid upload name. */
export function sealedUploadPath(folder: string, to: SealedTo, upload: string): string {
  if (!UPLOAD_ID.test(upload)) throw new Error('invalid upload name');
  return join(sealedFolder(folder, to, 'ready'), `${upload}${SPOOL_FILE_SUFFIX}`);
}

/** The files are already sealed and durable in the session's folder, and `upload` names them (sealed-uploads.ts). */
export interface ComposeCalls {
  /** Whether the disk has room for an upload of this size. */
  hasDiskSpace(params: { readonly sizeBytes: number }): boolean;
  /**
   * Idempotent by `id`. Stores the message, which then appears in the mailbox as `s.<id>`, and waits a few seconds for a
   * gateway to collect it. A message that would exceed a limit is discarded, and the limit is returned.
   */
  send(params: {
    readonly id: string;
    readonly upload: string;
    readonly signIn: readonly SignInMethod[];
  }): Promise<LimitReached | null>;
  /** Whether the mailbox has no room for another sent message or draft. */
  isFull(params: Record<never, never>): Promise<boolean>;
  /** The partner's own certificate or key, sealed to the gateways. Returns true if a gateway has collected it. */
  sendKey(params: { readonly upload: string }): Promise<boolean>;
  /** The ids of this mailbox's messages that no gateway has collected yet. */
  listPending(params: Record<never, never>): readonly string[];
  /**
   * `baseVersion` is the version that was edited, or 0 for a new draft. Returns null if it has since been
   * changed, sent or removed elsewhere.
   */
  saveDraft(params: {
    readonly name: string;
    readonly baseVersion: number;
    readonly upload: string;
    readonly signIn: readonly SignInMethod[];
  }): Promise<number | null>;
}

export type ComposeParent = Client<ComposeCalls & ItemCalls>;

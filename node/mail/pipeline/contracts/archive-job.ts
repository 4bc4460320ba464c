/** The worker's job for `sealgate decrypt`, and its result. */

import type { SignatureProblem, Verdict } from '#domain/mail/structure/verdict.ts';
import type { DecryptKeys } from './facts.ts';

export interface ArchiveJob {
  readonly archived: Uint8Array;
  /** One of the custodians. */
  readonly recipient: string;
  readonly keys: DecryptKeys;
}

export interface ArchivedMessageFacts {
  /** `unreadable`: not a message, or beyond the limits of the parser. */
  readonly outcome: DecryptionOutcome | 'unreadable';
  readonly messageId?: string;
  readonly from?: string;
  readonly date?: string;
  /** As of now, not as of the message's date. */
  readonly signature?: Verdict['signature'];
  readonly signatureProblem?: SignatureProblem;
  readonly signer?: string;
  /** What was changed besides decrypting, and why something was not decrypted. */
  readonly notes: readonly string[];
}

export interface ArchiveResult {
  readonly facts: ArchivedMessageFacts;
  /** Null if nothing was decrypted. */
  readonly decrypted: Uint8Array | null;
}

export type DecryptionOutcome =
  | 'decrypted'
  | 'partly-decrypted'
  | 'not-encrypted'
  | 'no-key'
  | 'weak-cipher'
  /** Damaged, or in a form that is not supported. */
  | 'failed';

/** The stored part of a message's first decision for one recipient, so that a later decision cannot protect it less. Pure. */

import type { Pass } from './actions.ts';
import type { Question } from './questions.ts';
import type { SignInMethod } from './sign-in-methods.ts';

/** A storage format (`SpoolHeader.firstDecisions`), so fields may only be added. */
export interface FirstDecision {
  readonly rule: string | null;
  /** The rule's passes at that time. */
  readonly passes: readonly Pass[];
  /** The copies that were to be encrypted. Empty if the message had to wait for a key or password. */
  readonly encrypted: readonly EncryptedCopy[];
  /** Addresses whose copies have already been queued, and are not made again. */
  readonly served?: readonly string[];
  /** A keyword or its content required the protection, so it starts a protected conversation. */
  readonly isConfidential?: true;
  /** The rules at the time of acceptance stopped the message, or their result cannot be established. */
  readonly obstacle?: 'stopped' | 'unknown';
  /** What the sender has been asked about this recipient, and when. Only answers or an operator settle these. */
  readonly questions?: readonly Question[];
  readonly askedAtMs?: number;
}

export interface EncryptedCopy {
  /** Absent for the recipient's own copy. */
  readonly deliverTo?: string;
  /** It was diverted: the recipient was to get no copy. */
  readonly isDiverted?: true;
  /** Only its attachments were protected, as linked files. */
  readonly isForFiles?: true;
  readonly encrypt: 'smime' | 'openpgp' | 'pdf' | 'webmail' | 'tls';
  readonly headers: 'copied' | 'hidden';
  readonly signIn?: readonly SignInMethod[];
}

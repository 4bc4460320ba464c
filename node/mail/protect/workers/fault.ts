/**
 * Whom an exception of the line is to be blamed on, by its `code`: it decides whether a mail waits or counts an attempt.
 */

import { LOOKUP_PENDING } from '#node/mail/protect/pipeline/plan/pending-lookups.ts';
import { IN_NO_TOKEN } from '#node/pki/keys/keys-error.ts';
import { READ_ONLY_CODES } from '#node/storage/ledger/execute.ts';

/** The rule demands a time stamp, and no authority gives one (node/mail/protect/pipeline/protect/smime.ts). */
const NO_TIME_STAMP = 'no-time-stamp-yet';

/** A directory does not say what a rule asks about somebody (node/mail/protect/pipeline/plan/pending-lookups.ts). */
const PERSON_UNKNOWN = 'person-unknown-yet';

/** While a new version is put in the place of this one, parts of the program that are read late are not there. */
const CODE_MISSING: readonly string[] = ['MODULE_NOT_FOUND', 'ERR_MODULE_NOT_FOUND'];

export const isCodeMissing = (error: Error & { readonly code?: string }): boolean =>
  CODE_MISSING.includes(error.code ?? '');

/** Errors of other processes and of the disk: the mail is not to blame, however long it takes. */
const TRANSIENT: ReadonlySet<string> = new Set([
  ...READ_ONLY_CODES,
  ...CODE_MISSING,
  'no-such-method', // Another process is still of the version before, until it is started again.
  ...['disconnected', 'unavailable', 'unresolved', 'queue-full', 'queue-broken'],
  ...[NO_TIME_STAMP, PERSON_UNKNOWN, LOOKUP_PENDING],
  ...['ENOSPC', 'EDQUOT', 'EIO', 'EROFS', 'EMFILE', 'ENFILE', 'ENOENT'],
]);

/** A process that is stopping, or a mail that it stumbles over: only trying again a few times can tell. */
const UNCERTAIN = new Set(['internal', 'LEVEL_DATABASE_NOT_OPEN']);

/** With these the message says it all. */
const SELF_EXPLANATORY: ReadonlySet<string> = new Set([
  NO_TIME_STAMP,
  PERSON_UNKNOWN,
  LOOKUP_PENDING,
  'unavailable',
]);

export type Fault = 'elsewhere' | 'doubtful' | 'mail';

export function faultOf(code: string | undefined): Fault {
  if (TRANSIENT.has(code ?? '')) return 'elsewhere';
  return UNCERTAIN.has(code ?? '') ? 'doubtful' : 'mail';
}

/** What the mail waits for may be lost: a person has to be able to look at it, and to return or delete it. */
export const mayBePermanent = ({ message, code }: Error & { readonly code?: string }): boolean =>
  code === 'unavailable' && message.endsWith(IN_NO_TOKEN);

/** Why a mail waits, for operators; the same words for all mails that wait for the same. */
export function waitReason({ name, message, code }: Error & { readonly code?: string }): string {
  // The line records nothing else: a PDF's password makes its mail wait in hold.
  if (READ_ONLY_CODES.includes(code ?? '')) {
    return `something has to be recorded first, such as its sender's key, and the log takes no changes now (${code})`;
  }
  return SELF_EXPLANATORY.has(code ?? '') ? message : `${name}: ${message}`;
}

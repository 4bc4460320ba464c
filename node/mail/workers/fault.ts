/**
 * Classifies a pipeline exception by its `code`, which decides whether the message is deferred or the attempt counts as
 * a crash.
 */

import type { ErrorSubcode } from '#node/platform/ipc/error-subcode.ts';
import { READ_ONLY_CODES } from '#node/storage/ledger/execute.ts';

/** The rule requires a time stamp and no TSA provides one (node/mail/pipeline/protect/smime.ts). */
const NO_TIME_STAMP = 'no-time-stamp-yet';

/** A directory lookup that a rule depends on is unanswered (node/mail/pipeline/plan/pending-lookups.ts). */
const DIRECTORY_LOOKUP_PENDING = 'person-unknown-yet';

/** A key or revocation lookup has failed (node/mail/pipeline/plan/pending-lookups.ts). */
const KEY_LOOKUP_PENDING = 'lookup-pending';

/** The sender's certificate is pending at an external CA (node/mail/pipeline/requests/await-certificate.ts). */
export const CERTIFICATE_PENDING = 'certificate-pending';

/** Lazily loaded modules may be missing during an upgrade. */
const MISSING_MODULE_CODES: readonly string[] = ['MODULE_NOT_FOUND', 'ERR_MODULE_NOT_FOUND'];

export const isModuleMissing = (error: Error & { readonly code?: string }): boolean =>
  MISSING_MODULE_CODES.includes(error.code ?? '');

/** Errors of other processes and of the disk. The message is never at fault, however long they last. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  ...READ_ONLY_CODES,
  ...MISSING_MODULE_CODES,
  'no-such-method', // Another process still runs the previous version until it is restarted.
  'disconnected',
  'unavailable',
  'unresolved',
  'queue-full',
  'queue-broken',
  NO_TIME_STAMP,
  DIRECTORY_LOOKUP_PENDING,
  KEY_LOOKUP_PENDING,
  CERTIFICATE_PENDING,
  'ENOSPC',
  'EDQUOT',
  'EIO',
  'EROFS',
  'EMFILE',
  'ENFILE',
  'ENOENT',
]);

/** Either a process is stopping or the message triggers a bug in it. Only a few retries can tell which. */
const UNCERTAIN_CODES = new Set(['internal', 'LEVEL_DATABASE_NOT_OPEN']);

/** The error message needs no name prefix. */
const SELF_EXPLANATORY_CODES: ReadonlySet<string> = new Set([
  NO_TIME_STAMP,
  DIRECTORY_LOOKUP_PENDING,
  KEY_LOOKUP_PENDING,
  CERTIFICATE_PENDING,
  'disconnected',
  'unavailable',
]);

/** What caused the exception. */
export type Fault = 'dependency' | 'uncertain' | 'message';

export function classifyFault(code: string | undefined): Fault {
  if (TRANSIENT_CODES.has(code ?? '')) return 'dependency';
  return UNCERTAIN_CODES.has(code ?? '') ? 'uncertain' : 'message';
}

/**
 * The key may be lost for good, or a document may be what overloads the host, so an operator must eventually be able to
 * inspect, bounce or delete the message.
 */
export const mayBePermanent = (subcode: ErrorSubcode | undefined): boolean =>
  subcode === 'hsm-key-lost' || subcode === 'reader-starved';

/** The deferral reason shown to operators. Messages that wait for the same thing get the same text. */
export function waitReason({ name, message, code }: Error & { readonly code?: string }): string {
  // The only other write in the pipeline, a PDF password, quarantines the message instead.
  if (READ_ONLY_CODES.includes(code ?? '')) {
    return `something has to be recorded first, such as its sender's key, but the event log is read-only (${code})`;
  }
  return SELF_EXPLANATORY_CODES.has(code ?? '') ? message : `${name}: ${message}`;
}

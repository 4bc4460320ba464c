/**
 * The result of a pipeline stage: the input for the next stage, or an expected failure.
 *
 * A `Failure` is returned, never thrown; an exception is a bug and terminates the worker. Outsiders see only the
 * enhanced status code (RFC 3463). `detail` is for the message trace and operators.
 */
interface FailureClass {
  readonly permanent: boolean;
  /** RFC 3463 subject and detail, e.g. `7.3`; the class digit comes from `permanent`. */
  readonly code: string;
}

const permanent = (code: string): FailureClass => ({ permanent: true, code });
const transient = (code: string): FailureClass => ({ permanent: false, code });

/** The single source of both the SMTP reply code and the enhanced status code. */
export const FAILURES = {
  'recipient-key-missing': permanent('7.3'),
  'encryption-unavailable': permanent('7.3'),
  'phone-number-missing': permanent('7.3'),
  'sms-unavailable': permanent('7.3'),
  'sender-key-missing': permanent('7.3'),
  'only-keys-sent': permanent('7.3'),
  'own-keys-missing': permanent('7.3'),
  'time-stamp-missing': permanent('7.0'),
  'decryption-key-missing': permanent('7.5'),
  'no-rule-matches': permanent('7.1'),
  'mistyped-command': permanent('7.1'),
  'confirmation-needed': permanent('7.1'),
  'recipient-not-confirmed': permanent('7.1'),
  'sender-not-ours': permanent('7.1'),
  'virus-found': permanent('7.1'),
  spam: permanent('7.1'),
  'not-scanned-encrypted': permanent('7.1'),
  'not-scanned-too-large': permanent('3.4'),
  'not-scanned-skipped': permanent('7.1'),
  'not-scanned-unsupported': permanent('7.1'),
  'malformed-message': permanent('6.0'),
  'ambiguous-address': permanent('1.7'),
  'revocation-unknown': transient('7.5'),
  'key-lookup-failed': transient('4.3'),
  'tls-lookup-failed': transient('4.3'),
  'tls-failed': permanent('7.10'),
  'keys-unavailable': transient('3.0'),
  'no-quorum': transient('3.2'),
  'spool-full': transient('3.1'),
  'message-too-large': permanent('3.4'),
  'too-complex': permanent('6.0'),
  'mail-loop': permanent('4.6'),
  'returned-by-hand': permanent('7.1'),
  'not-recalled': permanent('2.1'),
  'recall-no-match': permanent('2.1'),
  'recall-malformed': permanent('2.1'),
  'gateway-address': permanent('2.1'),
  'reset-ambiguous': permanent('1.4'),
  'reset-not-allowed': permanent('7.1'),
} as const satisfies Record<string, FailureClass>;

export type FailureName = keyof typeof FAILURES;

export interface Failure {
  readonly kind: 'failed';
  readonly name: FailureName;
  readonly detail: string;
}

/** `value` is the stage's result: the message in the form that the next stage takes. */
export type Outcome<T> = { readonly kind: 'continue'; readonly value: T } | Failure;

export const proceed = <T>(value: T): Outcome<T> => ({ kind: 'continue', value });
export const failed = (name: FailureName, detail: string): Failure => ({ kind: 'failed', name, detail });

/** For example `5.7.3`. */
export function enhancedCode(name: FailureName): string {
  const failure = FAILURES[name];
  return `${failure.permanent ? 5 : 4}.${failure.code}`;
}

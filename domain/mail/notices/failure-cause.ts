/** Why a message was not delivered, in the terms that its author sees. They name no host, rule or key. Pure. */
import { enhancedCode, FAILURES, type FailureName } from '#domain/kernel/outcome.ts';

export const FAILURE_CAUSES = [
  'unknownAddress',
  'mailboxFull',
  'notForwarded',
  'tooLarge',
  'expired',
  'virus',
  'notScanned',
  'unconfirmed',
  'discarded',
  'notAccepted',
] as const;
export type FailureCause = (typeof FAILURE_CAUSES)[number];

/** The message reached the address, but not everyone behind it (RFC 3463 §3.3). */
export const EXPANSION_FAILED = '5.2.4';

/** Keyed by the subject and detail of the status code (RFC 3463 §3). */
const CAUSE_BY_STATUS: Readonly<Record<string, FailureCause>> = {
  '1.1': 'unknownAddress',
  '1.2': 'unknownAddress',
  '1.6': 'unknownAddress',
  '1.10': 'unknownAddress',
  '2.2': 'mailboxFull',
  '2.3': 'tooLarge',
  '2.4': 'notForwarded',
  '3.4': 'tooLarge',
  '4.7': 'expired',
};

const CAUSE_BY_FAILURE: Readonly<Partial<Record<FailureName, FailureCause>>> = {
  'confirmation-needed': 'unconfirmed',
  'recipient-not-confirmed': 'unconfirmed',
  'virus-found': 'virus',
  'not-scanned-encrypted': 'notScanned',
  'not-scanned-unsupported': 'notScanned',
};

/** `status` is an enhanced status code, such as `5.1.1`. */
export const causeOfStatus = (status: string): FailureCause =>
  CAUSE_BY_STATUS[status.slice(2)] ?? 'notAccepted';

const isFailureName = (name: string): name is FailureName => Object.hasOwn(FAILURES, name);

/** `failure` is the pipeline's reason for a bounce. */
export const causeOfFailure = (failure: string): FailureCause =>
  isFailureName(failure)
    ? (CAUSE_BY_FAILURE[failure] ?? causeOfStatus(enhancedCode(failure)))
    : 'notAccepted';

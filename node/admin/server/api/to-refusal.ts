/** Turns the errors of other processes into refusals that an operator can act on. */

import { isMajorityMissing } from '#consensus/event-log.ts';
import { type ErrorSubcode, errorSubcode } from '#node/platform/ipc/error-subcode.ts';
import { isOutcomeUnknown } from '#node/storage/ledger/execute.ts';
import { AdminRefusal } from './admin-request.ts';
import { quotedText } from './refusal-text.ts';

/** Converts expected errors of the ledger and the `keys` process to refusals. Other errors are returned unchanged. */
export function toRefusal(error: Error & { code?: string }): Error {
  if (error instanceof AdminRefusal) return error;
  const known = toKnownRefusal(error);
  return known instanceof AdminRefusal && isOutcomeUnknown(error)
    ? new AdminRefusal(known.code, 'general.outcomeUnknown', { cause: known })
    : known;
}

function toUnavailableRefusal(subcode: ErrorSubcode | undefined): AdminRefusal {
  if (subcode === 'hsm-key-lost' || subcode === 'hsm-key-missing')
    return new AdminRefusal('unavailable', 'hsm.keyLost');
  if (subcode === 'hsm-failed') return new AdminRefusal('unavailable', 'hsm.unavailable');
  return new AdminRefusal('unavailable', 'general.processNotResponding');
}

function toKnownRefusal(error: Error & { code?: string }): Error {
  switch (error.code) {
    case 'disconnected':
    case 'unavailable':
      return toUnavailableRefusal(errorSubcode(error));
    case 'version-conflict':
      return new AdminRefusal('conflict', 'general.changed');
    case 'unresolved':
    case 'no-quorum':
    case 'log-damaged':
    case 'quota-full':
    case 'fenced':
      return isMajorityMissing(error.message)
        ? new AdminRefusal('not-writable', 'offline.noMajority')
        : new AdminRefusal('not-writable', 'general.notWritable', { detail: error.message });
    case 'wrong-password':
      return new AdminRefusal('wrong-password', 'input.wrongFilePassword');
    case 'malformed':
    case 'wrong-key-type':
    case 'unsupported':
      return new AdminRefusal('malformed', quotedText(error));
    case 'key-stays':
      return new AdminRefusal('not-allowed', 'hsm.keyStays');
    case 'no-such-key':
      return new AdminRefusal('unknown', 'certificates.noKey');
    default:
      return error;
  }
}

/** For `.catch()`: rethrows the error as a refusal if it is an expected one. */
export function throwRefusal(error: Error): never {
  throw toRefusal(error);
}

/** Converts the errors of cluster operations into the admin server's refusals. */

import { AdminRefusal, type RefusalCode } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { toRefusal } from '#node/admin/server/api/to-refusal.ts';

/** Maps ClusterError codes to the admin server's refusal codes. */
const REFUSAL_CODES: Readonly<Record<string, RefusalCode>> = {
  'already-member': 'already-known',
  'not-member': 'not-allowed',
  'no-engine': 'not-allowed',
  'engine-version': 'not-allowed',
  'engine-failed': 'unavailable',
  'not-a-voter': 'not-allowed',
  'no-quorum': 'not-writable',
  refused: 'not-allowed',
  'mail-under-way': 'not-allowed',
  removed: 'not-allowed',
};

export function toClusterRefusal(error: Error & { code?: string }): Error {
  const code = REFUSAL_CODES[error.code ?? ''];
  return code ? new AdminRefusal(code, quotedText(error)) : toRefusal(error);
}

export const mapErrors = <T>(operation: Promise<T>): Promise<T> =>
  operation.catch((error: Error) => {
    throw toClusterRefusal(error);
  });

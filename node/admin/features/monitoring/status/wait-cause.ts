/** Parses the reason for a deferral, as the pipeline's state file and the status have it. */

import { reason as createReason, formatReason } from '#domain/policy/reasons.ts';
import { READER_NOT_STARTED } from '#node/formats/inspection/port.ts';
import { parseHsmProblem } from '#node/pki/hsm/hsm-problem.ts';
import { SCAN_PENDING } from '#node/platform/fetch/scanners/port.ts';

const REVOCATION_FAILED = formatReason(createReason('step.revocation-unknown', { cause: '' })).trim();

/** The causes for which the alert `mails-waiting` has a text of its own. */
type WaitCause = 'reader' | 'revocation' | 'scan' | 'key';

export function parseWaitCause(reason: string): WaitCause | undefined {
  if (reason.includes(READER_NOT_STARTED)) return 'reader';
  if (reason.includes(REVOCATION_FAILED)) return 'revocation';
  if (reason.includes(SCAN_PENDING)) return 'scan';
  const problem = parseHsmProblem(reason);
  return problem === 'hsm-key-lost' || problem === 'hsm-key-missing' ? 'key' : undefined;
}

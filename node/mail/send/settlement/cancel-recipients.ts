/** Bounces or deletes the waiting recipients of a message, at an operator's request. */

import { type DeliveryResult, localResult } from '#node/mail/smtp-client/delivery-result.ts';
import { isUntried } from '#node/storage/queue/queue-answer.ts';
import type { Cancellation } from '#node/storage/queue/queue-state.ts';
import {
  type Attempt,
  addressesAt,
  recipientAt,
  recordResults,
  waitingIndices,
} from '../attempts/attempt.ts';
import { parseDomainPattern } from '../queue/domain-pattern.ts';
import { isReport } from './backscatter.ts';
import { getLastResult } from './last-result.ts';
import { queueReport, type ReportPorts } from './queue-report.ts';
import { CANCELLED_TEXTS, isReportRequested } from './reports.ts';
import { type TracePorts, trace, traceResults } from './trace-attempt.ts';

/** Returns false when the bounce cannot be queued at the moment. */
export async function cancelRecipients(
  ports: ReportPorts & TracePorts,
  attempt: Attempt,
  cancellation: Cancellation,
): Promise<boolean> {
  const { act, domain, by, reason } = cancellation;
  const matches = domain === undefined ? () => true : parseDomainPattern(domain).matches;
  const indices = waitingIndices(attempt).filter((index) => matches(recipientAt(attempt, index).address));
  if (indices.length === 0 || (act === 'return' && isReport(attempt))) return true;
  const results = indices.map((index) => toCancelledResult(attempt, index, cancellation));
  const operator = { ...(by ? { by } : {}), ...(reason ? { reason } : {}) };
  const affected = addressesAt(attempt, indices);
  if (act === 'delete') trace(ports, attempt, 'removed', { recipients: affected, operator });
  else {
    const serial = `b${indices[0]}`;
    const isQueued = await queueReport(ports, attempt, {
      kind: 'failed',
      indices,
      results,
      serial,
      bounced: affected,
    });
    if (!isQueued) return false;
    traceResults(ports, attempt, 'bounced', {
      indices,
      results: markUnreported(attempt, indices, results),
      operator,
    });
  }
  recordResults(attempt, indices, results);
  return true;
}

/** With the operator's own text, the failure is a refusal by policy (5.7.1). Without one, it is an expiry (4.4.7). */
function toCancelledResult(attempt: Attempt, index: number, { act, text }: Cancellation): DeliveryResult {
  const last = text ? localResult('refused', '5.7.1', text) : getLastResult(attempt, index);
  const responseText = act === 'return' && isUntried(last.text) ? CANCELLED_TEXTS.en : last.text;
  return { ...last, text: responseText, outcome: 'refused', status: text ? '5.7.1' : '4.4.7' };
}

/** For the trace: notes which failures are not reported to the sender (RFC 3461 §4.1). */
const markUnreported = (
  attempt: Attempt,
  indices: readonly number[],
  results: readonly DeliveryResult[],
): DeliveryResult[] =>
  results.map((result, i) =>
    isReportRequested('failed', attempt.header, recipientAt(attempt, indices[i] as number))
      ? result
      : { ...result, text: `no report sent, at the sender's request: ${result.text}` },
  );

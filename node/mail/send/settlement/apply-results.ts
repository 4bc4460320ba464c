/** Records one destination's results in an attempt, and queues the follow-up messages, reports and proofs that they call for. */

import { type DeliveryResult, localResult } from '#node/mail/smtp-client/delivery-result.ts';
import { toSpoolId } from '#node/storage/spool/spool-id.ts';
import { type Attempt, addressesAt, recordResult, recordResults } from '../attempts/attempt.ts';
import type { CheckpointAttempt } from '../attempts/attempt-checkpoints.ts';
import { type FollowUpPorts, queueFollowUps } from '../attempts/follow-up.ts';
import { type ProofPorts, requestProofs } from '../attempts/request-proofs.ts';
import { type FallbackPorts, fallBack } from '../attempts/tls-fallback.ts';
import type { Connection } from '../connections/connection.ts';
import { isFilterRejection, mayBounce } from './backscatter.ts';
import { queueReport, type ReportPorts } from './queue-report.ts';
import { type TracePorts, trace, traceResults } from './trace-attempt.ts';

const FALLBACK_TEXT = 'passed on to the next encryption method';
const FOLLOW_UP_FAILED = localResult('deferred', '4.3.1', 'cannot queue the follow-up message at the moment');

export interface ResultPorts extends FollowUpPorts, FallbackPorts, ProofPorts, ReportPorts, TracePorts {
  readonly checkpoint: CheckpointAttempt;
}

export async function applyResults(
  ports: ResultPorts,
  attempt: Attempt,
  indices: readonly number[],
  rawResults: readonly DeliveryResult[],
  connection: Connection | null,
  hasMore = false,
): Promise<void> {
  attempt.hasResult = true;
  const [failure] = connection ? [] : rawResults;
  if (failure && attempt.header.tls && (await fallBack(ports, attempt, indices, failure))) {
    traceResults(ports, attempt, 'fallback', indices, rawResults);
    recordFallback(attempt, indices, failure);
    if (attempt.openJobs > 1) await ports.checkpoint(attempt);
    return;
  }
  const results = connection
    ? rawResults.map((result) => ({ ...result, nextHop: connection.nextHop }))
    : rawResults;
  if (!(await queueFollowUps(ports, attempt, results))) {
    const deferrals = indices.map(() => FOLLOW_UP_FAILED);
    return applyResults(ports, attempt, indices, deferrals, connection, hasMore);
  }
  const [accepted, acceptedResults] = withOutcome(indices, results, 'accepted');
  const [failed, failedResults] = withOutcome(indices, results, 'refused');
  const [deferred, deferredResults] = withOutcome(indices, results, 'deferred');

  trace(
    ports,
    attempt,
    'delivered',
    addressesAt(attempt, accepted),
    acceptedResults[0]?.text ?? '',
    connection,
  );
  if (connection && !connection.capabilities.dsn)
    await queueReport(
      ports,
      attempt,
      'relayed',
      accepted,
      acceptedResults,
      `r${reportSerial(attempt, accepted)}`,
    );
  if (connection && attempt.header.proof)
    await requestProofs(ports, attempt, accepted, acceptedResults, connection);
  recordResults(attempt, accepted, acceptedResults);
  notifyDelivered(ports, attempt, accepted);

  recordResults(attempt, deferred, deferredResults);

  if (attempt.header.unverifiedSender && failedResults.some(isFilterRejection)) attempt.isFiltered = true;
  if (!mayBounce(attempt)) retainRejected(attempt, failed, failedResults);
  else if (
    failed.length > 0 &&
    (await queueReport(ports, attempt, 'failed', failed, failedResults, `f${reportSerial(attempt, failed)}`))
  ) {
    traceResults(ports, attempt, 'bounced', failed, failedResults, { connection });
    recordResults(attempt, failed, failedResults);
  }

  // While other recipients are still in progress, these results must be journaled now.
  if ((attempt.openJobs > 1 || hasMore) && accepted.length + failed.length > 0)
    await ports.checkpoint(attempt);
}

/** The indices and results with this outcome. */
function withOutcome(
  indices: readonly number[],
  results: readonly DeliveryResult[],
  outcome: DeliveryResult['outcome'],
): [number[], DeliveryResult[]] {
  const picked = results.flatMap((result, i) => (result.outcome === outcome ? [i] : []));
  return [picked.map((i) => indices[i] as number), picked.map((i) => results[i] as DeliveryResult)];
}

/** Unique, because a recipient has one final result per attempt. */
const reportSerial = ({ attempts }: Attempt, [first]: readonly number[]): string =>
  `${attempts}.${first ?? 0}`;

/** The next encryption method has these recipients now, so they no longer wait here. */
function recordFallback(attempt: Attempt, indices: readonly number[], failure: DeliveryResult): void {
  const text = `${FALLBACK_TEXT}: ${failure.text}`;
  for (const index of indices) recordResult(attempt, index, { ...failure, outcome: 'refused', text });
}

function notifyDelivered({ progress }: ResultPorts, attempt: Attempt, accepted: readonly number[]): void {
  const { queueId, then: followUps } = attempt.header;
  const spoolId = toSpoolId(queueId);
  // A message counts as delivered only once its follow-up has left, so that a gateway that takes over still sends the follow-up.
  if (accepted.length > 0 && !followUps)
    progress.notify({ type: 'delivered', spoolId, queueId, to: addressesAt(attempt, accepted) });
}

/** Keeps rejected recipients queued, in case an operator releases the message. */
function retainRejected(
  attempt: Attempt,
  indices: readonly number[],
  results: readonly DeliveryResult[],
): void {
  for (const [i, index] of indices.entries()) {
    recordResult(attempt, index, { ...(results[i] as DeliveryResult), outcome: 'deferred' });
    attempt.unbounceable.add(index);
  }
}

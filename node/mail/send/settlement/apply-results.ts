/** Records one destination's results in an attempt, and queues the follow-up messages, reports and proofs that they call for. */

import { type DeliveryResult, localResult } from '#node/mail/smtp-client/delivery-result.ts';
import { toSpoolId } from '#node/storage/spool/spool-id.ts';
import {
  type Attempt,
  addressesAt,
  type RecipientResults,
  recordResult,
  recordResults,
} from '../attempts/attempt.ts';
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

export interface DestinationResults extends RecipientResults {
  /** Null if none was established. */
  readonly connection: Connection | null;
  /** More results from this destination will follow, so these must be journaled now. */
  readonly hasMore?: boolean;
}

export async function applyResults(
  ports: ResultPorts,
  attempt: Attempt,
  reported: DestinationResults,
): Promise<void> {
  const { indices, connection, hasMore = false } = reported;
  attempt.hasResult = true;
  const [failure] = connection ? [] : reported.results;
  if (failure && attempt.header.tls && (await fallBack(ports, attempt, indices, failure))) {
    traceResults(ports, attempt, 'fallback', { indices, results: reported.results });
    recordFallback(attempt, indices, failure);
    if (attempt.openJobs > 1) await ports.checkpoint(attempt);
    return;
  }
  const results = connection
    ? reported.results.map((result) => ({ ...result, nextHop: connection.nextHop }))
    : reported.results;
  if (!(await queueFollowUps(ports, attempt, results)))
    return applyResults(ports, attempt, { ...reported, results: indices.map(() => FOLLOW_UP_FAILED) });
  const accepted = withOutcome({ indices, results }, 'accepted');
  const failed = withOutcome({ indices, results }, 'refused');
  const deferred = withOutcome({ indices, results }, 'deferred');

  const recipients = addressesAt(attempt, accepted.indices);
  trace(ports, attempt, 'delivered', { recipients, reply: accepted.results[0]?.text, via: connection });
  if (connection && !connection.capabilities.dsn) {
    const serial = `r${reportSerial(attempt, accepted.indices)}`;
    await queueReport(ports, attempt, { ...accepted, kind: 'relayed', serial });
  }
  if (connection && attempt.header.proof)
    await requestProofs(ports, attempt, accepted.indices, accepted.results, connection);
  recordResults(attempt, accepted.indices, accepted.results);
  notifyDelivered(ports, attempt, accepted.indices);

  recordResults(attempt, deferred.indices, deferred.results);

  if (attempt.header.unverifiedSender && failed.results.some(isFilterRejection)) attempt.isFiltered = true;
  if (!mayBounce(attempt)) retainRejected(attempt, failed);
  else if (failed.indices.length > 0) {
    const serial = `f${reportSerial(attempt, failed.indices)}`;
    if (await queueReport(ports, attempt, { ...failed, kind: 'failed', serial })) {
      traceResults(ports, attempt, 'bounced', { ...failed, connection });
      recordResults(attempt, failed.indices, failed.results);
    }
  }

  // While other recipients are still in progress, these results must be journaled now.
  const hasFinalResults = accepted.indices.length + failed.indices.length > 0;
  if ((attempt.openJobs > 1 || hasMore) && hasFinalResults) await ports.checkpoint(attempt);
}

function withOutcome(
  { indices, results }: RecipientResults,
  outcome: DeliveryResult['outcome'],
): RecipientResults {
  const hasOutcome = (_: unknown, i: number): boolean => results[i]?.outcome === outcome;
  return { indices: indices.filter(hasOutcome), results: results.filter(hasOutcome) };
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
function retainRejected(attempt: Attempt, { indices, results }: RecipientResults): void {
  for (const [i, index] of indices.entries()) {
    recordResult(attempt, index, { ...(results[i] as DeliveryResult), outcome: 'deferred' });
    attempt.unbounceable.add(index);
  }
}

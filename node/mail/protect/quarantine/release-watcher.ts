/**
 * Returns quarantined messages to the pipeline, on request or automatically once the key or the answer that they wait for is there.
 *
 * Keys and answers arrive as events, so waiting messages are checked whenever the log advances. They are also checked
 * periodically, because a certificate can become valid, or a CRL reachable, without an event. A missing sidecar means
 * that a crash interrupted a release.
 */

import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { isSignMethod, type SignMethod } from '#domain/policy/facts.ts';
import type { QuarantineCause } from '#domain/policy/planning/quarantine-reason.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import type { Job } from '#node/platform/runtime/scheduler.ts';
import {
  cancelRelease,
  findQuarantineEntry,
  listQuarantineEntries,
  listReleaseRequests,
  type QuarantineMetadata,
  type ReleaseRequest,
  readReleaseRequest,
  releaseQuarantineEntry,
} from '#node/storage/spool/quarantine-folder.ts';
import type { MethodFinder } from './available-methods.ts';
import type { QuestionCheck } from './question-waits.ts';

const POLL_MS = 500; // Short, so that an operator sees a release take effect.
const RECHECK_MS = 5 * MINUTE_MS;

export interface ReleasePorts extends Pick<MailContext, 'layout' | 'nowMs' | 'log'> {
  /** Increases with the event log, and when recipients are split off to wait for a lookup. */
  readonly position: () => bigint;
  readonly findAvailableMethods: MethodFinder;
  /** Whether a key server that is due to be queried again has a result for this recipient. */
  readonly hasNewKeys: (address: string, methods: readonly SignMethod[]) => Promise<boolean>;
  /** Whether the directories have responded for all these addresses. */
  readonly areResolved: (addresses: readonly string[]) => Promise<boolean>;
  readonly checkQuestions: QuestionCheck;
  /** Records in the quarantined message which rule to skip, or that it is to be bounced. */
  readonly applyRequest: (holdId: string, request: ReleaseRequest) => Promise<void>;
}

export function releaseJob(ports: ReleasePorts): Job {
  let checkedPosition: bigint | null = null;
  let checkedMs = 0;

  async function run(): Promise<void> {
    for (const holdId of listReleaseRequests(ports.layout)) {
      if (await tryApplyRequest(ports, holdId)) release(ports, holdId, 'asked for');
    }
    const position = ports.position();
    if (position === checkedPosition && ports.nowMs() - checkedMs < RECHECK_MS) return;
    checkedMs = ports.nowMs();
    let allDone = true;
    for (const { holdId, metadata, cause } of listQuarantineEntries(ports.layout)) {
      const reason = metadata
        ? await findReleaseReason(ports, metadata, cause)
        : 'an earlier release was interrupted';
      if (reason !== null && !release(ports, holdId, reason)) allDone = false;
    }
    checkedPosition = allDone ? position : null; // Busy messages are retried at the next poll.
  }

  return { name: 'release quarantined messages', intervalMs: POLL_MS, run };
}

/** Applies the release request. Returns false if that failed, temporarily or permanently. */
async function tryApplyRequest(
  { layout, applyRequest, log }: ReleasePorts,
  holdId: string,
): Promise<boolean> {
  const request = readReleaseRequest(layout, holdId);
  const isBeingBounced = findQuarantineEntry(layout, holdId)?.cause === 'bounce-pending';
  if (request.pastRule === null && !request.sendBack && !isBeingBounced) return true;
  try {
    await applyRequest(holdId, request);
    return true;
  } catch (error) {
    const { code, message } = error as Error & { code?: string };
    log.error({ holdId, error: message }, 'cannot apply the release request for a quarantined message');
    if (code !== 'disconnected' && code !== 'unavailable') cancelRelease(layout, holdId);
    return false;
  }
}

/** Returns null if the message must keep waiting. */
async function findReleaseReason(
  { findAvailableMethods, hasNewKeys, areResolved, checkQuestions }: ReleasePorts,
  quarantined: QuarantineMetadata,
  cause: QuarantineCause,
): Promise<string | null> {
  const { waitsFor = [], sender, recipients } = quarantined;
  if (quarantined.questionWait) return checkQuestions(quarantined, quarantined.questionWait);
  if (cause === 'lookup-pending') return 'returned to the spool to wait for a lookup';
  if (cause === 'directory-pending')
    return (await areResolved([...(sender ? [sender] : []), ...recipients]))
      ? 'the directory is available again'
      : null;
  if (waitsFor.length === 0) return null;
  for (const address of quarantined.recipients) {
    const methods = await findAvailableMethods(address, cause, quarantined);
    if (waitsFor.some((method) => methods.includes(method))) return 'the recipient key is available';
    const keyMethods = waitsFor.filter(isSignMethod);
    if (keyMethods.length > 0 && (await hasNewKeys(address, keyMethods)))
      return 'a key server has a new result';
  }
  return null;
}

/** Returns false if the release must be retried. */
function release({ layout, log }: ReleasePorts, holdId: string, reason: string): boolean {
  const result = releaseQuarantineEntry(layout, holdId);
  if (result === 'released') log.info({ holdId, why: reason }, 'released a quarantined message');
  return result !== 'busy';
}

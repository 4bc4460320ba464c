/** Releases the messages that were quarantined because an HSM key was lost. */

import { KEY_NOT_IN_HSM_MESSAGE, parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import type { QueueService } from '#node/admin/features/mail/queue/queue-types.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { PAGE_ROWS_MAX } from '#node/admin/server/api/page-input.ts';
import type { StepDeps } from './replacement-steps.ts';

/** The messages that were quarantined because a key was lost. */
export interface ReleasedMessages {
  /** The number that went back through the rules. */
  readonly released: number;
  /** False if a release failed or needs approval, or a gateway did not respond. */
  readonly isComplete: boolean;
}

export interface ReleaseDeps extends Pick<StepDeps, 'models'> {
  readonly queue: Pick<QueueService, 'listQuarantinedEverywhere' | 'actOnMany'>;
}

/** Messages that still need a lost key, such as those that are encrypted to one, return to the quarantine by themselves. */
export async function releaseMessages(
  { queue, models }: ReleaseDeps,
  actor: Actor,
): Promise<ReleasedMessages> {
  const filters = {
    search: KEY_NOT_IN_HSM_MESSAGE,
    kind: null,
    rule: '',
    sender: '',
    recipient: '',
    beforeMs: null,
  };
  const ids: string[] = [];
  let isComplete = true;
  let after: string | null = null;
  do {
    const page = await queue.listQuarantinedEverywhere({ ...filters, after, limit: PAGE_ROWS_MAX });
    const waiting = page.rows.filter(
      ({ rule, reason }) => rule === null && parseQuarantineReason(reason) === 'hsm-key-lost',
    );
    ids.push(...waiting.map(({ holdId }) => holdId));
    isComplete &&= page.silent.length + page.partial.length === 0;
    after = page.next;
  } while (after !== null);
  if (models.approvals.isRequiredFor('release-held-mail'))
    return { released: 0, isComplete: isComplete && ids.length === 0 };
  const results = await queue.actOnMany({ location: 'quarantine', action: 'release', ids }, actor);
  const released = results.filter(({ problem }) => problem === null).length;
  return { released, isComplete: isComplete && released === ids.length };
}

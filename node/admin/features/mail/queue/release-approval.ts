/**
 * Requires four-eyes approval for releases from quarantine, if the policy demands it. One approval covers all messages
 * of a request. A retry must then not release a message either.
 */

import type { MessageAction } from '#domain/mail/action-spellings.ts';
import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { QueueService } from './queue-types.ts';

export function withReleaseApproval(queue: QueueService, deps: ServiceDeps): QueueService {
  function withApprovalIfRequired<T>(
    action: MessageAction,
    ids: readonly string[],
    actor: Actor,
    run: () => Promise<T>,
  ): Promise<T> {
    const isRelease = action === 'release' || action === 'skip-rule';
    // Use the read model only, so that messages can be released while the ledger is down.
    if (!isRelease || !deps.models.approvals.isRequiredFor('release-held-mail')) return run();
    const messageIds = [...new Set(ids)].sort().join(', ');
    const about = { [action === 'skip-rule' ? 'pastRule' : 'mails']: messageIds };
    return withApproval(deps, { kind: 'release-held-mail', about }, actor, run);
  }
  const restrictRetry = <Request>(request: Request): Request =>
    deps.models.approvals.isRequiredFor('release-held-mail')
      ? { ...request, preserveQuarantine: true }
      : request;
  return {
    ...queue,
    act: (request, actor) =>
      withApprovalIfRequired(request.action, [request.id], actor, () =>
        queue.act(restrictRetry(request), actor),
      ),
    actOnMany: (request, actor) =>
      withApprovalIfRequired(request.action, request.ids, actor, () =>
        queue.actOnMany(restrictRetry(request), actor),
      ),
  };
}

/** Held mails go on only with a second person's consent, where the company demands it. One approval covers the mails of one request. */

import { withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { QueueService } from './queue-types.ts';

export function guardedRelease(queue: QueueService, deps: ServiceDeps): QueueService {
  function guarded<T>(act: string, given: readonly string[], by: Actor, run: () => Promise<T>): Promise<T> {
    const releases = act === 'release' || act === 'pastRule';
    // Not asked of the log: mail is released also while the ledger is away.
    if (!releases || !deps.models.approvals.isDemandedFor('release-held-mail')) return run();
    const mails = [...new Set(given)].sort().join(', ');
    const about = { [act === 'pastRule' ? 'pastRule' : 'mails']: mails };
    return withApproval(deps, { act: 'release-held-mail', about }, by, run);
  }
  return {
    ...queue,
    act: (request, by) => guarded(request.act, [request.id], by, () => queue.act(request, by)),
    actOnMany: (request, by) => guarded(request.act, request.ids, by, () => queue.actOnMany(request, by)),
  };
}

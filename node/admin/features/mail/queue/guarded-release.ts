/** Held mails go on only with a second person's consent, where the company demands it. One approval covers the mails of one request. */

import { withConsent } from '#node/admin/features/access/approvals/require-approval.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { PortParts } from '#node/admin/server/api/service-deps.ts';
import type { QueuePort } from './queue-types.ts';

export function guardedRelease(queue: QueuePort, parts: PortParts): QueuePort {
  function guarded<T>(
    act: string,
    given: readonly string[],
    by: Actor,
    carryOut: () => Promise<T>,
  ): Promise<T> {
    const releases = act === 'release' || act === 'pastRule';
    // Not asked of the log: mail is released also while the ledger is away.
    if (!releases || !parts.models.approvals.isDemandedFor('release-held-mail')) return carryOut();
    const mails = [...new Set(given)].sort().join(', ');
    const about = { [act === 'pastRule' ? 'pastRule' : 'mails']: mails };
    return withConsent(parts, { act: 'release-held-mail', about }, by, carryOut);
  }
  return {
    ...queue,
    act: (request, by) => guarded(request.act, [request.id], by, () => queue.act(request, by)),
    actOnMany: (request, by) => guarded(request.act, request.ids, by, () => queue.actOnMany(request, by)),
  };
}

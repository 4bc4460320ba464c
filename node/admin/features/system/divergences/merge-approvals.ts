/**
 * Four-eyes approval of a merge. Whoever had the old disk could have written its events, so they need the approvals that
 * the same changes would need here.
 */
import type { ConfigurableAction } from '#domain/admin/approvals/approval-policy.ts';
import { requestApproval, withApproval } from '#node/admin/features/access/approvals/require-approval.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { describeChange } from '#node/admin/server/api/change-text.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import type { MergeCounts, MergeKind } from './divergence-types.ts';

const ACTIONS: Readonly<Record<MergeKind, ConfigurableAction>> = {
  'private-key': 'change-keys',
  'pdf-password': 'change-keys',
  'webmail-account': 'access-external-account',
  ca: 'change-trust',
  certificate: 'change-keys',
  revocation: 'recover-cluster',
  erasure: 'erase-person',
  'message-removal': 'recover-cluster',
  'message-hold': 'recover-cluster',
};

/** Requests all missing approvals at once, and uses none until all have been given. */
export async function withMergeApprovals<T>(
  deps: ServiceDeps,
  id: string,
  pending: MergeCounts,
  actor: Actor,
  run: () => Promise<T>,
): Promise<T> {
  const countsByAction = Map.groupBy(pending, ({ kind }) => ACTIONS[kind]);
  const actions = [...countsByAction].map(([kind, counts]) => {
    const change = describeChange({}, { id, merge: counts });
    return { kind, about: { procedure: 'divergences.merge', change } };
  });
  const refusals: AdminRefusal[] = [];
  for (const action of actions)
    await requestApproval(deps, action, metaForStep(actor, action.kind)).catch((error: unknown) => {
      if (!(error instanceof AdminRefusal)) throw error;
      refusals.push(error);
    });
  if (refusals[0]) throw refusals[0];
  // Nest the approvals, so that `run` is inside all of them.
  let guarded = run;
  for (const action of actions) {
    const next = guarded;
    guarded = () => withApproval(deps, action, metaForStep(actor, action.kind), next);
  }
  return guarded();
}

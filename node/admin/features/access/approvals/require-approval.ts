/**
 * Runs a guarded action if the policy needs no approval for it, or if another operator has approved exactly this
 * action.
 *
 *     return withApproval(deps, { kind: 'export-private-key', about: { key: id }, boundInput: { id, format } }, actor, () =>
 *       exportKey(),
 *     );
 *
 * Without an approval, the first call records a request and fails with `needs-consent`. After approval, the same call
 * succeeds once. Validate the input beforehand, so that nobody approves an action that cannot succeed. The approval is
 * consumed before `run` starts, and is valid again if `run` is rejected without having changed anything.
 */

import { createHash, randomUUID } from 'node:crypto';
import { accountableActor } from '#domain/admin/api-tokens/api-token.ts';
import { approvalDecider, approvalStream } from '#domain/admin/approvals/approval.ts';
import type {
  ConfigurableAction,
  GuardedAction as GuardedActionKind,
} from '#domain/admin/approvals/approval-policy.ts';
import { canonicalJson } from '#domain/kernel/canonical-json.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import { requireMajority } from '#node/admin/server/api/offline-actions.ts';
import { awaitReadModels, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import { undoUseIfRejected } from './undo-approval-use.ts';

const SHORT_ID_CHARS = 8;

export interface GuardedAction {
  readonly kind: GuardedActionKind;
  /** Shown to the approver; each key has a label in `approvals.about`. Stored in the event log, so it must hold no secrets. */
  readonly about: Readonly<Record<string, string>>;
  /** Any other input that determines the action. Only its digest is recorded. */
  readonly boundInput?: unknown;
  /** Supplies `about.change` for a new request. It is not part of the digest, so `boundInput` must determine it. */
  readonly describeChange?: () => string;
  /** Stored with the request, for `approvals.carryOut`. */
  readonly call?: { readonly procedure: string; readonly input: string } | undefined;
}

export async function withApproval<T>(
  deps: ServiceDeps,
  action: GuardedAction,
  actor: Actor,
  run: () => Promise<T>,
): Promise<T> {
  const approvalId = await requestApproval(deps, action, actor);
  if (approvalId === null) return run();
  const command = { type: 'UseApproval', by: actor.actor, digest: actionDigest(action) } as const;
  await perform(deps, approvalDecider, approvalStream(approvalId), command, metaForStep(actor, 'approval'));
  return undoUseIfRejected(deps, approvalId, actor, run);
}

/** Runs an action that cannot wait for approval. It is recorded first, so that a crash cannot suppress its alert. */
export async function withoutApproval<T>(
  deps: ServiceDeps,
  { kind, about }: GuardedAction,
  actor: Actor,
  run: () => Promise<T>,
): Promise<T> {
  const approvalId = randomUUID();
  const command = { type: 'WaiveApproval', approvalId, act: kind, about, by: actor.actor } as const;
  await perform(deps, approvalDecider, approvalStream(approvalId), command, metaForStep(actor, 'waiver'));
  return undoUseIfRejected(deps, approvalId, actor, run);
}

/**
 * Returns the ID of the approval that lets `by` act now, or null if none is needed. Otherwise records a request (once)
 * and fails with `needs-consent`. Use it to request approval before all inputs of the action are available.
 */
export async function requestApproval(
  deps: ServiceDeps,
  action: GuardedAction,
  actor: Actor,
): Promise<string | null> {
  await awaitReadModels(deps).catch(throwRefusal);
  const { approvals } = deps.models;
  const { kind, call, describeChange } = action;
  if (!approvals.isRequiredFor(kind)) return null;
  await requireMajority(deps, 'offline.approvalWaits');
  if (actor.actor.startsWith('token/') && accountableActor(actor.actor) === 'cli')
    throw new AdminRefusal('not-allowed', 'approvals.needsOperatorToken');
  if (!accountableActor(actor.actor).startsWith('operator/')) {
    throw new AdminRefusal('needs-consent', 'approvals.identifyYourself');
  }
  const digest = actionDigest(action);
  const ownRequests = approvals
    .listOpen(actor.atMs)
    .filter(({ details }) => details.by === actor.actor && details.digest === digest);
  const approved = ownRequests.find(({ status }) => status === 'approved');
  if (approved) return approved.details.approvalId;
  const approvalId = ownRequests[0]?.details.approvalId ?? randomUUID();
  if (ownRequests.length === 0) {
    const about = { ...action.about, ...(describeChange && { change: describeChange() }) };
    const command = {
      type: 'RequestApproval',
      approvalId,
      act: kind,
      about,
      digest,
      call,
      by: actor.actor,
    } as const;
    await perform(deps, approvalDecider, approvalStream(approvalId), command, metaForStep(actor, 'ask'));
  }
  throw new AdminRefusal('needs-consent', call ? 'approvals.requestedApplicable' : 'approvals.requested', {
    id: approvalId.slice(0, SHORT_ID_CHARS),
  });
}

/** The digest is stored with the request, so the keys of the hashed object must not change. */
function actionDigest(action: GuardedAction): string {
  const json = canonicalJson({ act: action.kind, about: action.about, exactly: action.boundInput });
  return createHash('sha256').update(json).digest('hex');
}

interface ApproverCredentials {
  readonly name: string;
  readonly password: string;
  /** Authenticator app code, if the operator uses 2FA. */
  readonly code?: string | undefined;
}

/**
 * Four-eyes approval for when the event log is not writable: the second operator's name and password come in the same
 * request. Returns the reason to record, extended with the approver's name.
 *
 * The local command line needs no approval: its user has access to the data folder and may be the only operator left.
 */
export async function requireInlineApproval(
  ctx: AdminContext,
  action: ConfigurableAction,
  {
    second: approverCredentials,
    reason,
  }: { readonly second?: ApproverCredentials | undefined; readonly reason: string },
): Promise<string> {
  const { demandedFor } = await ctx.services.approvals.policy();
  if (!demandedFor.includes(action) || ctx.caller?.actor === 'cli') return reason;
  const requester = accountableActor(ctx.caller?.actor ?? '');
  if (!requester.startsWith('operator/')) {
    throw new AdminRefusal('not-allowed', 'approvals.needsOperatorToken');
  }
  if (!approverCredentials) throw new AdminRefusal('needs-consent', 'approvals.secondOperatorNeeded');
  const approver = await ctx.signIn.authenticateApprover(approverCredentials, ctx.address);
  if (!approver || approver.mustChangePassword || approver.mustSetUpFactor) {
    throw new AdminRefusal('not-allowed', 'approvals.secondOperatorWrong');
  }
  if (approver.actor === requester || !ctx.access.approvableActions(approver.procedures).includes(action)) {
    throw new AdminRefusal('not-allowed', 'approvals.approverUnsuitable');
  }
  return `${reason} (agreed by ${approver.actor})`;
}

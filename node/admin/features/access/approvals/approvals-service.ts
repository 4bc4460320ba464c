/**
 * Reads approval requests and the approval policy from the read models, and changes them through their deciders. An
 * `act` is a kind of action that can require a second operator's approval; `about` holds the details shown to
 * the approver.
 */

import { accountableActor } from '#domain/admin/api-tokens/api-token.ts';
import { approvalDecider, approvalStream, isOpen } from '#domain/admin/approvals/approval.ts';
import {
  APPROVABLE_ACTIONS,
  APPROVAL_POLICY_STREAM,
  type ApprovableAction,
  type ApprovalPolicy,
  approvalPolicyDecider,
  type ConfigurableAction,
  canApprove,
  type GuardedAction,
  isAccessAction,
  requiredActions,
} from '#domain/admin/approvals/approval-policy.ts';
import type { AccessRules } from '#node/admin/server/api/access-rules.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  getOperatorRights,
  hasOwnCredentials,
  listGatewayApprovers,
} from '#node/admin/server/api/operator-rights.ts';
import { awaitReadModels, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { resolveShortId } from '#node/admin/server/api/short-id.ts';
import type { KnownApproval } from '#projections/approvals.ts';
import { withApproval, withoutApproval } from './require-approval.ts';

export interface ApprovalRow {
  readonly id: string;
  readonly act: GuardedAction;
  readonly about: Readonly<Record<string, string>>;
  /** The requester, as `operator/<id>`. */
  readonly askedBy: string;
  readonly askedAtMs: number;
  readonly reason: string;
  /** When the request expires. */
  readonly untilMs: number;
  /** `ended`: expired. `approved`: the requester can now perform the action. */
  readonly state: 'waiting' | 'approved' | 'declined' | 'used' | 'ended';
  /** Null in the state `used` if the action could not wait for approval. */
  readonly decision: { readonly by: string; readonly atMs: number; readonly reason: string } | null;
  /** The organisation that the requester is restricted to. Its operators can approve too. */
  readonly organisation?: string;
  /** Whether the caller may approve the request. `isOwn` says whether the caller made it. */
  readonly mayApprove: boolean;
  readonly isOwn: boolean;
  /** Once it is approved, the requester can use `approvals.carryOut` instead of repeating the action. */
  readonly isStored?: true;
}

export interface ApprovalPolicyState {
  /** The actions that currently require approval. */
  readonly demandedFor: readonly ConfigurableAction[];
  /** Content protection is on: every action needs approval, including those that later versions add. */
  readonly protectsContent: boolean;
  /** All actions for which approval can be required. */
  readonly acts: readonly ConfigurableAction[];
  /** Number of operators who may request and approve each action. Approval can be required only with two or more. */
  readonly persons: Readonly<Record<string, number>>;
}

export interface Viewer {
  readonly actor: string;
  /** The kinds of action that the viewer may perform, and therefore approve. */
  readonly permittedActions: readonly ApprovableAction[];
  /** If false, the viewer sees only requests that they made or could approve. */
  readonly canViewAll: boolean;
  /** Limits the viewer to this organisation's requests. */
  readonly organisation?: string;
}

interface DecisionRequest extends Pick<Viewer, 'permittedActions' | 'organisation'> {
  readonly id: string;
  readonly decision: 'approve' | 'decline';
}

const CLOSED_ROWS_MAX = 50; // Recent decisions only; the audit log has all of them.

export type ApprovalsService = ReturnType<typeof createApprovalsService>;

export function createApprovalsService(deps: ServiceDeps, access: AccessRules) {
  const { approvals } = deps.models;
  return {
    /** Open requests first, then the most recent closed ones. */
    async list(viewer: Viewer): Promise<readonly ApprovalRow[]> {
      const nowMs = deps.nowMs();
      const isVisible = ({ details, organisation }: KnownApproval): boolean =>
        (viewer.organisation ?? organisation) === organisation &&
        (viewer.canViewAll ||
          [details.by, accountableActor(details.by)].includes(viewer.actor) ||
          canApprove(details, viewer.permittedActions));
      const open = approvals.listOpen(nowMs).filter(isVisible);
      const closed = [...approvals.all()]
        .filter((item) => !isOpen(item, nowMs) && isVisible(item))
        .slice(-CLOSED_ROWS_MAX);
      return [...open.reverse(), ...closed.reverse()].map((approval) => {
        const isOwn = accountableActor(approval.details.by) === accountableActor(viewer.actor);
        const isOperator = viewer.actor.startsWith('operator/');
        return {
          ...toApprovalRow(approval, nowMs),
          mayApprove: isOperator && !isOwn && canApprove(approval.details, viewer.permittedActions),
          isOwn,
        };
      });
    },
    async decide({ id, decision, permittedActions, organisation }: DecisionRequest, actor: Actor) {
      const candidates = approvals
        .listOpen(actor.atMs)
        .filter((item) => (organisation ?? item.organisation) === item.organisation)
        .map(({ details }) => ({ id: details.approvalId, recipients: [] }));
      const resolved = resolveShortId(id, candidates, 'approvals.noPendingRequest');
      const type = decision === 'approve' ? ('Approve' as const) : ('Decline' as const);
      const command = { type, by: actor.actor, permittedActions, at: actor.atMs };
      await perform(deps, approvalDecider, approvalStream(resolved.id), command, actor);
    },
    async policy(): Promise<ApprovalPolicyState> {
      const { demandedFor, protectsContent } = approvals;
      return {
        demandedFor,
        protectsContent,
        acts: APPROVABLE_ACTIONS,
        persons: countApprovers(deps, access),
      };
    },
    /** On the local command line, an empty list also turns content protection off. A script that sets its usual list must not. */
    async setPolicy({ acts }: { acts: readonly ConfigurableAction[] }, actor: Actor) {
      await awaitReadModels(deps); // Include changes that another gateway has just recorded.
      if (approvals.protectsContent) {
        if (APPROVABLE_ACTIONS.every((act) => acts.includes(act))) return;
        if (actor.actor !== 'cli' || acts.length > 0)
          throw new AdminRefusal('not-allowed', 'approvals.coveredByProtection');
      }
      await replacePolicy(deps, access, acts, actor);
    },
    /** Turning it off restores the actions that were chosen before. */
    async setProtection({ enabled }: { enabled: boolean }, actor: Actor) {
      await awaitReadModels(deps);
      if (
        enabled &&
        !approvals.protectsContent &&
        (countApprovers(deps, access)['change-operators'] ?? 0) < 2
      )
        throw new AdminRefusal('not-allowed', 'approvals.needsTwoAdministrators');
      const selectedActions = approvals.policy.filter((act) => act !== 'all');
      await replacePolicy(deps, access, enabled ? [...selectedActions, 'all'] : selectedActions, actor);
    },
  };
}

function countApprovers(deps: ServiceDeps, access: AccessRules): Record<string, number> {
  // Only access actions need approvers with their own credentials, so a script can add two operators and guard other actions at once.
  const approvableActions = listGatewayApprovers(deps.models).flatMap((operator) =>
    access
      .approvableActions(access.allowedProcedures(getOperatorRights(deps.models, operator)))
      .filter((act) => !isAccessAction(act) || hasOwnCredentials(deps.models, operator)),
  );
  return Object.fromEntries(
    APPROVABLE_ACTIONS.map((act) => [act, approvableActions.filter((item) => item === act).length]),
  );
}

/** Relaxing the policy needs approval itself, except from the local command line, which has access to every key anyway. */
async function replacePolicy(
  deps: ServiceDeps,
  access: AccessRules,
  policy: ApprovalPolicy,
  actor: Actor,
): Promise<void> {
  const { approvals } = deps.models;
  const counts = countApprovers(deps, access);
  const required = requiredActions(policy);
  const added = required.filter((act) => !approvals.isRequiredFor(act));
  const approverCount = Math.min(...added.map((act) => counts[act] ?? 0));
  const command = { type: 'SetApprovalPolicy' as const, acts: policy, approverCount, at: actor.atMs };
  const savePolicy = async (): Promise<void> => {
    await perform(deps, approvalPolicyDecider, APPROVAL_POLICY_STREAM, command, actor);
  };
  const relaxed = approvals.demandedFor.filter((act) => !required.includes(act));
  const disablesProtection = approvals.protectsContent && !policy.includes('all');
  if (relaxed.length === 0 && !disablesProtection) return savePolicy();
  const about = {
    ...(disablesProtection && { protection: 'off' }),
    acts: (disablesProtection ? approvals.demandedFor : relaxed).join(', '), // The approver must be allowed all of them.
  };
  const action = { kind: 'end-consent', about, boundInput: { acts: policy } } as const;
  if (actor.actor !== 'cli') return withApproval(deps, action, actor, savePolicy);
  return disablesProtection || relaxed.some(isAccessAction)
    ? withoutApproval(deps, action, actor, savePolicy)
    : savePolicy();
}

function toApprovalRow(approval: KnownApproval, nowMs: number): Omit<ApprovalRow, 'mayApprove' | 'isOwn'> {
  const { details, status, askedAt, reason, decision, organisation } = approval;
  const isExpired = !isOpen(approval, nowMs) && (status === 'asked' || status === 'approved');
  const currentState = status === 'asked' ? 'waiting' : status;
  return {
    id: details.approvalId,
    act: details.act,
    ...(organisation !== null && { organisation }),
    about: details.about,
    askedBy: details.by,
    askedAtMs: askedAt,
    reason,
    untilMs: details.until,
    state: isExpired ? 'ended' : currentState,
    decision,
    ...(details.call && details.by.startsWith('operator/') && { isStored: true }),
  };
}

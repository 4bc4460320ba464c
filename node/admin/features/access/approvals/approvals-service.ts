/**
 * Reads approval requests and the approval policy from the read models, and changes them through their deciders. An
 * `act` is a kind of action that can require a second operator's approval; `about` holds the details that the approver
 * sees.
 */

import { accountableActor } from '#domain/admin/api-tokens/api-token.ts';
import { approvalDecider, approvalStream, isOpen } from '#domain/admin/approvals/approval.ts';
import {
  APPROVABLE_ACTIONS,
  APPROVAL_POLICY_STREAM,
  type ApprovableAct,
  approvalPolicyDecider,
  type ChosenAct,
  type GuardedAct,
  mayApprove,
} from '#domain/admin/approvals/approval-policy.ts';
import type { AccessRules } from '#node/admin/server/api/access-rules.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import { awaitReadModels, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { resolveShortId } from '#node/admin/server/api/short-id.ts';
import type { KnownApproval } from '#projections/approvals.ts';
import { withApproval } from './require-approval.ts';

export interface ApprovalRow {
  readonly id: string;
  readonly act: GuardedAct;
  readonly about: Readonly<Record<string, string>>;
  /** `operator/<id>` */
  readonly askedBy: string;
  readonly askedAtMs: number;
  readonly reason: string;
  readonly untilMs: number;
  /** `ended`: expired. `approved`: the requester can now perform the action. */
  readonly state: 'waiting' | 'approved' | 'declined' | 'used' | 'ended';
  readonly decision: { readonly by: string; readonly atMs: number; readonly reason: string } | null;
  /** Whether the caller may approve the request. `isOwn` says whether the caller made it. */
  readonly mayApprove: boolean;
  readonly isOwn: boolean;
}

export interface ConsentPolicy {
  readonly demandedFor: readonly ChosenAct[];
  /** All actions for which approval can be required. */
  readonly acts: readonly ChosenAct[];
  /** Number of operators who may request and approve each action. Approval can be required only with two or more. */
  readonly persons: Readonly<Record<string, number>>;
}

export interface Viewer {
  readonly actor: string;
  /** The actions that the viewer may perform. */
  readonly acts: readonly ApprovableAct[];
  /** If false, the viewer sees only requests that they made or could approve. */
  readonly seesAll: boolean;
}

const CLOSED_ROWS_MAX = 50; // Recent decisions only; the audit log has all of them.

export type ApprovalsService = ReturnType<typeof approvalsService>;

export function approvalsService(deps: ServiceDeps, access: AccessRules) {
  const { approvals, operators, ownRoles } = deps.models;
  const countApprovers = (): Record<string, number> => {
    const all = [...operators.all()]
      .filter(({ status }) => status === 'enabled')
      .flatMap(({ roles, ownRoles: names = [], organisation = null }) =>
        access.approvableWith(
          access.allowedFor({ roles, permissions: ownRoles.permissionsOf(names), organisation }),
        ),
      );
    return Object.fromEntries(
      APPROVABLE_ACTIONS.map((act) => [act, all.filter((item) => item === act).length]),
    );
  };
  return {
    /** Open requests first, then the most recent closed ones. */
    async list(viewer: Viewer): Promise<readonly ApprovalRow[]> {
      const nowMs = deps.nowMs();
      const isVisible = ({ facts }: KnownApproval): boolean =>
        viewer.seesAll ||
        [facts.by, accountableActor(facts.by)].includes(viewer.actor) ||
        mayApprove(facts, viewer.acts);
      const open = approvals.open(nowMs).filter(isVisible);
      const closed = [...approvals.all()]
        .filter((item) => !isOpen(item, nowMs) && isVisible(item))
        .slice(-CLOSED_ROWS_MAX);
      return [...open.reverse(), ...closed.reverse()].map((approval) => {
        const isOwn = accountableActor(approval.facts.by) === accountableActor(viewer.actor);
        const isOperator = viewer.actor.startsWith('operator/');
        return {
          ...rowOf(approval, nowMs),
          mayApprove: isOperator && !isOwn && mayApprove(approval.facts, viewer.acts),
          isOwn,
        };
      });
    },
    async decide(
      { id, decision, acts }: { id: string; decision: 'approve' | 'decline'; acts: readonly ApprovableAct[] },
      by: Actor,
    ) {
      const candidates = approvals
        .open(by.atMs)
        .map(({ facts }) => ({ id: facts.approvalId, recipients: [] }));
      const resolved = resolveShortId(id, candidates, 'No pending request has this ID.');
      const type = decision === 'approve' ? ('Approve' as const) : ('Decline' as const);
      const command = { type, by: by.actor, acts, at: by.atMs };
      await perform(deps, approvalDecider, approvalStream(resolved.id), command, by);
    },
    async policy(): Promise<ConsentPolicy> {
      return { demandedFor: approvals.demandedFor, acts: APPROVABLE_ACTIONS, persons: countApprovers() };
    },
    /** Relaxing the policy needs approval itself, except from the local command line, which has access to every key anyway. */
    async setPolicy({ acts }: { acts: readonly ChosenAct[] }, by: Actor) {
      await awaitReadModels(deps); // Include changes that another gateway has just recorded.
      const counts = countApprovers();
      const fewestApprovers = Math.min(
        ...acts.filter((act) => !approvals.isDemandedFor(act)).map((act) => counts[act] ?? 0),
      );
      const command = { type: 'DemandConsent' as const, acts, persons: fewestApprovers, at: by.atMs };
      const set = async (): Promise<void> => {
        await perform(deps, approvalPolicyDecider, APPROVAL_POLICY_STREAM, command, by);
      };
      const relaxedActions = approvals.demandedFor.filter((act) => !acts.includes(act));
      if (relaxedActions.length === 0 || by.actor === 'cli') return set();
      const about = { acts: relaxedActions.join(', ') };
      return withApproval(deps, { act: 'end-consent', about, exactly: { acts } }, by, set);
    },
  };
}

function rowOf(
  { facts, status, askedAt, reason, decision }: KnownApproval,
  nowMs: number,
): Omit<ApprovalRow, 'mayApprove' | 'isOwn'> {
  const isExpired = nowMs >= facts.until && (status === 'asked' || status === 'approved');
  return {
    id: facts.approvalId,
    act: facts.act,
    about: facts.about,
    askedBy: facts.by,
    askedAtMs: askedAt,
    reason,
    untilMs: facts.until,
    state: isExpired ? 'ended' : status === 'asked' ? 'waiting' : status,
    decision,
  };
}

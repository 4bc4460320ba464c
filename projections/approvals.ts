/** Four-eyes approval requests with their decisions, and the actions that require approval. */

import {
  type Approval,
  type ApprovalEvent,
  approvalDecider,
  isOpen,
} from '#domain/admin/approvals/approval.ts';
import {
  APPROVAL_POLICY_STREAM,
  type ApprovalPolicy,
  approvalPolicyDecider,
  type ConfigurableAction,
  type GuardedAction,
  MANDATORY_APPROVAL_ACTIONS,
  requiredActions,
} from '#domain/admin/approvals/approval-policy.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { evolve } from './folds.ts';
import { type Projection, type RecordedEvent, replaceMapContents, streamId } from './recorded-event.ts';

export type KnownApproval = Exclude<Approval, { status: 'absent' }> & {
  /** The organisation that the requester was restricted to when the request was made, if any. */
  readonly organisation: string | null;
  /** The requester's reason. */
  readonly reason: string;
  /** The latest approval or rejection. A used request without one was waived. */
  readonly decision: { readonly by: string; readonly atMs: number; readonly reason: string } | null;
  /** The approver's rights when the approval was given. */
  readonly approverRights?: readonly string[];
  /** 0 if the use was undone. */
  readonly usedAtMs?: number;
};

interface SavedApprovals {
  readonly all: ReadonlyMap<string, KnownApproval>;
  readonly policy: ApprovalPolicy;
}

export class ApprovalsProjection implements Projection<SavedApprovals> {
  readonly #getOrganisation: (actor: string) => string | null;
  readonly #getRights: (actor: string) => readonly string[];
  readonly #approvals = new Map<string, KnownApproval>();
  policy: ApprovalPolicy = approvalPolicyDecider.initialState;

  constructor(
    getOrganisation: (actor: string) => string | null,
    getRights: (actor: string) => readonly string[],
  ) {
    this.#getOrganisation = getOrganisation;
    this.#getRights = getRights;
  }

  apply(event: RecordedEvent): void {
    if (event.stream === APPROVAL_POLICY_STREAM) {
      this.policy = evolve(approvalPolicyDecider, this.policy, event);
      return;
    }
    if (/^(?:operator|role)\//.test(event.stream)) this.#expireUnauthorised(event.atMs);
    const id = streamId(event, 'approval');
    if (id === null) return;
    const before = this.#approvals.get(id);
    const approvalEvent = decodeEvent<ApprovalEvent>(approvalDecider, event);
    const after = approvalDecider.evolve(before ?? approvalDecider.initialState, approvalEvent);
    if (after.status === 'absent') return;
    const { actor: by, atMs, reason } = event;
    if (approvalEvent.type === 'ApprovalUseUndone' && !before?.decision) {
      this.#approvals.delete(id);
      return;
    }
    const isDecision = approvalEvent.type === 'ApprovalGiven' || approvalEvent.type === 'ApprovalDeclined';
    this.#approvals.set(id, {
      ...after,
      organisation: before ? before.organisation : this.#getOrganisation(after.details.by),
      reason: before?.reason ?? reason,
      decision: isDecision ? { by, atMs, reason } : (before?.decision ?? null),
      ...(after.status === 'used' && { usedAtMs: atMs }),
      ...(approvalEvent.type === 'ApprovalUseUndone' && { usedAtMs: 0 }),
      ...(approvalEvent.type === 'ApprovalGiven' && { approverRights: this.#getRights(by) }),
    });
    if (approvalEvent.type === 'ApprovalUseUndone') this.#expireUnauthorised(atMs);
  }

  /** An unused approval expires when its approver is disabled or loses a right. */
  #expireUnauthorised(atMs: number): void {
    for (const approval of this.listOpen(atMs)) {
      const { details, decision, approverRights = [] } = approval;
      const rights = decision ? this.#getRights(decision.by) : [];
      if (approverRights.some((right) => !rights.includes(right)))
        this.#approvals.set(details.approvalId, { ...approval, details: { ...details, until: atMs } });
    }
  }

  save(): SavedApprovals {
    return { all: this.#approvals, policy: this.policy };
  }

  restore(saved: SavedApprovals): void {
    replaceMapContents(this.#approvals, saved.all);
    this.policy = saved.policy;
  }

  /** The configurable actions that currently require approval. */
  get demandedFor(): readonly ConfigurableAction[] {
    return requiredActions(this.policy);
  }

  get protectsContent(): boolean {
    return this.policy.includes('all');
  }

  /** Lifting a requirement needs approval whenever any action does. */
  isRequiredFor(action: GuardedAction): boolean {
    if (action === 'end-consent') return this.demandedFor.length > 0;
    return [...this.demandedFor, ...MANDATORY_APPROVAL_ACTIONS].some((required) => required === action);
  }

  /** The requests that can still be approved or used. */
  listOpen(atMs: number): KnownApproval[] {
    return [...this.#approvals.values()].filter((approval) => isOpen(approval, atMs));
  }

  get(id: string): KnownApproval | null {
    return this.#approvals.get(id) ?? null;
  }

  /** Oldest first. */
  all(): Iterable<KnownApproval> {
    return this.#approvals.values();
  }
}

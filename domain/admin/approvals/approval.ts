/**
 * Two persons' consent to one dangerous act: one operator asks, another approves or declines, and who asked does it once.
 *
 * Stream `approval/<id>`. The request holds a digest of exactly what will be done, so its approval is good for nothing else.
 * It ends by itself at `until`, approved or not. Reasons stand in the events' envelopes.
 */

import { personBehind } from '#domain/admin/api-tokens/api-token.ts';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { type GuardedAct, mayApprove } from './approval-policy.ts';

export const approvalStream = (approvalId: string): string => `approval/${approvalId}`;

/** Someone who approves is there on a working day: asked on a Friday, it lasts until Monday evening. */
export const REQUEST_LIFETIME_MS = 4 * DAY_MS;

interface RequestFacts {
  readonly approvalId: string;
  readonly act: GuardedAct;
  /** What it is about, for the person who decides: short names and values. */
  readonly about: Readonly<Record<string, string>>;
  /** Hex SHA-256 of all that decides what is done. */
  readonly digest: string;
  /** `operator/<id>`, or a token of one. */
  readonly by: string;
  readonly until: Instant;
}

export type ApprovalCommand =
  | ({ readonly type: 'AskApproval'; readonly at: Instant } & Omit<RequestFacts, 'until'>)
  /** `acts`: those that `by` may do himself. */
  | { readonly type: 'Approve'; readonly by: string; readonly acts: readonly string[]; readonly at: Instant }
  | { readonly type: 'Decline'; readonly by: string; readonly acts: readonly string[]; readonly at: Instant }
  | { readonly type: 'UseApproval'; readonly by: string; readonly digest: string; readonly at: Instant };

export type ApprovalEvent =
  | ({ readonly type: 'ApprovalAsked'; readonly at: Instant } & RequestFacts)
  | { readonly type: 'ApprovalGiven'; readonly by: string; readonly at: Instant }
  /** Also by who asked: the request is taken back. */
  | { readonly type: 'ApprovalDeclined'; readonly by: string; readonly at: Instant }
  | { readonly type: 'ApprovalUsed'; readonly by: string; readonly at: Instant };

export type ApprovalRefusal =
  | 'already-exists'
  | 'unknown'
  | 'not-a-person'
  | 'own-request'
  | 'wrong-role'
  | 'request-ended'
  | 'not-approved'
  | 'approved-something-else';

export type Approval =
  | { readonly status: 'absent' }
  | {
      readonly status: 'asked' | 'approved' | 'declined' | 'used';
      readonly facts: RequestFacts;
      readonly askedAt: Instant;
    };

export const approvalDecider: Decider<ApprovalCommand, ApprovalEvent, Approval, ApprovalRefusal> = {
  zero: { status: 'absent' },
  decide,
  evolve,
  schemas: { ApprovalAsked: 1, ApprovalGiven: 1, ApprovalDeclined: 1, ApprovalUsed: 1 },
};

function decide(command: ApprovalCommand, approval: Approval): Decision<ApprovalEvent, ApprovalRefusal> {
  if (command.type === 'AskApproval') {
    if (approval.status !== 'absent') return refuse('already-exists');
    const { approvalId, act, about, digest, by, at } = command;
    const until = at + REQUEST_LIFETIME_MS;
    return accept({ type: 'ApprovalAsked', approvalId, act, about, digest, by, until, at });
  }
  if (approval.status === 'absent') return refuse('unknown');
  const { status, facts } = approval;
  const { by, at } = command;
  if (!isOpen(approval, at)) return refuse('request-ended');
  switch (command.type) {
    case 'Approve':
      // Behind the command line can be anybody, also who asked.
      if (!by.startsWith('operator/')) return refuse('not-a-person');
      if (by === personBehind(facts.by)) return refuse('own-request');
      if (!mayApprove(facts, command.acts)) return refuse('wrong-role');
      return status === 'approved' ? accept() : accept({ type: 'ApprovalGiven', by, at });
    case 'Decline':
      // An approval can be taken back until it is used.
      if (by !== personBehind(facts.by) && !mayApprove(facts, command.acts)) return refuse('wrong-role');
      return accept({ type: 'ApprovalDeclined', by, at });
    case 'UseApproval':
      if (status !== 'approved' || by !== facts.by) return refuse('not-approved');
      if (command.digest !== facts.digest) return refuse('approved-something-else');
      return accept({ type: 'ApprovalUsed', by, at });
  }
}

/** Something can still come of it. */
export function isOpen(approval: Approval, at: Instant): boolean {
  return (approval.status === 'asked' || approval.status === 'approved') && at < approval.facts.until;
}

function evolve(approval: Approval, event: ApprovalEvent): Approval {
  if (event.type === 'ApprovalAsked') {
    const { approvalId, act, about, digest, by, until, at } = event;
    return { status: 'asked', facts: { approvalId, act, about, digest, by, until }, askedAt: at };
  }
  if (approval.status === 'absent') return approval;
  switch (event.type) {
    case 'ApprovalGiven':
      return { ...approval, status: 'approved' };
    case 'ApprovalDeclined':
      return { ...approval, status: 'declined' };
    case 'ApprovalUsed':
      return { ...approval, status: 'used' };
  }
}

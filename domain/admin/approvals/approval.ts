/**
 * Four-eyes approval of a dangerous action: one operator requests it, another approves or declines, and the requester
 * may then perform it once.
 *
 * Stream `approval/<id>`. The request holds a digest of the exact action, so the approval cannot be used for anything
 * else. It expires at `until`, approved or not. Reasons are stored in the event envelopes.
 *
 * An action that cannot wait for approval is recorded as waived: its request is created with the status `used`.
 */

import { accountableActor } from '#domain/admin/api-tokens/api-token.ts';
import {
  accept,
  type Decider,
  type Decision,
  type Instant,
  refuse,
  type Timed,
} from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { canApprove, type GuardedAction, isAccessAction } from './approval-policy.ts';

export const approvalStream = (approvalId: string): string => `approval/${approvalId}`;

/** Long enough for a request made on a Friday to last until Monday evening. */
export const REQUEST_LIFETIME_MS = 4 * DAY_MS;

interface RequestDetails {
  readonly approvalId: string;
  readonly act: GuardedAction;
  /** A summary for the approver, as short names and values. */
  readonly about: Readonly<Record<string, string>>;
  /** Hex SHA-256 of every input that determines the action. */
  readonly digest: string;
  /** The requester: `operator/<id>`, or an operator's token. */
  readonly by: string;
  /** When the request expires. */
  readonly until: Instant;
  /** Lets the requester apply the change without entering it again. Absent if the input, which is JSON, has secrets or files. */
  readonly call?: { readonly procedure: string; readonly input: string } | undefined;
}

type Waiver = Pick<RequestDetails, 'approvalId' | 'act' | 'about' | 'by'>;

export type ApprovalCommand = Timed<
  | ({ type: 'RequestApproval' } & Omit<RequestDetails, 'until'>)
  /** `permittedActions` lists the actions that `by` is permitted to perform. */
  | { type: 'Approve'; by: string; permittedActions: readonly string[] }
  | { type: 'Decline'; by: string; permittedActions: readonly string[] }
  | { type: 'UseApproval'; by: string; digest: string }
  | ({ type: 'WaiveApproval' } & Waiver)
  | { type: 'UndoUse'; by: string }
>;

export type ApprovalEvent = Timed<
  | ({ type: 'ApprovalAsked' } & RequestDetails)
  | { type: 'ApprovalGiven'; by: string }
  /** Also recorded when the requester withdraws the request. */
  | { type: 'ApprovalDeclined'; by: string }
  | { type: 'ApprovalUsed'; by: string }
  | ({ type: 'ApprovalWaived' } & Waiver)
  /** The action was rejected before it changed anything, so the approval is valid again. */
  | { type: 'ApprovalUseUndone'; by: string }
>;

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
      readonly details: RequestDetails;
      readonly askedAt: Instant;
    };

export const approvalDecider: Decider<ApprovalCommand, ApprovalEvent, Approval, ApprovalRefusal> = {
  initialState: { status: 'absent' },
  schemas: {
    ApprovalAsked: 2,
    ApprovalGiven: 1,
    ApprovalDeclined: 1,
    ApprovalUsed: 1,
    ApprovalWaived: 1,
    ApprovalUseUndone: 1,
  },
  minSchemaVersion: (event) => (event.type === 'ApprovalAsked' && isAccessAction(event.act) ? 2 : 1),

  decide(command, approval) {
    if (command.type === 'RequestApproval') {
      if (approval.status !== 'absent') return refuse('already-exists');
      const { at } = command;
      const details = pickRequestDetails({ ...command, until: at + REQUEST_LIFETIME_MS });
      return accept({ type: 'ApprovalAsked', ...details, at });
    }
    if (command.type === 'WaiveApproval') {
      if (approval.status !== 'absent') return refuse('already-exists');
      const { approvalId, act, about, by, at } = command;
      return accept({ type: 'ApprovalWaived', approvalId, act, about, by, at });
    }
    if (approval.status === 'absent') return refuse('unknown');
    const { status, details } = approval;
    const { by, at } = command;
    if (command.type === 'UndoUse')
      return status === 'used' && by === details.by
        ? accept({ type: 'ApprovalUseUndone', by, at })
        : refuse('not-approved');
    if (!isOpen(approval, at)) return refuse('request-ended');
    return decideOpenRequest(command, approval);
  },

  evolve(approval, event) {
    if (event.type === 'ApprovalAsked')
      return { status: 'asked', details: pickRequestDetails(event), askedAt: event.at };
    if (event.type === 'ApprovalWaived') {
      const { approvalId, act, about, by, at } = event;
      return { status: 'used', details: { approvalId, act, about, digest: '', by, until: at }, askedAt: at };
    }
    if (approval.status === 'absent') return approval;
    switch (event.type) {
      case 'ApprovalGiven':
      case 'ApprovalUseUndone':
        return { ...approval, status: 'approved' };
      case 'ApprovalDeclined':
        return { ...approval, status: 'declined' };
      case 'ApprovalUsed':
        return { ...approval, status: 'used' };
    }
  },
};

function pickRequestDetails({
  approvalId,
  act,
  about,
  digest,
  by,
  until,
  call,
}: RequestDetails): RequestDetails {
  return { approvalId, act, about, digest, by, until, ...(call && { call }) };
}

function decideOpenRequest(
  command: Extract<ApprovalCommand, { type: 'Approve' | 'Decline' | 'UseApproval' }>,
  { status, details }: Exclude<Approval, { status: 'absent' }>,
): Decision<ApprovalEvent, ApprovalRefusal> {
  const { by, at } = command;
  switch (command.type) {
    case 'Approve':
      // The CLI user could be anyone, including the requester.
      if (!by.startsWith('operator/')) return refuse('not-a-person');
      if (by === accountableActor(details.by)) return refuse('own-request');
      if (!canApprove(details, command.permittedActions)) return refuse('wrong-role');
      return status === 'approved' ? accept() : accept({ type: 'ApprovalGiven', by, at });
    case 'Decline':
      // An approval can be withdrawn until it is used.
      if (by !== accountableActor(details.by) && !canApprove(details, command.permittedActions))
        return refuse('wrong-role');
      return accept({ type: 'ApprovalDeclined', by, at });
    case 'UseApproval':
      if (status !== 'approved' || by !== details.by) return refuse('not-approved');
      if (command.digest !== details.digest) return refuse('approved-something-else');
      return accept({ type: 'ApprovalUsed', by, at });
  }
}

/** Whether the request can still be approved or used. An erasure that changes a request empties its digest. */
export function isOpen(approval: Approval, at: Instant): boolean {
  if (approval.status !== 'asked' && approval.status !== 'approved') return false;
  return at < approval.details.until && approval.details.digest !== '';
}

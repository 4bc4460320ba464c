/** The state and labels of an approval request, and what the operator may do with it. */

import type { TFunction } from 'i18next';
import type { ApprovalRow } from '#ui/api/types.ts';
import type { Tone } from '#ui/components/text.tsx';

const SHORT_ID_CHARS = 8;

const TONES: Record<ApprovalRow['state'], Tone> = {
  waiting: 'warn',
  approved: 'good',
  declined: 'bad',
  used: 'none',
  ended: 'none',
};

export const isOpen = ({ state }: ApprovalRow): boolean => state === 'waiting' || state === 'approved';

export const mayApprove = (row: ApprovalRow): boolean => row.state === 'waiting' && row.mayApprove;

export const mayApply = (row: ApprovalRow): boolean =>
  row.state === 'approved' && row.isOwn && row.isStored === true;

/** The action was performed without an approver's decision. */
export const isWaived = (row: ApprovalRow): boolean => row.state === 'used' && !row.decision;

export const actionLabel = ({ act }: ApprovalRow, t: TFunction): string => t(`guardedAct.${act}`, act);

export const stateKey = (row: ApprovalRow) =>
  `approvals.state.${isWaived(row) ? 'waived' : row.state}` as const;

export const stateTone = (row: ApprovalRow): Tone => (isWaived(row) ? 'warn' : TONES[row.state]);

export const shortId = ({ id }: ApprovalRow): string => id.slice(0, SHORT_ID_CHARS);

export const operatorName = (actor: string): string => actor.replace('operator/', '');

/** Requests are handled oldest first, because a later change may build on an earlier one. */
export const oldestFirst = (rows: readonly ApprovalRow[]) =>
  rows.toSorted((a, b) => a.askedAtMs - b.askedAtMs);

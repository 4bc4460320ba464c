/** The row that all message tables share, and how accepted and rejected messages are converted to it. */

import type { TFunction } from 'i18next';
import type { MessagePage, MessageRow, RejectionRow } from '#ui/api/types.ts';
import { describeGateway } from './describe-message.ts';

/** A row of any view: an accepted message, the part of one that is queued or quarantined, or a rejection. */
export interface TrackedMessage extends Pick<MessageRow, 'direction' | 'encryption'> {
  /** The spool ID, or the ID of the rejection. */
  readonly id: string;
  readonly atMs: number;
  /** Empty for the null sender; null if there is none yet. */
  readonly sender: string | null;
  readonly recipients: readonly string[];
  readonly status: MessageRow['status'] | 'rejected' | 'rejected-for-now';
  readonly missing?: MessageRow['missing'];
  /** Present if the row is a notice, such as a code. */
  readonly notice?: MessageRow['notice'];
  /** Each recipient's status, if they can differ. */
  readonly outcomes?: MessageRow['outcomes'];
  readonly rules: readonly string[];
  /** Empty on a standalone gateway. */
  readonly gateway: string;
  readonly accepted?: MessageRow;
  readonly rejection?: RejectionRow;
}

export const toTrackedRejection = (rejection: RejectionRow, t: TFunction): TrackedMessage => ({
  ...rejection,
  direction: rejection.zone && (rejection.zone === 'inside' ? 'outbound' : 'inbound'),
  encryption: [],
  status: rejection.reply.startsWith('4') ? 'rejected-for-now' : 'rejected',
  rules: rejection.rule === null ? [] : [rejection.rule],
  gateway: describeGateway(rejection, t).join(', '),
  rejection,
});

/** The accepted and the rejected messages of a page, in one list. */
export function toTrackedMessages(
  { rows, rejections = [] }: MessagePage,
  t: TFunction,
  { isOldestFirst = false } = {},
): TrackedMessage[] {
  const accepted = rows.map((row) => ({
    ...row,
    accepted: row,
    id: row.spoolId,
    sender: row.sender ?? '',
    rules: [...new Set(row.outcomes.flatMap(({ rule }) => rule ?? []))],
    gateway: describeGateway(row, t).join(', '),
  }));
  const sign = isOldestFirst ? 1 : -1;
  return [...accepted, ...rejections.map((rejection) => toTrackedRejection(rejection, t))].sort(
    (a, b) => sign * (a.atMs - b.atMs),
  );
}

export const senderLabel = ({ sender }: Pick<TrackedMessage, 'sender'>, t: TFunction): string | null =>
  sender === '' ? t('mails.nullSender') : sender;

export const describeRow = (row: TrackedMessage, t: TFunction): string =>
  t('tracking.row', {
    sender: senderLabel(row, t) ?? row.rejection?.peer,
    recipient: row.recipients[0] ?? '',
  });

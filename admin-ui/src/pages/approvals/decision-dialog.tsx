/** Approves or declines requests. The approver can apply a stored change in the same step. */

import { Checkbox } from '@mantine/core';
import type { TFunction } from 'i18next';
import { Fragment, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { errorText } from '#ui/api/error-text.ts';
import { ALL_QUERIES, trpc } from '#ui/api/query-client.ts';
import type { ApprovalRow } from '#ui/api/types.ts';
import { runForEach } from '#ui/components/bulk-action.ts';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { RowTitle } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { actionLabel, oldestFirst, operatorName, shortId } from './approval-request.ts';
import { RequestDetails } from './request-details.tsx';

export interface ApprovalDecision {
  readonly rows: readonly ApprovalRow[];
  readonly decision: 'approve' | 'decline';
}

interface DecisionDialogProps {
  /** Null while the dialog is closed. */
  readonly pendingDecision: ApprovalDecision | null;
  onClose(): void;
}

export function DecisionDialog({ pendingDecision, onClose }: DecisionDialogProps) {
  const { t } = useTranslation();
  const { rows = [], decision = 'approve' } = pendingDecision ?? {};
  const requesters = [...new Set(rows.map((row) => operatorName(row.askedBy)))].join(', ');
  const [applyImmediately, setApplyImmediately] = useState(true);
  const canApply = decision === 'approve' && rows.some(({ isStored }) => isStored);
  async function decide(reason: string): Promise<void> {
    const decided = await runForEach(oldestFirst(rows), shortId, async (row) => {
      await api.approvals.decide.mutate({ id: row.id, decision, reason });
      return row;
    });
    const stored = decided.filter(({ isStored }) => isStored);
    if (canApply && applyImmediately) await applyAsApprover(stored, t);
    else if (rows.length === 1) toast(t(`approvals.${decision}.done`));
  }
  return (
    <ReasonDialog
      opened={pendingDecision !== null}
      size="lg"
      {...dialogTexts(t, rows.length > 1 ? 'approvals.approveMany' : `approvals.${decision}`, {
        by: requesters,
      })}
      dangerous={decision === 'approve'}
      onClose={onClose}
      onConfirm={decide}
      invalidates={canApply ? ALL_QUERIES : [trpc.approvals]}
    >
      {rows.map((row) => (
        <Fragment key={row.id}>
          <RowTitle>{actionLabel(row, t)}</RowTitle>
          <RequestDetails row={row} />
        </Fragment>
      ))}
      {decision === 'approve' && rows.some(({ act }) => act === 'change-operators') && (
        <Notice tone="warn">{t('approvals.secondAccount')}</Notice>
      )}
      {canApply && (
        <Checkbox
          label={t('approvals.applyAtOnce')}
          description={t('approvals.applyAtOnceHelp')}
          checked={applyImmediately}
          onChange={({ currentTarget }) => setApplyImmediately(currentTarget.checked)}
        />
      )}
    </ReasonDialog>
  );
}

/** A failure is only reported, because the approval itself has succeeded. */
async function applyAsApprover(rows: readonly ApprovalRow[], t: TFunction): Promise<void> {
  const problems: string[] = [];
  let count = 0;
  for (const row of rows) {
    try {
      const { note } = await api.approvals.carryOut.mutate({ id: row.id, asApprover: true });
      count += 1;
      if (note !== '') problems.push(note);
    } catch (error) {
      problems.push(t('approvals.notApplied', { id: shortId(row), problem: errorText(error, t) }));
    }
  }
  const lines = count > 0 ? [t('approvals.applied', { count }), ...problems] : problems;
  if (lines.length > 0) toast(lines.join(' '), problems.length > 0 ? 'warn' : undefined);
}

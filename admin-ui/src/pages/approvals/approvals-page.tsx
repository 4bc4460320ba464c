/** Two persons' consent: what waits for a second operator, what was decided lately, and for what it is demanded. */
import { Stack } from '@mantine/core';
import { IconUsers } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { approvalsQuery } from '../../api/queries.ts';
import type { ApprovalRow } from '../../api/types.ts';
import { EmptyState } from '../../components/empty-state.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { PageHeader } from '../../components/page-head.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { RowList } from '../../components/row-list.tsx';
import { Surface } from '../../components/surface.tsx';
import { ApprovalPolicyCard } from './approval-policy-card.tsx';
import { type ApprovalDecision, ApprovalItem } from './approval-row.tsx';

const REFRESH_MS = 10_000; // Who asked waits for the other one on this page.
const PAST_ROWS = 50; // The gateway gives no more.

export function ApprovalsPage() {
  const { t } = useTranslation();
  const [deciding, setDeciding] = useState<ApprovalDecision | null>(null);
  const query = useQuery({ ...approvalsQuery, refetchInterval: REFRESH_MS });
  const isOpen = ({ state }: ApprovalRow): boolean => state === 'waiting' || state === 'approved';
  const list = (name: string, rows: readonly ApprovalRow[], isCut = false) => (
    <RowList
      name={name}
      rows={rows}
      cut={isCut && t('list.onlyLast')}
      columns={[
        { label: t('list.time'), value: (row) => row.askedAtMs, isTime: true },
        { label: t('list.what'), value: (row) => t(`guardedAct.${row.act}`, row.act), filter: true },
        { label: t('list.details'), value: (row) => Object.values(row.about).join(' ') },
        { label: t('list.who'), value: (row) => row.askedBy, filter: true },
        { label: t('reason.label'), value: (row) => row.reason },
        { label: t('list.state'), value: (row) => t(`approvals.state.${row.state}`), filter: true },
      ]}
      line={(row) => <ApprovalItem key={row.id} row={row} onDecide={setDeciding} />}
    />
  );
  return (
    <>
      <PageHeader title={t('approvals.title')} lead={t('approvals.lead')} />
      <QueryResult query={query}>
        {(rows) => (
          <Stack gap="lg">
            <Surface title={t('approvals.open')} flush>
              {list(t('approvals.open'), rows.filter(isOpen))}
              {!rows.some(isOpen) && (
                <EmptyState icon={<IconUsers />} title={t('approvals.none.title')}>
                  {t('approvals.none.text')}
                </EmptyState>
              )}
            </Surface>
            <ApprovalPolicyCard />
            {rows.some((row) => !isOpen(row)) && (
              <Surface title={t('approvals.past')} flush>
                {list(
                  t('approvals.past'),
                  rows.filter((row) => !isOpen(row)),
                  rows.filter((row) => !isOpen(row)).length >= PAST_ROWS,
                )}
              </Surface>
            )}
          </Stack>
        )}
      </QueryResult>
      <DecideDialog deciding={deciding} onClose={() => setDeciding(null)} />
    </>
  );
}

function DecideDialog({ deciding, onClose }: { deciding: ApprovalDecision | null; onClose(): void }) {
  const { t } = useTranslation();
  const decision = deciding?.decision ?? 'approve';
  return (
    <ReasonDialog
      opened={deciding !== null}
      title={t(`approvals.${decision}.title`)}
      explanation={t(`approvals.${decision}.text`, { by: deciding?.row.askedBy.replace('operator/', '') })}
      action={t(`approvals.${decision}.action`)}
      dangerous={decision === 'approve'}
      onClose={onClose}
      onConfirm={async (reason) =>
        deciding && api.approvals.decide.mutate({ id: deciding.row.id, decision, reason })
      }
      success={t(`approvals.${decision}.done`)}
      invalidates={[['approvals']]}
    />
  );
}

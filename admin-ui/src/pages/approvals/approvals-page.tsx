/** Four-eyes approval: open requests, recent decisions, and the actions that require approval. */

import { Button, Group, Stack } from '@mantine/core';
import { IconUsers } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { ALL_QUERIES, trpc } from '#ui/api/query-client.ts';
import type { ApprovalRow } from '#ui/api/types.ts';
import { useCan, useSession } from '#ui/auth/use-session.ts';
import { runForEach } from '#ui/components/bulk-action.ts';
import { DangerButton, RowButton } from '#ui/components/buttons.tsx';
import { badgeColumn } from '#ui/components/columns.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { organisationName } from '#ui/components/organisation-select.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { StatusBadge } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { ApprovalPolicyCard } from './approval-policy.tsx';
import {
  actionLabel,
  isOpen,
  mayApply,
  mayApprove,
  oldestFirst,
  operatorName,
  shortId,
  stateKey,
  stateTone,
} from './approval-request.ts';
import { ContentProtectionCard } from './content-protection.tsx';
import { type ApprovalDecision, DecisionDialog } from './decision-dialog.tsx';
import { RequestDetails } from './request-details.tsx';

const REFRESH_MS = 10_000; // The requester waits on this page for the approver.
const CLOSED_ROWS_MAX = 50; // The server's limit.

/** Applies the operator's own approved requests. */
function useApplyRequests(onError: () => void) {
  const { t } = useTranslation();
  return useAction(
    (rows: readonly ApprovalRow[]) =>
      runForEach(oldestFirst(rows), shortId, ({ id }) => api.approvals.carryOut.mutate({ id })),
    {
      invalidates: ALL_QUERIES,
      onSuccess(results) {
        const notes = results.map(({ note }) => note).filter(Boolean);
        toast(
          [t('approvals.applied', { count: results.length }), ...notes].join(' '),
          notes.length > 0 ? 'warn' : undefined,
        );
      },
      onError,
    },
  );
}

export function ApprovalsPage() {
  const { t } = useTranslation();
  const { organisation } = useSession();
  const [pendingDecision, setPendingDecision] = useState<ApprovalDecision | null>(null);
  const query = useQuery(trpc.approvals.list.queryOptions(undefined, { refetchInterval: REFRESH_MS }));
  const [openId, setOpenId] = useState<string>();
  const openRow = query.data?.find(({ id }) => id === openId);
  const closePanel = (): void => setOpenId(undefined);
  const apply = useApplyRequests(closePanel); // The panel would cover the error.
  const onApply = (rows: readonly ApprovalRow[]): void => {
    if (!apply.isPending) apply.mutate(rows);
  };
  const tableProps = { openId, onOpen: setOpenId, onDecide: setPendingDecision, onApply };
  return (
    <>
      <PageHeader title={t('approvals.title')} lead={t('approvals.lead')} />
      <QueryResult query={query}>
        {(rows) => {
          const closed = rows.filter((row) => !isOpen(row));
          return (
            <Stack gap="lg">
              {rows.some((row) => row.state === 'approved' && row.isOwn) && (
                <Notice tone="good" title={t('approvals.yourRequestApproved')}>
                  {t('approvals.yourTurn')}
                </Notice>
              )}
              <ErrorNotice error={apply.error} />
              <RequestTable title={t('approvals.open')} rows={rows.filter(isOpen)} {...tableProps} />
              {organisation === null && <ContentProtectionCard />}
              {organisation === null && <ApprovalPolicyCard />}
              {closed.length > 0 && (
                <RequestTable
                  title={t('approvals.past')}
                  rows={closed}
                  truncationNote={closed.length >= CLOSED_ROWS_MAX && t('list.onlyLast')}
                  {...tableProps}
                />
              )}
            </Stack>
          );
        }}
      </QueryResult>
      {openRow && (
        <SidePanel title={actionLabel(openRow, t)} onClose={closePanel}>
          <StatusBadge tone={stateTone(openRow)}>{t(stateKey(openRow))}</StatusBadge>
          <RequestDetails row={openRow} />
          <Group gap="xs">
            <DecisionButtons row={openRow} onDecide={setPendingDecision} onApply={onApply} />
          </Group>
        </SidePanel>
      )}
      <DecisionDialog pendingDecision={pendingDecision} onClose={() => setPendingDecision(null)} />
    </>
  );
}

interface RequestTableProps extends Omit<DecisionButtonsProps, 'row'> {
  readonly title: string;
  readonly rows: readonly ApprovalRow[];
  readonly truncationNote?: string | false;
  readonly openId: string | undefined;
  onOpen(id: string): void;
}

function RequestTable(props: RequestTableProps) {
  const { title, rows, truncationNote = false, openId, onOpen, onDecide, onApply } = props;
  const { t } = useTranslation();
  const can = useCan();
  const { organisation } = useSession();
  const isSelectable = (row: ApprovalRow): boolean => mayApprove(row) || mayApply(row);
  const bulkActions = (selected: readonly ApprovalRow[]) => (
    <>
      {selected.some(mayApprove) && (
        <RowButton onClick={() => onDecide({ rows: selected.filter(mayApprove), decision: 'approve' })}>
          {t('approvals.approveSelected')}
        </RowButton>
      )}
      {selected.some(mayApply) && (
        <RowButton onClick={() => onApply(selected.filter(mayApply))}>
          {t('approvals.applySelected')}
        </RowButton>
      )}
    </>
  );
  return (
    <DataTable<ApprovalRow>
      title={title}
      rows={rows}
      truncationNote={truncationNote}
      name={title}
      empty={<EmptyList icon={IconUsers} topic="approvals.none" />}
      columns={requestColumns(rows, organisation, t)}
      rowKey={(row) => row.id}
      isSelectable={isSelectable}
      bulkActions={can('approvals.decide') && rows.filter(isSelectable).length > 1 && bulkActions}
      onOpen={(row) => onOpen(row.id)}
      openKey={openId}
      rowActions={(row) => <DecisionButtons row={row} onDecide={onDecide} onApply={onApply} />}
    />
  );
}

function requestColumns(
  rows: readonly ApprovalRow[],
  operatorOrganisation: string | null,
  t: TFunction,
): Column<ApprovalRow>[] {
  return [
    {
      label: t('approvals.column.action'),
      value: (row) => actionLabel(row, t),
      filter: true,
      fit: 'words',
    },
    { label: t('list.time'), value: (row) => row.askedAtMs, isTime: true, fit: 'words' },
    { label: t('approvals.column.requester'), value: (row) => operatorName(row.askedBy), filter: true },
    {
      label: t('organisations.owner'),
      value: (row) => (row.organisation ? organisationName(row.organisation, t) : null),
      hidden: operatorOrganisation !== null || rows.every((row) => !row.organisation),
    },
    { label: t('reason.label'), value: (row) => row.reason, fit: 'truncate' },
    { label: t('list.details'), value: (row) => Object.values(row.about).join(' '), hidden: true },
    {
      label: t('approvals.column.decider'),
      value: ({ decision }) => (decision ? operatorName(decision.by) : null),
      hidden: rows.every(({ decision }) => !decision),
    },
    {
      ...badgeColumn(t('list.state'), (row: ApprovalRow) => t(stateKey(row)), stateTone),
      fit: 'words',
      hidden: rows.every(mayApprove), // The buttons already imply the state, and need the space.
    },
  ];
}

interface DecisionButtonsProps {
  readonly row: ApprovalRow;
  onDecide(decision: ApprovalDecision): void;
  onApply(rows: readonly ApprovalRow[]): void;
}

function DecisionButtons({ row, onDecide, onApply }: DecisionButtonsProps) {
  const { t } = useTranslation();
  const can = useCan();
  if (!isOpen(row) || !can('approvals.decide') || !(row.mayApprove || row.isOwn)) return null;
  return (
    <>
      {mayApply(row) && (
        <Button size="compact-sm" onClick={() => onApply([row])}>
          {t('approvals.apply')}
        </Button>
      )}
      {mayApprove(row) && (
        <Button size="compact-sm" onClick={() => onDecide({ rows: [row], decision: 'approve' })}>
          {t('approvals.approve.action')}
        </Button>
      )}
      <DangerButton onClick={() => onDecide({ rows: [row], decision: 'decline' })}>
        {t(row.isOwn ? 'approvals.takeBack' : 'approvals.decline.action')}
      </DangerButton>
    </>
  );
}

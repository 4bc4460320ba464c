/** Four-eyes approval: open requests, recent decisions, and the actions that require approval. */

import { Button, Checkbox, Group, Stack } from '@mantine/core';
import { IconUsers } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { Fragment, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { errorText } from '#ui/api/error-text.ts';
import { ALL_QUERIES, trpc } from '#ui/api/query-client.ts';
import type { ApprovalRow } from '#ui/api/types.ts';
import { useCan, useSession } from '#ui/auth/use-session.ts';
import { runForEach } from '#ui/components/bulk-action.ts';
import { DangerButton, RowButton } from '#ui/components/buttons.tsx';
import { badgeColumn } from '#ui/components/columns.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import { certificateLink, TextLink } from '#ui/components/links.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { organisationName } from '#ui/components/organisation-select.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { Caption, LongText, RowTitle, StatusBadge, type Tone } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { ApprovalPolicyCard } from './approval-policy.tsx';
import { ChangeFields } from './change-fields.tsx';
import { ContentProtectionCard } from './content-protection.tsx';

const REFRESH_MS = 10_000; // The requester waits on this page for the approver.
const CLOSED_ROWS_MAX = 50; // The server's limit.

const isOpen = ({ state }: ApprovalRow): boolean => state === 'waiting' || state === 'approved';
const mayApprove = (row: ApprovalRow): boolean => row.state === 'waiting' && row.mayApprove;
const mayApply = (row: ApprovalRow): boolean =>
  row.state === 'approved' && row.isOwn && row.isStored === true;
/** The action was performed without an approver's decision. */
const isWaived = (row: ApprovalRow): boolean => row.state === 'used' && !row.decision;
const stateKey = (row: ApprovalRow) => `approvals.state.${isWaived(row) ? 'waived' : row.state}` as const;
const stateTone = (row: ApprovalRow): Tone => (isWaived(row) ? 'warn' : TONES[row.state]);
const shortId = ({ id }: ApprovalRow): string => id.slice(0, 8);
/** Requests are handled oldest first, because a later change may build on an earlier one. */
const oldestFirst = (rows: readonly ApprovalRow[]) => rows.toSorted((a, b) => a.askedAtMs - b.askedAtMs);

export function ApprovalsPage() {
  const { t } = useTranslation();
  const { organisation } = useSession();
  const [pendingDecision, setPendingDecision] = useState<ApprovalDecision | null>(null);
  const query = useQuery(trpc.approvals.list.queryOptions(undefined, { refetchInterval: REFRESH_MS }));
  const [openId, setOpenId] = useState<string>();
  const openRow = query.data?.find(({ id }) => id === openId);
  const can = useCan();
  const apply = useAction(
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
      onError: () => setOpenId(undefined), // The error is shown behind the panel.
    },
  );
  const onApply = (rows: readonly ApprovalRow[]): void => {
    if (!apply.isPending) apply.mutate(rows);
  };
  const isSelectable = (row: ApprovalRow): boolean => mayApprove(row) || mayApply(row);
  const bulkActions = (rows: readonly ApprovalRow[]) => (
    <>
      {rows.some(mayApprove) && (
        <RowButton onClick={() => setPendingDecision({ rows: rows.filter(mayApprove), decision: 'approve' })}>
          {t('approvals.approveSelected')}
        </RowButton>
      )}
      {rows.some(mayApply) && (
        <RowButton onClick={() => onApply(rows.filter(mayApply))}>{t('approvals.applySelected')}</RowButton>
      )}
    </>
  );
  const renderList = (
    title: string,
    rows: readonly ApprovalRow[],
    truncationNote: string | false = false,
  ) => (
    <DataTable<ApprovalRow>
      title={title}
      rows={rows}
      truncationNote={truncationNote}
      name={title}
      empty={<EmptyList icon={IconUsers} topic="approvals.none" />}
      columns={requestColumns(rows, organisation !== null, t)}
      rowKey={(row) => row.id}
      isSelectable={isSelectable}
      bulkActions={can('approvals.decide') && rows.filter(isSelectable).length > 1 && bulkActions}
      onOpen={(row) => setOpenId(row.id)}
      openKey={openId}
      rowActions={(row) => <DecisionButtons row={row} onDecide={setPendingDecision} onApply={onApply} />}
    />
  );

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
              {renderList(t('approvals.open'), rows.filter(isOpen))}
              {organisation === null && <ContentProtectionCard />}
              {organisation === null && <ApprovalPolicyCard />}
              {closed.length > 0 &&
                renderList(
                  t('approvals.past'),
                  closed,
                  closed.length >= CLOSED_ROWS_MAX && t('list.onlyLast'),
                )}
            </Stack>
          );
        }}
      </QueryResult>
      {openRow && (
        <SidePanel title={t(`guardedAct.${openRow.act}`, openRow.act)} onClose={() => setOpenId(undefined)}>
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

function requestColumns(
  rows: readonly ApprovalRow[],
  isLimitedToOrganisation: boolean,
  t: TFunction,
): Column<ApprovalRow>[] {
  return [
    {
      label: t('approvals.column.action'),
      value: (row) => t(`guardedAct.${row.act}`, row.act),
      filter: true,
      fit: 'words',
    },
    { label: t('list.time'), value: (row) => row.askedAtMs, isTime: true, fit: 'words' },
    { label: t('approvals.column.requester'), value: (row) => operatorName(row.askedBy), filter: true },
    {
      label: t('organisations.owner'),
      value: (row) => (row.organisation ? organisationName(row.organisation, t) : null),
      hidden: isLimitedToOrganisation || rows.every((row) => !row.organisation),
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

function DecisionDialog({
  pendingDecision,
  onClose,
}: {
  pendingDecision: ApprovalDecision | null;
  onClose(): void;
}) {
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
    if (canApply && applyImmediately)
      await applyAsApprover(
        decided.filter(({ isStored }) => isStored),
        t,
      );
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
          <RowTitle>{t(`guardedAct.${row.act}`, row.act)}</RowTitle>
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

interface ApprovalDecision {
  readonly rows: readonly ApprovalRow[];
  readonly decision: 'approve' | 'decline';
}

const TONES: Record<ApprovalRow['state'], Tone> = {
  waiting: 'warn',
  approved: 'good',
  declined: 'bad',
  used: 'none',
  ended: 'none',
};

const SUBJECT_PAGES: Readonly<Record<string, '/rules' | '/mails/held'>> = {
  draft: '/rules',
  rulesBefore: '/rules',
  mails: '/mails/held',
  pastRule: '/mails/held',
};

const operatorName = (actor: string): string => actor.replace('operator/', '');

/** The requested change, its requester and reason, and the decision. */
function RequestDetails({ row }: { row: ApprovalRow }) {
  const { t } = useTranslation();
  const { decision, state } = row;
  const { change, procedure, ...about } = row.about;
  return (
    <Stack gap={4}>
      {Object.entries(about).map(([name, value]) => (
        <LongText key={name}>
          {t(`approvals.about.${name}`, name)}:{' '}
          {value.split(', ').map((item, index) => (
            <Fragment key={item}>
              {index > 0 && ', '}
              {/* Archived messages are in the requester's files, not on any page. */}
              {row.act === 'decrypt-archive' ? item : <SubjectValue name={name} value={item} />}
            </Fragment>
          ))}
        </LongText>
      ))}
      {change && <ChangeFields change={change} isRuleChange={row.act === 'publish-rules'} />}
      <LongText>
        {t(isWaived(row) ? 'approvals.doneBy' : 'approvals.askedBy', {
          by: operatorName(row.askedBy),
          at: formatDateTime(row.askedAtMs),
        })}
        {row.reason !== '' && `: “${row.reason}”`}
      </LongText>
      {decision && (
        <LongText>
          {t(state === 'declined' ? 'approvals.declinedBy' : 'approvals.approvedBy', {
            by: operatorName(decision.by),
            at: formatDateTime(decision.atMs),
          })}
          : “{decision.reason}”
        </LongText>
      )}
      {procedure && <Caption>{`${t('approvals.about.procedure')}: ${procedure}`}</Caption>}
      {isOpen(row) && <Caption>{t('approvals.ends', { at: formatDateTime(row.untilMs) })}</Caption>}
    </Stack>
  );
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

/** Links a value to its page, if it has one. */
function SubjectValue({ name, value }: { name: string; value: string }) {
  const { t } = useTranslation();
  if (name === 'from') return formatDateTime(Date.parse(value));
  if (name === 'acts') return t(`guardedAct.${value}`, value);
  if (name === 'protection') return t('contentProtection.turnOff.action');
  const page = SUBJECT_PAGES[name];
  if (page) {
    return (
      <TextLink size="sm" underline="always" to={page}>
        {value}
      </TextLink>
    );
  }
  const [, technology, fingerprint] = /^(smime|openpgp)\/([0-9a-f]+)$/.exec(value) ?? [];
  if (!technology || !fingerprint) return value;
  return (
    <TextLink size="sm" underline="always" {...certificateLink(value)}>
      {t(`technology.${technology}`)} {fingerprint.slice(0, 16)}…
    </TextLink>
  );
}

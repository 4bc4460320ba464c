/** External CAs that issue user certificates automatically. */

import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { IssuerOutcome, IssuerRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate, formatNumber } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { BodyText, LongText, StatusBadge } from '#ui/components/text.tsx';
import { SigningRequest } from '../signing-request.tsx';
import { IssuerDialog } from './issuer-dialog.tsx';
import { TestOrderDialog, TestOrderOutcome } from './test-order.tsx';

export function IssuersCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [editing, setEditing] = useState<IssuerRow | 'new' | null>(null);
  const [isTesting, setTesting] = useState(false);
  const [outcome, setOutcome] = useState<IssuerOutcome | null>(null);
  const query = useQuery(trpc.issuers.list.queryOptions());
  const canEdit = can('issuers.set');
  const [openKey, setOpenKey] = useState<string>();
  const openRow = query.data?.find((row) => issuerKey(row) === openKey);
  const rowButtons = (row: IssuerRow): RowButtonSpec[] => [
    { label: t('issuers.change'), shown: canEdit, onClick: () => setEditing(row) },
    {
      label: t('issuers.remove.action'),
      shown: canEdit,
      dangerous: true,
      dialog: (close) => (
        <ReasonDialog
          {...dialogTexts(t, 'issuers.remove')}
          dangerous
          onClose={close}
          onConfirm={(reason) => api.issuers.remove.mutate({ domain: row.domain, group: row.group, reason })}
          invalidates={[trpc.issuers]}
        />
      ),
    },
  ];
  return (
    <Surface title={t('issuers.title')} flush>
      <BodyText px="md" pb="sm">
        {t('issuers.text')}
      </BodyText>
      <QueryResult query={query}>
        {(rows) => (
          <DataTable
            bare
            name={t('issuers.title')}
            rows={rows}
            columns={issuerColumns(t)}
            rowKey={issuerKey}
            onOpen={(row) => setOpenKey(issuerKey(row))}
            openKey={openKey}
            rowButtons={rowButtons}
          />
        )}
      </QueryResult>
      {openRow && (
        <SidePanel title={issuerLabel(openRow, t)} onClose={() => setOpenKey(undefined)}>
          <IssuerDetails row={openRow} />
        </SidePanel>
      )}
      <Stack gap="md" p="md">
        {outcome && <TestOrderOutcome outcome={outcome} />}
        {canEdit && (
          <Group>
            <SigningRequest />
            <SecondaryButton onClick={() => setEditing('new')}>{t('issuers.connect')}</SecondaryButton>
            {(query.data?.length ?? 0) > 0 && (
              <SecondaryButton onClick={() => setTesting(true)}>{t('issuers.try.action')}</SecondaryButton>
            )}
          </Group>
        )}
      </Stack>
      {editing && <IssuerDialog row={editing === 'new' ? null : editing} onClose={() => setEditing(null)} />}
      <TestOrderDialog opened={isTesting} onClose={() => setTesting(false)} onOutcome={setOutcome} />
    </Surface>
  );
}

const issuerKey = ({ domain, group }: IssuerRow): string => `${domain}/${group}`;

const issuerLabel = ({ domain, group }: IssuerRow, t: TFunction): string =>
  [domain === '*' ? t('profiles.all') : domain, group].filter(Boolean).join(' · ');

const countFailures = (row: IssuerRow): number => row.problems.length + (row.moreProblems ?? 0);

const issuerColumns = (t: TFunction): Column<IssuerRow>[] => [
  { label: t('list.domain'), value: (row) => issuerLabel(row, t) },
  { label: t('issuers.column.server'), value: (row) => row.url, fit: 'truncate' },
  { label: t('issuers.column.issued'), value: (row) => row.issued, fit: 'number' },
  { label: t('issuers.column.pending'), value: (row) => row.waiting, fit: 'number' },
  {
    label: t('list.failed'),
    value: countFailures,
    render: (row) =>
      countFailures(row) > 0 ? <StatusBadge tone="bad">{formatNumber(countFailures(row))}</StatusBadge> : 0,
    fit: 'number',
  },
];

function IssuerDetails({ row }: { readonly row: IssuerRow }) {
  const { t } = useTranslation();
  const { url, issued, waiting, problems, identityUntilMs } = row;
  return (
    <Stack gap="xs">
      <LongText>{url}</LongText>
      {row.product && <LongText>{`${t('issuers.field.product')}: ${row.product}`}</LongText>}
      <BodyText>
        {t(`issuers.orderFor.${row.orderFor ?? 'senders'}`)} · {t('issuers.field.whilePending')}:{' '}
        {t(`issuers.whilePending.${row.whilePending ?? 'internal-ca'}`)}
        {row.autoRevoke && ` · ${t('issuers.field.autoRevoke')}`}
      </BodyText>
      <BodyText>{t('issuers.counts', { issued, waiting })}</BodyText>
      <BodyText>
        {t(row.ordersPerMonth ? 'issuers.ordersOf' : 'issuers.orders', {
          number: row.ordersThisMonth,
          limit: row.ordersPerMonth,
        })}
      </BodyText>
      {identityUntilMs !== null && (
        <BodyText>{t('issuers.identityUntil', { day: formatDate(identityUntilMs) })}</BodyText>
      )}
      {problems.map(({ address, why }) => (
        <LongText key={address}>{t('issuers.problem', { address, why })}</LongText>
      ))}
      {row.moreProblems && <BodyText>{t('directory.more', { count: row.moreProblems })}</BodyText>}
    </Stack>
  );
}

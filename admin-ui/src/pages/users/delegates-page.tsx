/** Current and upcoming delegates, who read the mail of absent colleagues. The API calls them `deputies`. */

import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { AUDIT_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { DelegateRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddressLink } from '#ui/components/address-link.tsx';
import { AddButton, RowButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate } from '#ui/components/format.tsx';
import { PageHeader, Surface } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { RowButtonSpec } from '#ui/components/row-buttons.tsx';
import { Hint, StatusBadge } from '#ui/components/text.tsx';
import { DelegateDialog } from './delegate-dialog.tsx';

export function DelegatesPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [appointing, setAppointing] = useState(false);
  return (
    <>
      <PageHeader
        title={t('deputies.title')}
        lead={t('deputies.lead')}
        actions={
          can('deputies.appoint') && (
            <AddButton onClick={() => setAppointing(true)}>{t('deputies.appoint')}</AddButton>
          )
        }
      />
      <DelegatesTable />
      {appointing && <DelegateDialog absentUser="" onClose={() => setAppointing(false)} />}
    </>
  );
}

function delegateColumns(t: TFunction): Column<DelegateRow>[] {
  const stateLabel = (row: DelegateRow): string => t(row.isActive ? 'deputies.now' : 'deputies.later');
  return [
    ...(['address', 'deputy'] as const).map((name) => ({
      label: t(`deputies.field.${name}`),
      value: (row: DelegateRow) => row[name],
      render: (row: DelegateRow) => <AddressLink address={row[name]} />,
    })),
    {
      label: t('deputies.field.from'),
      value: (row) => row.fromMs,
      render: (row) => formatDate(row.fromMs),
      isTime: true,
    },
    {
      label: t('deputies.field.until'),
      value: (row) => row.untilMs - 1, // The end is exclusive, but users expect to see the last day.
      render: (row) => formatDate(row.untilMs - 1),
      isTime: true,
    },
    {
      label: t('list.details'),
      value: ({ keepsMail, withPrivate }) =>
        [!keepsMail && t('deputies.alone'), withPrivate && t('deputies.withPrivate')]
          .filter(Boolean)
          .join(', '),
    },
    {
      label: t('list.state'),
      value: stateLabel,
      render: (row) => <StatusBadge tone={row.isActive ? 'good' : 'none'}>{stateLabel(row)}</StatusBadge>,
      filter: true,
    },
  ];
}

/** With `address`, as on a user's page, lists only the delegations from and to that user. */
export function DelegatesTable({ address }: { address?: string }) {
  const { t } = useTranslation();
  const can = useCan();
  const [appointing, setAppointing] = useState(false);
  const matchesAddress = (other: string): boolean =>
    address === undefined || other.toLowerCase() === address.toLowerCase();
  const query = useQuery(
    trpc.deputies.list.queryOptions(undefined, {
      select: (rows) => rows.filter((row) => matchesAddress(row.address) || matchesAddress(row.deputy)),
    }),
  );
  const appointButton = can('deputies.appoint') && (
    <RowButton onClick={() => setAppointing(true)}>{t('deputies.appoint')}</RowButton>
  );
  const rowButtons = (row: DelegateRow): RowButtonSpec[] => [
    {
      label: t('deputies.end'),
      ariaLabel: t('deputies.endOf', { address: row.address }),
      shown: can('deputies.dismiss'),
      dialog: (close) => (
        <ReasonDialog
          title={t('deputies.endTitle')}
          explanation={t('deputies.endText', { address: row.address })}
          action={t('deputies.end')}
          onClose={close}
          onConfirm={(reason) => api.deputies.dismiss.mutate({ address: row.address, reason })}
          invalidates={[trpc.deputies, ...AUDIT_QUERIES]}
        />
      ),
    },
  ];
  return (
    <Surface title={address && t('deputies.title')} aside={appointButton} flush>
      <QueryResult query={query}>
        {(rows) => (
          <DataTable
            bare
            name={t('deputies.title')}
            rows={rows}
            columns={delegateColumns(t)}
            rowKey={(row) => row.address}
            rowButtons={rowButtons}
            empty={
              <Hint p="md" pt={address ? 0 : undefined}>
                {t('deputies.none')}
              </Hint>
            }
          />
        )}
      </QueryResult>
      {appointing && <DelegateDialog absentUser={address ?? ''} onClose={() => setAppointing(false)} />}
    </Surface>
  );
}

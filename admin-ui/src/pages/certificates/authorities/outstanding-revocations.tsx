/** Certificates that an external CA has yet to revoke. */

import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AddressLink } from '#ui/components/address-link.tsx';
import { RowButton } from '#ui/components/buttons.tsx';
import { dialogTexts, ReasonButton } from '#ui/components/form-dialog.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { LoadFailure } from '#ui/components/query-result.tsx';

export function OutstandingRevocations() {
  const { t } = useTranslation();
  const canConfirm = useCan()('issuers.confirmRevocations');
  const { data = [], error } = useQuery(trpc.issuers.revocations.queryOptions());
  const title = t('issuers.revocations.title');
  if (data.length === 0) return <LoadFailure title={title} error={error} />;
  const confirmButton = (rows: Readonly<typeof data>) =>
    canConfirm && (
      <ReasonButton
        button={<RowButton>{t('issuers.confirm.action')}</RowButton>}
        {...dialogTexts(t, 'issuers.confirm')}
        onConfirm={(reason) =>
          api.issuers.confirmRevocations.mutate({ ids: rows.map(({ id }) => id), reason })
        }
        invalidates={[trpc.issuers]}
      />
    );
  return (
    <DataTable
      title={title}
      name={title}
      rows={data}
      columns={[
        {
          label: t('list.address'),
          value: (row) => row.address,
          render: (row) => <AddressLink address={row.address} />,
        },
        { label: t('certificate.serial'), value: (row) => row.serial },
        { label: t('issuers.title'), value: (row) => row.url, filter: true },
        { label: t('list.details'), value: (row) => row.why || t('issuers.revocations.queued') },
      ]}
      rowKey={(row) => row.id}
      rowActions={(row) => confirmButton([row])}
      bulkActions={canConfirm && confirmButton}
    />
  );
}

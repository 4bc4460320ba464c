/** Certificates that an external CA has yet to revoke. */

import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton } from '../../../components/buttons.tsx';
import { dialogTexts, ReasonDialog } from '../../../components/form-dialog.tsx';
import { RowList } from '../../../components/lists.tsx';
import { LongText, RowTitle } from '../../../components/text.tsx';

export function OutstandingRevocations() {
  const { t } = useTranslation();
  const can = useCan();
  const [confirmed, setConfirmed] = useState<string | null>(null);
  const { data = [] } = useQuery({
    queryKey: ['issuers', 'revocations'],
    queryFn: () => api.issuers.revocations.query(),
  });
  if (data.length === 0) return null;
  return (
    <>
      <RowTitle>{t('issuers.revocations.title')}</RowTitle>
      <RowList
        name={t('issuers.revocations.title')}
        rows={data}
        columns={[
          { label: t('list.address'), value: (row) => row.address },
          { label: t('list.details'), value: (row) => `${row.serial} ${row.why}` },
        ]}
        renderRow={({ id, address, serial, url, why }) => (
          <div key={id}>
            <LongText>{t('issuers.revocations.row', { address, serial, url })}</LongText>
            <LongText>{why || t('issuers.revocations.queued')}</LongText>
            {can('issuers.confirmRevocations') && (
              <RowButton onClick={() => setConfirmed(id)}>{t('issuers.confirm.action')}</RowButton>
            )}
          </div>
        )}
      />
      <ReasonDialog
        opened={confirmed !== null}
        {...dialogTexts(t, 'issuers.confirm')}
        onClose={() => setConfirmed(null)}
        onConfirm={(reason) => api.issuers.confirmRevocations.mutate({ ids: [confirmed ?? ''], reason })}
        invalidates={[['issuers']]}
      />
    </>
  );
}

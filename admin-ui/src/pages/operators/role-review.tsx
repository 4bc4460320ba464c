/** Shown after an upgrade: lists the permissions that the role split changes, and asks for confirmation. */

import { Button, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { OPERATOR_QUERIES } from '#ui/api/queries.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { permissionText } from './roles.ts';

export function RoleReview() {
  const { t } = useTranslation();
  const can = useCan();
  const [confirming, setConfirming] = useState(false);
  const { data } = useQuery(trpc.roles.review.queryOptions());
  if (!data || data.isConfirmed) return null;
  const retainedCount = data.rows.filter(({ change }) => change === 'kept').length;
  return (
    <>
      <Notice tone="warn" title={t('roleReview.title')}>
        <Stack gap="xs" align="flex-start">
          <span>{t('roleReview.text')}</span>
          <span>{t(retainedCount > 0 ? 'roleReview.keep' : 'roleReview.nothingEnds')}</span>
          {can('roles.confirmSplit') && (
            <Button variant="default" onClick={() => setConfirming(true)}>
              {t('roleReview.confirm')}
            </Button>
          )}
        </Stack>
      </Notice>
      {data.rows.length > 0 && (
        <DataTable
          title={t('roleReview.affected')}
          name={t('roleReview.affected')}
          rows={data.rows}
          columns={[
            { label: t('list.name'), value: (row) => row.name },
            { label: t('roleReview.type'), value: (row) => t(`roleReview.kind.${row.kind}`) },
            { label: t('roleReview.permission'), value: (row) => permissionText(row.permission, t) },
            { label: t('list.state'), value: (row) => t(`roleReview.change.${row.change}`) },
          ]}
          rowKey={(row) => `${row.kind} ${row.name} ${row.permission}`}
        />
      )}
      <ReasonDialog
        opened={confirming}
        title={t('roleReview.confirm')}
        explanation={t(retainedCount > 0 ? 'roleReview.confirmText' : 'roleReview.nothingEnds')}
        dangerous={retainedCount > 0}
        onClose={() => setConfirming(false)}
        onConfirm={(reason) => api.roles.confirmSplit.mutate({ reason })}
        onDone={() => void invalidate(...OPERATOR_QUERIES)}
      />
    </>
  );
}

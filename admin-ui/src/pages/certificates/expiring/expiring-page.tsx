/** Upcoming expiries, showing which items renew automatically and which need action. */

import { Button, Group, SegmentedControl, Switch } from '@mantine/core';
import { IconCalendarCheck } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { ExpiringRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { EmptyList, PageHeader } from '../../../components/layout.tsx';
import { PagedList } from '../../../components/lists.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { useAction } from '../../../components/use-action.ts';
import { ImportDialog } from '../import-dialog.tsx';
import { ExpiringItem } from './expiring-row.tsx';

const DAYS = ['30', '90', '365'] as const;
const OWNERS = ['all', 'ours', 'partners'] as const;

export function ExpiringPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [importing, setImporting] = useState(false);
  const [days, setDays] = useState('90');
  const [whose, setWhose] = useState<(typeof OWNERS)[number]>('all');
  return (
    <>
      <PageHeader
        title={t('ending.title')}
        lead={t('ending.lead')}
        actions={
          can('certificates.import') && (
            <Button onClick={() => setImporting(true)}>{t('ending.import')}</Button>
          )
        }
      />
      <ImportDialog opened={importing} onClose={() => setImporting(false)} />
      <Group gap="sm">
        <SegmentedControl
          aria-label={t('ending.within')}
          value={days}
          onChange={setDays}
          data={DAYS.map((value) => ({ value, label: t('ending.days', { count: Number(value) }) }))}
        />
        <SegmentedControl
          aria-label={t('certificates.kindFilter')}
          value={whose}
          onChange={(value) => setWhose(value as typeof whose)}
          data={OWNERS.map((value) => ({ value, label: t(`ending.whose.${value}`) }))}
        />
      </Group>
      <OwnerNotices />
      <PagedList
        key={`${days} ${whose}`}
        title={t('ending.list')}
        placeholder={t('ending.placeholder')}
        queryKey={['certificates', 'endings', days, whose]}
        fetchPage={(request) => api.certificates.endings.query({ ...request, days: Number(days), whose })}
        columns={[
          { label: t('list.name'), value: (row) => row.name, order: 'name' },
          { label: t('list.what'), value: (row) => t(`ending.what.${row.what}.name`) },
          { label: t('list.until'), value: (row) => row.endsAtMs, isTime: true, order: 'endsAtMs' },
        ]}
        renderRow={(row: ExpiringRow) => <ExpiringItem key={`${row.what} ${row.id} ${row.name}`} row={row} />}
        empty={<EmptyList icon={IconCalendarCheck} topic="ending.none" />}
      />
    </>
  );
}

const KEY = ['certificates', 'owner-notices'];

/** Turns on email notices to users whose certificate is expiring and cannot be renewed by the gateway. */
function OwnerNotices() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery({ queryKey: KEY, queryFn: () => api.certificates.ownerNotices.query() });
  const setEnabled = (wanted: boolean) => api.certificates.chooseOwnerNotices.mutate({ wanted });
  const choose = useAction(setEnabled, { invalidates: [KEY] });
  if (!query.data) return null;
  return (
    <>
      <Switch
        label={t('ending.owners.label')}
        description={t('ending.owners.text')}
        checked={query.data.wanted}
        disabled={!can('certificates.chooseOwnerNotices') || choose.isPending}
        onChange={(event) => choose.mutate(event.currentTarget.checked)}
      />
      <ErrorNotice error={choose.error} />
    </>
  );
}

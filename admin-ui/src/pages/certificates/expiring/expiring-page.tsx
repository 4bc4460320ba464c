/** Expiring certificates and keys. Those that need manual renewal come first; the rest are collapsed. */

import { Button, Group, SegmentedControl } from '@mantine/core';
import { IconCalendarCheck, IconChevronDown, IconChevronRight } from '@tabler/icons-react';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { viewedNowMs } from '#ui/api/past.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { ExpiringRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SubtleButton } from '#ui/components/buttons.tsx';
import { dateColumn, ExpiryBadge } from '#ui/components/columns.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import { certificateLink, TextLink } from '#ui/components/links.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { PagedTable } from '#ui/components/lists.tsx';
import { useRestoredState } from '#ui/components/use-restored-state.ts';
import { SettingSwitches } from '#ui/pages/system/settings/setting-switches.tsx';
import { shortName } from '../certificate-text.ts';
import { ImportDialog } from '../import-dialog.tsx';
import { RenewalButton } from './renewal-button.tsx';

const DAYS = ['30', '90', '365'] as const;
// The API calls expiring items `endings`, their owner `whose` and their kind `what`.
const OWNERS = INPUTS.certificates.endings.whose;

export function ExpiringPage() {
  const { t } = useTranslation();
  const can = useCan();
  const [importing, setImporting] = useState(false);
  const [days, setDays] = useRestoredState('days', '30');
  const [owner, setOwner] = useRestoredState<(typeof OWNERS)[number]>('owner', 'all');
  const [showAutomatic, setShowAutomatic] = useState(false);
  const tableProps = (renewal: 'manual' | 'automatic') => ({
    name: t(`ending.${renewal}`),
    placeholder: t('ending.placeholder'),
    pageQuery: (request: object) =>
      trpc.certificates.endings.queryOptions({ ...request, days: Number(days), whose: owner, renewal }),
    rowKey: ({ what: kind, id, name, endsAtMs }: ExpiringRow) => `${kind} ${id} ${name} ${endsAtMs}`,
    empty: <EmptyList icon={IconCalendarCheck} topic="ending.none" />,
  });
  const columns: Column<ExpiringRow>[] = [
    {
      label: t('list.name'),
      value: (row) => row.name,
      order: 'name',
      width: '22%',
      render: ({ id, name }) =>
        id === null ? shortName(name) : <TextLink {...certificateLink(id)}>{shortName(name)}</TextLink>,
    },
    { label: t('certificate.technology'), value: (row) => t(`ending.what.${row.what}.name`), order: 'what' },
    { ...dateColumn<ExpiringRow>(t('certificate.until'), (row) => row.endsAtMs), order: 'endsAtMs' },
  ];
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
          value={owner}
          onChange={(value) => setOwner(value as typeof owner)}
          data={OWNERS.map((value) => ({ value, label: t(`ending.whose.${value}`) }))}
        />
      </Group>
      <PagedTable
        {...tableProps('manual')}
        title={t('ending.manual')}
        columns={[
          ...columns,
          {
            label: t('list.state'),
            value: (row) => t(row.endsAtMs < viewedNowMs() ? 'expiry.expired' : 'certificateState.expiring'),
            render: (row) => <ExpiryBadge atMs={row.endsAtMs} />,
          },
          { label: t('ending.todo'), value: (row) => t(adviceKey(row)), width: '32%' },
        ]}
        rowActions={(row) => <RenewalButton row={row} onImport={() => setImporting(true)} />}
      />
      <Group>
        <SubtleButton
          aria-expanded={showAutomatic}
          leftSection={
            showAutomatic ? (
              <IconChevronDown size={16} aria-hidden />
            ) : (
              <IconChevronRight size={16} aria-hidden />
            )
          }
          onClick={() => setShowAutomatic(!showAutomatic)}
        >
          {t('ending.automatic')}
        </SubtleButton>
      </Group>
      {showAutomatic && <PagedTable {...tableProps('automatic')} columns={columns} />}
      <SettingSwitches page="expiring" />
    </>
  );
}

const adviceKey = ({ what: kind, isImported }: ExpiringRow): string =>
  isImported ? 'ending.extend' : `ending.what.${kind}.next`;

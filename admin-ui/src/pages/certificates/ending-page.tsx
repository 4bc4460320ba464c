/** What ends when: what goes on by itself, and what somebody has to do before. */

import { Anchor, Group, SegmentedControl, Text } from '@mantine/core';
import { IconCalendarCheck } from '@tabler/icons-react';
import { Link } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { shownNowMs } from '../../api/past.ts';
import type { EndingRow } from '../../api/types.ts';
import { Mark, type Tone } from '../../parts/mark.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { SearchedList } from '../../parts/searched-list.tsx';
import { Teaching } from '../../parts/teaching.tsx';
import { dayOf } from '../../parts/time.tsx';
import { KeyPages } from './key-pages.tsx';
import { OwnerNotices } from './owner-notices.tsx';

const DAY_MS = 86_400_000;
const SOON_DAYS = 30;
const DAYS = ['30', '90', '365'] as const;
const WHOSE = ['all', 'ours', 'partners'] as const;

export function EndingPage() {
  const { t } = useTranslation();
  const [days, setDays] = useState('90');
  const [whose, setWhose] = useState<(typeof WHOSE)[number]>('all');
  return (
    <>
      <PageHead title={t('ending.title')} lead={t('ending.lead')} />
      <KeyPages />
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
          data={WHOSE.map((value) => ({ value, label: t(`ending.whose.${value}`) }))}
        />
      </Group>
      <OwnerNotices />
      <SearchedList
        key={`${days} ${whose}`}
        title={t('ending.list')}
        placeholder={t('ending.placeholder')}
        queryKey={['certificates', 'endings', days, whose]}
        ask={(request) => api.certificates.endings.query({ ...request, days: Number(days), whose })}
        columns={[
          { label: t('list.name'), value: (row) => row.name, order: 'name' },
          { label: t('list.what'), value: (row) => t(`ending.what.${row.what}.name`) },
          { label: t('list.until'), value: (row) => row.endsAtMs, isTime: true, order: 'endsAtMs' },
        ]}
        line={(row: EndingRow) => <EndingLine key={`${row.what} ${row.id} ${row.name}`} row={row} />}
        empty={
          <Teaching icon={<IconCalendarCheck />} title={t('ending.none.title')}>
            {t('ending.none.text')}
          </Teaching>
        }
      />
    </>
  );
}

function toneOf(endsAtMs: number): Tone {
  if (endsAtMs < shownNowMs()) return 'bad';
  return endsAtMs < shownNowMs() + SOON_DAYS * DAY_MS ? 'warn' : 'none';
}

function EndingLine({ row }: { row: EndingRow }) {
  const { t, i18n } = useTranslation();
  const [technology = '', fingerprint = ''] = row.id?.split('/') ?? [];
  return (
    <div className="sg-row">
      <Group justify="space-between" gap="xs">
        <Text size="sm" fw={600} className="sg-long">
          {row.id === null ? (
            row.name
          ) : (
            <Anchor
              inherit
              renderRoot={(props) => (
                <Link
                  to="/certificates/$technology/$fingerprint"
                  params={{ technology, fingerprint }}
                  {...props}
                />
              )}
            >
              {row.name}
            </Anchor>
          )}
        </Text>
        <Mark tone={toneOf(row.endsAtMs)}>{dayOf(row.endsAtMs, i18n.language)}</Mark>
      </Group>
      <Text size="xs" c="dimmed">
        {t(`ending.what.${row.what}.name`)}
      </Text>
      <Text size="sm">{t(`ending.what.${row.what}.next`)}</Text>
    </div>
  );
}

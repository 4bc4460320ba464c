/** This gateway's past alerts and the cluster's incidents, newest first. */

import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { badgeColumn } from '#ui/components/columns.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SidePanel } from '#ui/components/side-panel.tsx';
import { BodyText, LongText, RowTitle, StatusBadge, type Tone } from '#ui/components/text.tsx';
import { AlertLink, alertText } from './alert-text.tsx';

const REFRESH_MS = 15_000;

type PastAlert = Awaited<ReturnType<typeof api.alarms.history.query>>[number];

export function AlertHistory() {
  const { t } = useTranslation();
  const query = useQuery(trpc.alarms.history.queryOptions(undefined, { refetchInterval: REFRESH_MS }));
  const stateLabel = ({ endedAtMs, severity, isIncident }: PastAlert): string =>
    isIncident ? t('alarms.state.incident') : t(`alarms.state.${endedAtMs === null ? severity : 'ended'}`);
  const stateTone = ({ endedAtMs, severity, isIncident }: PastAlert): Tone => {
    if (endedAtMs !== null && !isIncident) return 'none';
    return severity === 'red' ? 'bad' : 'warn';
  };
  const alertKey = (row: PastAlert): string => `${row.sinceMs} ${row.code} ${row.sentence}`;
  const [openKey, setOpenKey] = useState<string>();
  const openRow = query.data?.find((row) => alertKey(row) === openKey);
  return (
    <Surface title={t('alarms.history')} flush>
      <QueryResult query={query}>
        {(rows) => (
          <DataTable<PastAlert>
            bare
            name={t('alarms.history')}
            rows={rows}
            columns={[
              {
                label: t('alarms.column.what'),
                value: (row) => alertText(row, t).summary,
                fit: 'truncate',
                width: '45%',
              },
              badgeColumn(t('alarms.column.state'), stateLabel, stateTone),
              { label: t('alarms.column.since'), value: (row) => row.sinceMs, isTime: true },
              { label: t('alarms.column.until'), value: (row) => row.endedAtMs, isTime: true },
              { label: t('alarms.column.code'), value: (row) => row.code, filter: true, fit: 'nowrap' },
            ]}
            rowKey={alertKey}
            onOpen={(row) => setOpenKey(alertKey(row))}
            openKey={openKey}
            empty={<BodyText p="md">{t('alarms.noHistory')}</BodyText>}
          />
        )}
      </QueryResult>
      {openRow && (
        <SidePanel title={openRow.code} onClose={() => setOpenKey(undefined)}>
          <StatusBadge tone={stateTone(openRow)}>{stateLabel(openRow)}</StatusBadge>
          <RowTitle long>{alertText(openRow, t).summary}</RowTitle>
          {(openRow.endedAtMs === null || openRow.isIncident) && (
            <LongText>
              {alertText(openRow, t).advice} <AlertLink page={openRow.page} />
            </LongText>
          )}
        </SidePanel>
      )}
    </Surface>
  );
}

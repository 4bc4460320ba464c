/** This gateway's past alerts and the cluster's incidents, newest first. */

import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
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

const alertKey = ({ sinceMs, code, sentence }: PastAlert): string => `${sinceMs} ${code} ${sentence}`;

const isResolved = ({ endedAtMs, isIncident }: PastAlert): boolean => endedAtMs !== null && !isIncident;

function stateLabel(alert: PastAlert, t: TFunction): string {
  if (alert.isIncident) return t('alarms.state.incident');
  return t(`alarms.state.${isResolved(alert) ? 'ended' : alert.severity}`);
}

function stateTone(alert: PastAlert): Tone {
  if (isResolved(alert)) return 'none';
  return alert.severity === 'red' ? 'bad' : 'warn';
}

export function AlertHistory() {
  const { t } = useTranslation();
  const query = useQuery(trpc.alarms.history.queryOptions(undefined, { refetchInterval: REFRESH_MS }));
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
              badgeColumn(t('alarms.column.state'), (row) => stateLabel(row, t), stateTone),
              { label: t('alarms.column.since'), value: (row) => row.sinceMs, isTime: true },
              { label: t('alarms.column.until'), value: (row) => row.endedAtMs, isTime: true },
              { label: t('alarms.column.code'), value: (row) => row.code, hidden: true },
            ]}
            rowKey={alertKey}
            onOpen={(row) => setOpenKey(alertKey(row))}
            openKey={openKey}
            empty={<BodyText p="md">{t('alarms.noHistory')}</BodyText>}
          />
        )}
      </QueryResult>
      {openRow && <AlertPanel alert={openRow} onClose={() => setOpenKey(undefined)} />}
    </Surface>
  );
}

function AlertPanel({ alert, onClose }: { alert: PastAlert; onClose(): void }) {
  const { t } = useTranslation();
  const { summary, advice } = alertText(alert, t);
  return (
    <SidePanel title={t('alarms.history')} onClose={onClose}>
      <StatusBadge tone={stateTone(alert)}>{stateLabel(alert, t)}</StatusBadge>
      <RowTitle long>{summary}</RowTitle>
      {!isResolved(alert) && (
        <LongText>
          {advice} <AlertLink page={alert.page} />
        </LongText>
      )}
    </SidePanel>
  );
}

/** The alerts that this gateway has raised, newest first. */
import { Group } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { formatDateTime } from '../../../components/format.tsx';
import { Surface } from '../../../components/layout.tsx';
import { RowList } from '../../../components/lists.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { BodyText, Caption, LongText, RowTitle, StatusBadge } from '../../../components/text.tsx';
import { AlertLink, alertText } from './alert-text.tsx';

type PastAlert = Awaited<ReturnType<typeof api.alarms.history.query>>[number];

const REFRESH_MS = 15_000;

export function AlertHistory() {
  const { t } = useTranslation();
  const query = useQuery({
    queryKey: ['alarms', 'history'],
    queryFn: () => api.alarms.history.query(),
    refetchInterval: REFRESH_MS,
  });
  const stateOf = ({ endedAtMs, severity }: PastAlert): string =>
    t(`alarms.state.${endedAtMs === null ? severity : 'ended'}`);
  const columns = [
    { label: t('alarms.column.since'), value: (row: PastAlert) => row.sinceMs, isTime: true },
    { label: t('alarms.column.until'), value: (row: PastAlert) => row.endedAtMs, isTime: true },
    { label: t('alarms.column.state'), value: stateOf, filter: true },
    { label: t('alarms.column.code'), value: (row: PastAlert) => row.code, filter: true },
    { label: t('alarms.column.what'), value: (row: PastAlert) => alertText(row, t).what },
  ];
  const renderRow = (row: PastAlert) => {
    const { what, todo } = alertText(row, t);
    const times = [row.sinceMs, row.endedAtMs].flatMap((atMs) => (atMs === null ? [] : formatDateTime(atMs)));
    return (
      <div className="sg-row" key={`${row.sinceMs} ${row.code} ${row.sentence}`}>
        <Group justify="space-between" gap="xs">
          <RowTitle long>{what}</RowTitle>
          <StatusBadge tone={row.endedAtMs !== null ? 'none' : row.severity === 'red' ? 'bad' : 'warn'}>
            {stateOf(row)}
          </StatusBadge>
        </Group>
        <Caption>
          {times.join(' – ')} · {row.code}
        </Caption>
        {row.endedAtMs === null && (
          <LongText>
            {todo} <AlertLink page={row.page} />
          </LongText>
        )}
      </div>
    );
  };
  const empty = <BodyText p="md">{t('alarms.noHistory')}</BodyText>;
  return (
    <Surface title={t('alarms.history')} flush>
      <QueryResult query={query}>
        {(rows) => <RowList name={t('alarms.history')} {...{ rows, columns, renderRow, empty }} />}
      </QueryResult>
    </Surface>
  );
}

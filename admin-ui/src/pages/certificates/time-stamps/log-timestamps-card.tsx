/** Timestamping of the event log: the interval, the latest timestamp and any failure. */

import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDateTime } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { Hint, LongText, RowTitle } from '#ui/components/text.tsx';

const OFF = 0;
const MINUTES_PER_HOUR = 60;
const INTERVALS_MINUTES = [OFF, 10, MINUTES_PER_HOUR, 24 * MINUTES_PER_HOUR];
const REFRESH_MS = 5000; // The first timestamp arrives within seconds.

export function LogTimestampsCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [selectedMinutes, setSelectedMinutes] = useState<number | null>(null);
  const query = useQuery(
    trpc.checkpointStamps.state.queryOptions(undefined, { refetchInterval: REFRESH_MS }),
  );
  const currentMinutes = query.data?.everyMinutes ?? OFF;
  const formatInterval = (minutes: number): string => {
    if (minutes === OFF) return t('logStamps.off');
    return minutes % MINUTES_PER_HOUR === 0
      ? t('logStamps.hours', { hours: minutes / MINUTES_PER_HOUR })
      : t('logStamps.minutes', { minutes });
  };
  const saveInterval = async (reason: string): Promise<void> => {
    await api.checkpointStamps.choose.mutate({ everyMinutes: selectedMinutes || null, reason });
    await query.refetch();
  };
  return (
    <Surface title={t('logStamps.title')}>
      <QueryResult query={query}>
        {({ last, failure }) => (
          <Stack gap="sm">
            <Hint>{t('logStamps.text')}</Hint>
            <RowTitle>{formatInterval(currentMinutes)}</RowTitle>
            {last && <LongText>{t('logStamps.last', { ...last, time: formatDateTime(last.atMs) })}</LongText>}
            {failure && (
              <Notice tone="warn" title={t('alarm.log-not-stamped.what', failure)}>
                {t('alarm.log-not-stamped.do', failure)}
              </Notice>
            )}
            {can('checkpointStamps.choose') && (
              <Group>
                <SecondaryButton onClick={() => setSelectedMinutes(currentMinutes || MINUTES_PER_HOUR)}>
                  {t('logStamps.change')}
                </SecondaryButton>
              </Group>
            )}
          </Stack>
        )}
      </QueryResult>
      <ReasonDialog
        opened={selectedMinutes !== null}
        title={t('logStamps.title')}
        explanation={t('logStamps.ask')}
        action={t('logStamps.save')}
        onClose={() => setSelectedMinutes(null)}
        onConfirm={saveInterval}
      >
        <SelectField
          label={t('logStamps.howOften')}
          value={String(selectedMinutes ?? OFF)}
          data={[...new Set([...INTERVALS_MINUTES, currentMinutes])].map((minutes) => ({
            value: String(minutes),
            label: formatInterval(minutes),
          }))}
          onChange={(choice) => setSelectedMinutes(Number(choice))}
        />
      </ReasonDialog>
    </Surface>
  );
}

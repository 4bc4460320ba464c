/** Timestamping of the event log: the interval, the latest timestamp and any failure. */

import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { SelectField } from '../../../components/fields.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { Surface } from '../../../components/layout.tsx';
import { Notice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Hint, LongText, RowTitle } from '../../../components/text.tsx';

const OFF = 0;
const HOUR = 60;
const OFFERED_MINUTES = [OFF, 10, HOUR, 24 * HOUR];
const REFRESH_MS = 5000; // The first timestamp arrives within seconds.

export function LogStampsCard() {
  const { t, i18n } = useTranslation();
  const can = useCan();
  const [chosen, setChosen] = useState<number | null>(null);
  const query = useQuery({
    queryKey: ['log-stamps'],
    queryFn: () => api.checkpointStamps.state.query(),
    refetchInterval: REFRESH_MS,
  });
  const currentMinutes = query.data?.everyMinutes ?? OFF;
  const formatInterval = (minutes: number): string => {
    if (minutes === OFF) return t('logStamps.off');
    return minutes % HOUR === 0
      ? t('logStamps.hours', { hours: minutes / HOUR })
      : t('logStamps.minutes', { minutes });
  };
  const choose = async (reason: string): Promise<void> => {
    await api.checkpointStamps.choose.mutate({ everyMinutes: chosen || null, reason });
    await query.refetch();
  };
  return (
    <Surface title={t('logStamps.title')}>
      <QueryResult query={query}>
        {({ last, failure }) => (
          <Stack gap="sm">
            <Hint>{t('logStamps.text')}</Hint>
            <RowTitle>{formatInterval(currentMinutes)}</RowTitle>
            {last && (
              <LongText>
                {t('logStamps.last', { ...last, time: new Date(last.atMs).toLocaleString(i18n.language) })}
              </LongText>
            )}
            {failure && (
              <Notice tone="warn" title={t('alarm.log-not-stamped.what')}>
                {t('alarm.log-not-stamped.do', failure)}
              </Notice>
            )}
            {can('checkpointStamps.choose') && (
              <Group>
                <SecondaryButton onClick={() => setChosen(currentMinutes || HOUR)}>
                  {t('logStamps.change')}
                </SecondaryButton>
              </Group>
            )}
          </Stack>
        )}
      </QueryResult>
      <ReasonDialog
        opened={chosen !== null}
        title={t('logStamps.title')}
        explanation={t('logStamps.ask')}
        action={t('logStamps.save')}
        onClose={() => setChosen(null)}
        onConfirm={choose}
      >
        <SelectField
          label={t('logStamps.howOften')}
          value={String(chosen ?? OFF)}
          data={[...new Set([...OFFERED_MINUTES, currentMinutes])].map((one) => ({
            value: String(one),
            label: formatInterval(one),
          }))}
          onChange={(choice) => setChosen(Number(choice))}
        />
      </ReasonDialog>
    </Surface>
  );
}

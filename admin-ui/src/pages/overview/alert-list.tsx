/** The active alerts, each with its remedy. */

import { Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { Alarm } from '../../api/types.ts';
import { Notice } from '../../components/notice.tsx';
import { AlarmLink, alarmWords } from '../system/alerts/alert-words.tsx';

export function AlertList({ alarms }: { alarms: readonly Alarm[] }) {
  const { t } = useTranslation();
  if (alarms.length === 0) return null;
  return (
    <Stack gap="xs">
      {alarms.map((alarm) => {
        const { what, todo } = alarmWords(alarm, t);
        return (
          <Notice
            key={`${alarm.code} ${alarm.facts.name ?? alarm.facts.place ?? ''}`}
            tone={alarm.severity === 'red' ? 'bad' : 'warn'}
            title={what}
          >
            {todo} <AlarmLink page={alarm.page} />
          </Notice>
        );
      })}
    </Stack>
  );
}

/** The active alerts, each with its remedy. */

import { Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { Alarm } from '../../api/types.ts';
import { Notice } from '../../components/notice.tsx';
import { AlertLink, alertText } from '../system/alerts/alert-text.tsx';

export function AlertList({ alarms }: { alarms: readonly Alarm[] }) {
  const { t } = useTranslation();
  if (alarms.length === 0) return null;
  return (
    <Stack gap="xs">
      {alarms.map((alert) => {
        const { what, todo } = alertText(alert, t);
        return (
          <Notice
            key={`${alert.code} ${alert.facts.name ?? alert.facts.place ?? ''}`}
            tone={alert.severity === 'red' ? 'bad' : 'warn'}
            title={what}
          >
            {todo} <AlertLink page={alert.page} />
          </Notice>
        );
      })}
    </Stack>
  );
}

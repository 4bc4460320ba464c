/** Choosing a past moment, and waiting until it can be shown. */

import { Group, Progress, Stack } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { TextField } from './fields.tsx';
import { BodyText } from './text.tsx';
import { fromWallTime, toWallMinute } from './time-zone.ts';

/** Formats a moment for a `datetime-local` input, to the minute. Empty if the moment is a log position or invalid. */
function toLocalTimeInput(moment: string): string {
  const time = new Date(moment);
  if (/^\d*(@|$)/.test(moment) || Number.isNaN(time.getTime())) return '';
  return toWallMinute(time.getTime());
}

interface PointInTimeFieldsProps {
  readonly label: string;
  /** In the API's notation, or empty. */
  readonly initial: string;
  onChange(moment: string): void;
}

/** Inputs for a moment, as either a date and time or a log position. The one edited last applies. */
export function PointInTimeFields({ label, initial, onChange }: PointInTimeFieldsProps) {
  const { t } = useTranslation();
  const [inputs, setInputs] = useState({
    time: toLocalTimeInput(initial),
    position: /^(\d+)(@|$)/.exec(initial)?.[1] ?? '',
  });
  const update = (time: string, position: string): void => {
    setInputs({ time, position });
    const atMs = fromWallTime(time);
    onChange(Number.isNaN(atMs) ? position : new Date(atMs).toISOString());
  };
  return (
    <Group gap="sm" align="flex-end" role="group" aria-label={label}>
      <TextField
        flex="2 1 190px"
        type="datetime-local"
        label={label}
        value={inputs.time}
        onChange={(input) => update(input, '')}
      />
      <TextField
        flex="1 1 110px"
        inputMode="numeric"
        label={t('past.orPosition')}
        value={inputs.position}
        onChange={(input) => update('', input.replace(/\D/g, ''))}
      />
    </Group>
  );
}

/** The progress of replaying the log up to a past moment. */
export function ReplayProgress({ done, total }: { readonly done: number; readonly total: number }) {
  const { t } = useTranslation();
  return (
    <Stack gap="xs" role="status">
      <BodyText>{total === 0 ? t('past.waiting') : t('past.reading', { done, total })}</BodyText>
      <Progress value={total === 0 ? 0 : (100 * done) / total} aria-label={t('past.waiting')} />
    </Stack>
  );
}

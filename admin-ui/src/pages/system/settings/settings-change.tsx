/** Shows a change to `sealgate.yaml`: its differences, and the restart that follows. */

import { SimpleGrid, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { formatDateTime } from '../../../components/format.tsx';
import { Notice } from '../../../components/notice.tsx';
import { Caption, RowTitle } from '../../../components/text.tsx';
import type { SettingsState } from './use-settings.ts';

/** Shows that a settings change is being applied, or why it was rolled back. */
export function RestartNotice({ state: { isRestarting, last } }: { state: SettingsState }) {
  const { t } = useTranslation();
  if (isRestarting)
    return (
      <Notice tone="calm" title={t('settings.restarting.title')}>
        {t('settings.restarting.text')}
      </Notice>
    );
  if (!last?.problem) return null;
  const names = last.entries.map(({ name }) => name).join(', ');
  return (
    <Notice tone="bad" title={t('settings.putBack.title')}>
      {t('settings.putBack.text', {
        names,
        at: formatDateTime(last.atMs),
        problem: last.problem,
      })}
    </Notice>
  );
}

interface DifferenceProps {
  readonly entries: readonly { readonly name: string; readonly before: string; readonly after: string }[];
}

/** The old and new values of entries in `sealgate.yaml`. */
export function SettingsDifference({ entries }: DifferenceProps) {
  const { t } = useTranslation();
  return entries.map((entry) => (
    <Stack key={entry.name} gap={4}>
      <RowTitle long>{entry.name}</RowTitle>
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="xs">
        {(['before', 'after'] as const).map((side) => (
          <div key={side} className="sg-surface">
            <Caption px="sm" pt={6}>
              {t(`settings.${side}`)}
            </Caption>
            <pre className="sg-source" style={{ padding: '0.25rem 0.75rem 0.5rem' }}>
              {entry[side] || t('settings.none')}
            </pre>
          </div>
        ))}
      </SimpleGrid>
    </Stack>
  ));
}

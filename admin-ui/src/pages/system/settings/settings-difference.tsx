/** Shows a change to the settings before it is saved. */

import { SimpleGrid, Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { Caption, RowTitle } from '#ui/components/text.tsx';
import { settingLabel } from './setting-texts.ts';
import { useScopeName } from './use-scope-name.ts';

interface DifferenceProps {
  readonly entries: readonly {
    readonly name: string;
    readonly before: string;
    readonly after: string;
    readonly scope?: string;
  }[];
}

/** The old and new values of settings. */
export function SettingsDifference({ entries }: DifferenceProps) {
  const { t } = useTranslation();
  const scopeName = useScopeName();
  return entries.map((entry) => (
    <Stack key={entry.name} gap={4}>
      <RowTitle long>{settingLabel(t, entry.name)}</RowTitle>
      {entry.scope !== undefined && <Caption>{scopeName(entry.scope)}</Caption>}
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

/** Entries of a mass import, those that were refused first; the whole list is in the file that can be saved. */
import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { ImportJob } from '../../../api/types.ts';
import { StatusBadge } from '../../../components/mark.tsx';
import { Caption, LongText, RowTitle } from '../../../components/text.tsx';
import { About, OUTCOME_TONES } from '../report-list.tsx';

type Entry = ImportJob['entries'][number];

export const SHOWN = 100; // A page of them; nobody scrolls through thousands.

export function ImportReportRows({ entries }: { entries: readonly Entry[] }) {
  const { t } = useTranslation();
  const isRefused = (entry: Entry): boolean => entry.outcome === 'refused';
  const shown = [...entries.filter(isRefused), ...entries.filter((entry) => !isRefused(entry))].slice(
    0,
    SHOWN,
  );
  return shown.map((entry, index) => (
    // biome-ignore lint/suspicious/noArrayIndexKey: entries of a file have no name but their place in it.
    <div className="sg-row" key={index}>
      <Group justify="space-between" gap="xs">
        <RowTitle long>{entry.name}</RowTitle>
        <StatusBadge tone={OUTCOME_TONES[entry.outcome]}>{t(`importOutcome.${entry.outcome}`)}</StatusBadge>
      </Group>
      <Caption long>{entry.file}</Caption>
      {entry.about && <About about={entry.about} />}
      {entry.note !== '' && <LongText>{entry.note}</LongText>}
    </div>
  ));
}

/** What is this machine's own: the entries of `sealgate.yaml`, and the way to change those that an operator may. */
import { Group, Stack } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { useCan } from '../../../auth/use-session.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { StatusBadge } from '../../../components/mark.tsx';
import { Notice } from '../../../components/notice.tsx';
import { PageHeader } from '../../../components/page-head.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { RowList } from '../../../components/row-list.tsx';
import { Surface } from '../../../components/surface.tsx';
import { Caption, LongText, RowTitle } from '../../../components/text.tsx';
import { SystemTabs } from '../system-tabs.tsx';
import { EntryDialog } from './entry-dialog.tsx';
import { RestartNotice } from './restart-notice.tsx';
import { type SettingsEntry, type SettingsState, useSettings } from './use-settings.ts';

const PROCEDURES = { network: 'settings.changeNetwork', system: 'settings.changeSystem' } as const;

export function SettingsPage() {
  const { t } = useTranslation();
  const query = useSettings();
  return (
    <>
      <PageHeader title={t('settings.title')} lead={t('settings.lead')} />
      <SystemTabs />
      {query.data?.isRestarting ? (
        <RestartNotice state={query.data} />
      ) : (
        <QueryResult query={query}>{(state) => <Entries state={state} />}</QueryResult>
      )}
    </>
  );
}

function Entries({ state }: { state: SettingsState }) {
  const { t } = useTranslation();
  const can = useCan();
  const [chosen, setChosen] = useState<SettingsEntry | null>(null);
  const { node, file, problem, pending, isWritable } = state;
  if (problem !== null)
    return (
      <Notice tone="bad" title={t('settings.broken', { file })}>
        {problem}
      </Notice>
    );
  const who = ({ keeper }: SettingsEntry): string =>
    keeper === null ? t('settings.machineOnly') : t(`role.${keeper}-operator`);
  const columns = [
    { label: t('settings.entry'), value: ({ name }: SettingsEntry) => name },
    { label: t('settings.value'), value: ({ value }: SettingsEntry) => value },
    { label: t('settings.who'), value: who, filter: true },
  ];
  const line = (entry: SettingsEntry) => (
    <Group key={entry.name} className="sg-row" justify="space-between" align="flex-start" gap="xs">
      <div style={{ minWidth: 0, flex: '1 1 14rem' }}>
        <RowTitle long>{entry.name}</RowTitle>
        <pre className="sg-source" style={{ padding: 0 }}>
          {entry.value || t('settings.none')}
        </pre>
        <Caption>{[who(entry), ...(entry.isWritten ? [] : [t('settings.default')])].join(' · ')}</Caption>
      </div>
      {pending.includes(entry.name) && <StatusBadge tone="warn">{t('settings.waits')}</StatusBadge>}
      {isWritable && entry.keeper !== null && can(PROCEDURES[entry.keeper]) && (
        <SecondaryButton
          size="xs"
          aria-label={t('settings.changeOf', { name: entry.name })}
          onClick={() => setChosen(entry)}
        >
          {t('settings.change')}
        </SecondaryButton>
      )}
    </Group>
  );
  return (
    <Stack gap="lg">
      <RestartNotice state={state} />
      {!isWritable && <Notice tone="calm">{t('settings.readOnly', { file })}</Notice>}
      {pending.length > 0 && (
        <Notice tone="warn">{t('settings.pending', { names: pending.join(', ') })}</Notice>
      )}
      <LongText>{t('settings.whose', { node, file })}</LongText>
      <Surface flush>
        <RowList name={t('settings.title')} rows={state.entries} columns={columns} line={line} />
      </Surface>
      {chosen && <EntryDialog entry={chosen} onClose={() => setChosen(null)} />}
    </Stack>
  );
}

/** What is this machine's own: the entries of `sealgate.yaml`, and the way to change those that an operator may. */
import { Button, Group, Stack, Text } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { useMay } from '../../../auth/use-session.ts';
import { Mark } from '../../../components/mark.tsx';
import { Notice } from '../../../components/notice.tsx';
import { PageHead } from '../../../components/page-head.tsx';
import { Waiting } from '../../../components/query-result.tsx';
import { RowList } from '../../../components/row-list.tsx';
import { Surface } from '../../../components/surface.tsx';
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
      <PageHead title={t('settings.title')} lead={t('settings.lead')} />
      <SystemTabs />
      {query.data?.isRestarting ? (
        <RestartNotice state={query.data} />
      ) : (
        <Waiting query={query}>{(state) => <Entries state={state} />}</Waiting>
      )}
    </>
  );
}

function Entries({ state }: { state: SettingsState }) {
  const { t } = useTranslation();
  const may = useMay();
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
        <Text fw={600} size="sm" className="sg-long">
          {entry.name}
        </Text>
        <pre className="sg-source" style={{ padding: 0 }}>
          {entry.value || t('settings.none')}
        </pre>
        <Text size="xs" c="dimmed">
          {[who(entry), ...(entry.isWritten ? [] : [t('settings.default')])].join(' · ')}
        </Text>
      </div>
      {pending.includes(entry.name) && <Mark tone="warn">{t('settings.waits')}</Mark>}
      {isWritable && entry.keeper !== null && may(PROCEDURES[entry.keeper]) && (
        <Button
          variant="default"
          size="xs"
          aria-label={t('settings.changeOf', { name: entry.name })}
          onClick={() => setChosen(entry)}
        >
          {t('settings.change')}
        </Button>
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
      <Text size="sm" className="sg-long">
        {t('settings.whose', { node, file })}
      </Text>
      <Surface flush>
        <RowList name={t('settings.title')} rows={state.entries} columns={columns} line={line} />
      </Surface>
      {chosen && <EntryDialog entry={chosen} onClose={() => setChosen(null)} />}
    </Stack>
  );
}

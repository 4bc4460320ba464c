/**
 * This machine's settings from `sealgate.yaml`, with a dialog for those that the operator may change. A setting's `keeper` is the
 * role that may change it.
 */
import { Group, Stack, Textarea } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { ActionButton, SecondaryButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { PageHeader } from '../../../components/layout.tsx';
import { ListCard } from '../../../components/lists.tsx';
import { Notice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { BodyText, Caption, LongText, RowTitle, StatusBadge } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import { type Form, useForm } from '../../../components/use-form.ts';
import { SystemTabs } from '../system-tabs.tsx';
import {
  RestartNotice,
  SettingsDifference,
  type SettingsEntry,
  type SettingsState,
  useFollowChange,
  useSettings,
} from './settings-change.tsx';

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
  const [editing, setEditing] = useState<SettingsEntry | null>(null);
  const { node, file, problem, pending, isWritable } = state;
  if (problem !== null)
    return (
      <Notice tone="bad" title={t('settings.broken', { file })}>
        {problem}
      </Notice>
    );
  const describeRole = ({ keeper: owningRole }: SettingsEntry): string =>
    owningRole === null ? t('settings.machineOnly') : t(`role.${owningRole}-operator`);
  const columns = [
    { label: t('settings.entry'), value: ({ name }: SettingsEntry) => name },
    { label: t('settings.value'), value: ({ value }: SettingsEntry) => value },
    { label: t('settings.who'), value: describeRole, filter: true },
  ];
  const renderRow = (entry: SettingsEntry) => (
    <Group key={entry.name} className="sg-row" justify="space-between" align="flex-start" gap="xs">
      <div style={{ minWidth: 0, flex: '1 1 14rem' }}>
        <RowTitle long>{entry.name}</RowTitle>
        <pre className="sg-source" style={{ padding: 0 }}>
          {entry.value || t('settings.none')}
        </pre>
        <Caption>
          {[describeRole(entry), ...(entry.isWritten ? [] : [t('settings.default')])].join(' · ')}
        </Caption>
      </div>
      {pending.includes(entry.name) && <StatusBadge tone="warn">{t('settings.waits')}</StatusBadge>}
      {isWritable && entry.keeper !== null && can(PROCEDURES[entry.keeper]) && (
        <SecondaryButton
          size="xs"
          aria-label={t('settings.changeOf', { name: entry.name })}
          onClick={() => setEditing(entry)}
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
      <ListCard name={t('settings.title')} rows={state.entries} columns={columns} renderRow={renderRow} />
      {editing && <EntryDialog entry={editing} onClose={() => setEditing(null)} />}
    </Stack>
  );
}

const ADMIN_URL_SETTINGS = ['web.address', 'web.port', 'web.tls'];

/** Changes one setting, after previewing the difference and asking for a reason. */
function EntryDialog({ entry, onClose }: { entry: SettingsEntry; onClose(): void }) {
  const { t } = useTranslation();
  const follow = useFollowChange();
  const form: Form<{ text: string }> = useForm({ text: entry.value }, () => preview.reset());
  const { text } = form.values;
  const entries = [{ name: entry.name, value: text.trim() === '' ? null : text }];
  const preview = useAction(() => api.settings.preview.mutate({ entries }));
  const difference = preview.data?.difference;

  async function change(reason: string): Promise<void> {
    const request = { entries, version: preview.data?.version, reason };
    const isNetwork = entry.keeper === 'network';
    await follow(
      await (isNetwork
        ? api.settings.changeNetwork.mutate(request)
        : api.settings.changeSystem.mutate(request)),
    );
  }

  return (
    <ReasonDialog
      title={entry.name}
      explanation={t(`settings.does.${entry.name.replaceAll('.', '_')}`)}
      action={t('settings.apply')}
      blocked={!difference?.length}
      onClose={onClose}
      onConfirm={change}
    >
      <Textarea
        label={t('settings.value')}
        description={t('settings.valueHelp')}
        {...form.field('text')}
        styles={{ input: { fontFamily: 'var(--mantine-font-family-monospace)' } }}
        spellCheck={false}
        autosize
        maxRows={16}
        data-autofocus
      />
      <ActionButton action={preview}>{t('settings.preview')}</ActionButton>
      {difference?.length === 0 && <Notice tone="calm">{t('settings.same')}</Notice>}
      {difference && <SettingsDifference entries={difference} />}
      {ADMIN_URL_SETTINGS.includes(entry.name) && <Notice tone="warn">{t('settings.movesPage')}</Notice>}
      <BodyText>{t('settings.restarts')}</BodyText>
    </ReasonDialog>
  );
}

/**
 * This gateway's settings, from `sealgate.yaml` or shared by its cluster, with a dialog for those that the operator may
 * change. A setting's `keeper` is the role that may change it.
 */
import { Group, Stack, Textarea } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { ActionButton, SecondaryButton } from '../../../components/buttons.tsx';
import { SelectField } from '../../../components/fields.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { PageHeader } from '../../../components/layout.tsx';
import { ListCard } from '../../../components/lists.tsx';
import { Notice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { BodyText, Caption, LongText, RowTitle, StatusBadge } from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import { type Form, useForm } from '../../../components/use-form.ts';
import { ClusterSettingsCard, useComparison } from './cluster-settings.tsx';
import {
  RestartNotice,
  SettingsDifference,
  type SettingsEntry,
  type SettingsState,
  useFollowChange,
  useScopeName,
  useSettings,
} from './settings-change.tsx';

const PROCEDURES = { network: 'settings.changeNetwork', system: 'settings.changeSystem' } as const;

export function SettingsPage() {
  const { t } = useTranslation();
  const query = useSettings();
  return (
    <>
      <PageHeader title={t('settings.title')} lead={t('settings.lead')} />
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
  const scopeName = useScopeName();
  const { node, file, problem, pending, isWritable, isMember } = state;
  if (problem !== null)
    return (
      <Notice tone="bad" title={t('settings.broken', { file })}>
        {problem}
      </Notice>
    );
  const describeRole = ({ keeper: owningRole }: SettingsEntry): string =>
    owningRole === null ? t('settings.machineOnly') : t(`role.${owningRole}-operator`);
  const describeSource = ({ source }: SettingsEntry): string =>
    source === 'default' ? t('settings.default') : scopeName(source);
  const captionOf = (entry: SettingsEntry): string => {
    const unused = entry.shared
      .filter(({ scope }) => scope !== entry.source)
      .map(({ scope }) => scopeName(scope));
    return [
      describeRole(entry),
      ...(isMember || !entry.isWritten ? [describeSource(entry)] : []),
      ...(unused.length > 0 ? [t('settings.alsoSet', { scopes: unused.join(', ') })] : []),
    ].join(' · ');
  };
  const columns = [
    { label: t('settings.entry'), value: ({ name }: SettingsEntry) => name },
    { label: t('settings.value'), value: ({ value }: SettingsEntry) => value },
    { label: t('settings.who'), value: describeRole, filter: true },
    ...(isMember ? [{ label: t('settings.source'), value: describeSource, filter: true }] : []),
  ];
  const renderRow = (entry: SettingsEntry) => (
    <Group key={entry.name} className="sg-row" justify="space-between" align="flex-start" gap="xs">
      <div style={{ minWidth: 0, flex: '1 1 14rem' }}>
        <RowTitle long>{entry.name}</RowTitle>
        <pre className="sg-source" style={{ padding: 0 }}>
          {entry.value || t('settings.none')}
        </pre>
        <Caption>{captionOf(entry)}</Caption>
      </div>
      {pending.includes(entry.name) && <StatusBadge tone="warn">{t('settings.waits')}</StatusBadge>}
      {(isWritable || (isMember && entry.isShareable)) &&
        entry.keeper !== null &&
        can(PROCEDURES[entry.keeper]) && (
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
      {isMember && <ClusterSettingsCard />}
      <LongText>{t(isMember ? 'settings.precedence' : 'settings.whose', { node, file })}</LongText>
      <ListCard name={t('settings.title')} rows={state.entries} columns={columns} renderRow={renderRow} />
      {editing && (
        <EntryDialog
          entry={editing}
          hasScopes={isMember && editing.isShareable}
          onClose={() => setEditing(null)}
        />
      )}
    </Stack>
  );
}

const ADMIN_URL_SETTINGS = ['web.address', 'web.port', 'web.tls'];

interface EntryDialogProps {
  readonly entry: SettingsEntry;
  readonly hasScopes: boolean;
  onClose(): void;
}

/** What the operator edits in a scope: its own value, or else the one that it would replace. */
function valueIn({ source, value, shared }: SettingsEntry, scope: string): string {
  const sharedIn = (name: string): string | undefined => shared.find((item) => item.scope === name)?.value;
  return scope === source ? value : (sharedIn(scope) ?? sharedIn('cluster') ?? value);
}

/** Changes one setting, after previewing the difference and asking for a reason. */
function EntryDialog({ entry, hasScopes, onClose }: EntryDialogProps) {
  const { t } = useTranslation();
  const follow = useFollowChange();
  const scopeName = useScopeName();
  const gateways = useComparison(hasScopes).data?.gateways ?? [];
  const scopes = new Set([
    'cluster',
    ...gateways.filter(({ site }) => site !== '').map(({ site }) => `site:${site}`),
    ...gateways.map(({ name }) => `gateway:${name}`),
    ...entry.shared.map(({ scope }) => scope),
    'file',
  ]);
  const form: Form<{ text: string; scope: string }> = useForm(
    { text: valueIn(entry, entry.defaultScope), scope: entry.defaultScope },
    () => preview.reset(),
  );
  const { text, scope } = form.values;
  const entries = [{ name: entry.name, value: text.trim() === '' ? null : text, scope }];
  const chooseScope = (chosen: string): void => {
    // Keep what the operator has already typed.
    if (text === valueIn(entry, scope)) form.field('text').onChange(valueIn(entry, chosen));
    form.field('scope').onChange(chosen);
  };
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
      {hasScopes && (
        <SelectField
          label={t('settings.appliesTo')}
          data={[...scopes].map((value) => ({ value, label: scopeName(value) }))}
          value={scope}
          onChange={chooseScope}
        />
      )}
      <Textarea
        label={t('settings.value')}
        description={t(hasScopes ? 'settings.scopedValueHelp' : 'settings.valueHelp')}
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
      {preview.data?.overridden.map(({ gateway, by }) => (
        <Notice key={gateway} tone="warn">
          {t(by === 'file' ? 'settings.overriddenByFile' : 'settings.overridden', {
            gateway,
            scope: scopeName(by),
          })}
        </Notice>
      ))}
      {ADMIN_URL_SETTINGS.includes(entry.name) && <Notice tone="warn">{t('settings.movesPage')}</Notice>}
      <BodyText>
        {t('settings.restarts')} {scope !== 'file' && t('settings.oneAtATime')}
      </BodyText>
    </ReasonDialog>
  );
}

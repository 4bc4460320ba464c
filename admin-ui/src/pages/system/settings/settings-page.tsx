/**
 * This gateway's settings, from `sealgate.yaml` or shared by its cluster, with a dialog for those that the operator may
 * change. A setting's `keeper` is the role that may change it.
 */

import { Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { RowButton } from '#ui/components/buttons.tsx';
import { Dialog } from '#ui/components/dialog.tsx';
import { PageHeader } from '#ui/components/layout.tsx';
import { ButtonLink } from '#ui/components/links.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { BodyText, Caption, LongText, StatusBadge } from '#ui/components/text.tsx';
import { ClusterSettingsCard } from './cluster-settings.tsx';
import { EntryDialog } from './entry-dialog.tsx';
import { SettingDescription } from './setting-description.tsx';
import { SettingSwitches } from './setting-switches.tsx';
import { findForm, findFormPage, settingKeywords, settingLabel } from './setting-texts.ts';
import { formatSetting } from './setting-value.ts';
import { WithSettings } from './settings-notices.tsx';
import { useScopeName } from './use-scope-name.ts';
import type { SettingsEntry, SettingsState } from './use-settings.ts';

const route = getRouteApi('/system/settings');

const PROCEDURES = { network: 'settings.changeNetwork', system: 'settings.changeSystem' } as const;

export function SettingsPage() {
  const { t } = useTranslation();
  return (
    <>
      <PageHeader title={t('settings.title')} lead={t('settings.lead')} />
      <WithSettings>{(state) => <Entries state={state} />}</WithSettings>
      <SettingSwitches page="settings" />
    </>
  );
}

function useColumns({ pending, isMember }: SettingsState): Column<SettingsEntry>[] {
  const { t } = useTranslation();
  const scopeName = useScopeName();
  const can = useCan();
  const connectionPolicy = useQuery(trpc.door.state.queryOptions(undefined, { enabled: can('door.state') })); // legacy name
  const limits = connectionPolicy.data?.limits;
  const formatValue = ({ name, json }: SettingsEntry): string =>
    formatSetting(t, name, JSON.parse(json || 'null'));
  const overrideNote = ({ name, shared, source }: SettingsEntry): string => {
    const limit = limits?.find((row) => `receive.${row.name}` === name && row.from === 'log');
    if (limit) return t('settings.limitApplies', { value: formatSetting(t, name, limit.value) });
    const scopes = shared.filter(({ scope }) => scope !== source).map(({ scope }) => scopeName(scope));
    return scopes.length > 0 ? t('settings.alsoSet', { scopes: scopes.join(', ') }) : '';
  };
  return [
    {
      label: t('settings.entry'),
      value: ({ name }) => settingLabel(t, name),
      width: '32%',
      render: ({ name }) => (
        <>
          <div>{settingLabel(t, name)}</div>
          <Caption long>{name}</Caption>
        </>
      ),
    },
    {
      label: t('settings.value'),
      value: formatValue,
      render: (entry) => (
        <>
          {formatValue(entry) || '–'}{' '}
          {pending.includes(entry.name) && <StatusBadge tone="warn">{t('settings.waits')}</StatusBadge>}
          {overrideNote(entry) && <Caption long>{overrideNote(entry)}</Caption>}
        </>
      ),
    },
    {
      label: t('settings.source'),
      value: ({ source }) => (isMember || source !== 'file' ? scopeName(source) : 'sealgate.yaml'),
      fit: 'words',
      filter: true,
    },
    {
      label: t('settings.who'),
      value: ({ keeper }) => (keeper === null ? t('settings.machineOnly') : t(`role.${keeper}-operator`)),
      filter: true,
    },
    {
      label: t('list.details'),
      value: ({ name, value }) => `${settingKeywords(t, name)} ${value}`,
      hidden: true,
    },
  ];
}

function Entries({ state }: { state: SettingsState }) {
  const { t } = useTranslation();
  const can = useCan();
  const navigate = route.useNavigate();
  const { node, file, isWritable, isMember, entries } = state;
  const { open } = route.useSearch();
  const openEntry = entries.find(({ name }) => name === open);
  const setOpenName = (name?: string): void =>
    void navigate({ search: { open: name }, replace: true, resetScroll: false });
  const canEdit = ({ isShareable, keeper }: SettingsEntry): boolean =>
    (isWritable || (isMember && isShareable)) && keeper !== null && can(PROCEDURES[keeper]);
  return (
    <>
      {!isWritable && <Notice tone="calm">{t('settings.readOnly', { file })}</Notice>}
      {isMember && <ClusterSettingsCard />}
      <DataTable
        name={t('settings.title')}
        rows={entries.toSorted((a, b) => Number(a.keeper === null) - Number(b.keeper === null))}
        rowKey={({ name }) => name}
        columns={useColumns(state)}
        folded={{
          label: t('settings.showDefaults'),
          includes: ({ name, source, shared }) =>
            source === 'default' && shared.length === 0 && !state.pending.includes(name),
        }}
        rowActions={(entry) => (
          <EntryButtons name={entry.name} canEdit={canEdit(entry)} onOpen={() => setOpenName(entry.name)} />
        )}
      />
      <LongText>{t(isMember ? 'settings.precedence' : 'settings.whose', { node, file })}</LongText>
      {openEntry &&
        (canEdit(openEntry) ? (
          <EntryDialog
            key={openEntry.name}
            entry={openEntry}
            hasScopes={isMember && openEntry.isShareable}
            onClose={() => setOpenName()}
          />
        ) : (
          <ReadOnlyDialog entry={openEntry} state={state} onClose={() => setOpenName()} />
        ))}
    </>
  );
}

/** Links to the setting's own form, if it has one, and opens its YAML. */
function EntryButtons({ name, canEdit, onOpen }: { name: string; canEdit: boolean; onOpen(): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const label = settingLabel(t, name);
  const isReceiveLimit = findForm(name) === 'receiving';
  const formPage = (isReceiveLimit ? can('door.setLimits') : canEdit) && findFormPage(name);
  const editAction = formPage ? 'yaml' : 'change';
  const action = canEdit ? editAction : 'view';
  return (
    <>
      {formPage && (
        <ButtonLink
          variant="default"
          size="compact-sm"
          to={formPage}
          aria-label={`${t('settings.change')}: ${label}`}
        >
          {t('settings.change')}
        </ButtonLink>
      )}
      <RowButton aria-label={`${t(`settings.${action}`)}: ${label}`} onClick={onOpen}>
        {t(`settings.${action}`)}
      </RowButton>
    </>
  );
}

interface ReadOnlyDialogProps {
  readonly entry: SettingsEntry;
  readonly state: SettingsState;
  onClose(): void;
}

function ReadOnlyDialog({ entry, state: { isWritable, file }, onClose }: ReadOnlyDialogProps) {
  const { t } = useTranslation();
  const indentedValue = (entry.value || t('settings.none')).replace(/^/gm, '  ');
  return (
    <Dialog opened title={settingLabel(t, entry.name)} size="lg" onClose={onClose}>
      <Stack gap="sm">
        <SettingDescription name={entry.name} />
        {(entry.keeper === null || !isWritable) && <BodyText>{t('settings.editFile', { file })}</BodyText>}
      </Stack>
      <pre className="sg-source">{`${entry.name}:\n${indentedValue}`}</pre>
    </Dialog>
  );
}

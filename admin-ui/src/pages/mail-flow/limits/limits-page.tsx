/** The limits for receiving mail, which are in the event log, and those for delivering it, which are settings. */

import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { PageHeader } from '#ui/components/layout.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { ConfigRecord, Field } from '#ui/components/record.ts';
import { type RecordList, RecordTable } from '#ui/components/record-list.tsx';
import { Hint } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import {
  editedValues,
  SaveNote,
  SourceNotice,
  settingsRecord,
  settingValue,
  useSettingsForm,
} from '#ui/pages/system/settings/setting-form.tsx';
import { settingFields } from '#ui/pages/system/settings/setting-texts.ts';
import { WithSettings } from '#ui/pages/system/settings/settings-notices.tsx';
import { useScopeName } from '#ui/pages/system/settings/use-scope-name.ts';
import type { SettingsState } from '#ui/pages/system/settings/use-settings.ts';
import { LimitsCard } from './limits-card.tsx';

const INCOMING_FIELDS: readonly Field[] = [
  // The connection policy overrides these settings, under their names within `receive`.
  ...settingFields('receiving').map((field) => ({ ...field, path: field.path.replace('receive.', '') })),
  ...['peerName', 'heloName', 'senderDomain', 'recipientDomain'].map(
    (check): Field => ({
      path: `dns.${check}`,
      kind: 'choice',
      choices: ['off', 'later', 'refuse'],
      fallback: 'off',
    }),
  ),
  { path: 'sessionLog', kind: 'choice', choices: ['none', 'sessions', 'commands'], isWide: true },
];

const OUTGOING_FIELDS = settingFields('delivery');

const PROVIDERS_SETTING = 'send.providers';
const PROVIDER_FIELDS: readonly Field[] = [
  { path: 'mx', kind: 'list', required: true, syntax: 'domain', isWide: true },
  { path: 'connectionsMax', kind: 'number' },
  { path: 'mailsPerMinute', kind: 'number' },
];

export function LimitsPage() {
  const { t } = useTranslation();
  const can = useCan();
  return (
    <>
      <PageHeader title={t('nav.page.limits')} lead={t('limits.lead')} />
      {can('door.state') && <IncomingLimits />}
      {can('settings.state') && <WithSettings>{(state) => <OutgoingLimits state={state} />}</WithSettings>}
    </>
  );
}

function IncomingLimits() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(trpc.door.state.queryOptions()); // `door` is the API's name for the connection policy (legacy name).

  async function save(edited: ConfigRecord, paths: readonly string[], reason: string): Promise<void> {
    if (paths.length === 0) return;
    const keys = paths.map((path) => path.replace(/\..*/, ''));
    const limits = Object.fromEntries(keys.map((key) => [key, edited[key] ?? null]));
    await api.door.setLimits.mutate({ limits, reason }); // legacy name
    toast(t('record.saved'));
    await invalidate(trpc.door.state); // legacy name
  }

  return (
    <QueryResult query={query}>
      {({ limits }) => (
        <LimitsCard
          title={t('limits.incoming')}
          fields={INCOMING_FIELDS}
          record={Object.fromEntries(limits.map(({ name, value }) => [name, value]))}
          note={<Hint>{t('limits.incomingNote')}</Hint>}
          canEdit={() => can('door.setLimits')}
          getSource={({ path }) => t(`limits.from.${limits.find(({ name }) => path.startsWith(name))?.from}`)}
          onSave={save}
        />
      )}
    </QueryResult>
  );
}

type Provider = {
  readonly mx: readonly string[];
  readonly connectionsMax?: number;
  readonly mailsPerMinute?: number;
};

function OutgoingLimits({ state }: { state: SettingsState }) {
  const { t } = useTranslation();
  const form = useSettingsForm(state);
  const scopeName = useScopeName();
  const names = OUTGOING_FIELDS.map(({ path }) => path);
  const providers: RecordList<Provider> = {
    topic: 'providers',
    rows: settingValue<Provider[]>(state, PROVIDERS_SETTING) ?? [],
    fields: PROVIDER_FIELDS,
    blank: {},
    canEdit: form.canEdit(PROVIDERS_SETTING),
    getLabel: ({ mx }) => mx.join(', '),
    renderNotes: () => <SaveNote state={state} names={[PROVIDERS_SETTING]} />,
    save: ({ rows, reason }) => form.save({ [PROVIDERS_SETTING]: rows }, reason),
  };
  return (
    <>
      <SourceNotice state={state} names={[...names, PROVIDERS_SETTING]} />
      <LimitsCard
        title={t('limits.outgoing')}
        fields={OUTGOING_FIELDS}
        record={settingsRecord(state, names)}
        note={<SaveNote state={state} names={names} />}
        canEdit={({ path }) => form.canEdit(path)}
        getSource={({ path }) =>
          scopeName(state.entries.find(({ name }) => name === path)?.source ?? 'default')
        }
        onSave={(edited, paths, reason) => form.save(editedValues(state, edited, paths), reason)}
      />
      <RecordTable
        list={providers}
        columns={[
          { label: t('providers.field.mx'), value: providers.getLabel },
          { label: t('providers.field.connectionsMax'), value: (row) => row.connectionsMax ?? null },
          { label: t('providers.field.mailsPerMinute'), value: (row) => row.mailsPerMinute ?? null },
        ]}
      />
    </>
  );
}

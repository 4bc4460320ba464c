/** The addresses and ports on which the gateway accepts mail. */

import { Group } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonButton } from '#ui/components/form-dialog.tsx';
import { Card, PageHeader } from '#ui/components/layout.tsx';
import { type ConfigRecord, type Field, toFieldTexts } from '#ui/components/record.ts';
import { RecordDialog } from '#ui/components/record-dialog.tsx';
import { type RecordList, RecordTable } from '#ui/components/record-list.tsx';
import { BodyText, StatusBadge } from '#ui/components/text.tsx';
import {
  SaveNote,
  SourceNotice,
  settingValue,
  useSettingsForm,
  YamlLink,
} from '#ui/pages/system/settings/setting-form.tsx';
import { WithSettings } from '#ui/pages/system/settings/settings-notices.tsx';
import type { SettingsState } from '#ui/pages/system/settings/use-settings.ts';

const LISTENERS_SETTING = 'receive.listeners';
const SUBMISSION_SETTING = 'receive.submission';
const PORT_MAX = 65_535;
const ALL_ADDRESSES = '0.0.0.0';
const LOOPBACK = '127.0.0.1';
const LOOPBACK_PATTERN = /^(?:127\.|::1$|localhost$)/;
/** A range such as `0.0.0.0/0`, which contains every address. */
const ZERO_PREFIX = /\/0+$/;

type Listener = {
  readonly name: string;
  readonly zone: 'inside' | 'outside';
  readonly address?: string;
  readonly port: number;
  readonly peers?: string | readonly string[];
};

const PEERS_FIELD: Field = { path: 'peers', kind: 'list', syntax: 'range', isWide: true };
const PROXIES_FIELD: Field = { ...PEERS_FIELD, path: 'proxyProtocol', isAdvanced: true };

const FIELDS: readonly Field[] = [
  { path: 'name', kind: 'text', required: true },
  { path: 'zone', kind: 'choice', choices: ['outside', 'inside'] },
  { path: 'address', kind: 'text', syntax: 'address' },
  { path: 'port', kind: 'number', required: true, max: PORT_MAX },
  PEERS_FIELD,
  PROXIES_FIELD,
  { path: 'organisation', kind: 'text', isAdvanced: true, isWide: true },
];

const SUBMISSION_FIELDS: readonly Field[] = [
  { path: 'address', kind: 'text', syntax: 'address', fallback: ALL_ADDRESSES, isWide: true },
  { path: 'port', kind: 'number', fallback: 587, emptyAs: 'none', max: PORT_MAX },
  { path: 'tlsPort', kind: 'number', fallback: 465, emptyAs: 'none', max: PORT_MAX },
  PEERS_FIELD,
  PROXIES_FIELD,
];

export function ListenersPage() {
  const { t } = useTranslation();
  return (
    <>
      <PageHeader title={t('nav.page.listeners')} lead={t('listeners.lead')} />
      <WithSettings>
        {(state) => (
          <>
            <SourceNotice state={state} names={[LISTENERS_SETTING, SUBMISSION_SETTING]} />
            <Listeners state={state} />
            <SubmissionCard state={state} />
          </>
        )}
      </WithSettings>
    </>
  );
}

const allowedPeers = ({ peers = [] }: Listener): readonly string[] => [peers].flat();

function validateListener(
  row: Listener,
  others: readonly Listener[],
  bindAddress: (listener: Listener) => string,
  t: TFunction,
) {
  const address = bindAddress(row);
  const isLocal = LOOPBACK_PATTERN.test(address);
  const acceptsAnyClient =
    allowedPeers(row).length === 0 || allowedPeers(row).some((range) => ZERO_PREFIX.test(range));
  const conflicting = others.find(
    (other) =>
      other.port === row.port &&
      (bindAddress(other) === address || [address, bindAddress(other)].includes(ALL_ADDRESSES)),
  );
  return {
    name: others.some(({ name }) => name === row.name) && t('record.problem.nameTaken'),
    port: conflicting && t('listeners.portTaken', { name: conflicting.name }),
    peers: row.zone === 'inside' && !isLocal && acceptsAnyClient && t('listeners.openRelay'),
  };
}

function Listeners({ state }: { state: SettingsState }) {
  const { t } = useTranslation();
  const form = useSettingsForm(state);
  // A shared listener may leave its address to each gateway's file.
  const ownAddresses = settingValue<Record<string, string>>(state, 'receive.addresses') ?? {};
  const bindAddress = ({ name, address }: Listener): string => address ?? ownAddresses[name] ?? LOOPBACK;
  const list: RecordList<Listener> = {
    topic: 'listeners',
    rows: settingValue<Listener[]>(state, LISTENERS_SETTING) ?? [],
    fields: FIELDS,
    blank: { zone: 'outside', address: ALL_ADDRESSES },
    canEdit: form.canEdit(LISTENERS_SETTING),
    getLabel: ({ name }) => name,
    validate: (row, others) => validateListener(row, others, bindAddress, t),
    renderNotes: () => <SaveNote state={state} names={[LISTENERS_SETTING]} />,
    save: ({ rows, reason }) => form.save({ [LISTENERS_SETTING]: rows }, reason),
  };
  const zoneLabel = ({ zone }: Listener): string => t(`listeners.choice.zone.${zone}`);
  return (
    <RecordTable
      list={list}
      aside={<YamlLink name={LISTENERS_SETTING} />}
      columns={[
        { label: t('listeners.field.name'), value: list.getLabel },
        {
          label: t('listeners.field.zone'),
          value: zoneLabel,
          render: (row) => (
            <StatusBadge tone={row.zone === 'inside' ? 'calm' : 'none'}>{zoneLabel(row)}</StatusBadge>
          ),
        },
        { label: t('listeners.field.address'), value: bindAddress },
        { label: t('listeners.field.port'), value: ({ port }) => String(port) },
        {
          label: t('listeners.field.peers'),
          value: (row) => allowedPeers(row).join(', ') || t('listeners.anyClient'),
        },
      ]}
    />
  );
}

function SubmissionCard({ state }: { state: SettingsState }) {
  const { t } = useTranslation();
  const form = useSettingsForm(state);
  // The form as it was when the dialog opened, so that saving fails if someone else has changed the settings since.
  const [editing, setEditing] = useState<typeof form | null>(null);
  const record = settingValue<ConfigRecord>(state, SUBMISSION_SETTING);
  const { address, port, tlsPort } = toFieldTexts(SUBMISSION_FIELDS, record ?? {});
  const ports = [port && `${port} (STARTTLS)`, tlsPort && `${tlsPort} (TLS)`].filter(Boolean).join(', ');
  const note = <SaveNote state={state} names={[SUBMISSION_SETTING]} />;
  return (
    <Card title={t('submission.title')}>
      <BodyText>
        {record ? t('submission.on', { address: address || ALL_ADDRESSES, ports }) : t('submission.off')}
      </BodyText>
      {form.canEdit(SUBMISSION_SETTING) && (
        <Group gap="xs">
          <SecondaryButton onClick={() => setEditing(form)}>
            {t(record ? 'submission.edit' : 'submission.enable')}
          </SecondaryButton>
          {record && (
            <ReasonButton
              button={<SecondaryButton>{t('submission.disable')}</SecondaryButton>}
              title={t('submission.disable')}
              explanation={t('submission.disableText')}
              dangerous
              needsReason={false}
              onConfirm={(reason) => form.save({ [SUBMISSION_SETTING]: undefined }, reason)}
            >
              {note}
            </ReasonButton>
          )}
        </Group>
      )}
      {editing && (
        <RecordDialog
          topic="submission"
          title={t('submission.title')}
          fields={SUBMISSION_FIELDS}
          record={record ?? {}}
          validate={(_, texts) => ({ port: texts.port === texts.tlsPort && t('submission.ports') })}
          errorPathPrefix={() => SUBMISSION_SETTING}
          onSave={(edited, reason) => editing.save({ [SUBMISSION_SETTING]: edited }, reason)}
          onClose={() => setEditing(null)}
        >
          {() => note}
        </RecordDialog>
      )}
    </Card>
  );
}

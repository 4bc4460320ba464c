/** The virus scanners for the `scan` action: their settings, their state, and a test. */

import { useTranslation } from 'react-i18next';
import { useCan } from '#ui/auth/use-session.ts';
import { PageHeader } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import type { Field } from '#ui/components/record.ts';
import { type RecordList, RecordTable } from '#ui/components/record-list.tsx';
import {
  SaveNote,
  SourceNotice,
  settingValue,
  useSettingsForm,
  YamlLink,
} from '#ui/pages/system/settings/setting-form.tsx';
import { WithSettings } from '#ui/pages/system/settings/settings-notices.tsx';
import type { SettingsState } from '#ui/pages/system/settings/use-settings.ts';
import { ScannerStates } from './scanner-states.tsx';

const SCANNERS_SETTING = 'scan.scanners';

type Scanner = {
  readonly type: 'clamd' | 'icap' | 'rspamd';
  readonly server?: string;
  readonly socket?: string;
};

const FIELDS: readonly Field[] = [
  { path: 'type', kind: 'choice', choices: ['clamd', 'icap', 'rspamd'], isWide: true },
  { path: 'server', kind: 'text', isWide: true },
  { path: 'sizeBytesMax', kind: 'number', unit: 'megabytes' },
  { path: 'timeoutMs', kind: 'number', unit: 'seconds', fallback: 30, max: 600 },
];

const SERVER_SYNTAX = {
  clamd: /^(?:[\p{L}\d._:[\]-]+)?$/u,
  icap: /^icaps?:\/\/\S+$/,
  rspamd: /^https?:\/\/\S+$/,
};

export function ScannersPage() {
  const { t } = useTranslation();
  const can = useCan();
  return (
    <>
      <PageHeader title={t('nav.page.scanners')} lead={t('scanners.lead')} />
      {can('settings.state') && <WithSettings>{(state) => <ScannerSettings state={state} />}</WithSettings>}
      <ScannerStates />
    </>
  );
}

function ScannerSettings({ state }: { state: SettingsState }) {
  const { t } = useTranslation();
  const form = useSettingsForm(state);
  const formatServer = ({ server, socket }: Scanner): string => server ?? socket ?? t('scanners.localSocket');
  const list: RecordList<Scanner> = {
    topic: 'scanners',
    rows: settingValue<Scanner[]>(state, SCANNERS_SETTING) ?? [],
    fields: FIELDS,
    blank: { type: 'clamd' },
    canEdit: form.canEdit(SCANNERS_SETTING),
    isOrdered: true,
    getLabel: (row) => `${row.type} ${formatServer(row)}`,
    validate: (row, others) => ({
      server: SERVER_SYNTAX[row.type].test(row.server ?? '')
        ? others.some((other) => list.getLabel(other) === list.getLabel(row)) && t('scanners.listedTwice')
        : t(`scanners.expected.${row.type}`),
    }),
    renderNotes: (row) => (
      <>
        {row?.server && <Notice tone="warn">{t('scanners.plaintext')}</Notice>}
        <SaveNote state={state} names={[SCANNERS_SETTING]} />
      </>
    ),
    save: ({ rows, reason }) => form.save({ [SCANNERS_SETTING]: rows }, reason),
  };
  return (
    <>
      <SourceNotice state={state} names={[SCANNERS_SETTING]} />
      <RecordTable
        list={list}
        aside={<YamlLink name={SCANNERS_SETTING} />}
        columns={[
          { label: t('scanners.field.type'), value: ({ type }) => t(`scanners.choice.type.${type}`) },
          { label: t('scanners.field.server'), value: formatServer },
        ]}
      />
    </>
  );
}

/** The virus scanners for the `scan` action: their settings, their state, and a test. */
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { PageHeader } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { Field } from '#ui/components/record.ts';
import { type RecordList, RecordTable } from '#ui/components/record-list.tsx';
import { Caption, StatusBadge } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { OtherGatewaysNotice } from '#ui/pages/system/alerts/other-gateways.tsx';
import {
  SaveNote,
  SourceNotice,
  settingValue,
  useSettingsForm,
  YamlLink,
} from '#ui/pages/system/settings/setting-form.tsx';
import { type SettingsState, WithSettings } from '#ui/pages/system/settings/settings-change.tsx';

const SCANNERS_SETTING = 'scan.scanners';
const REFRESH_MS = 5000;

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

const STATE_TONES = { up: 'good', down: 'bad', unknown: 'none' } as const;
const TEST_TONES = { detects: 'good', misses: 'warn', failed: 'bad' } as const;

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

type ScannerState = Awaited<ReturnType<typeof api.scanners.state.query>>['scanners'][number];

const stateColumns = (t: TFunction): Column<ScannerState>[] => [
  { label: t('scanners.scanner'), value: ({ name }) => name },
  {
    label: t('scanners.stateColumn'),
    value: ({ state }) => t(`scanners.state.${state}`),
    render: ({ state, problem, weaknesses }) => (
      <div>
        <StatusBadge tone={STATE_TONES[state]}>{t(`scanners.state.${state}`)}</StatusBadge>
        {problem && <Caption>{problem}</Caption>}
        {weaknesses.map((weakness) => (
          <Caption key={weakness}>{t(`scanners.weakness.${weakness}`)}</Caption>
        ))}
      </div>
    ),
  },
  ...(['clean', 'infected', 'unscannable'] as const).map((result) => ({
    label: t(`scanners.count.${result}`),
    value: ({ counts }: ScannerState) => counts[result],
    fit: 'number' as const,
  })),
];

function ScannerStates() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(trpc.scanners.state.queryOptions(undefined, { refetchInterval: REFRESH_MS }));
  const test = useAction(() => api.scanners.test.mutate(), { invalidates: [trpc.scanners] });
  return (
    <QueryResult query={query}>
      {({ scanners, isUsed }) =>
        scanners.length === 0 ? (
          isUsed && <Notice tone="bad">{t('scanners.missing')}</Notice>
        ) : (
          <>
            {!isUsed && <Notice tone="warn">{t('scanners.unused')}</Notice>}
            <OtherGatewaysNotice topic="scanners" />
            <DataTable
              name={t('scanners.status')}
              title={t('scanners.status')}
              aside={
                can('scanners.test') && (
                  <SecondaryButton size="xs" loading={test.isPending} onClick={() => test.mutate()}>
                    {t('scanners.test')}
                  </SecondaryButton>
                )
              }
              rows={scanners}
              rowKey={({ name }) => name}
              columns={stateColumns(t)}
            />
            {test.error && <ErrorNotice error={test.error} />}
            {test.data?.map(({ name, result, detail, weaknesses, passesEncryptedOffice }) => (
              <Notice key={name} tone={weaknesses.length > 0 ? 'warn' : TEST_TONES[result]}>
                {[
                  t(`scanners.result.${result}`, { name, detail }),
                  ...weaknesses.map((weakness) => t(`scanners.weakness.${weakness}`)),
                  ...(passesEncryptedOffice ? [t('scanners.passesEncryptedOffice')] : []),
                ].join(' ')}
              </Notice>
            ))}
          </>
        )
      }
    </QueryResult>
  );
}

/** The state and the counts of each virus scanner, and a test of all of them. */

import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { Caption, StatusBadge } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { OtherGatewaysNotice } from '#ui/pages/system/alerts/other-gateways.tsx';

const REFRESH_MS = 5000;
const STATE_TONES = { up: 'good', down: 'bad', unknown: 'none' } as const;
const TEST_TONES = { detects: 'good', misses: 'warn', failed: 'bad' } as const;

type ScannerState = Awaited<ReturnType<typeof api.scanners.state.query>>['scanners'][number];

type TestOutcome = Awaited<ReturnType<typeof api.scanners.test.mutate>>[number];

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

export function ScannerStates() {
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
            {test.data?.map((outcome) => (
              <TestNotice key={outcome.name} outcome={outcome} />
            ))}
          </>
        )
      }
    </QueryResult>
  );
}

function TestNotice({ outcome }: { outcome: TestOutcome }) {
  const { t } = useTranslation();
  const { name, result, detail, weaknesses, passesEncryptedOffice } = outcome;
  const sentences = [
    t(`scanners.result.${result}`, { name, detail }),
    ...weaknesses.map((weakness) => t(`scanners.weakness.${weakness}`)),
    ...(passesEncryptedOffice ? [t('scanners.passesEncryptedOffice')] : []),
  ];
  return <Notice tone={weaknesses.length > 0 ? 'warn' : TEST_TONES[result]}>{sentences.join(' ')}</Notice>;
}

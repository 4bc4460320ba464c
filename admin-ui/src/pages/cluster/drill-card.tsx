/** The failover drill: the latest report, and a button to start another. */

import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLUSTER_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { DrillReport } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDateTime, locale } from '#ui/components/format.tsx';
import { Card } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { LoadFailure, QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, Hint, RowTitle } from '#ui/components/text.tsx';
import { SECOND_MS } from '#ui/components/time-units.ts';
import { StepList } from './operation-progress.tsx';

const REFRESH_MS = 15_000;
const ACTIVE_POLL_MS = 2_000;

const formatNotes = (t: TFunction, notes: DrillReport['problems']): string[] =>
  notes.map(({ code, params }) =>
    t(`drill.note.${code}`, { ...params, label: params.service && t(`drill.service.${params.service}`) }),
  );

export function DrillCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [isOpen, setOpen] = useState(false);
  const { data, error } = useQuery(
    trpc.drill.status.queryOptions(undefined, {
      refetchInterval: ({ state }) => (state.data?.state === 'running' ? ACTIVE_POLL_MS : REFRESH_MS),
      enabled: can('drill.status'),
    }),
  );
  if (data === undefined) return <LoadFailure title={t('drill.title')} error={error} />;
  return (
    <Card title={t('drill.title')} gap="md">
      {data ? <DrillResults report={data} /> : <Hint>{t('drill.never')}</Hint>}
      {can('drill.start') && data?.state !== 'running' && (
        <Group>
          <SecondaryButton onClick={() => setOpen(true)}>{t('drill.start.title')}</SecondaryButton>
        </Group>
      )}
      {isOpen && <DrillDialog onClose={() => setOpen(false)} />}
    </Card>
  );
}

function DrillResults({ report }: { report: DrillReport }) {
  const { t } = useTranslation();
  const { state, startedAtMs, gateways, rounds, problems, untested } = report;
  const next = gateways[rounds.length];
  const formatSeconds = (ms: number): string =>
    (ms / SECOND_MS).toLocaleString(locale(), { maximumFractionDigits: 1 });
  return (
    <>
      {state === 'running' ? (
        <Notice tone="calm">
          {next === undefined ? t('drill.finishing') : t('drill.testing', { gateway: next })}
        </Notice>
      ) : (
        <Notice tone={state === 'passed' ? 'good' : 'bad'}>
          {t(`drill.${state}`, { time: formatDateTime(startedAtMs) })}
          {problems.length > 0 && <StepList steps={formatNotes(t, problems)} />}
        </Notice>
      )}
      {rounds.map(({ gateway, measurements }) => (
        <Stack key={gateway} gap={4}>
          <RowTitle>{t('drill.without', { gateway })}</RowTitle>
          <StepList
            steps={measurements.map(({ service, endpoint, failoverMs, answeredBy }) =>
              t(failoverMs === null ? 'drill.notMoved' : 'drill.moved', {
                label: t(`drill.service.${service}`),
                endpoint,
                seconds: formatSeconds(failoverMs ?? 0),
                gateways: answeredBy.join(', ') || t('drill.another'),
              }),
            )}
          />
        </Stack>
      ))}
      {state !== 'running' && (
        <Stack gap={4}>
          <RowTitle>{t('drill.untested')}</RowTitle>
          <StepList steps={[...formatNotes(t, untested), t('drill.powerLoss'), t('drill.mailServer')]} />
        </Stack>
      )}
    </>
  );
}

function DrillDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const plan = useQuery(trpc.drill.plan.queryOptions({}, { gcTime: 0 }));
  return (
    <ReasonDialog
      needsReason={false}
      {...dialogTexts(t, 'drill.start')}
      blocked={plan.data?.obstacles.length !== 0}
      onClose={onClose}
      onConfirm={(reason) => api.drill.start.mutate({ reason })}
      invalidates={CLUSTER_QUERIES}
    >
      <QueryResult query={plan}>
        {({ gateways, obstacles }) =>
          obstacles.length === 0 ? (
            <BodyText>{t('drill.ready', { gateways: gateways.join(', ') })}</BodyText>
          ) : (
            <Notice tone="warn" title={t('drill.obstacles')}>
              <StepList steps={formatNotes(t, obstacles)} />
            </Notice>
          )
        }
      </QueryResult>
    </ReasonDialog>
  );
}

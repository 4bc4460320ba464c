/** Compares the settings of a cluster's gateways, and shares this gateway's settings through the event log. */
import { Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Card } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText, Caption, LongText, RowTitle, StatusBadge, type Tone } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { settingLabel } from './setting-texts.ts';
import { useScopeName, useTrackSettingsChange } from './settings-change.tsx';

type Comparison = Awaited<ReturnType<typeof api.settings.compare.query>>;
type SharePlan = Awaited<ReturnType<typeof api.settings.sharePlan.query>>;

const POLL_MS = 3_000;

const TONES: Readonly<Record<Comparison['gateways'][number]['state'], Tone>> = {
  applied: 'good',
  waiting: 'calm',
  restarting: 'calm',
  failed: 'bad',
  'restart-needed': 'warn',
  down: 'warn',
  'no-response': 'warn',
};

export function useComparison(enabled: boolean) {
  return useQuery(trpc.settings.compare.queryOptions(undefined, { refetchInterval: POLL_MS, enabled }));
}

export function ClusterSettingsCard() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useComparison(true);
  const [isSharing, setIsSharing] = useState(false);
  const shareButton = can('settings.share') && (
    <SecondaryButton size="xs" onClick={() => setIsSharing(true)}>
      {t('settings.share.action')}
    </SecondaryButton>
  );
  return (
    <Card title={t('settings.gateways.title')} aside={shareButton}>
      <QueryResult query={query}>{(comparison) => <Gateways {...comparison} />}</QueryResult>
      {isSharing && <ShareDialog onClose={() => setIsSharing(false)} />}
    </Card>
  );
}

function Gateways({ gateways, differences }: Comparison) {
  const { t } = useTranslation();
  return (
    <Stack gap="sm">
      {gateways.map(({ name, state, problem }) => (
        <div key={name}>
          <Group justify="space-between" gap="xs">
            <RowTitle long>{name}</RowTitle>
            <StatusBadge tone={TONES[state]} wraps>
              {t(`settings.gateways.state.${state}`)}
            </StatusBadge>
          </Group>
          {problem !== '' && <LongText>{problem}</LongText>}
        </div>
      ))}
      {differences.length > 0 && (
        <Notice tone="warn" title={t('settings.gateways.differ')}>
          {differences.map(({ name, groups, missingOn }) => {
            const detail = missingOn
              ? t('settings.gateways.missingOn', { names: missingOn.join(', ') })
              : groups.map((group) => group.join(', ')).join(' ≠ ');
            return <LongText key={name}>{`${settingLabel(t, name)}: ${detail}`}</LongText>;
          })}
          <BodyText>{t('settings.gateways.advice')}</BodyText>
        </Notice>
      )}
    </Stack>
  );
}

const TARGETS = ['file', 'gateway', 'site', 'cluster'] as const;

function ShareDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const trackChange = useTrackSettingsChange();
  const form = useForm<{ target: (typeof TARGETS)[number] }>({ target: 'file' });
  const { target } = form.values;
  const differing = target === 'file' ? undefined : target;
  const plan = useQuery(trpc.settings.sharePlan.queryOptions({ differing }));

  async function share(reason: string): Promise<void> {
    const { outcome } = await api.settings.share.mutate({ differing, reason });
    await trackChange(outcome);
    if (outcome.problem !== '') throw new Error(outcome.problem);
  }

  return (
    <ReasonDialog
      needsReason={false}
      title={t('settings.share.action')}
      explanation={t('settings.share.text')}
      blocked={!plan.isSuccess}
      onClose={onClose}
      onConfirm={share}
    >
      <SelectField
        label={t('settings.share.differing')}
        data={TARGETS.map((value) => ({ value, label: t(`settings.share.target.${value}`) }))}
        {...form.field('target')}
      />
      <QueryResult query={plan}>{(data) => <ShareRows {...data} />}</QueryResult>
    </ReasonDialog>
  );
}

function ShareRows({ rows, isWritable, file }: SharePlan) {
  const { t } = useTranslation();
  const scopeName = useScopeName();
  if (rows.length === 0) return <Notice tone="calm">{t('settings.share.nothing')}</Notice>;
  return (
    <Stack gap="xs">
      {!isWritable && <Notice tone="warn">{t('settings.share.readOnly', { file })}</Notice>}
      {rows.map(({ name, action, because: reason, scope }) => (
        <div key={name}>
          <RowTitle long>{settingLabel(t, name)}</RowTitle>
          <Caption>
            {t(`settings.share.result.${reason ?? action}`, { scope: scopeName(scope ?? 'file') })}
          </Caption>
        </div>
      ))}
    </Stack>
  );
}

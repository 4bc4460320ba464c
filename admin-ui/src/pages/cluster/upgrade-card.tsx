/** The gateways' versions and the rolling upgrade: its progress, why it has stopped, and buttons to resume or cancel it. */

import { Button, Checkbox, Group, Stack } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLUSTER_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import { reasonText } from '#ui/api/reasons.ts';
import type { UpgradePlan, UpgradeRow, UpgradeStatus } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { TextField } from '#ui/components/fields.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Card } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { LoadFailure, QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, Hint, LongText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { StepList, StepTimeline } from './operation-progress.tsx';

const REFRESH_MS = 5_000;
const ACTIVE_POLL_MS = 2_000;

export function UpgradeCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [dialog, setDialog] = useState<'begin' | 'resume' | 'cancel' | null>(null);
  const { data, error, isError } = useQuery(
    trpc.upgrade.status.queryOptions(undefined, {
      refetchInterval: ({ state }) =>
        state.data?.upgrade?.state === 'running' ? ACTIVE_POLL_MS : REFRESH_MS,
      enabled: can('upgrade.status'),
    }),
  );
  if (!data) return <LoadFailure title={t('upgrade.title')} error={error} />;
  const { upgrade } = data;
  const activeUpgrade = upgrade?.state === 'running' || upgrade?.state === 'stopped' ? upgrade : null;
  const close = (): void => setDialog(null);
  return (
    <Card title={t('upgrade.title')} gap="md">
      {activeUpgrade ? <Progress upgrade={activeUpgrade} /> : <Versions status={data} />}
      {activeUpgrade && isError && <Notice tone="calm">{t('upgrade.restarts')}</Notice>}
      {can('upgrade.begin') && (
        <Group gap="xs">
          {activeUpgrade?.state === 'stopped' && (
            <Button onClick={() => setDialog('resume')}>{t('upgrade.goOn.action')}</Button>
          )}
          <SecondaryButton onClick={() => setDialog(activeUpgrade ? 'cancel' : 'begin')}>
            {t(activeUpgrade ? 'upgrade.cancel.action' : 'upgrade.open')}
          </SecondaryButton>
        </Group>
      )}
      {dialog === 'begin' && <UpgradeDialog onClose={close} />}
      {dialog === 'resume' && activeUpgrade && (
        <ResumeUpgradeDialog upgrade={activeUpgrade} onClose={close} />
      )}
      {dialog === 'cancel' && <CancelUpgradeDialog onClose={close} />}
    </Card>
  );
}

function Versions({ status: { gateways, witnesses, upgrade, leftOut: skipped } }: { status: UpgradeStatus }) {
  const { t } = useTranslation();
  const versions = [...new Set(gateways.map(({ version }) => version))];
  const gatewaysRunning = (target: string): string =>
    gateways.flatMap(({ name, version }) => (version === target ? [name] : [])).join(', ');
  return (
    <Stack gap="xs">
      {versions.map((version) => (
        <LongText key={version}>
          {t('upgrade.runs', { version: version || '?', names: gatewaysRunning(version) })}
        </LongText>
      ))}
      {upgrade && (
        <Hint role="status">
          {t(`upgrade.${upgrade.state}`, { version: upgrade.version })}{' '}
          {upgrade.state === 'complete' &&
            witnesses.map((name) => t('upgrade.witness', { name, version: upgrade.version })).join(' ')}
        </Hint>
      )}
      {skipped.map((name) => (
        <Notice key={name} tone="warn">
          {t('upgrade.leftOut', { name })}
        </Notice>
      ))}
    </Stack>
  );
}

function Progress({ upgrade }: { upgrade: UpgradeRow }) {
  const { t } = useTranslation();
  const { version, state, gateways, done, step, byHand: isManual, detail, reason } = upgrade;
  const params = { version, name: gateways[done], step: t(`upgrade.step.${step}`) };
  const getDetail = (index: number): string => {
    if (index !== done) return t(index < done ? 'upgrade.upgraded' : 'upgrade.later', { version });
    return state === 'running' && detail !== '' ? `${params.step} (${detail})` : params.step;
  };
  return (
    <>
      {state === 'stopped' ? (
        <Notice tone="bad" title={t('upgrade.stopped', params)}>
          {detail}
        </Notice>
      ) : (
        <BodyText>{t('upgrade.running', { version })}</BodyText>
      )}
      {state === 'running' && step === 'install' && isManual && detail === '' && (
        <Notice tone="warn" title={t('upgrade.installNow', params)}>
          {t('upgrade.thenGoesOn')}
        </Notice>
      )}
      <StepTimeline steps={gateways} active={done} getDetail={getDetail} />
      {reason !== '' && <LongText>{t('cluster.replace.why', { reason })}</LongText>}
    </>
  );
}

const DEBOUNCE_MS = 600; // Each plan queries every gateway.

const usePlan = (version: string | undefined) =>
  useQuery(trpc.upgrade.plan.queryOptions({ version }, { gcTime: 0 }));

function UpgradeDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const [versionInput, setVersionInput] = useState<string | null>(null);
  const [debounced] = useDebouncedValue(versionInput, DEBOUNCE_MS);
  const newest = usePlan(undefined);
  const plan = usePlan(debounced?.trim() || undefined);
  const version = versionInput?.trim() ?? newest.data?.version ?? '';
  const availableVersions = newest.data?.offers.join(', ');
  const { data } = plan;
  const canStart =
    version !== '' && data?.version === version && data.turns.length > 0 && data.obstacles.length === 0;
  return (
    <ReasonDialog
      needsReason={false}
      {...dialogTexts(t, 'upgrade.begin')}
      blocked={!canStart}
      onClose={onClose}
      onConfirm={(reason) => api.upgrade.begin.mutate({ version, reason })}
      invalidates={CLUSTER_QUERIES}
    >
      <TextField
        label={t('upgrade.version')}
        description={
          newest.data &&
          (availableVersions ? t('upgrade.offers', { offers: availableVersions }) : t('upgrade.noOffer'))
        }
        value={versionInput ?? version}
        onChange={setVersionInput}
        autoComplete="off"
        required
      />
      <QueryResult query={plan}>{(data) => <Plan plan={data} />}</QueryResult>
    </ReasonDialog>
  );
}

function Plan({ plan }: { plan: UpgradePlan }) {
  const { version, turns: gatewayPlans, witnesses, obstacles, obstacleCodes } = plan;
  const { t } = useTranslation();
  const steps = gatewayPlans.map(({ name, drain, byHand: isManual, pausesChanges }) =>
    [
      t(`upgrade.drain.${drain}`, { name }),
      t(isManual ? 'upgrade.byHand' : 'upgrade.installs', { version }),
      ...(pausesChanges ? [t('upgrade.pausesChanges')] : []),
    ].join(' '),
  );
  const witnessSteps = witnesses.map((name) => t('upgrade.witness', { name, version }));
  return (
    <>
      {version !== '' && gatewayPlans.length > 0 && <StepList steps={[...steps, ...witnessSteps]} />}
      {gatewayPlans.length === 0 && <BodyText>{t('upgrade.allRun', { version })}</BodyText>}
      {obstacles.length > 0 && (
        <Notice tone="warn" title={t('upgrade.obstacles')}>
          <StepList
            steps={obstacles.map((fallbackText, index) => reasonText(obstacleCodes[index], fallbackText, t))}
          />
        </Notice>
      )}
    </>
  );
}

function ResumeUpgradeDialog({ upgrade, onClose }: { upgrade: UpgradeRow; onClose(): void }) {
  const { gateways, done, step } = upgrade;
  const { t } = useTranslation();
  const form = useForm({ withoutDrain: false });
  return (
    <ReasonDialog
      needsReason={false}
      title={t('upgrade.goOn.action')}
      explanation={t('upgrade.goOn.text', { name: gateways[done] })}
      onClose={onClose}
      onConfirm={(reason) => api.upgrade.goOn.mutate({ withoutDrain: form.values.withoutDrain, reason })}
      invalidates={CLUSTER_QUERIES}
    >
      {step === 'drain' && <Checkbox label={t('upgrade.withoutDrain')} {...form.checkbox('withoutDrain')} />}
    </ReasonDialog>
  );
}

function CancelUpgradeDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  return (
    <ReasonDialog
      needsReason={false}
      title={t('upgrade.cancel.action')}
      explanation={t('upgrade.cancel.text')}
      onClose={onClose}
      onConfirm={(reason) => api.upgrade.cancel.mutate({ reason })}
      invalidates={CLUSTER_QUERIES}
    />
  );
}

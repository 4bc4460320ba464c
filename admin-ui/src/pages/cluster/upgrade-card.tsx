/** The gateways' versions and the rolling upgrade: its progress, why it has stopped, and buttons to resume or cancel it. */

import { Button, Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { trpc } from '#ui/api/query-client.ts';
import type { UpgradeRow, UpgradeStatus } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { Card } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { LoadFailure } from '#ui/components/query-result.tsx';
import { BodyText, Hint, LongText } from '#ui/components/text.tsx';
import { StepTimeline } from './operation-progress.tsx';
import { CancelUpgradeDialog, ResumeUpgradeDialog, UpgradeDialog } from './upgrade-dialogs.tsx';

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

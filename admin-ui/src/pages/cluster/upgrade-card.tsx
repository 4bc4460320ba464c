/** The versions of the gateways, and their upgrade: how far it is, why it has stopped, the way on and the way out. */
import { Button, Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { UpgradeRow, UpgradeStatus } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { Notice } from '../../components/notice.tsx';
import { Card } from '../../components/surface.tsx';
import { BodyText, Hint, LongText } from '../../components/text.tsx';
import { StepTimeline } from './step-list.tsx';
import { CancelUpgradeDialog, ResumeUpgradeDialog, UpgradeDialog } from './upgrade-dialogs.tsx';

const REFRESH_MS = 5_000;
const FOLLOWED_MS = 2_000;

export function UpgradeCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [dialog, setDialog] = useState<'begin' | 'goOn' | 'cancel' | null>(null);
  const { data, isError } = useQuery({
    queryKey: ['cluster', 'upgrade'],
    queryFn: () => api.upgrade.status.query(),
    refetchInterval: ({ state }) => (state.data?.upgrade?.state === 'running' ? FOLLOWED_MS : REFRESH_MS),
    enabled: can('upgrade.status'),
  });
  if (!data) return null;
  const { upgrade } = data;
  const open = upgrade?.state === 'running' || upgrade?.state === 'stopped' ? upgrade : null;
  const close = (): void => setDialog(null);
  return (
    <Card title={t('upgrade.title')} gap="md">
      {open ? <Progress upgrade={open} /> : <Versions status={data} />}
      {open && isError && <Notice tone="calm">{t('upgrade.restarts')}</Notice>}
      {can('upgrade.begin') && (
        <Group gap="xs">
          {open?.state === 'stopped' && (
            <Button onClick={() => setDialog('goOn')}>{t('upgrade.goOn.action')}</Button>
          )}
          <SecondaryButton onClick={() => setDialog(open ? 'cancel' : 'begin')}>
            {t(open ? 'upgrade.cancel.action' : 'upgrade.open')}
          </SecondaryButton>
        </Group>
      )}
      {dialog === 'begin' && <UpgradeDialog onClose={close} />}
      {dialog === 'goOn' && open && <ResumeUpgradeDialog upgrade={open} onClose={close} />}
      {dialog === 'cancel' && <CancelUpgradeDialog onClose={close} />}
    </Card>
  );
}

function Versions({ status: { gateways, witnesses, upgrade, leftOut } }: { status: UpgradeStatus }) {
  const { t } = useTranslation();
  const versions = [...new Set(gateways.map(({ version }) => version))];
  const namesOf = (of: string): string =>
    gateways.flatMap(({ name, version }) => (version === of ? [name] : [])).join(', ');
  return (
    <Stack gap="xs">
      {versions.map((version) => (
        <LongText key={version}>
          {t('upgrade.runs', { version: version || '?', names: namesOf(version) })}
        </LongText>
      ))}
      {upgrade && (
        <Hint role="status">
          {t(`upgrade.${upgrade.state}`, { version: upgrade.version })}{' '}
          {upgrade.state === 'complete' &&
            witnesses.map((name) => t('upgrade.witness', { name, version: upgrade.version })).join(' ')}
        </Hint>
      )}
      {leftOut.map((name) => (
        <Notice key={name} tone="warn">
          {t('upgrade.leftOut', { name })}
        </Notice>
      ))}
    </Stack>
  );
}

function Progress({ upgrade }: { upgrade: UpgradeRow }) {
  const { t } = useTranslation();
  const { version, state, gateways, done, step, byHand, detail, reason } = upgrade;
  const facts = { version, name: gateways[done], step: t(`upgrade.step.${step}`) };
  const detailOf = (index: number): string => {
    if (index !== done) return t(index < done ? 'upgrade.upgraded' : 'upgrade.later', { version });
    return state === 'running' && detail !== '' ? `${facts.step} (${detail})` : facts.step;
  };
  return (
    <>
      {state === 'stopped' ? (
        <Notice tone="bad" title={t('upgrade.stopped', facts)}>
          {detail}
        </Notice>
      ) : (
        <BodyText>{t('upgrade.running', { version })}</BodyText>
      )}
      {state === 'running' && step === 'install' && byHand && detail === '' && (
        <Notice tone="warn" title={t('upgrade.installNow', facts)}>
          {t('upgrade.thenGoesOn')}
        </Notice>
      )}
      <StepTimeline steps={gateways} active={done} detailOf={detailOf} />
      <LongText>{t('cluster.replace.why', { reason })}</LongText>
    </>
  );
}

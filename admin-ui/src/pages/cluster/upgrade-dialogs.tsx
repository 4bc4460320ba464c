/** An upgrade is begun, with what it will do; it goes on after a fault; it is called off. */
import { Checkbox, TextInput } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { UpgradePlan, UpgradeRow } from '../../api/types.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { Notice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { BodyText } from '../../components/text.tsx';
import { useForm } from '../../components/use-form.ts';
import { StepList } from './step-list.tsx';

const DEBOUNCE_MS = 600; // Each plan asks every gateway.

const usePlan = (version: string | undefined) =>
  useQuery({
    queryKey: ['upgradePlan', version],
    queryFn: () => api.upgrade.plan.query({ version }),
    gcTime: 0,
  });

export function UpgradeDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const [typed, setTyped] = useState<string | null>(null);
  const [settled] = useDebouncedValue(typed, DEBOUNCE_MS);
  const newest = usePlan(undefined);
  const plan = usePlan(settled?.trim() || undefined);
  const version = typed?.trim() ?? newest.data?.version ?? '';
  const offers = newest.data?.offers.join(', ');
  const { data } = plan;
  const isPossible =
    version !== '' && data?.version === version && data.turns.length > 0 && data.obstacles.length === 0;
  return (
    <ReasonDialog
      title={t('upgrade.begin.title')}
      explanation={t('upgrade.begin.text')}
      action={t('upgrade.begin.action')}
      blocked={!isPossible}
      onClose={onClose}
      onConfirm={(reason) => api.upgrade.begin.mutate({ version, reason })}
      invalidates={[['cluster']]}
    >
      <TextInput
        label={t('upgrade.version')}
        description={newest.data && (offers ? t('upgrade.offers', { offers }) : t('upgrade.noOffer'))}
        value={typed ?? version}
        onChange={(event) => setTyped(event.currentTarget.value)}
        autoComplete="off"
        required
      />
      <QueryResult query={plan}>{(found) => <Plan plan={found} />}</QueryResult>
    </ReasonDialog>
  );
}

function Plan({ plan: { version, turns, witnesses, obstacles } }: { plan: UpgradePlan }) {
  const { t } = useTranslation();
  const steps = turns.map(({ name, drain, byHand, pausesChanges }) =>
    [
      t(`upgrade.drain.${drain}`, { name }),
      t(byHand ? 'upgrade.byHand' : 'upgrade.installs', { version }),
      ...(pausesChanges ? [t('upgrade.pausesChanges')] : []),
    ].join(' '),
  );
  const after = witnesses.map((name) => t('upgrade.witness', { name, version }));
  return (
    <>
      {version !== '' && turns.length > 0 && <StepList steps={[...steps, ...after]} />}
      {turns.length === 0 && <BodyText>{t('upgrade.allRun', { version })}</BodyText>}
      {obstacles.length > 0 && (
        <Notice tone="warn" title={t('upgrade.obstacles')}>
          <StepList steps={obstacles} />
        </Notice>
      )}
    </>
  );
}

export function ResumeUpgradeDialog({
  upgrade: { gateways, done, step },
  onClose,
}: {
  upgrade: UpgradeRow;
  onClose(): void;
}) {
  const { t } = useTranslation();
  const form = useForm({ withoutDrain: false });
  return (
    <ReasonDialog
      title={t('upgrade.goOn.action')}
      explanation={t('upgrade.goOn.text', { name: gateways[done] })}
      onClose={onClose}
      onConfirm={(reason) => api.upgrade.goOn.mutate({ withoutDrain: form.values.withoutDrain, reason })}
      invalidates={[['cluster']]}
    >
      {step === 'drain' && <Checkbox label={t('upgrade.withoutDrain')} {...form.checkbox('withoutDrain')} />}
    </ReasonDialog>
  );
}

export function CancelUpgradeDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  return (
    <ReasonDialog
      title={t('upgrade.cancel.action')}
      explanation={t('upgrade.cancel.text')}
      onClose={onClose}
      onConfirm={(reason) => api.upgrade.cancel.mutate({ reason })}
      invalidates={[['cluster']]}
    />
  );
}

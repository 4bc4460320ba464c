/** The dialogs that begin, resume and cancel a rolling upgrade. */

import { Checkbox } from '@mantine/core';
import { useDebouncedValue } from '@mantine/hooks';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLUSTER_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import { reasonText } from '#ui/api/reasons.ts';
import type { UpgradePlan, UpgradeRow } from '#ui/api/types.ts';
import { TextField } from '#ui/components/fields.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { StepList } from './operation-progress.tsx';

const DEBOUNCE_MS = 600; // Each plan queries every gateway.

const usePlan = (version: string | undefined) =>
  useQuery(trpc.upgrade.plan.queryOptions({ version }, { gcTime: 0 }));

export function UpgradeDialog({ onClose }: { onClose(): void }) {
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

export function ResumeUpgradeDialog({ upgrade, onClose }: { upgrade: UpgradeRow; onClose(): void }) {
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

export function CancelUpgradeDialog({ onClose }: { onClose(): void }) {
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

/** Previews and applies the wizard's answers, optionally leaving demo mode. The API calls demo mode `tryOut`. */

import { Button, Checkbox, Group, List, Stack, TextInput } from '@mantine/core';
import { useMutation, useQuery } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { ALL_QUERIES, invalidate } from '#ui/api/query-client.ts';
import { actionProps } from '#ui/components/buttons.tsx';
import { RadioGroupField } from '#ui/components/fields.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { PublicRootsNotice } from '#ui/pages/certificates/trust-notices.tsx';
import { AlertList } from '../alerts/alert-text.tsx';
import {
  RestartNotice,
  SettingsDifference,
  StartingProcesses,
  useSettings,
  useTrackSettingsChange,
} from '../settings/settings-change.tsx';
import { describePlan, isPlanEmpty } from './describe-plan.ts';
import { Findings } from './findings.tsx';
import { type Plan, planQuery, type SetupState, type StepProps } from './use-setup.ts';

/** Whether there are answers and the gateway matches them. */
export function useIsApplied({ answers }: SetupState): boolean {
  const hasAnswers = Object.values(answers).some(Boolean);
  const plan = useQuery({ ...planQuery(false), enabled: hasAnswers });
  return hasAnswers && plan.isSuccess && isPlanEmpty(plan.data);
}

const isCaKept = ({ findings }: Plan): boolean => findings.some(({ code }) => code === 'ca-kept');

function Changes({ plan, state }: { plan: Plan; state: SetupState }) {
  const { t } = useTranslation();
  return (
    <>
      {isPlanEmpty(plan) && <Notice tone="calm">{t('setup.plan.nothing')}</Notice>}
      <List size="sm" spacing={4} className="sg-long">
        {describePlan(plan, state, t).map((line) => (
          <List.Item key={line}>{line}</List.Item>
        ))}
      </List>
      {plan.settings.length > 0 && (
        <details className="sg-details">
          <summary>{t('setup.plan.yaml', { count: plan.settings.length })}</summary>
          <Stack mt="sm">
            <SettingsDifference entries={plan.settings} />
          </Stack>
        </details>
      )}
      <Findings findings={plan.findings} />
      <AlertList alerts={plan.problems} />
      {plan.leavesTryOut && <Notice tone="warn">{t('setup.plan.leaves')}</Notice>}
    </>
  );
}

/** Lists what a failed attempt did apply. A plan holds only the outstanding changes, so that is `attempted` minus `plan`. */
function PartlyAppliedNotice({ attempted, plan, state }: { attempted: Plan; plan: Plan; state: SetupState }) {
  const { t } = useTranslation();
  const { authority, crlUrl } = isCaKept(plan) ? attempted : plan;
  const remaining = describePlan({ ...plan, authority, crlUrl }, state, t);
  const done = describePlan(attempted, state, t).filter((line) => !remaining.includes(line));
  if (done.length === 0 || isPlanEmpty(plan)) return null;
  return (
    <Notice tone="warn" title={t('setup.unfinished.title')}>
      {t('setup.unfinished.text')} {t('setup.unfinished.done')}
      <List size="sm" spacing={4} mt={4} className="sg-long">
        {done.map((line) => (
          <List.Item key={line}>{line}</List.Item>
        ))}
      </List>
    </Notice>
  );
}

/**
 * Not React state, because the step is unmounted when the gateway leaves demo mode: the operator is then asked for a
 * password and 2FA before returning here.
 */
let isLeavingDemo = false;

interface ApplyOptions {
  readonly leaveDemo: boolean;
  readonly replaceCa: boolean;
  readonly reason: string;
}

/** Loads and applies the plan. Moves on to the next step once the gateway runs with the new settings. */
function useApplyPlan({ state, onNext }: StepProps, { leaveDemo, replaceCa, reason }: ApplyOptions) {
  const trackChange = useTrackSettingsChange();
  const settings = useSettings().data;
  const isRestarting = settings?.isRestarting === true;
  const [attempted, setAttempted] = useState<{ plan: Plan | undefined; leaveDemo: boolean } | null>(null);
  const plan = useQuery({ ...planQuery(leaveDemo, replaceCa), enabled: !isRestarting });
  const apply = useMutation({
    mutationFn: () => api.setup.carryOut.mutate({ leaveTryOut: leaveDemo, replaceCa, reason }),
    onMutate: () => setAttempted({ plan: plan.data, leaveDemo }),
    onError: () => void plan.refetch(),
    onSuccess: ({ kind }) => {
      isLeavingDemo = leaveDemo && kind === 'restarting';
    },
    onSettled: trackChange,
  });
  const { reset } = apply;
  const outcome = isRestarting ? undefined : apply.data?.kind;
  const succeeded = outcome === 'restarting' ? settings?.last?.problem === null : outcome !== 'put-back';
  useEffect(() => {
    if (outcome === undefined || outcome === 'written') return;
    isLeavingDemo = false;
    reset();
    // Refetch everything, because leaving demo mode changes even the menu.
    void invalidate(...ALL_QUERIES).then(() => succeeded && onNext());
  }, [outcome, succeeded, reset, onNext]);
  const isBackInProduction = apply.isIdle && !state.tryOut;
  useEffect(() => {
    if (!isBackInProduction || !isLeavingDemo) return;
    isLeavingDemo = false;
    onNext();
  }, [isBackInProduction, onNext]);
  return { settings, isRestarting, plan, apply, attempted, outcome };
}

export function ApplyStep({ state, onNext }: StepProps) {
  const { t } = useTranslation();
  const form = useForm({ mode: 'stay', reason: t('setup.title') });
  const { mode, reason } = form.values;
  const leaveDemo = mode === 'leave';
  const [replaceCa, setReplaceCa] = useState(false);
  const { settings, isRestarting, plan, apply, attempted, outcome } = useApplyPlan(
    { state, onNext },
    { leaveDemo, replaceCa, reason },
  );
  if (settings && isRestarting) return <RestartNotice state={settings} />;
  const modes = { stay: t('setup.mode.stay'), leave: t('setup.mode.leave') };
  return (
    <Stack>
      {state.tryOut && (
        <RadioGroupField label={t('setup.mode.label')} {...form.field('mode')} choices={modes} />
      )}
      <QueryResult query={plan}>{(data) => <Changes plan={data} state={state} />}</QueryResult>
      {(replaceCa || (plan.data && isCaKept(plan.data))) && (
        <Checkbox
          label={t('setup.replaceCa')}
          checked={replaceCa}
          onChange={(event) => setReplaceCa(event.currentTarget.checked)}
        />
      )}
      <PublicRootsNotice />
      <TextInput
        label={t('reason.label')}
        description={t('reason.help')}
        {...form.field('reason')}
        maw={560}
      />
      {settings && <RestartNotice state={settings} />}
      {apply.isPending && (
        <Notice tone="calm">
          {t('setup.working')}
          <StartingProcesses />
        </Notice>
      )}
      {outcome === 'written' && (
        <Notice tone="warn">{t('record.needsRestart', { detail: apply.data?.problem ?? '' })}</Notice>
      )}
      <ErrorNotice error={apply.error} />
      {attempted?.plan && attempted.leaveDemo === leaveDemo && plan.data && !apply.isPending && (
        <PartlyAppliedNotice attempted={attempted.plan} plan={plan.data} state={state} />
      )}
      <Group gap="sm">
        <Button {...actionProps(apply)} disabled={!plan.isSuccess}>
          {t(state.tryOut && leaveDemo ? 'setup.applyLeaving' : 'setup.apply')}
        </Button>
        <Button variant="subtle" onClick={onNext}>
          {t('setup.skip')}
        </Button>
      </Group>
    </Stack>
  );
}

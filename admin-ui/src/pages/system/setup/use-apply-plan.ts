/** Applies the setup wizard's plan, and tracks whether it has been applied. The API calls demo mode `tryOut`. */

import { useMutation, useQuery } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { api } from '#ui/api/client.ts';
import { ALL_QUERIES, invalidate } from '#ui/api/query-client.ts';
import { useSettings, useTrackSettingsChange } from '../settings/use-settings.ts';
import { isPlanEmpty } from './describe-plan.ts';
import { type Plan, planQuery, type SetupState, type StepProps } from './use-setup.ts';

/** Whether there are answers and the gateway matches them. */
export function useIsApplied({ answers }: SetupState): boolean {
  const hasAnswers = Object.values(answers).some(Boolean);
  const plan = useQuery({ ...planQuery(), enabled: hasAnswers });
  return hasAnswers && plan.isSuccess && isPlanEmpty(plan.data);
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
export function useApplyPlan({ state, onNext }: StepProps, { leaveDemo, replaceCa, reason }: ApplyOptions) {
  const trackChange = useTrackSettingsChange();
  const settings = useSettings().data;
  const isRestarting = settings?.isRestarting === true;
  const [attempted, setAttempted] = useState<{ plan: Plan | undefined; leaveDemo: boolean } | null>(null);
  const plan = useQuery({ ...planQuery({ leaveDemo, replaceCa }), enabled: !isRestarting });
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

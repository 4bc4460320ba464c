/** The setup wizard's server-side state. */
import { queryOptions, useQuery } from '@tanstack/react-query';
import { api } from '#ui/api/client.ts';

export type SetupState = Awaited<ReturnType<typeof api.setup.state.query>>;
export type Answers = SetupState['answers'];
export type Plan = Awaited<ReturnType<typeof api.setup.plan.query>>;
export type Finding = Awaited<ReturnType<typeof api.setup.check.mutate>>[number];

export const SETUP_KEY = ['setup'];

export const useSetup = () => useQuery({ queryKey: SETUP_KEY, queryFn: () => api.setup.state.query() });

export const planQuery = (leaveTryOut: boolean) =>
  queryOptions({
    queryKey: [...SETUP_KEY, 'plan', leaveTryOut],
    queryFn: () => api.setup.plan.query({ leaveTryOut }),
    staleTime: 0,
  });

export interface StepProps {
  readonly state: SetupState;
  onNext(): void;
}

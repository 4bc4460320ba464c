/** The setup wizard's server-side state. */
import { useQuery } from '@tanstack/react-query';
import type { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';

export type SetupState = Awaited<ReturnType<typeof api.setup.state.query>>;
export type Answers = SetupState['answers'];
export type Plan = Awaited<ReturnType<typeof api.setup.plan.query>>;
export type Finding = Awaited<ReturnType<typeof api.setup.check.mutate>>[number];

export const useSetup = () => useQuery(trpc.setup.state.queryOptions());

export const planQuery = ({ leaveDemo = false, replaceCa = false } = {}) =>
  trpc.setup.plan.queryOptions({ leaveTryOut: leaveDemo, replaceCa }, { staleTime: 0 });

export interface StepProps {
  readonly state: SetupState;
  onNext(): void;
}

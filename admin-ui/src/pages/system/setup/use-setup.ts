/** The setup wizard's server-side state and its steps. */
import { useQuery } from '@tanstack/react-query';
import { api } from '../../../api/client.ts';

export type SetupState = Awaited<ReturnType<typeof api.setup.state.query>>;
export type Answers = SetupState['answers'];
export type Finding = Awaited<ReturnType<typeof api.setup.check.mutate>>[number];

export const SETUP_KEY = ['setup'];

export const useSetup = () => useQuery({ queryKey: SETUP_KEY, queryFn: () => api.setup.state.query() });

export const QUESTION_NAMES = [
  'hostname',
  'domains',
  'mailServer',
  'listen',
  'nextHop',
  'authority',
  'rules',
] as const;
export const STEPS = [...QUESTION_NAMES, 'apply', 'connect', 'test'] as const;
export type QuestionName = (typeof QUESTION_NAMES)[number];
export type Step = (typeof STEPS)[number];

export interface StepProps {
  readonly state: SetupState;
  onNext(): void;
}

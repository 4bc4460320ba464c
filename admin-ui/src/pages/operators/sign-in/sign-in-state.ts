/** How operators sign in, as the parts of its page share it. */
import { useQueryClient } from '@tanstack/react-query';
import type { api } from '../../../api/client.ts';

export type SignInState = Awaited<ReturnType<typeof api.signIn.state.query>>;

export const SIGN_IN_KEY = ['sign-in'];

/** A change may demand something of the very operator who made it, or end an alarm: everything is asked again. */
export function useRefresh(): () => Promise<void> {
  const client = useQueryClient();
  return () => client.invalidateQueries();
}

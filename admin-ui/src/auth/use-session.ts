/** The signed-in operator, their permissions and their second factors. */

import { useQuery } from '@tanstack/react-query';
import { createContext, useContext } from 'react';
import { api } from '#ui/api/client.ts';
import { clearSession, trpc } from '#ui/api/query-client.ts';
import type { SessionState } from '#ui/api/types.ts';
import { setTimeZone } from '#ui/components/time-zone.ts';
import { clearUnsavedEdits } from './unsaved-edits.ts';

export function useSessionQuery() {
  return useQuery({
    queryKey: trpc.session.current.queryKey(),
    async queryFn(): Promise<SessionState | null> {
      const session = await api.session.current.query();
      if (session) setTimeZone(session.timeZone);
      return session;
    },
  });
}

/** Provided by `AuthGate`, so that a page never sees the session disappear while it is mounted. */
export const SessionContext = createContext<SessionState | null>(null);

export function useSession(): SessionState {
  const session = useContext(SessionContext);
  if (!session) throw new Error('useSession must be used inside AuthGate');
  return session;
}

/** Returns a check for whether the operator may call a procedure. Used to hide actions that would fail. */
export function useCan(): (procedure: string) => boolean {
  const { allowed } = useSession();
  return (procedure) => allowed.includes(procedure);
}

export function useSignOut(): () => Promise<void> {
  return async () => {
    clearUnsavedEdits(); // First, because the call fails if the session has already expired.
    await api.session.signOut.mutate();
    clearSession();
  };
}

/** Covers both factors and sessions, because changing a factor ends some sessions. */
export const ACCOUNT_QUERIES = [trpc.session.factors, trpc.session.list];

export const useFactors = (refetchInterval: number | false = false) =>
  useQuery(trpc.session.factors.queryOptions(undefined, { refetchInterval }));

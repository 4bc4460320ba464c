/** Loads this gateway's settings, and keeps them current while a change is applied. */

import { useQuery, useQueryClient } from '@tanstack/react-query';
import type { api } from '#ui/api/client.ts';
import { SETTINGS_QUERIES } from '#ui/api/queries.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';

export const RESTART_POLL_MS = 1_000;

export type SettingsState = Awaited<ReturnType<typeof api.settings.state.query>>;

export type SettingsEntry = SettingsState['entries'][number];

/** This gateway's settings, polled during the restart that follows a change. */
export function useSettings() {
  return useQuery(
    trpc.settings.state.queryOptions(undefined, {
      refetchInterval: ({ state }) => (state.data?.isRestarting || state.error ? RESTART_POLL_MS : false),
    }),
  );
}

/** Call after a change. The restart is inferred from the response, because the process may be gone before the next poll. */
export function useTrackSettingsChange(): (outcome: { kind: string } | undefined) => Promise<void> {
  const client = useQueryClient();
  return (outcome) => {
    if (outcome?.kind === 'restarting')
      client.setQueryData(
        trpc.settings.state.queryKey(),
        (state) => state && { ...state, isRestarting: true },
      );
    return invalidate(...SETTINGS_QUERIES);
  };
}

/** This gateway's `sealgate.yaml`, polled during the restart that follows a change. */
import { useQuery, useQueryClient } from '@tanstack/react-query';
import { api } from '../../../api/client.ts';
import { invalidate } from '../../../api/query-client.ts';

export type SettingsState = Awaited<ReturnType<typeof api.settings.state.query>>;
export type SettingsEntry = SettingsState['entries'][number];

const SETTINGS_KEY = ['settings'];
const POLL_MS = 1_000;

export function useSettings() {
  return useQuery({
    queryKey: SETTINGS_KEY,
    queryFn: () => api.settings.state.query(),
    refetchInterval: ({ state }) => (state.data?.isRestarting || state.error ? POLL_MS : false),
  });
}

/** Call after a change. The restart is inferred from the response, because the process may be gone before the next poll. */
export function useFollowChange(): (outcome: { kind: string } | undefined) => Promise<void> {
  const client = useQueryClient();
  return (outcome) => {
    if (outcome?.kind === 'restarting')
      client.setQueryData<SettingsState>(SETTINGS_KEY, (state) => state && { ...state, isRestarting: true });
    return invalidate(SETTINGS_KEY);
  };
}

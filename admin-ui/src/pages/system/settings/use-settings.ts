/** `sealgate.yaml` of this gateway, followed through the restart that a change brings. */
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

/** After a change. That a restart follows is known from the answer: the process that gave it may be gone before it is asked again. */
export function useFollowChange(): (outcome: { kind: string } | undefined) => Promise<void> {
  const client = useQueryClient();
  return (outcome) => {
    if (outcome?.kind === 'restarting')
      client.setQueryData<SettingsState>(SETTINGS_KEY, (state) => state && { ...state, isRestarting: true });
    return invalidate(SETTINGS_KEY);
  };
}

/** `sealgate.yaml` of this gateway, followed through the restart that a change brings. */
import { useQuery } from '@tanstack/react-query';
import { api } from '../../api/client.ts';

export type SettingsState = Awaited<ReturnType<typeof api.settings.state.query>>;
export type SettingsEntry = SettingsState['entries'][number];

export const SETTINGS_KEY = ['settings'];
const LOOK_MS = 1_000;

export function useSettings() {
  return useQuery({
    queryKey: SETTINGS_KEY,
    queryFn: () => api.settings.state.query(),
    refetchInterval: ({ state }) => (state.data?.isRestarting || state.error ? LOOK_MS : false),
  });
}

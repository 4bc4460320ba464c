/** The backup status, polled more often while a backup is running. */
import { useQuery } from '@tanstack/react-query';
import { api } from '../../../api/client.ts';

export type BackupState = Awaited<ReturnType<typeof api.backups.state.query>>;
export type BackupPlan = NonNullable<BackupState['plan']>;
export type BackupRun = BackupState['runs'][number];

export const BACKUPS_KEY = ['backups'];
const ACTIVE_POLL_MS = 1000;
const IDLE_POLL_MS = 5000; // A scheduled backup may start at any time.

export function useBackups() {
  return useQuery({
    queryKey: BACKUPS_KEY,
    queryFn: () => api.backups.state.query(),
    refetchInterval: ({ state }) => (state.data?.running ? ACTIVE_POLL_MS : IDLE_POLL_MS),
  });
}

/** Loads this gateway's backup plan and runs. */
import { useQuery } from '@tanstack/react-query';
import type { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';

export type BackupState = Awaited<ReturnType<typeof api.backups.state.query>>;

export type BackupPlan = NonNullable<BackupState['plan']>;

export type BackupRun = BackupState['runs'][number];

const ACTIVE_POLL_MS = 1000;
const IDLE_POLL_MS = 5000; // A scheduled backup may start at any time.

/** The backup status, polled more often while a backup is running. */
export function useBackups() {
  return useQuery(
    trpc.backups.state.queryOptions(undefined, {
      refetchInterval: ({ state }) => (state.data?.running ? ACTIVE_POLL_MS : IDLE_POLL_MS),
    }),
  );
}

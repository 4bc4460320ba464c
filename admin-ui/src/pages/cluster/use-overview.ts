/** Polls the status overview, from which the Cluster page takes its alerts and its counts of message copies. */
import { useQuery } from '@tanstack/react-query';
import { trpc } from '#ui/api/query-client.ts';

const REFRESH_MS = 5_000;

export const useOverview = () =>
  useQuery(trpc.status.overview.queryOptions(undefined, { refetchInterval: REFRESH_MS }));

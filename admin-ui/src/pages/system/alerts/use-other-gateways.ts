/** Queries the other gateways' counts for a topic, such as alerts or TLS reports. */
import { useQuery } from '@tanstack/react-query';
import type { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';

const REFRESH_MS = 15_000;

export type CountsRequest = Parameters<typeof api.status.otherGateways.query>[0];

/** Empty on a standalone gateway, at a past moment, and until the gateways have responded. */
export function useOtherGateways(request: CountsRequest) {
  const enabled = useCan()('status.otherGateways');
  const options = { refetchInterval: REFRESH_MS, enabled };
  return useQuery(trpc.status.otherGateways.queryOptions(request, options)).data ?? [];
}

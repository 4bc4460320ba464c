/** Counts from the other gateways for data that each gateway keeps locally, such as alerts and TLS results. */
import { z } from 'zod';
import type { PeerProxyClient } from '#node/cluster/peer/peer-proxy-client.ts';
import { definePeerRequest, sendRequest } from '#node/cluster/requests/gateway-requests.ts';
import type { OtherGateways } from '#node/cluster/requests/other-gateways.ts';

const DAYS_MAX = 366;

export const countsRequestSchema = z.object({
  topic: z.enum(['status', 'alerts', 'tlsResults', 'tlsReports', 'devices', 'scanners', 'rejections']),
  /** The period, for TLS results and reports. */
  days: z.number().int().min(1).max(DAYS_MAX).default(7),
});
export type CountsRequest = z.infer<typeof countsRequestSchema>;

/** The procedure that shows each topic. Only its callers get the counts. */
export const TOPIC_PROCEDURES: Readonly<Record<CountsRequest['topic'], string>> = {
  status: 'status.overview',
  alerts: 'alarms.history',
  tlsResults: 'tlsOut.statistics',
  tlsReports: 'tlsOut.reported',
  devices: 'devices.list',
  scanners: 'scanners.state',
  rejections: 'door.refused', // legacy name
};

export const GATEWAY_COUNTS = definePeerRequest(
  'gateway-counts',
  countsRequestSchema,
  z.record(z.string(), z.number()),
);

/** One other gateway's numbers for a topic. */
export interface GatewayCounts {
  readonly name: string;
  /** By what is counted, which depends on the topic. Null if the gateway did not report them. */
  readonly counts: Readonly<Record<string, number>> | null;
  /** It runs an earlier version, which may not report them. */
  readonly isOutdated: boolean;
}

interface Deps {
  readonly gateways: Pick<OtherGateways, 'queryAll'>;
  readonly peerProxy: Pick<PeerProxyClient, 'adminRequest'>;
}

export function createGatewayCountsService(deps: Deps) {
  return {
    /** Empty on a standalone gateway. */
    async list(request: CountsRequest): Promise<readonly GatewayCounts[]> {
      const responses = await deps.gateways.queryAll(async (node, isOutdated) => ({
        counts: await sendRequest(deps.peerProxy, node, GATEWAY_COUNTS, request),
        isOutdated,
      }));
      return responses.map(({ name, response }) => ({ name, counts: null, isOutdated: false, ...response }));
    },
  };
}

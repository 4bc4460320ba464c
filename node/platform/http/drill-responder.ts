/**
 * How `/healthz` takes part in a failover drill. It fails while the drill has this gateway out of service, so that load
 * balancers fail over, and it lets the drill see which gateway responded without revealing its name.
 */
import { createHash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { Layout } from '#node/platform/config/layout.ts';
import { watchDrillState } from '#node/platform/levels/run-level.ts';
import type { Log } from '#node/platform/runtime/log.ts';

/** In a request, a random challenge. In the response, its tag. */
export const DRILL_HEADER = 'x-sealgate-drill';

export const gatewayTag = (gateway: string, challenge: string): string =>
  createHash('sha256').update(`${gateway} ${challenge}`).digest('base64url');

export type DrillResponder = (request: IncomingHttpHeaders) => {
  status: 200 | 503;
  headers: IncomingHttpHeaders;
};

export function createDrillResponder(gateway: string, layout: Layout, log: Log): DrillResponder {
  const isOutOfService = watchDrillState(layout, log);
  return ({ [DRILL_HEADER]: challenge }) => ({
    status: isOutOfService() ? 503 : 200,
    headers: typeof challenge === 'string' ? { [DRILL_HEADER]: gatewayTag(gateway, challenge) } : {},
  });
}

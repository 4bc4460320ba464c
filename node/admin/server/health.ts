/**
 * Health endpoints: `/healthz` (this process is alive), `/readyz` (the gateway accepts and processes mail) and
 * `/metrics`.
 *
 * Metrics are meant for a local collector; remote or proxied requests must be authenticated.
 */

import type { FastifyInstance, FastifyRequest } from 'fastify';
import { collectDefaultMetrics, Registry } from 'prom-client';
import type { SignIn } from '#node/admin/features/access/operators/sign-in.ts';
import { scannerMetrics } from '#node/admin/features/mail/scanners/scanner-metrics.ts';
import type { ScannersService } from '#node/admin/features/mail/scanners/scanners-service.ts';
import { formatFlowMetrics } from '#node/admin/features/monitoring/metrics/flow-metrics.ts';
import { allAlerts, isReady } from '#node/admin/features/monitoring/status/status-alerts.ts';
import type { GatewayStatus, StatusService } from '#node/admin/features/monitoring/status/status-types.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { MailFlowCounters } from '#node/history/traces/flow/flow-tally.ts';
import { isLoopbackPeer } from '#node/platform/auth/peer-list.ts';
import type { DrillResponder } from '#node/platform/http/drill-responder.ts';
import { isProxied } from '#node/platform/proxy-protocol/listener.ts';
import { createGatewayGauges } from './gauges.ts';

interface HealthSources {
  readonly drill: DrillResponder;
  readonly status: StatusService;
  readonly flow: Pick<MailFlowCounters, 'totals'>;
  readonly scanners: Pick<ScannersService, 'state'>;
  readonly signIn: SignIn;
  /** Whether the request is authenticated or came over the local socket. */
  isSignedIn(request: FastifyRequest): Promise<boolean>;
}

function isLocal(request: FastifyRequest): boolean {
  if (isProxied(request.raw.socket)) return false;
  const { remoteAddress } = request.raw.socket;
  const forwarded = request.headers.forwarded ?? request.headers['x-forwarded-for'];
  return isLoopbackPeer(remoteAddress ?? '') && forwarded === undefined;
}

/**
 * The library's gauges that end in `_total`, a suffix reserved for counters. Dashboards may use these names, so they
 * become untyped instead.
 */
const MISNAMED_GAUGES = ['handles', 'requests', 'resources'];

export function serveHealth(app: FastifyInstance, sources: HealthSources): void {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry, prefix: 'sealgate_web_' });
  for (const name of MISNAMED_GAUGES)
    Object.assign(registry.getSingleMetric(`sealgate_web_nodejs_active_${name}_total`) ?? {}, {
      type: 'untyped',
    });
  const updateGauges = createGatewayGauges(registry);

  app.get('/healthz', (request, reply) => {
    const { status, headers } = sources.drill(request.headers);
    return reply
      .code(status)
      .headers(headers)
      .type('text/plain')
      .send(status === 200 ? 'ok\n' : 'failover drill\n');
  });

  app.get('/readyz', async (_request, reply) => {
    const status = await statusOrNull(sources.status);
    const ready = status !== null && isReady(status);
    const alertCodes =
      status === null ? ['status-unreachable'] : allAlerts(status, Date.now()).map((alert) => alert.code);
    const mode = status === null ? 'unknown' : (status.cluster?.condition ?? 'single');
    return reply.code(ready ? 200 : 503).send({ ready, mode, alarms: alertCodes });
  });

  app.get('/metrics', async (request, reply) => {
    if (!isLocal(request) && !(await sources.isSignedIn(request))) {
      return reply.code(403).type('text/plain').send('metrics are available only from this host\n');
    }
    updateGauges(await statusOrNull(sources.status), sources.signIn);
    const flow = formatFlowMetrics(await sources.flow.totals());
    const scans = scannerMetrics((await sources.scanners.state().catch(() => null))?.scanners ?? []);
    return reply.type(registry.contentType).send(`${await registry.metrics()}\n${scans}${flow}`);
  });
}

async function statusOrNull(service: StatusService): Promise<GatewayStatus | null> {
  try {
    return await service.status();
  } catch (error) {
    if (error instanceof AdminRefusal) return null;
    throw error;
  }
}

/** Serves the admin API (tRPC), the health endpoints and log downloads on one HTTP app. */

import { type CreateFastifyContextOptions, fastifyTRPCPlugin } from '@trpc/server/adapters/fastify';
import type { FastifyInstance } from 'fastify';
import { serveLogDownload } from '#node/admin/features/audit/log-export/log-download.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { CallLimits } from '#node/admin/server/api/call-limits.ts';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import { BODY_BYTES_MAX, findRejection } from '#node/admin/server/api/request-guard.ts';
import type { SecurityLog } from '#node/admin/server/api/security-log.ts';
import { mayReadMetrics } from '#node/admin/server/rest/token-caller.ts';
import type { MailFlowCounters } from '#node/history/traces/flow/flow-tally.ts';
import type { DrillResponder } from '#node/platform/http/drill-responder.ts';
import { securityHeaders } from '#node/platform/http/security-headers.ts';
import { ACCESS_RULES, adminRouter } from './admin-router.ts';
import { serveHealth } from './health.ts';
import { hasGatewayWideAccess, type RequestAuth } from './request-auth.ts';
import { type ContextDeps, createChangeConfirmer, createRequestContext } from './request-context.ts';

const BATCH_CALLS_MAX = 20; // A page makes about five calls at once.

export interface ApiDeps extends ContextDeps {
  /** For the metrics. */
  readonly flow: Pick<MailFlowCounters, 'totals'>;
  readonly drill: DrillResponder;
  readonly warn: SecurityLog;
}

interface FailedCall {
  readonly error: Error & { code?: string };
  readonly path: string | undefined;
  readonly ctx: AdminContext | undefined;
}

export function serveApi(
  app: FastifyInstance,
  auth: RequestAuth,
  deps: ApiDeps,
  rateLimiter: CallLimits,
): void {
  const { services, flow, signIn, log } = deps;
  app.addHook('onRequest', async (_request, reply) => {
    reply.headers(securityHeaders(auth.isTls(), null));
  });
  app.setErrorHandler((error: Error & { statusCode?: number }, request, reply) => {
    const status = error.statusCode ?? 500;
    if (status >= 500) log.error({ error: error.message, route: request.routeOptions.url }, 'request failed');
    return reply.code(status).send({ error: status >= 500 ? 'internal error' : error.message });
  });
  serveLogDownload(app, services.logExport);
  serveHealth(app, {
    drill: deps.drill,
    status: services.status,
    flow,
    scanners: services.scanners,
    signIn,
    isSignedIn: async (request) =>
      (await mayReadMetrics(services, ACCESS_RULES, request.headers.authorization)) ||
      hasGatewayWideAccess(await auth.resolveCaller(request)),
  });
  serveProcedures(app, auth, deps, rateLimiter);
}

function serveProcedures(
  app: FastifyInstance,
  auth: RequestAuth,
  deps: ApiDeps,
  rateLimiter: CallLimits,
): void {
  const { warn } = deps;
  app.register(async (api) => {
    // Attach the hooks to the routes, so that they apply however a request spells the path.
    api.addHook('onRoute', (route) => {
      route.bodyLimit = BODY_BYTES_MAX;
    });
    api.addHook('onRequest', async (request, reply) => {
      reply.header('cache-control', 'no-store');
      const rejection = await findRejection(
        request,
        async () => (await auth.resolveCaller(request)) !== null,
      );
      if (rejection === null) return;
      const [status, error] = rejection;
      warn({ address: request.ip, error }, 'request rejected');
      return reply.code(status).send({ error });
    });
    api.register(fastifyTRPCPlugin, {
      prefix: '/trpc',
      trpcOptions: {
        router: adminRouter,
        maxBatchSize: BATCH_CALLS_MAX,
        allowMethodOverride: true, // The admin UI sends queries by POST, to keep search terms out of URLs.
        createContext: (options: CreateFastifyContextOptions) =>
          createTrpcContext(deps, auth, rateLimiter, options),
        onError: (call: FailedCall) => logFailedCall(deps, call),
      },
    });
  });
}

async function createTrpcContext(
  deps: ApiDeps,
  auth: RequestAuth,
  rateLimiter: CallLimits,
  { req, res }: CreateFastifyContextOptions,
): Promise<AdminContext> {
  const caller = await auth.resolveCaller(req);
  return {
    ...createRequestContext(deps, caller, req),
    confirmChange: createChangeConfirmer(deps, res),
    token: auth.readToken(req),
    setToken: (token) => auth.setToken(res, token),
    countCall(procedure) {
      const waitSeconds = caller === null ? 0 : rateLimiter(caller.actor, procedure);
      if (waitSeconds === 0) return;
      res.header('retry-after', waitSeconds);
      throw new AdminRefusal('rate-limited', 'general.rateLimited', { seconds: waitSeconds });
    },
  };
}

function logFailedCall({ log, warn }: ApiDeps, { error, path, ctx }: FailedCall): void {
  if (error.code === 'BAD_REQUEST')
    warn({ actor: ctx?.caller?.actor, address: ctx?.address, procedure: path }, 'invalid input');
  if (error.code !== 'INTERNAL_SERVER_ERROR') return;
  const stack = error.cause instanceof Error ? error.cause.stack : undefined;
  log.error({ procedure: path, error: error.message, stack }, 'fault');
}

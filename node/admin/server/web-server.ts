/**
 * The admin server's HTTP side: the admin UI and its API for signed-in operators, and the same API for the command line
 * over a Unix socket that only the gateway's user can open.
 */

import type { TLSSocket } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { type CreateFastifyContextOptions, fastifyTRPCPlugin } from '@trpc/server/adapters/fastify';
import fastify, {
  type FastifyInstance,
  type FastifyReply,
  type FastifyRequest,
  type FastifyServerOptions,
} from 'fastify';
import type { SessionDeps } from '#node/admin/features/access/operators/sessions.ts';
import { SignIn } from '#node/admin/features/access/operators/sign-in.ts';
import { getSignInPolicy } from '#node/admin/features/access/operators/sign-in-deps.ts';
import type { ServiceView } from '#node/admin/features/access/organisations/scoped-services.ts';
import { serveLogDownload } from '#node/admin/features/audit/log-export/log-download.ts';
import { serveMailboxFiles } from '#node/admin/features/mail/demo/mailbox-files.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type CallLimits, createCallLimits } from '#node/admin/server/api/call-limits.ts';
import type { AdminContext, AdminServices, Caller } from '#node/admin/server/api/context.ts';
import {
  ANONYMOUS_BODY_BYTES_MAX,
  AT_HEADER,
  BODY_BYTES_MAX,
  CODE_HEADER,
  findRejection,
  IDLE_HEADER,
  KEEP_FORMAT_HEADER,
  MAY_DELIVER_HEADER,
  SYSTEM_USER_HEADER,
  UNCONFIRMED_HEADER,
} from '#node/admin/server/api/request-guard.ts';
import { createSecurityLog, type SecurityLog } from '#node/admin/server/api/security-log.ts';
import type { ChangeWatcher } from '#node/admin/server/api/unconfirmed-change.ts';
import { serveRestApi } from '#node/admin/server/rest/rest-server.ts';
import { mayReadMetrics } from '#node/admin/server/rest/token-caller.ts';
import type { MailFlowCounters } from '#node/history/traces/flow/flow-tally.ts';
import type { ClusterTraces } from '#node/history/traces/queries/cluster-traces.ts';
import { type PublicationFinder, servePublications } from '#node/partners/key-server/serve-publications.ts';
import { OpenConnections } from '#node/pki/tls/connection-limits.ts';
import { loadListenerCertificate } from '#node/pki/tls/listener-certificate.ts';
import { STRICT_TLS } from '#node/pki/tls/strict-tls.ts';
import { createSwitchableApp, listen } from '#node/pki/tls/switchable-app.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import { createDrillResponder, type DrillResponder } from '#node/platform/http/drill-responder.ts';
import { NO_ROUTE_SCHEMAS } from '#node/platform/http/no-route-schemas.ts';
import { securityHeaders } from '#node/platform/http/security-headers.ts';
import { listenOnUnixSocket } from '#node/platform/ipc/unix-listener.ts';
import { requireProxyProtocol } from '#node/platform/proxy-protocol/listener.ts';
import type { ProcessContext, RunningProcess } from '#node/platform/runtime/running-process.ts';
import { ACCESS_RULES, adminRouter } from './admin-router.ts';
import { serveAdminUi } from './admin-ui.ts';
import { createSessionCookie, type SessionCookie } from './api/session-cookie.ts';
import { serveHealth } from './health.ts';
import { OpenChanges } from './open-changes.ts';

const REQUEST_TIMEOUT_MS = 30_000; // Allows a 10 MB import over a slow link.
const USER_CHARS_MAX = 80; // For two system user names; Linux allows 32 for each.
const BATCH_CALLS_MAX = 20; // A page makes about five calls at once.
const PARAMETER_CHARS_MAX = 4_000; // The procedure names of a batch form one path parameter.

const UI_ROOT = fileURLToPath(new URL('../../../admin-ui/dist', import.meta.url));

export interface WebDeps {
  readonly services: AdminServices;
  readonly trace: ClusterTraces;
  /** For the metrics. */
  readonly flow: Pick<MailFlowCounters, 'totals'>;
  readonly signIn: SessionDeps;
  readonly publications: PublicationFinder;
  /** Without it, responses do not say which gateways lack a change. */
  readonly watchChange?: ChangeWatcher;
  /** The folder of the built admin UI; defaults to the one in this tree. */
  readonly uiRoot?: string | undefined;
  /** The services for one organisation's operators. */
  readonly forOrganisation: (organisation: string) => ServiceView;
}

type ApiDeps = Omit<WebDeps, 'signIn'> &
  Pick<AdminContext, 'signIn' | 'log'> & { readonly drill: DrillResponder; readonly warn: SecurityLog };

export interface WebServer {
  /** The admin UI's URL, with the port that was actually bound. */
  readonly url: string;
  /** Switches to the certificate that the settings name. */
  readonly reload: NonNullable<RunningProcess['reload']>;
  stop(): Promise<void>;
}

/** The local command line. Anyone who can open the socket owns the gateway's files anyway. */
const CLI_CALLER: Caller = {
  actor: 'cli',
  name: 'cli',
  roles: ['administrator'],
  procedures: ACCESS_RULES.allowedProcedures({ roles: ['administrator'], organisation: null }),
  areas: ACCESS_RULES.changeableAreas({ roles: ['administrator'], organisation: null }),
  organisation: null,
  mustChangePassword: false,
};

/** Metrics cover all organisations, and are not available to a session that has yet to complete its sign-in. */
const hasGatewayWideAccess = (caller: Caller | null): boolean =>
  caller?.organisation === null && !caller.mustChangePassword && !caller.mustSetUpFactor;

const canReadMailbox = (caller: Caller | null): boolean =>
  hasGatewayWideAccess(caller) && caller?.procedures.has('mailbox.get') === true;

/** How a request is authenticated: by session cookie, or by arriving over the socket. */
interface RequestAuth extends SessionCookie {
  isTls(): boolean;
  resolveCaller(request: FastifyRequest): Promise<Caller | null>;
}

export async function startWebServer(context: ProcessContext, deps: WebDeps): Promise<WebServer> {
  const { settings, layout, log } = context;
  const signIn = new SignIn(deps.signIn, deps.services.operators, ACCESS_RULES);
  const { address, port, trustedProxies } = settings.web;
  const certificate = await loadListenerCertificate(context, 'web');
  const tlsOptions = { ...STRICT_TLS, SNICallback: certificate.SNICallback };
  const browserApp = createSwitchableApp(buildAppOptions(trustedProxies), tlsOptions, certificate.initial);
  const isTls = (): boolean => browserApp.server.isTls;
  const cookies = createCookieAuth(signIn, isTls, deps.services.mailbox !== null);
  const warn = createSecurityLog(log, deps.signIn.nowMs);
  const rateLimiter = createCallLimits(
    () => getSignInPolicy(deps.signIn).callsPerMinute,
    deps.signIn.nowMs,
    warn,
  );
  const api = { ...deps, signIn, log, warn, drill: createDrillResponder(settings.node, layout, log) };
  const openChanges = new OpenChanges();
  openChanges.watch(browserApp);
  serveApi(browserApp, cookies, api, rateLimiter);
  serveRestApi(browserApp, {
    access: ACCESS_RULES,
    services: deps.services,
    log,
    warn,
    limits: rateLimiter,
    describe: async () => (await import('./describe-api.ts')).describeApi(),
    isSignedIn: async (request) => (await cookies.resolveCaller(request)) !== null,
    createContext: (caller, request, reply) => ({
      ...createRequestContext(api, caller, request),
      confirmChange: createChangeConfirmer(api, reply),
    }),
  });
  servePublications(browserApp, '/crl/*', deps.publications);
  const { mailbox } = deps.services;
  if (mailbox)
    serveMailboxFiles(browserApp, mailbox, async (request) =>
      canReadMailbox(await cookies.resolveCaller(request)),
    );
  await serveAdminUi(browserApp, deps.uiRoot ?? UI_ROOT, {
    isTls,
    hasFrames: mailbox !== null,
  });

  watchConnections(browserApp, context, warn);

  const socketApp = fastify(buildAppOptions([]));
  openChanges.watch(socketApp);
  serveApi(socketApp, createSocketAuth(signIn), api, () => 0);
  await socketApp.ready();
  const socket = await listenOnUnixSocket(layout.webSocket, {
    onConnection: (connection) => socketApp.server.emit('connection', connection),
    onLoss: (error) => log.error({ error: error.message }, 'socket of the command line'),
  });

  function warnIfExposed(): void {
    if (isTls() || isLoopback(address)) return;
    log.warn(
      { address },
      'the admin UI is exposed to the network without TLS: passwords can be read in transit',
    );
  }

  certificate.onChange((next) => {
    browserApp.server.useCertificate(next);
    warnIfExposed();
  });
  const listening = await listen(browserApp, address, port);
  const url = listening.replace('//[::1]', '//localhost').replace('//127.0.0.1', '//localhost');
  log.info({ url }, 'management page');
  warnIfExposed();
  return {
    url,
    reload: certificate.reload,
    async stop() {
      certificate.stop();
      await openChanges.waitForResponses();
      await Promise.all([browserApp.close(), socket.close()]);
      await socketApp.close();
    },
  };
}

/** Applies the PROXY protocol, logs failed TLS handshakes, and closes open connections at shutdown. */
function watchConnections(
  app: ReturnType<typeof createSwitchableApp>,
  { settings, log }: ProcessContext,
  warn: SecurityLog,
): void {
  const connections = new OpenConnections({ total: Infinity, perNetwork: Infinity });
  connections.attachTo(app.server);
  requireProxyProtocol(app.server, settings.web.proxyProtocol, log);
  app.server.on('tlsClientError', ({ code }: NodeJS.ErrnoException, { remoteAddress }: TLSSocket) => {
    // A load balancer's check connects and hangs up.
    if (code !== 'ECONNRESET') warn({ address: remoteAddress, error: code }, 'TLS handshake failed');
  });
  app.addHook('preClose', async () => connections.closeAll());
}

function buildAppOptions(trustedProxies: readonly string[]): FastifyServerOptions {
  return {
    bodyLimit: ANONYMOUS_BODY_BYTES_MAX, // Only the API routes accept more.
    requestTimeout: REQUEST_TIMEOUT_MS,
    trustProxy: trustedProxies.length > 0 ? [...trustedProxies] : false,
    forceCloseConnections: true,
    schemaController: NO_ROUTE_SCHEMAS,
    routerOptions: { maxParamLength: PARAMETER_CHARS_MAX },
  };
}

interface FailedCall {
  readonly error: Error & { code?: string };
  readonly path: string | undefined;
  readonly ctx: AdminContext | undefined;
}

function serveApi(app: FastifyInstance, auth: RequestAuth, deps: ApiDeps, rateLimiter: CallLimits): void {
  const { services, flow, signIn, log, warn } = deps;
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

/** A request's context, without a session cookie. */
function createRequestContext(deps: ApiDeps, caller: Caller | null, request: FastifyRequest): AdminContext {
  const { services, trace, forOrganisation, signIn, log } = deps;
  const organisation = caller?.organisation ?? null;
  return {
    ...(organisation === null ? { services, trace } : forOrganisation(organisation)),
    access: ACCESS_RULES,
    signIn,
    log,
    caller,
    address: request.ip ?? 'local',
    at: request.headers[AT_HEADER]?.toString(),
    keepsLogFormat: KEEP_FORMAT_HEADER in request.headers,
    token: null,
    forCaller: (otherCaller) => createRequestContext(deps, otherCaller, request),
    setToken: () => {},
  };
}

/** Reports the gateways that lack a change in response headers, so that each procedure's response body stays as it is. */
function createChangeConfirmer(
  { watchChange }: ApiDeps,
  reply: FastifyReply,
): NonNullable<AdminContext['confirmChange']> {
  return async (run) => {
    if (!watchChange) return run();
    const { result, findUnconfirmed } = await watchChange(run);
    if (!result.ok) return result;
    const { gateways, stopsMessages } = await findUnconfirmed();
    if (gateways.length === 0) return result;
    reply.header(UNCONFIRMED_HEADER, gateways.join(', '));
    if (stopsMessages) reply.header(MAY_DELIVER_HEADER, '1');
    return result;
  };
}

function createCookieAuth(signIn: SignIn, isTls: () => boolean, isDemo: boolean): RequestAuth {
  const cookie = createSessionCookie(isTls, isDemo);
  return {
    ...cookie,
    isTls,
    async resolveCaller(request) {
      const token = cookie.readToken(request);
      return token === null ? null : signIn.resolveSession(token, request.headers[IDLE_HEADER] === undefined);
    },
  };
}

function createSocketAuth(signIn: SignIn): RequestAuth {
  return {
    isTls: () => false,
    readToken: () => null,
    async resolveCaller({
      headers: { authorization, [SYSTEM_USER_HEADER]: user, [CODE_HEADER]: codeHeader },
    }) {
      if (authorization === undefined)
        return typeof user === 'string'
          ? { ...CLI_CALLER, systemUser: user.slice(0, USER_CHARS_MAX) }
          : CLI_CALLER;
      // RFC 7617 §2: the first colon ends the name.
      const [, name = '', password = ''] =
        /^([^:]*):(.*)$/s.exec(Buffer.from(authorization.replace(/^Basic /, ''), 'base64').toString()) ?? [];
      // The header holds the ID of this CLI invocation and the 2FA code.
      const [run, code] = codeHeader?.toString().split(' ') ?? [];
      return signIn.authenticateCommandLine(name, password, run && code ? { run, code } : null);
    },
    setToken: () => {},
  };
}

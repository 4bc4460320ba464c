/**
 * The admin server's HTTP side: the admin UI and its API for signed-in operators, and the same API for the command line
 * over a Unix socket that only the gateway's user can open.
 */

import type { TLSSocket } from 'node:tls';
import { fileURLToPath } from 'node:url';
import fastify, { type FastifyInstance, type FastifyServerOptions } from 'fastify';
import type { SessionDeps } from '#node/admin/features/access/operators/sessions.ts';
import { SignIn } from '#node/admin/features/access/operators/sign-in.ts';
import { getSignInPolicy } from '#node/admin/features/access/operators/sign-in-deps.ts';
import { serveMailboxFiles } from '#node/admin/features/mail/demo/mailbox-files.ts';
import { type CallLimits, createCallLimits } from '#node/admin/server/api/call-limits.ts';
import type { Caller } from '#node/admin/server/api/context.ts';
import { ANONYMOUS_BODY_BYTES_MAX } from '#node/admin/server/api/request-guard.ts';
import { createSecurityLog, type SecurityLog } from '#node/admin/server/api/security-log.ts';
import { serveRestApi } from '#node/admin/server/rest/rest-server.ts';
import { type PublicationFinder, servePublications } from '#node/partners/key-server/serve-publications.ts';
import { OpenConnections } from '#node/pki/tls/connection-limits.ts';
import { loadListenerCertificate } from '#node/pki/tls/listener-certificate.ts';
import { STRICT_TLS } from '#node/pki/tls/strict-tls.ts';
import { createSwitchableApp, listen } from '#node/pki/tls/switchable-app.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import { createDrillResponder } from '#node/platform/http/drill-responder.ts';
import { NO_ROUTE_SCHEMAS } from '#node/platform/http/no-route-schemas.ts';
import { listenOnUnixSocket } from '#node/platform/ipc/unix-listener.ts';
import { requireProxyProtocol } from '#node/platform/proxy-protocol/listener.ts';
import type { ProcessContext, RunningProcess } from '#node/platform/runtime/running-process.ts';
import { ACCESS_RULES } from './admin-router.ts';
import { serveAdminUi } from './admin-ui.ts';
import { OpenChanges } from './open-changes.ts';
import {
  createCookieAuth,
  createSocketAuth,
  hasGatewayWideAccess,
  type RequestAuth,
} from './request-auth.ts';
import { createChangeConfirmer, createRequestContext } from './request-context.ts';
import { type ApiDeps, serveApi } from './serve-api.ts';

const REQUEST_TIMEOUT_MS = 30_000; // Allows a 10 MB import over a slow link.
const PARAMETER_CHARS_MAX = 4_000; // The procedure names of a batch form one path parameter.

const NO_RATE_LIMIT: CallLimits = () => 0;

const UI_ROOT = fileURLToPath(new URL('../../../admin-ui/dist', import.meta.url));

export interface WebDeps
  extends Pick<ApiDeps, 'services' | 'trace' | 'flow' | 'watchChange' | 'forOrganisation'> {
  readonly signIn: SessionDeps;
  readonly publications: PublicationFinder;
  /** The folder of the built admin UI; defaults to the one in this tree. */
  readonly uiRoot?: string | undefined;
}

export interface WebServer {
  /** The admin UI's URL, with the port that was actually bound. */
  readonly url: string;
  /** Switches to the certificate that the settings name. */
  readonly reload: NonNullable<RunningProcess['reload']>;
  stop(): Promise<void>;
}

const canReadMailbox = (caller: Caller | null): boolean =>
  hasGatewayWideAccess(caller) && caller?.procedures.has('mailbox.get') === true;

export async function startWebServer(context: ProcessContext, deps: WebDeps): Promise<WebServer> {
  const { settings, layout, log } = context;
  const signIn = new SignIn(deps.signIn, deps.services.operators, ACCESS_RULES);
  const { address, port, trustedProxies } = settings.web;
  const certificate = await loadListenerCertificate(context, 'web');
  const tlsOptions = { ...STRICT_TLS, SNICallback: certificate.SNICallback };
  const browserApp = createSwitchableApp(buildAppOptions(trustedProxies), tlsOptions, certificate.initial);
  const isTls = (): boolean => browserApp.server.isTls;
  const cookies = createCookieAuth(signIn, { isTls, isDemo: deps.services.mailbox !== null });
  const warn = createSecurityLog(log, deps.signIn.nowMs);
  const api = { ...deps, signIn, log, warn, drill: createDrillResponder(settings.node, layout, log) };
  const openChanges = new OpenChanges();
  openChanges.watch(browserApp);
  await serveBrowserRoutes(browserApp, cookies, api, deps);
  watchConnections(browserApp, context, warn);

  const socketApp = fastify(buildAppOptions([]));
  openChanges.watch(socketApp);
  serveApi(socketApp, createSocketAuth(signIn), api, NO_RATE_LIMIT);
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

async function serveBrowserRoutes(
  app: FastifyInstance,
  cookies: RequestAuth,
  api: ApiDeps,
  deps: WebDeps,
): Promise<void> {
  const { log, warn } = api;
  const rateLimiter = createCallLimits(
    () => getSignInPolicy(deps.signIn).callsPerMinute,
    deps.signIn.nowMs,
    warn,
  );
  serveApi(app, cookies, api, rateLimiter);
  serveRestApi(app, {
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
  servePublications(app, '/crl/*', deps.publications);
  const { mailbox } = deps.services;
  if (mailbox)
    serveMailboxFiles(app, mailbox, async (request) => canReadMailbox(await cookies.resolveCaller(request)));
  await serveAdminUi(app, deps.uiRoot ?? UI_ROOT, { isTls: cookies.isTls, hasFrames: mailbox !== null });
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

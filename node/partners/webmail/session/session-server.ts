/**
 * Serves one mailbox's pages behind the front end. Nothing is served until a code, or the password and any second factor,
 * have been verified. After a gateway-issued password, only the page that replaces it is served.
 */

import fastify, { type FastifyInstance, type FastifyReply } from 'fastify';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { acceptForms, relativeRoot, requestPath, sendError, sendPage } from '#node/partners/page-kit/http.ts';
import { deadLinkPage } from '#node/partners/webmail/pages/link-pages.ts';
import { damagedPage } from '#node/partners/webmail/pages/message-pages.ts';
import { VERIFY_CODE } from '#node/partners/webmail/protocol/sign-in-requests.ts';
import { NO_ROUTE_SCHEMAS } from '#node/platform/http/no-route-schemas.ts';
import type { Method, Request, Result } from '#node/platform/ipc/port.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { SealedFileError } from '#node/storage/spool/sealed-file.ts';
import { MailboxSession } from './mailbox-session.ts';
import { serveAccount } from './serve-account.ts';
import { serveCompose } from './serve-compose.ts';
import { serveFirstMessage } from './serve-first-message.ts';
import { serveFolders } from './serve-folders.ts';
import { serveLockedMessages, withPasswordOnly } from './serve-locked.ts';
import { serveOwnKey } from './serve-own-key.ts';
import { servePassword } from './serve-password.ts';
import { servePdfReplies } from './serve-pdf-replies.ts';
import { serveTwoFactorPrompt } from './serve-two-factor.ts';
import { serveTwoFactorSetup } from './serve-two-factor-setup.ts';
import { KEY_HEADER, readVerifiedForm, type Session, type SignInPort } from './session.ts';
import { EXIT_UNCHECKED, SESSION_MS_MAX, type SessionConfig, type SessionParent } from './session-calls.ts';

const IDLE_MS = 30 * MINUTE_MS;
/** The timeout for providing the second factor. */
const SECOND_FACTOR_TIMEOUT_MS = 15 * MINUTE_MS;
const FORM_BYTES_MAX = 1024 * 1024;

/** A handler returns this to reject its request with status 403. */
const MALFORMED = Symbol('malformed');

export async function serveSession(config: SessionConfig, parent: SessionParent, log: Log): Promise<void> {
  const app: FastifyInstance = fastify({ bodyLimit: FORM_BYTES_MAX, schemaController: NO_ROUTE_SCHEMAS });
  const session = new MailboxSession(config, parent);
  const resetIdleTimer = startSessionTimers();
  acceptForms(app);
  guardRoutes(app, session, resetIdleTimer);
  serveErrorPages(app, session, log);
  serveSignIn(app, session, log);
  app.post('/sign-out', async (request, reply) => {
    if (!readVerifiedForm(request, session)) return reply.code(403).send();
    session.exitAfterResponse(reply);
    return reply.redirect('./signed-out', 303);
  });
  serveLockedMessages(app, session);
  serveFolders(app, session);
  if (config.isPdfMailbox) servePdfReplies(app, session, () => session.identifyPdfUser());
  else {
    serveCompose(app, session);
    serveFirstMessage(app, session);
    withPasswordOnly(app, session, (account) => {
      for (const serve of [serveOwnKey, servePassword, serveTwoFactorSetup, serveAccount])
        serve(account, session);
    });
  }
  await app.listen({ path: config.socket });
}

/** Ends the process when the session is idle or too old. Returns a function that restarts the idle timeout. */
function startSessionTimers(): () => void {
  let idleTimer = setTimeout(() => process.exit(0), SECOND_FACTOR_TIMEOUT_MS);
  setTimeout(() => process.exit(0), SESSION_MS_MAX).unref();
  return () => {
    clearTimeout(idleTimer);
    idleTimer = setTimeout(() => process.exit(0), IDLE_MS);
  };
}

/** Admits only the front end, and only to the routes that the stage of the sign-in allows. */
function guardRoutes(app: FastifyInstance, session: MailboxSession, onActivity: () => void): void {
  app.addHook('onRequest', async (request, reply) => {
    if (request.headers[KEY_HEADER] !== session.config.key) return reply.code(403).send();
    const { url: route } = request.routeOptions; // Use the matched route, however the path was encoded.
    const { stage } = session;
    if (route === '/open') return stage === 'new' ? undefined : reply.code(403).send();
    if (stage === 'new' || stage === 'verifying') return reply.code(403).send();
    if (route === '/sign-out') return;
    const root = relativeRoot(request);
    if (stage === 'secondFactor')
      return route === '/second' ? undefined : reply.redirect(`${root}second`, 303);
    onActivity();
    if (!session.mustChangePassword || ['/password', '/address', '/add-method'].includes(route ?? '')) return;
    const path = requestPath(request);
    if (/^\/letters\/[\w.-]+$/.test(path)) session.nextPath = path;
    return reply.redirect(`${root}password`, 303);
  });
}

function serveErrorPages(app: FastifyInstance, session: Session, log: Log): void {
  app.setNotFoundHandler((request, reply) =>
    sendPage(reply, 404, deadLinkPage(session.buildPageContext(request, null), { isKnown: false })),
  );
  app.setErrorHandler((error: Error & { statusCode?: number }, request, reply) => {
    const status = error.statusCode ?? 500;
    // The error's text is not logged, because it could quote the user's mail.
    const isDamaged = error instanceof SealedFileError;
    const fault = isDamaged ? 'damaged file' : error.name;
    if (status >= 500) log.error({ fault, route: request.routeOptions.url }, 'request failed');
    if (isDamaged) return sendPage(reply, status, damagedPage(session.buildPageContext(request, null)));
    return sendError(reply, status);
  });
}

function serveSignIn(app: FastifyInstance, session: MailboxSession, log: Log): void {
  const { config } = session;
  serveSignInCall(app, 'open', async (form, reply) => {
    session.beginSignIn(form);
    const result = await session.unlock(form).catch((error: Error) => {
      log.error({ fault: error.name }, 'cannot check a sign-in');
      return 'unavailable' as const;
    });
    if (result === 'complete') await session.completeSignIn();
    else if (result === 'unavailable') reply.raw.once('close', () => process.exit(EXIT_UNCHECKED));
    else if (result !== 'secondFactor') session.exitAfterResponse(reply);
    return result;
  });
  serveSignInCall(app, 'add-method', async (input) => {
    const code = VERIFY_CODE.params.safeParse(input);
    return code.success ? session.addMethod(code.data) : MALFORMED;
  });
  serveSignInCall(app, 'address', async () => (config.isPdfMailbox ? null : config.address));
  serveTwoFactorPrompt(app, session, {
    onVerified: () => session.completeSignIn(),
    getNextPath: () => session.getSignIn().next,
    getLanguage: () => session.getSignIn().language,
  });
}

/**
 * Serves a method of SignInPort as a route of the session process. A signed-in browser can reach these routes through
 * the proxy, so a handler that is allowed then must validate its request.
 */
function serveSignInCall<Name extends Method<SignInPort>>(
  app: FastifyInstance,
  method: Name,
  handle: (
    request: Request<SignInPort[Name]>,
    reply: FastifyReply,
  ) => Promise<Result<SignInPort[Name]> | typeof MALFORMED>,
): void {
  app.post(`/${method}`, async ({ body }, reply) => {
    const result = await handle(body as Request<SignInPort[Name]>, reply);
    return result === MALFORMED ? reply.code(403).send() : { result };
  });
}

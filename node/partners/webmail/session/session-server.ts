/**
 * Serves one mailbox's pages behind the front end. Nothing is served until a code, or the password and any second factor,
 * have been verified. After a gateway-issued password, only the page that replaces it is served. A `lock` is the mailbox's
 * private key, encrypted with the password.
 */

import { randomBytes } from 'node:crypto';
import fastify, { type FastifyInstance, type FastifyReply } from 'fastify';
import type { Language } from '#domain/kernel/language.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { MessageHeader } from '#domain/partners/webmail/message-header.ts';
import type { PasswordLock } from '#domain/partners/webmail/password-lock.ts';
import { decryptWithPassword, encryptWithPassword } from '#node/formats/crypto/password-lock.ts';
import { html } from '#node/partners/page-kit/html.ts';
import { acceptForms, relativeRoot, requestPath, sendError, sendPage } from '#node/partners/page-kit/http.ts';
import { Keyring } from '#node/partners/webmail/mailbox/keyring.ts';
import { type OpenMailbox, openMailbox } from '#node/partners/webmail/mailbox/open-mailbox.ts';
import {
  hasSecondFactor,
  NO_SECOND_FACTOR,
  openSecondFactor,
  type SecondFactor,
  sealSecondFactor,
} from '#node/partners/webmail/mailbox/second-factor.ts';
import { deadLinkPage } from '#node/partners/webmail/pages/link-pages.ts';
import { damagedPage } from '#node/partners/webmail/pages/message-pages.ts';
import { mailboxNav } from '#node/partners/webmail/pages/navigation.ts';
import { MAILBOX_NAME } from '#node/partners/webmail/protocol/delivery.ts';
import {
  type CodeMethod,
  type EnteredCode,
  VERIFY_CODE,
} from '#node/partners/webmail/protocol/sign-in-requests.ts';
import { findOwnDomain, selectBranding } from '#node/partners/webmail/protocol/site-branding.ts';
import { NO_ROUTE_SCHEMAS } from '#node/platform/http/no-route-schemas.ts';
import type { Method, Request, Result } from '#node/platform/ipc/port.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { SealedFileError } from '#node/storage/spool/sealed-file.ts';
import { serveAccount, serveOwnKey, servePassword } from './serve-account.ts';
import { serveCompose } from './serve-compose.ts';
import { serveFirstMessage } from './serve-first-message.ts';
import { serveFolders } from './serve-folders.ts';
import { serveLockedMessages, withPasswordOnly } from './serve-locked.ts';
import { findReplyableMessage, servePdfReplies } from './serve-pdf-replies.ts';
import { serveSecondFactor, serveTwoFactorPrompt } from './serve-two-factor.ts';
import {
  KEY_HEADER,
  LANGUAGE_HEADER,
  readVerifiedForm,
  type Session,
  type SignInForm,
  type SignInPort,
  type SignInRefusal,
} from './session.ts';
import { EXIT_UNCHECKED, SESSION_MS_MAX, type SessionConfig, type SessionParent } from './session-calls.ts';
import { sealSignIn } from './sign-in-details.ts';
import { unlockWithAddressCode, unlockWithCode, unlockWithPassword } from './unlock.ts';

const IDLE_MS = 30 * MINUTE_MS;
/** The timeout for providing the second factor. */
const SECOND_FACTOR_TIMEOUT_MS = 15 * MINUTE_MS;
/** After this many wrong passwords the session ends, so further guesses must go through the rate-limited sign-in. */
const GUESSES_MAX = 6;
const EXIT_DELAY_MS = 500;
const FORM_BYTES_MAX = 1024 * 1024;

/** A handler returns this to reject its request with status 403. */
const MALFORMED = Symbol('malformed');

export async function serveSession(
  initialConfig: SessionConfig,
  parent: SessionParent,
  log: Log,
): Promise<void> {
  const app: FastifyInstance = fastify({ bodyLimit: FORM_BYTES_MAX, schemaController: NO_ROUTE_SCHEMAS });
  const config = { ...initialConfig, address: '', peer: '', pdfProof: '' };
  let signIn: Omit<SignInForm, 'password' | 'code' | 'addressCode'> | null = null;
  let privateKey: Buffer | null = null;
  const keyring = new Keyring();
  let mailbox: OpenMailbox | null = null;
  let lock: PasswordLock | null = config.lock;
  let secondFactor: SecondFactor = NO_SECOND_FACTOR;
  let guesses = 0;
  let pdfMessage: MessageHeader | undefined;
  /** Pages about no particular message, such as a reply's confirmation, keep the branding of the last one. */
  let brandingDomain: string | undefined;
  const requireOpen = <T>(value: T | null): T => {
    if (value === null) throw new Error('the mailbox is closed');
    return value;
  };
  const session: Session = {
    config,
    parent,
    getMailbox: () => requireOpen(mailbox),
    formToken: randomBytes(16).toString('base64url'),
    mustChangePassword: config.mustChangePassword,
    isInvited: false,
    nextPath: '/inbox',
    getPrivateKey: () => requireOpen(privateKey),
    keyring,
    async verifyPassword(password) {
      guesses += 1; // Count the attempt before checking it, so that concurrent attempts gain nothing.
      if (guesses > GUESSES_MAX || lock === null) return false;
      const isCorrect = (await decryptWithPassword(password, lock)) !== null;
      if (isCorrect) guesses = 0;
      else if (guesses >= GUESSES_MAX) setTimeout(() => process.exit(0), EXIT_DELAY_MS);
      return isCorrect;
    },
    async setPassword(password) {
      const next = await encryptWithPassword(password, requireOpen(privateKey), false);
      await parent.setPassword({ lock: next });
      lock = next;
      guesses = 0;
      session.mustChangePassword = false;
    },
    getSecondFactor: () => secondFactor,
    async setSecondFactor(factor) {
      await parent.saveSecondFactor({ sealed: sealSecondFactor(factor, config.publicKey) });
      secondFactor = factor;
    },
    buildPageContext(request, returnPath, domain) {
      const language = request.headers[LANGUAGE_HEADER] as Language;
      const root = relativeRoot(request);
      brandingDomain = findOwnDomain(config.shared, domain) ?? brandingDomain;
      const branding = selectBranding(config.shared, {
        language,
        host: request.host,
        domain: brandingDomain,
      });
      const pageContext = { language, branding, root, returnPath };
      if (session.mustChangePassword || mailbox === null) return pageContext;
      const nav = config.isPdfMailbox && config.pdfProof === '' ? html`` : mailboxNav(pageContext);
      const hasAccount = !config.isPdfMailbox && keyring.has('password');
      return {
        ...pageContext,
        extras: { nav, hasAccount, styleSheets: ['mailbox.css'], scripts: ['mailbox.js'] },
      };
    },
    exitAfterResponse(reply) {
      reply.raw.once('close', () => process.exit(0));
    },
  };

  /** Called when both factors have been verified. */
  async function completeSignIn(): Promise<void> {
    const { browser, peer } = requireOpen(signIn);
    const about = sealSignIn({ browser, peer }, config.publicKey);
    await parent.recordSignIn({ about, methods: keyring.methods });
    mailbox = openMailbox(config.folder, keyring, parent);
    if (config.isPdfMailbox) await identifyPdfUser().catch(() => {}); // A damaged message must not prevent the sign-in.
  }

  async function identifyPdfUser(): Promise<MessageHeader | undefined> {
    pdfMessage ??= await findReplyableMessage(requireOpen(mailbox));
    const { replyAs } = pdfMessage ?? {};
    if (replyAs) Object.assign(config, { address: replyAs.address, pdfProof: replyAs.proof });
    return pdfMessage;
  }

  let idleTimer = setTimeout(() => process.exit(0), SECOND_FACTOR_TIMEOUT_MS);
  setTimeout(() => process.exit(0), SESSION_MS_MAX).unref();
  acceptForms(app);
  app.addHook('onRequest', async (request, reply) => {
    if (request.headers[KEY_HEADER] !== config.key) return reply.code(403).send();
    const { url: route } = request.routeOptions; // Use the matched route, however the path was encoded.
    if (route === '/open') return signIn === null ? undefined : reply.code(403).send();
    if (privateKey === null) return reply.code(403).send();
    if (route === '/sign-out') return;
    const root = relativeRoot(request);
    if (mailbox === null) return route === '/second' ? undefined : reply.redirect(`${root}second`, 303);
    clearTimeout(idleTimer);
    idleTimer = setTimeout(() => process.exit(0), IDLE_MS);
    if (!session.mustChangePassword || ['/password', '/address', '/add-method'].includes(route ?? '')) return;
    const path = requestPath(request);
    if (/^\/letters\/[\w.-]+$/.test(path)) session.nextPath = path;
    return reply.redirect(`${root}password`, 303);
  });
  app.setNotFoundHandler((request, reply) =>
    sendPage(reply, 404, deadLinkPage(session.buildPageContext(request, null), null)),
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

  async function openByPassword(password: string): Promise<'complete' | 'secondFactor' | SignInRefusal> {
    const unlocked = await unlockWithPassword(parent, config, password);
    if (typeof unlocked === 'string') return unlocked;
    ({ key: privateKey, lock } = unlocked);
    keyring.add('password', privateKey, config.verifiedMethods);
    secondFactor = openSecondFactor(config.sealedSecondFactor, keyring.getKey('password'));
    const needsEmailedCode = config.shared.secondFactor === 'mail' && !keyring.has('email');
    return config.isPdfMailbox || !(hasSecondFactor(secondFactor) || needsEmailedCode)
      ? 'complete'
      : 'secondFactor';
  }

  function addKey(method: CodeMethod, key: Buffer | SignInRefusal): 'complete' | SignInRefusal {
    if (typeof key === 'string') return key;
    privateKey ??= key;
    keyring.add(method, key);
    return 'complete';
  }

  const addCode = async (code: EnteredCode) =>
    addKey(code.method, await unlockWithCode(parent, config, code));

  async function open({ address, password, code, addressCode, isInvited = false }: SignInForm) {
    session.isInvited = isInvited;
    if (addressCode !== undefined) {
      session.mustChangePassword = false;
      return addKey('email', await unlockWithAddressCode(parent, config, address, addressCode));
    }
    if (code) {
      session.mustChangePassword = false;
      return config.sealedSecondFactor === null ? addCode(code) : 'hasTwoFactor';
    }
    const result = await openByPassword(password);
    // A PDF's mailbox is opened by the name in its link, and an account by its address.
    return MAILBOX_NAME.test(address) === config.isPdfMailbox || result === 'unavailable' ? result : 'wrong';
  }

  serveSignInCall(app, 'open', async (form, reply) => {
    const { address, next, language, browser, peer } = form;
    signIn = { address, next, language, browser, peer };
    Object.assign(config, { address, peer });
    const result = await open(form).catch((error: Error) => {
      log.error({ fault: error.name }, 'cannot check a sign-in');
      return 'unavailable' as const;
    });
    if (result === 'complete') await completeSignIn();
    else if (result === 'unavailable') reply.raw.once('close', () => process.exit(EXIT_UNCHECKED));
    else if (result !== 'secondFactor') session.exitAfterResponse(reply);
    return result;
  });
  serveSignInCall(app, 'add-method', async (input) => {
    const code = VERIFY_CODE.params.safeParse(input);
    if (!code.success) return MALFORMED;
    const result = await addCode(code.data);
    await parent.setVerifiedMethods({ methods: keyring.methods });
    if (result === 'complete') mailbox = openMailbox(config.folder, keyring, parent); // It has more messages now.
    return result;
  });
  serveSignInCall(app, 'address', async () => (config.isPdfMailbox ? null : config.address));
  serveTwoFactorPrompt(app, session, {
    onVerified: completeSignIn,
    getNextPath: () => requireOpen(signIn).next,
    getLanguage: () => requireOpen(signIn).language,
  });
  app.post('/sign-out', async (request, reply) => {
    if (!readVerifiedForm(request, session)) return reply.code(403).send();
    session.exitAfterResponse(reply);
    return reply.redirect('./signed-out', 303);
  });
  serveLockedMessages(app, session);
  serveFolders(app, session);
  if (config.isPdfMailbox) servePdfReplies(app, session, identifyPdfUser);
  else {
    serveCompose(app, session);
    serveFirstMessage(app, session);
    withPasswordOnly(app, session, (account) => {
      for (const serve of [serveOwnKey, servePassword, serveSecondFactor, serveAccount])
        serve(account, session);
    });
  }
  await app.listen({ path: config.socket });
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

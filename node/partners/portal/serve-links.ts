/**
 * The portal's entry points: a PDF's link, which asks for the pair's password, the page for a forgotten one, and an
 * invitation's link for choosing one. A pair is one sender and one recipient, who share a PDF password.
 */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { isLanguage } from '#domain/kernel/language.ts';
import type { PageContext } from '#node/partners/page-kit/frame.ts';
import type { PasswordForm } from '#node/partners/page-kit/password-form.ts';
import { SESSIONS_MAX, type SignedIn, type ValidLink } from '#node/partners/portal/backend/port.ts';
import { senderAskedPage } from '../page-kit/ask-sender.ts';
import { isCrossSiteNavigation, sendError, sendPage } from '../page-kit/http.ts';
import { lockedText } from '../page-kit/texts.ts';
import { forgotPage, replyCodePage } from './pages/forgot-pages.ts';
import {
  codePage,
  invitationPage,
  outcomePage,
  redirectPage,
  type SignInError,
  signInPage,
} from './pages/sign-in-pages.ts';
import { portalTexts } from './pages/texts.ts';
import { formFields, type Portal, unbrandedPageContext } from './portal.ts';

const TOKEN = /^[A-Za-z0-9_-]{1,4000}$/;
const CODE_CHARS_MAX = 40;

/** Only paths within this portal, never another host. */
const RETURN_PATH =
  /^(?:(?:answer|forgot|register)\/[A-Za-z0-9_-]{1,3000}|letter\/[A-Za-z0-9_-]{16}\/(?:reply|sent|earlier|password))$/;

type LinkRoute = { Params: { link: string } };

interface OpenedLink {
  readonly link: ValidLink;
  readonly pageContext: PageContext;
}

export function serveLinks(app: FastifyInstance, portal: Portal): void {
  serveSignIn(app, portal);
  serveSignInCode(app, portal);
  serveForgottenPassword(app, portal);
  serveInvitation(app, portal);
  serveLanguageForm(app, portal);
}

function serveSignIn(app: FastifyInstance, portal: Portal): void {
  const { backend, cookies } = portal;

  app.get<LinkRoute>('/answer/:link', async (request, reply) => {
    const opened = await openLinkOrSendError(portal, request, reply, 'reply');
    if (!opened) return reply;
    const { link } = request.params;
    if (isCrossSiteNavigation(request))
      return sendPage(
        reply.header('refresh', `0; url=./${link}?again`),
        200,
        redirectPage(opened.pageContext, `./${link}?again`),
      );
    const sessions = cookies
      .listSessions(request)
      .filter((session) => TOKEN.test(session))
      .slice(0, SESSIONS_MAX);
    const resumed = sessions.length === 0 ? null : await backend.resume({ link, sessions });
    if (resumed) return startSession(portal, request, reply, resumed, '../');
    return sendPage(reply, 200, signInPage(opened.pageContext, opened.link, null));
  });

  app.post<LinkRoute>('/answer/:link', async (request, reply) => {
    const opened = await openLinkOrSendError(portal, request, reply, 'reply');
    if (!opened) return reply;
    const fields = formFields(request);
    const showForm = (status: number, problem: SignInError): FastifyReply =>
      sendPage(reply, status, signInPage(opened.pageContext, opened.link, problem));
    const password = fields.get('password') ?? '';
    const result = await backend.signIn({ link: request.params.link, password, address: request.ip });
    switch (result.kind) {
      case 'signed-in':
        return startSession(portal, request, reply, result, '../');
      case 'code':
        return sendPage(
          reply,
          200,
          codePage({ ...opened.pageContext, returnPath: null }, result.pending, null),
        );
      case 'locked':
        return showForm(429, { kind: 'locked', waitMs: result.waitMs });
      case 'wrong':
        return showForm(403, { kind: 'wrong' });
      case 'unavailable':
        return sendPage(reply, 503, outcomePage(opened.pageContext, 'unavailable'));
      case 'expired':
      case 'unknown':
        return sendPage(reply, 404, outcomePage(opened.pageContext, result.kind));
    }
  });
}

/** The code that a sign-in may require after the password. */
function serveSignInCode(app: FastifyInstance, portal: Portal): void {
  app.post('/code', async (request, reply) => {
    const fields = formFields(request);
    const pending = fields.get('pending') ?? '';
    const pageContext = unbrandedPageContext(portal, request);
    const showForm = (status: number, problem: SignInError): FastifyReply =>
      sendPage(reply, status, codePage(pageContext, pending, problem));
    if (!TOKEN.test(pending)) return sendPage(reply, 404, outcomePage(pageContext, 'unknown'));
    const code = (fields.get('code') ?? '').slice(0, CODE_CHARS_MAX);
    const result = await portal.backend.confirm({ pending, code, address: request.ip });
    switch (result.kind) {
      case 'signed-in':
        return startSession(portal, request, reply, result, './');
      case 'locked':
        return showForm(429, { kind: 'locked', waitMs: result.waitMs });
      case 'wrong':
        return showForm(403, { kind: 'wrong' });
      case 'unavailable':
        return sendPage(reply, 503, outcomePage(pageContext, 'unavailable'));
      case 'expired':
      case 'unknown':
      case 'code':
        return sendPage(reply, 410, outcomePage(pageContext, 'codeExpired'));
    }
  });
}

function serveForgottenPassword(app: FastifyInstance, portal: Portal): void {
  app.get<LinkRoute>('/forgot/:link', async (request, reply) => {
    const opened = await openLinkOrSendError(portal, request, reply, 'reply');
    return opened
      ? sendPage(reply, 200, forgotPage(opened.pageContext, opened.link, request.params.link, null))
      : reply;
  });

  app.post<LinkRoute>('/forgot/:link', async (request, reply) => {
    const opened = await openLinkOrSendError(portal, request, reply, 'reply');
    if (!opened) return reply;
    return formFields(request).has('ask')
      ? askSender(portal, request, reply, opened)
      : signInWithCode(portal, request, reply, opened);
  });
}

async function askSender(
  { backend }: Portal,
  request: FastifyRequest<LinkRoute>,
  reply: FastifyReply,
  opened: OpenedLink,
): Promise<FastifyReply> {
  const { pageContext } = opened;
  const { link } = request.params;
  const { kind } = await backend.askSender({ link });
  if (kind === 'asked')
    return sendPage(reply, 200, senderAskedPage(pageContext, opened.link.sender, `answer/${link}`));
  if (kind === 'expired') return sendPage(reply, 410, outcomePage(pageContext, kind));
  const error = portalTexts(pageContext.language)('pdfPassword.notAsked');
  return sendPage(reply, 503, forgotPage(pageContext, opened.link, link, error));
}

/** Verifies the form's code, or sends one if the form has none yet. */
async function signInWithCode(
  portal: Portal,
  request: FastifyRequest<LinkRoute>,
  reply: FastifyReply,
  opened: OpenedLink,
): Promise<FastifyReply> {
  const { backend } = portal;
  const { pageContext } = opened;
  const { link } = request.params;
  const t = portalTexts(pageContext.language);
  const fields = formFields(request);
  const showError = (status: number, error: string): FastifyReply =>
    sendPage(reply, status, forgotPage(pageContext, opened.link, link, error));
  const method = opened.link.codeMethods.find((candidate) => candidate === fields.get('method'));
  if (!method) return showError(403, t('forgot.notSent'));
  const code = fields.get('code')?.slice(0, CODE_CHARS_MAX);
  const showCodeForm = (status: number, error: string | null): FastifyReply =>
    sendPage(reply, status, replyCodePage({ ...pageContext, returnPath: null }, method, error));
  if (code === undefined) {
    const sent = await backend.sendCode({ link, method, language: pageContext.language });
    if (sent.kind === 'locked') return showError(429, lockedText(pageContext.language, sent.waitMs));
    return sent.kind === 'sent' ? showCodeForm(200, null) : showError(503, t('forgot.notSent'));
  }
  const result = await backend.signInWithCode({ link, method, code });
  if (result.kind === 'signed-in') return startSession(portal, request, reply, result, '../');
  if (result.kind === 'unavailable') return showCodeForm(503, t('outcomes.unavailable.text'));
  return result.kind === 'wrong' ? showCodeForm(403, t('wrongCode')) : showError(410, t('forgot.expired'));
}

function serveInvitation(app: FastifyInstance, portal: Portal): void {
  app.get<LinkRoute>('/register/:link', async (request, reply) => {
    const opened = await openLinkOrSendError(portal, request, reply, 'invitation');
    if (opened) sendPage(reply, 200, renderInvitation(opened, null));
    return reply;
  });

  app.post<LinkRoute>('/register/:link', async (request, reply) => {
    const opened = await openLinkOrSendError(portal, request, reply, 'invitation');
    if (!opened) return reply;
    const fields = formFields(request);
    const password = fields.get('password') ?? '';
    if (password !== fields.get('again')) return sendPage(reply, 422, renderInvitation(opened, 'differ'));
    const result = await portal.backend.register({ link: request.params.link, password });
    if (result.kind === 'refused') return sendPage(reply, 422, renderInvitation(opened, result.problem));
    const status = {
      registered: 200,
      used: 410,
      expired: 410,
      elsewhere: 403,
      unknown: 404,
      unavailable: 503,
    }[result.kind];
    return sendPage(reply, status, outcomePage({ ...opened.pageContext, returnPath: null }, result.kind));
  });
}

function serveLanguageForm(app: FastifyInstance, { backend, cookies }: Portal): void {
  app.post('/language', async (request, reply) => {
    const fields = formFields(request);
    const language = fields.get('language');
    const returnPath = fields.get('here') ?? '';
    if (!isLanguage(language) || !RETURN_PATH.test(returnPath)) return sendError(reply, 400);
    cookies.setLanguage(reply, language);
    const session = cookies.getSession(request, /^letter\/([^/]+)/.exec(returnPath)?.[1] ?? null);
    if (session !== null) await backend.setLanguage({ session, language });
    return reply.redirect(`./${returnPath}`, 303);
  });
}

/** Returns the opened link with its page context, or sends an error page and returns null. */
async function openLinkOrSendError(
  portal: Portal,
  request: FastifyRequest<LinkRoute>,
  reply: FastifyReply,
  kind: ValidLink['kind'],
): Promise<OpenedLink | null> {
  const { backend, cookies } = portal;
  const linkState = await backend.open({ link: request.params.link });
  if (linkState.kind === kind) {
    const language = cookies.getLanguage(request) ?? linkState.language;
    const returnPath = `${request.routeOptions.url?.split('/')[1]}/${request.params.link}`;
    return {
      link: linkState,
      pageContext: { language, branding: linkState.branding, root: '../', returnPath },
    };
  }
  const pageContext = unbrandedPageContext(portal, request);
  if (linkState.kind === 'expired') {
    const language = cookies.getLanguage(request) ?? linkState.language;
    sendPage(reply, 410, outcomePage({ ...pageContext, branding: linkState.branding, language }, 'expired'));
  } else if (linkState.kind === 'unavailable') sendPage(reply, 503, outcomePage(pageContext, 'unavailable'));
  else sendPage(reply, 404, outcomePage(pageContext, 'unknown'));
  return null;
}

function startSession(
  { cookies }: Portal,
  request: FastifyRequest,
  reply: FastifyReply,
  { session, messageKey }: SignedIn,
  root: './' | '../',
): FastifyReply {
  cookies.evictOldSessions(request, reply, session);
  cookies.setSession(reply, messageKey, session);
  return reply.redirect(`${root}letter/${messageKey}/reply`, 303);
}

function renderInvitation({ link, pageContext }: OpenedLink, problem: PasswordForm['problem']): string {
  const { charactersMin, sender, username } = link;
  return invitationPage(pageContext, sender, { charactersMin, username, problem, formToken: null });
}

/**
 * The pages behind the short link of a PDF message (protocol/pdf-link.ts). They lead to the copy that the PDF's password
 * opens, or to the one in the recipient's account, whichever the visitor can open.
 */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { senderAskedPage } from '#node/partners/page-kit/ask-sender.ts';
import { isCrossSiteNavigation, sendPage } from '#node/partners/page-kit/http.ts';
import { deadLinkPage } from '#node/partners/webmail/pages/link-pages.ts';
import {
  type PdfLinkView,
  pdfForgotPage,
  pdfLinkPage,
  pdfSenderLabel,
} from '#node/partners/webmail/pages/pdf-pages.ts';
import { removedPage } from '#node/partners/webmail/pages/recall-page.ts';
import { redirectPage } from '#node/partners/webmail/pages/sign-in-pages.ts';
import { callGateway } from '#node/partners/webmail/protocol/gateway-request.ts';
import {
  decryptLinkPayload,
  decryptLinkPayloadAs,
  LINK_TOKEN,
  linkDigest,
} from '#node/partners/webmail/protocol/message-link.ts';
import {
  PDF_LINK_PATH,
  pdfLinkPayloadSchema,
  REQUEST_PDF_PASSWORD,
} from '#node/partners/webmail/protocol/pdf-link.ts';
import type { LinkTarget } from './front-end-calls.ts';
import { attemptSignIn, PASSWORD_CHARS_MAX, type SignInFailure } from './sign-in.ts';
import { getSharedSettings, type Site } from './site.ts';

type PdfLinkRequest = FastifyRequest<{ Params: { token: string }; Querystring: { forgot?: unknown } }>;

export function servePdfLinks(app: FastifyInstance, site: Site): void {
  const handler = (request: PdfLinkRequest, reply: FastifyReply) => respond(site, request, reply);
  app.route({ method: ['GET', 'POST'], url: `/${PDF_LINK_PATH}/:token`, handler });
}

const lookUpTarget = ({ parent, visitors }: Site, request: PdfLinkRequest, token: string) =>
  parent.resolveLink({ digest: linkDigest(token), cookieDigest: visitors.getBrowserDigest(request) });

async function findAccountCopy(site: Site, request: PdfLinkRequest, token: string | undefined) {
  const target = token === undefined ? null : await lookUpTarget(site, request, token);
  const card = token && target?.card && !target.isDeleted ? decryptLinkPayload(target.card, token) : null;
  if (!token || !target || !card) return null;
  const { signIn } = card.grant;
  // Only the password unlocks the second factor, so it comes before any code.
  const methods = target.hasTwoFactor && target.session !== 'same' ? [] : signIn;
  const codes = methods.filter((method) => method !== 'password');
  const hasOwnPassword =
    target.issuedPassword === null && (signIn.includes('password') || target.hasTwoFactor);
  return { token, target, address: card.address, codes, hasOwnPassword };
}

async function respond(site: Site, request: PdfLinkRequest, reply: FastifyReply): Promise<FastifyReply> {
  const { token } = request.params;
  const path = LINK_TOKEN.test(token) ? `${PDF_LINK_PATH}/${token}` : null;
  const target = path === null ? null : await lookUpTarget(site, request, token);
  const card = target?.card ? decryptLinkPayloadAs(pdfLinkPayloadSchema, target.card, token) : null;
  const pageContext = await site.buildPageContext(request, path, card?.sender);
  if (target?.removal) return sendPage(reply, 404, removedPage(pageContext, target.removal));
  if (!path || !target || !card || target.isDeleted)
    return sendPage(reply, 404, deadLinkPage(pageContext, { isKnown: Boolean(target) }));
  if (isCrossSiteNavigation(request)) return sendPage(reply, 200, redirectPage(pageContext, path));
  const account = await findAccountCopy(site, request, card.accountLink);
  const view: PdfLinkView = { pageContext, token, card, account };
  if (request.method !== 'POST') {
    if (request.query.forgot !== undefined) return sendPage(reply, 200, pdfForgotPage(view));
    const opened = [target, account?.target].find((candidate) => candidate?.session === 'authorized');
    return opened
      ? reply.redirect(`../letters/${opened.item}`, 303)
      : sendPage(reply, 200, pdfLinkPage(view, null));
  }
  const fields = request.body as URLSearchParams;
  if (fields.has('ask')) return askSender(site, reply, view);
  const password = (fields.get('password') ?? '').slice(0, PASSWORD_CHARS_MAX);
  const outcome = await signInWithPassword(site, request, reply, { password, card, target, account });
  return typeof outcome === 'string'
    ? reply.redirect(`../${outcome}`, 303)
    : sendPage(reply, outcome.status, pdfLinkPage(view, outcome.problem));
}

async function askSender(site: Site, reply: FastifyReply, view: PdfLinkView): Promise<FastifyReply> {
  const { pageContext, token, card } = view;
  const shared = await getSharedSettings(site);
  const params = { proof: card.proof, acceptsUnknown: true };
  const result = shared && (await callGateway(site.parent, shared, REQUEST_PDF_PASSWORD, params));
  return result === true
    ? sendPage(reply, 200, senderAskedPage(pageContext, pdfSenderLabel(card), `${PDF_LINK_PATH}/${token}`))
    : sendPage(reply, 503, pdfForgotPage(view, { hasFailed: true }));
}

interface PasswordAttempt {
  readonly password: string;
  readonly card: PdfLinkView['card'];
  /** The copy in the PDF's own mailbox. */
  readonly target: LinkTarget;
  readonly account: Awaited<ReturnType<typeof findAccountCopy>>;
}

/** Tries the password on the PDF's mailbox and on the account. Returns the path to continue with. */
async function signInWithPassword(
  site: Site,
  request: PdfLinkRequest,
  reply: FastifyReply,
  { password, card, target, account }: PasswordAttempt,
): Promise<string | SignInFailure> {
  const attempt = (address: string, { item }: LinkTarget) =>
    attemptSignIn(site, request, reply, { address, password, next: `letters/${item}` });
  const signInToPdf = () => attempt(card.mailbox, target);
  const signInToAccount = account?.hasOwnPassword ? () => attempt(account.address, account.target) : null;
  // The mailbox that the password more likely belongs to is tried first, because a failure counts against that mailbox.
  const looksGenerated = !card.isNumeric || /^[\d\s-]+$/.test(password);
  const [firstAttempt, fallbackAttempt] =
    signInToAccount && !looksGenerated ? [signInToAccount, null] : [signInToPdf, signInToAccount];
  const outcome = await firstAttempt();
  if (typeof outcome === 'string' || !fallbackAttempt) return outcome;
  const fallback = await fallbackAttempt();
  return typeof fallback !== 'string' && fallback.problem.kind === 'wrong' ? outcome : fallback;
}

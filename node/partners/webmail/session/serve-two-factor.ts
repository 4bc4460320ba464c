/**
 * Two-factor authentication: the prompt at sign-in, and setting up or removing an authenticator app, passkeys and
 * recovery codes. Partners without a factor get an emailed code if the organisation requires one.
 */

import { randomBytes, randomInt, timingSafeEqual } from 'node:crypto';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Language } from '#domain/kernel/language.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import {
  consumeCode,
  hasSecondFactor,
  NO_SECOND_FACTOR,
  type SecondFactor,
} from '#node/partners/webmail/mailbox/second-factor.ts';
import {
  appPage,
  confirmPasswordPage,
  recoveryPage,
  secondFactorPage,
  type TwoFactorPrompt,
  twoFactorPromptPage,
} from '#node/partners/webmail/pages/two-factor-pages.ts';
import { EMAIL_CODE_VALID_MINUTES } from '#node/partners/webmail/protocol/notes.ts';
import { siteUrlForHost } from '#node/partners/webmail/protocol/site-branding.ts';
import { toRelyingParty, verifyAssertion, verifyRegistration } from '#node/platform/auth/passkey.ts';
import { renderQrCode } from '#node/platform/auth/qr-code.ts';
import { newRecoveryCodes } from '#node/platform/auth/recovery-codes.ts';
import { findTotpStep, newTotpSecret, totpUri } from '#node/platform/auth/totp.ts';
import { readVerifiedForm, type Session } from './session.ts';

const ATTEMPTS_MAX = 4; // After that the password is required again, and its lockout applies.
const MAIL_CODE_DIGITS = 8;

interface EmailedCode {
  readonly code: string;
  readonly atMs: number;
  /** No gateway was connected, so the email is delayed. */
  readonly isDelayed: boolean;
}

export interface SecondFactorHooks {
  /** Called when both factors have been verified. */
  onVerified(): Promise<void>;
  readonly getNextPath: () => string;
  readonly getLanguage: () => Language;
}

export function serveTwoFactorPrompt(app: FastifyInstance, session: Session, hooks: SecondFactorHooks): void {
  const { parent, formToken, config } = session;
  const challenge = randomBytes(32).toString('base64url');
  let attempts = 0;
  /** Set once a factor is verified. A double click or a reload waits for it too. */
  let signingIn: Promise<void> | null = null;
  let emailedCode: EmailedCode | null = null;

  async function sendEmailCode(): Promise<EmailedCode> {
    if (emailedCode) return emailedCode;
    const code = String(randomInt(10 ** MAIL_CODE_DIGITS)).padStart(MAIL_CODE_DIGITS, '0');
    const isConnected = await parent.emailCode({ code, language: hooks.getLanguage() });
    emailedCode = { code, atMs: Date.now(), isDelayed: !isConnected };
    return emailedCode;
  }

  async function show(
    request: FastifyRequest,
    reply: FastifyReply,
    { isWrong = false } = {},
  ): Promise<FastifyReply> {
    const factor = session.getSecondFactor();
    let code: TwoFactorPrompt['code'] = factor.app ? 'app' : 'recovery';
    if (!hasSecondFactor(factor)) code = (await sendEmailCode()).isDelayed ? 'mailDelayed' : 'mail';
    const page = twoFactorPromptPage(session.buildPageContext(request, 'second'), {
      formToken,
      code,
      ...buildPasskeyPrompt(session, factor, request.host, challenge, hooks.getNextPath()),
      isWrong,
    });
    return sendPage(reply, isWrong ? 403 : 200, page);
  }

  /** Returns the updated factor, or null if verification fails. */
  function verifyFactor(form: URLSearchParams, host: string): SecondFactor | null {
    const factor = session.getSecondFactor();
    const code = form.get('code') ?? '';
    const passkey = form.get('passkey') ?? '';
    if (!hasSecondFactor(factor)) return matchesEmailedCode(emailedCode, code) ? factor : null;
    if (passkey === '') return consumeCode(factor, code, Date.now() + config.clockLagMs);
    return (
      verifyAssertion(
        passkey,
        factor.passkeys,
        challenge,
        toRelyingParty(siteUrlForHost(config.shared, host)),
      ) && factor
    );
  }

  async function completeSignIn(factor: SecondFactor): Promise<void> {
    if (factor !== session.getSecondFactor()) await session.setSecondFactor(factor);
    await hooks.onVerified();
  }

  async function redirectWhenSignedIn(reply: FastifyReply): Promise<FastifyReply> {
    await signingIn;
    return reply.redirect(`./${hooks.getNextPath()}`, 303);
  }

  app.get('/second', (request, reply) => (signingIn ? redirectWhenSignedIn(reply) : show(request, reply)));

  app.post('/second', async (request, reply) => {
    const form = readVerifiedForm(request, session);
    if (!form) return reply.code(403).send();
    if (signingIn) return redirectWhenSignedIn(reply);
    // Count the attempt before checking it, so that concurrent attempts gain nothing.
    attempts += 1;
    if (attempts > ATTEMPTS_MAX) return reply.code(403).send();
    const factor = verifyFactor(form, request.host);
    if (factor !== null) {
      signingIn = completeSignIn(factor);
      return redirectWhenSignedIn(reply);
    }
    await parent.recordWrongCode({});
    if (attempts < ATTEMPTS_MAX) return show(request, reply, { isWrong: true });
    session.exitAfterResponse(reply);
    return reply.redirect('./too-many-codes', 303);
  });
}

/** A passkey works only on the host that it was made for. If this host has none, the prompt links to one that has. */
function buildPasskeyPrompt(
  { config }: Session,
  factor: SecondFactor,
  host: string,
  challenge: string,
  nextPath: string,
): Pick<TwoFactorPrompt, 'passkey' | 'passkeyUrl'> {
  const { rpId } = toRelyingParty(siteUrlForHost(config.shared, host));
  const passkeys = factor.passkeys.map(({ id, url = config.shared.url }) => ({ id, url }));
  const credentialIds = passkeys.filter(({ url }) => toRelyingParty(url).rpId === rpId).map(({ id }) => id);
  const otherUrl = credentialIds.length === 0 ? passkeys[0]?.url : undefined;
  const passkeyUrl = otherUrl && `${otherUrl.replace(/\/+$/, '')}/${nextPath}`;
  const passkey =
    credentialIds.length === 0
      ? null
      : { operation: 'use' as const, challenge, rpId, credentialIds, account: '', user: '' };
  return { passkey, passkeyUrl };
}

function matchesEmailedCode(emailedCode: EmailedCode | null, enteredCode: string): boolean {
  const digits = Buffer.from(enteredCode.replace(/[\s-]/g, ''));
  if (
    !emailedCode ||
    Date.now() - emailedCode.atMs > EMAIL_CODE_VALID_MINUTES * MINUTE_MS ||
    digits.length !== MAIL_CODE_DIGITS
  )
    return false;
  return timingSafeEqual(digits, Buffer.from(emailedCode.code));
}

const PASSKEYS_MAX = 10;
const PASSWORD_CONFIRMATION_MS = 10 * MINUTE_MS; // Long enough to install an authenticator app.

/** Asks for the password first, so that someone who finds an unlocked phone cannot add or remove a factor. */
export function serveSecondFactor(root: FastifyInstance, session: Session): void {
  let confirmedUntilMs = 0;
  const askForPassword = (
    request: FastifyRequest,
    reply: FastifyReply,
    status: number,
    { isWrong = false } = {},
  ): FastifyReply => {
    const page = confirmPasswordPage(
      session.buildPageContext(request, 'account/second'),
      session.formToken,
      isWrong,
    );
    return sendPage(reply, status, page);
  };

  root.post('/account/confirm', async (request, reply) => {
    const form = readVerifiedForm(request, session);
    if (!form || !(await session.verifyPassword(form.get('password') ?? '')))
      return askForPassword(request, reply, 403, { isWrong: true });
    confirmedUntilMs = performance.now() + PASSWORD_CONFIRMATION_MS;
    return reply.redirect('./second', 303);
  });
  root.register(async (app) => {
    app.addHook('onRequest', async (request, reply) => {
      if (performance.now() < confirmedUntilMs) return;
      return askForPassword(request, reply, request.method === 'POST' ? 403 : 200);
    });
    serveFactorChanges(app, session);
  });
}

function serveFactorChanges(app: FastifyInstance, session: Session): void {
  const { formToken, config } = session;
  /** Fixed for the session, so that a mistyped code does not require scanning a new QR code. */
  const secret = newTotpSecret();
  const relyingParty = ({ host }: FastifyRequest) => toRelyingParty(siteUrlForHost(config.shared, host));
  let challenge = randomBytes(32).toString('base64url');
  /** The codes last issued in this session, for a browser that has missed the response and submits the form again. */
  let recoveryCodes: readonly string[] | null = null;

  function show(request: FastifyRequest, reply: FastifyReply, { hasFailed = false } = {}): FastifyReply {
    const factor = session.getSecondFactor();
    const passkeyChallenge = {
      operation: 'make' as const,
      challenge,
      rpId: relyingParty(request).rpId,
      account: config.address,
      credentialIds: factor.passkeys.map(({ id }) => id),
      user: config.publicKey,
    };
    const pageContext = session.buildPageContext(request, 'account/second');
    const page = secondFactorPage(pageContext, factor, passkeyChallenge, formToken, hasFailed);
    return sendPage(reply, hasFailed ? 403 : 200, page);
  }

  /** Saves a factor. The first one also gets recovery codes. */
  async function saveFactor(
    request: FastifyRequest,
    reply: FastifyReply,
    factor: SecondFactor,
  ): Promise<FastifyReply> {
    if (!hasSecondFactor(session.getSecondFactor())) return saveWithNewCodes(request, reply, factor);
    await session.setSecondFactor(factor);
    return reply.redirect('./second', 303);
  }

  async function saveWithNewCodes(request: FastifyRequest, reply: FastifyReply, factor: SecondFactor) {
    const { codes, digests } = newRecoveryCodes();
    recoveryCodes = codes;
    await session.setSecondFactor({ ...factor, recovery: digests });
    return showCodes(request, reply, codes);
  }

  const showCodes = (request: FastifyRequest, reply: FastifyReply, codes: readonly string[]): FastifyReply =>
    sendPage(reply, 200, recoveryPage(session.buildPageContext(request, null), codes));

  async function showApp(
    request: FastifyRequest,
    reply: FastifyReply,
    { isWrong = false } = {},
  ): Promise<FastifyReply> {
    const pageContext = session.buildPageContext(request, 'account/app');
    const issuer = pageContext.branding.organisation || relyingParty(request).rpId;
    const uri = totpUri(secret, issuer, session.config.address);
    const qrCodeUrl = await renderQrCode(uri);
    const page = appPage(pageContext, { secret, uri, qrCodeUrl }, formToken, isWrong);
    return sendPage(reply, isWrong ? 422 : 200, page);
  }

  app.get('/account/second', async (request, reply) => show(request, reply));
  app.get('/account/app', (request, reply) => showApp(request, reply));

  app.post('/account/app', async (request, reply) => {
    const form = readVerifiedForm(request, session);
    if (!form) return reply.code(403).send();
    const factor = session.getSecondFactor();
    if (factor.app)
      return recoveryCodes ? showCodes(request, reply, recoveryCodes) : reply.redirect('./second', 303);
    const atMs = Date.now() + config.clockLagMs;
    const usedStep = findTotpStep(secret, form.get('code') ?? '', 0, atMs);
    if (usedStep === null) return showApp(request, reply, { isWrong: true });
    return saveFactor(request, reply, { ...factor, app: { secret, atMs, usedStep } });
  });

  app.post('/account/passkey', async (request, reply) => {
    const form = readVerifiedForm(request, session);
    if (!form) return reply.code(403).send();
    const factor = session.getSecondFactor();
    const created = verifyRegistration(
      form.get('passkey') ?? '',
      challenge,
      relyingParty(request),
      Date.now(),
    );
    challenge = randomBytes(32).toString('base64url');
    const isNew =
      created &&
      factor.passkeys.length < PASSKEYS_MAX &&
      !factor.passkeys.some(({ id }) => id === created.id);
    if (!isNew) return show(request, reply, { hasFailed: true });
    const url = siteUrlForHost(config.shared, request.host);
    return saveFactor(request, reply, { ...factor, passkeys: [...factor.passkeys, { ...created, url }] });
  });

  app.post('/account/recovery', async (request, reply) => {
    if (!readVerifiedForm(request, session) || !hasSecondFactor(session.getSecondFactor()))
      return reply.code(403).send();
    return saveWithNewCodes(request, reply, session.getSecondFactor());
  });

  app.post('/account/remove', async (request, reply) => {
    const form = readVerifiedForm(request, session);
    if (!form) return reply.code(403).send();
    const target = form.get('what');
    const current = session.getSecondFactor();
    const remaining: SecondFactor = {
      ...current,
      app: target === 'app' ? null : current.app,
      passkeys: current.passkeys.filter((_, i) => String(i) !== target),
    };
    await session.setSecondFactor(hasSecondFactor(remaining) ? remaining : NO_SECOND_FACTOR);
    return reply.redirect('./second', 303);
  });
}

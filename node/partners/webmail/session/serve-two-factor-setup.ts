/** The account routes for setting up and removing an authenticator app, passkeys and recovery codes. */

import { randomBytes } from 'node:crypto';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import {
  hasSecondFactor,
  NO_SECOND_FACTOR,
  type SecondFactor,
} from '#node/partners/webmail/mailbox/second-factor.ts';
import {
  appPage,
  confirmPasswordPage,
  recoveryPage,
  secondFactorPage,
} from '#node/partners/webmail/pages/two-factor-pages.ts';
import { siteUrlForHost } from '#node/partners/webmail/protocol/site-branding.ts';
import { toRelyingParty, verifyRegistration } from '#node/platform/auth/passkey.ts';
import { renderQrCode } from '#node/platform/auth/qr-code.ts';
import { newRecoveryCodes } from '#node/platform/auth/recovery-codes.ts';
import { findTotpStep, newTotpSecret, totpUri } from '#node/platform/auth/totp.ts';
import { readVerifiedForm, type Session } from './session.ts';

const PASSKEYS_MAX = 10;
const PASSWORD_CONFIRMATION_MS = 10 * MINUTE_MS; // Long enough to install an authenticator app.

/** Asks for the password first, so that someone who finds an unlocked phone cannot add or remove a factor. */
export function serveTwoFactorSetup(root: FastifyInstance, session: Session): void {
  let confirmedUntilMs = 0;
  const askForPassword = (
    request: FastifyRequest,
    reply: FastifyReply,
    status: number,
    { isWrong = false } = {},
  ): FastifyReply => {
    const pageContext = session.buildPageContext(request, 'account/second');
    const page = confirmPasswordPage(pageContext, { formToken: session.formToken, isWrong });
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
  const setup = new TwoFactorSetup(session);
  app.get('/account/second', async (request, reply) => setup.showFactors(request, reply));
  app.get('/account/app', (request, reply) => setup.showApp(request, reply));
  app.post('/account/app', (request, reply) => setup.addApp(request, reply));
  app.post('/account/passkey', (request, reply) => setup.addPasskey(request, reply));
  app.post('/account/recovery', (request, reply) => setup.replaceRecoveryCodes(request, reply));
  app.post('/account/remove', (request, reply) => setup.removeFactor(request, reply));
}

class TwoFactorSetup {
  readonly #session: Session;
  /** Fixed for the session, so that a mistyped code does not require scanning a new QR code. */
  readonly #totpSecret = newTotpSecret();
  #challenge = newChallenge();
  /** The codes last issued in this session, for a browser that has missed the response and submits the form again. */
  #recoveryCodes: readonly string[] | null = null;

  constructor(session: Session) {
    this.#session = session;
  }

  showFactors(request: FastifyRequest, reply: FastifyReply, { hasFailed = false } = {}): FastifyReply {
    const { config, formToken } = this.#session;
    const factor = this.#session.getSecondFactor();
    const passkeyChallenge = {
      operation: 'make' as const,
      challenge: this.#challenge,
      rpId: this.#getRelyingParty(request).rpId,
      account: config.address,
      credentialIds: factor.passkeys.map(({ id }) => id),
      user: config.publicKey,
    };
    const pageContext = this.#session.buildPageContext(request, 'account/second');
    const page = secondFactorPage(pageContext, factor, { passkeyChallenge, formToken, hasFailed });
    return sendPage(reply, hasFailed ? 403 : 200, page);
  }

  async showApp(
    request: FastifyRequest,
    reply: FastifyReply,
    { isWrong = false } = {},
  ): Promise<FastifyReply> {
    const { config, formToken } = this.#session;
    const secret = this.#totpSecret;
    const pageContext = this.#session.buildPageContext(request, 'account/app');
    const issuer = pageContext.branding.organisation || this.#getRelyingParty(request).rpId;
    const uri = totpUri(secret, issuer, config.address);
    const qrCodeUrl = await renderQrCode(uri);
    const page = appPage(pageContext, { secret, uri, qrCodeUrl }, { formToken, isWrong });
    return sendPage(reply, isWrong ? 422 : 200, page);
  }

  async addApp(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const form = readVerifiedForm(request, this.#session);
    if (!form) return reply.code(403).send();
    const factor = this.#session.getSecondFactor();
    if (factor.app) {
      const codes = this.#recoveryCodes;
      return codes ? this.#showCodes(request, reply, codes) : reply.redirect('./second', 303);
    }
    const secret = this.#totpSecret;
    const atMs = Date.now() + this.#session.config.clockLagMs;
    const usedStep = findTotpStep(secret, form.get('code') ?? '', 0, atMs);
    if (usedStep === null) return this.showApp(request, reply, { isWrong: true });
    return this.#save(request, reply, { ...factor, app: { secret, atMs, usedStep } });
  }

  async addPasskey(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const form = readVerifiedForm(request, this.#session);
    if (!form) return reply.code(403).send();
    const factor = this.#session.getSecondFactor();
    const relyingParty = this.#getRelyingParty(request);
    const created = verifyRegistration(form.get('passkey') ?? '', this.#challenge, relyingParty, Date.now());
    this.#challenge = newChallenge();
    const canAdd =
      created &&
      factor.passkeys.length < PASSKEYS_MAX &&
      !factor.passkeys.some(({ id }) => id === created.id);
    if (!canAdd) return this.showFactors(request, reply, { hasFailed: true });
    const url = siteUrlForHost(this.#session.config.shared, request.host);
    return this.#save(request, reply, { ...factor, passkeys: [...factor.passkeys, { ...created, url }] });
  }

  async replaceRecoveryCodes(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const factor = this.#session.getSecondFactor();
    if (!readVerifiedForm(request, this.#session) || !hasSecondFactor(factor)) return reply.code(403).send();
    return this.#saveWithNewCodes(request, reply, factor);
  }

  async removeFactor(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const form = readVerifiedForm(request, this.#session);
    if (!form) return reply.code(403).send();
    const target = form.get('what'); // `app`, or the index of a passkey.
    const current = this.#session.getSecondFactor();
    const remaining: SecondFactor = {
      ...current,
      app: target === 'app' ? null : current.app,
      passkeys: current.passkeys.filter((_, i) => String(i) !== target),
    };
    await this.#session.setSecondFactor(hasSecondFactor(remaining) ? remaining : NO_SECOND_FACTOR);
    return reply.redirect('./second', 303);
  }

  /** The first factor also gets recovery codes. */
  async #save(request: FastifyRequest, reply: FastifyReply, factor: SecondFactor): Promise<FastifyReply> {
    if (!hasSecondFactor(this.#session.getSecondFactor()))
      return this.#saveWithNewCodes(request, reply, factor);
    await this.#session.setSecondFactor(factor);
    return reply.redirect('./second', 303);
  }

  async #saveWithNewCodes(
    request: FastifyRequest,
    reply: FastifyReply,
    factor: SecondFactor,
  ): Promise<FastifyReply> {
    const { codes, digests } = newRecoveryCodes();
    this.#recoveryCodes = codes;
    await this.#session.setSecondFactor({ ...factor, recovery: digests });
    return this.#showCodes(request, reply, codes);
  }

  #showCodes(request: FastifyRequest, reply: FastifyReply, codes: readonly string[]): FastifyReply {
    return sendPage(reply, 200, recoveryPage(this.#session.buildPageContext(request, null), codes));
  }

  #getRelyingParty({ host }: FastifyRequest) {
    return toRelyingParty(siteUrlForHost(this.#session.config.shared, host));
  }
}

const newChallenge = (): string => randomBytes(32).toString('base64url');

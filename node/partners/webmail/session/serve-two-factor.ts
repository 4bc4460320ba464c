/**
 * The prompt for the second factor at sign-in: an authenticator app, a passkey or a recovery code. Partners without a factor
 * get an emailed code if the organisation requires one. serve-two-factor-setup.ts sets the factors up.
 */

import { randomBytes, randomInt, timingSafeEqual } from 'node:crypto';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Language } from '#domain/kernel/language.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import {
  consumeCode,
  hasSecondFactor,
  type SecondFactor,
} from '#node/partners/webmail/mailbox/second-factor.ts';
import { type TwoFactorPrompt, twoFactorPromptPage } from '#node/partners/webmail/pages/two-factor-pages.ts';
import { EMAIL_CODE_VALID_MINUTES } from '#node/partners/webmail/protocol/notes.ts';
import { siteUrlForHost } from '#node/partners/webmail/protocol/site-branding.ts';
import { toRelyingParty, verifyAssertion } from '#node/platform/auth/passkey.ts';
import { readVerifiedForm, type Session } from './session.ts';

const ATTEMPTS_MAX = 4; // After that the password is required again, and its lockout applies.
const EMAIL_CODE_DIGITS = 8;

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
  const signIn = new TwoFactorSignIn(session, hooks);
  app.get('/second', (request, reply) => signIn.prompt(request, reply));
  app.post('/second', (request, reply) => signIn.submit(request, reply));
}

class TwoFactorSignIn {
  readonly #session: Session;
  readonly #hooks: SecondFactorHooks;
  readonly #challenge = randomBytes(32).toString('base64url');
  #attempts = 0;
  /** Set once a factor is verified. A double click or a reload waits for it too. */
  #signingIn: Promise<void> | null = null;
  #emailedCode: EmailedCode | null = null;

  constructor(session: Session, hooks: SecondFactorHooks) {
    this.#session = session;
    this.#hooks = hooks;
  }

  prompt(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    return this.#signingIn ? this.#redirectWhenSignedIn(reply) : this.#show(request, reply);
  }

  async submit(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    const form = readVerifiedForm(request, this.#session);
    if (!form) return reply.code(403).send();
    if (this.#signingIn) return this.#redirectWhenSignedIn(reply);
    // Count the attempt before checking it, so that concurrent attempts gain nothing.
    this.#attempts += 1;
    if (this.#attempts > ATTEMPTS_MAX) return reply.code(403).send();
    const factor = this.#verifyFactor(form, request.host);
    if (factor !== null) {
      this.#signingIn = this.#completeSignIn(factor);
      return this.#redirectWhenSignedIn(reply);
    }
    await this.#session.parent.recordWrongCode({});
    if (this.#attempts < ATTEMPTS_MAX) return this.#show(request, reply, { isWrong: true });
    this.#session.exitAfterResponse(reply);
    return reply.redirect('./too-many-codes', 303);
  }

  async #show(request: FastifyRequest, reply: FastifyReply, { isWrong = false } = {}): Promise<FastifyReply> {
    const session = this.#session;
    const factor = session.getSecondFactor();
    let code: TwoFactorPrompt['code'] = factor.app ? 'app' : 'recovery';
    if (!hasSecondFactor(factor)) code = (await this.#sendEmailCode()).isDelayed ? 'mailDelayed' : 'mail';
    const page = twoFactorPromptPage(session.buildPageContext(request, 'second'), {
      formToken: session.formToken,
      code,
      ...buildPasskeyPrompt(session, factor, request.host, this.#challenge, this.#hooks.getNextPath()),
      isWrong,
    });
    return sendPage(reply, isWrong ? 403 : 200, page);
  }

  async #sendEmailCode(): Promise<EmailedCode> {
    if (this.#emailedCode) return this.#emailedCode;
    const code = String(randomInt(10 ** EMAIL_CODE_DIGITS)).padStart(EMAIL_CODE_DIGITS, '0');
    const isConnected = await this.#session.parent.emailCode({ code, language: this.#hooks.getLanguage() });
    this.#emailedCode = { code, atMs: Date.now(), isDelayed: !isConnected };
    return this.#emailedCode;
  }

  /** Returns the updated factor, or null if verification fails. */
  #verifyFactor(form: URLSearchParams, host: string): SecondFactor | null {
    const { config } = this.#session;
    const factor = this.#session.getSecondFactor();
    const code = form.get('code') ?? '';
    const passkey = form.get('passkey') ?? '';
    if (!hasSecondFactor(factor)) return matchesEmailedCode(this.#emailedCode, code) ? factor : null;
    if (passkey === '') return consumeCode(factor, code, Date.now() + config.clockLagMs);
    const relyingParty = toRelyingParty(siteUrlForHost(config.shared, host));
    return verifyAssertion(passkey, factor.passkeys, this.#challenge, relyingParty) && factor;
  }

  async #completeSignIn(factor: SecondFactor): Promise<void> {
    if (factor !== this.#session.getSecondFactor()) await this.#session.setSecondFactor(factor);
    await this.#hooks.onVerified();
  }

  async #redirectWhenSignedIn(reply: FastifyReply): Promise<FastifyReply> {
    await this.#signingIn;
    return reply.redirect(`./${this.#hooks.getNextPath()}`, 303);
  }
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
    digits.length !== EMAIL_CODE_DIGITS
  )
    return false;
  return timingSafeEqual(digits, Buffer.from(emailedCode.code));
}

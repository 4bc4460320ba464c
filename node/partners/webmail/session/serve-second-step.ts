/** The second step of a sign-in: what the partner has set up, or a code by mail where the organisation asks for one. */

import { randomBytes, randomInt, timingSafeEqual } from 'node:crypto';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Language } from '#domain/kernel/language.ts';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { type SecondStep, secondStepPage } from '#node/partners/webmail/pages/second-step-page.ts';
import { CODE_MINUTES } from '#node/partners/webmail/protocol/notes.ts';
import {
  afterCode,
  hasSecondFactor,
  type SecondFactor,
} from '#node/partners/webmail/second-factor/second-factor.ts';
import { placeOf, signingPasskey } from '#node/platform/auth/passkey.ts';
import { formOf, type Session } from './session.ts';

const TRIES_MAX = 4; // Then the password is asked for again, and its lock-out counts.
const MAIL_CODE_DIGITS = 8;

export interface Step {
  /** Both were right. */
  enter(): Promise<void>;
  readonly next: () => string;
  readonly language: () => Language;
}

export function serveSecondStep(app: FastifyInstance, session: Session, step: Step): void {
  const { parent, formToken, start } = session;
  const challenge = randomBytes(32).toString('base64url');
  let tries = 0;
  let isEntered = false;
  let mailed: { readonly code: string; readonly atMs: number; readonly isAway: boolean } | null = null;

  async function mailCode(): Promise<NonNullable<typeof mailed>> {
    if (mailed) return mailed;
    const code = String(randomInt(10 ** MAIL_CODE_DIGITS)).padStart(MAIL_CODE_DIGITS, '0');
    const isNear = await parent.call<boolean>('mailCode', { code, language: step.language() });
    mailed = { code, atMs: Date.now(), isAway: !isNear };
    return mailed;
  }

  async function show(request: FastifyRequest, reply: FastifyReply, isWrong: boolean): Promise<FastifyReply> {
    const factor = session.second();
    const code: SecondStep['code'] = hasSecondFactor(factor)
      ? factor.app
        ? 'app'
        : 'recovery'
      : (await mailCode()).isAway
        ? 'mailAway'
        : 'mail';
    const known = factor.passkeys.map(({ id }) => id);
    const { rpId } = placeOf(start.shared.url);
    const passkey =
      known.length === 0 ? null : { act: 'use' as const, challenge, rpId, known, account: '', user: '' };
    const page = secondStepPage(session.frame(request, 'second'), { formToken, code, passkey, isWrong });
    return sendPage(reply, isWrong ? 403 : 200, page);
  }

  /** The factor as it is then; null: wrong. */
  function proven(form: URLSearchParams): SecondFactor | null {
    const factor = session.second();
    const code = form.get('code') ?? '';
    const passkey = form.get('passkey') ?? '';
    if (!hasSecondFactor(factor)) return isMailed(code) ? factor : null;
    if (passkey === '') return afterCode(factor, code, Date.now() + start.clockLateMs);
    return signingPasskey(passkey, factor.passkeys, challenge, placeOf(start.shared.url)) && factor;
  }

  function isMailed(typed: string): boolean {
    const given = Buffer.from(typed.replace(/[\s-]/g, ''));
    if (!mailed || Date.now() - mailed.atMs > CODE_MINUTES * 60_000 || given.length !== MAIL_CODE_DIGITS)
      return false;
    return timingSafeEqual(given, Buffer.from(mailed.code));
  }

  app.get('/second', (request, reply) =>
    isEntered ? reply.redirect(`./${step.next()}`, 303) : show(request, reply, false),
  );

  app.post('/second', async (request, reply) => {
    const form = formOf(request, session);
    if (!form) return reply.code(403).send();
    if (isEntered) return reply.redirect(`./${step.next()}`, 303);
    // Counted before it is looked at, so that many at once gain nothing.
    tries += 1;
    if (tries > TRIES_MAX) return reply.code(403).send();
    const factor = proven(form);
    if (factor !== null) {
      isEntered = true;
      if (factor !== session.second()) await session.setSecond(factor);
      await step.enter();
      return reply.redirect(`./${step.next()}`, 303);
    }
    await parent.call('wrongCode', {});
    if (tries < TRIES_MAX) return show(request, reply, true);
    session.endAfter(reply);
    return reply.redirect('./too-many-codes', 303);
  });
}

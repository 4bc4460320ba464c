/** Setting up an authenticator app, passkeys and recovery codes, and taking them off. */

import { randomBytes } from 'node:crypto';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { sendPage } from '#node/partners/page-kit/http.ts';
import { appPage, recoveryPage, secondFactorPage } from '#node/partners/webmail/pages/second-factor-pages.ts';
import {
  hasSecondFactor,
  NO_SECOND_FACTOR,
  type SecondFactor,
} from '#node/partners/webmail/second-factor/second-factor.ts';
import { newPasskey, placeOf } from '#node/platform/auth/passkey.ts';
import { qrCodeImage } from '#node/platform/auth/qr-code.ts';
import { newRecoveryCodes } from '#node/platform/auth/recovery-codes.ts';
import { newTotpSecret, totpStepOf, totpUri } from '#node/platform/auth/totp.ts';
import { formOf, type Session } from './session.ts';

const PASSKEYS_MAX = 10;

export function serveSecondFactor(app: FastifyInstance, session: Session): void {
  const { formToken, start } = session;
  /** The same while the page is open, so that a wrong digit does not mean another picture. */
  const secret = newTotpSecret();
  let challenge = randomBytes(32).toString('base64url');

  function show(
    request: FastifyRequest,
    reply: FastifyReply,
    trouble: Parameters<typeof secondFactorPage>[4],
  ): FastifyReply {
    const factor = session.second();
    const question = {
      ...{
        act: 'make' as const,
        challenge,
        rpId: placeOf(start.shared.url).rpId,
        account: session.start.address,
      },
      known: factor.passkeys.map(({ id }) => id),
      user: start.publicKey,
    };
    const page = secondFactorPage(
      session.frame(request, 'account/second'),
      factor,
      question,
      formToken,
      trouble,
    );
    return sendPage(reply, trouble ? 403 : 200, page);
  }

  /** The first one comes with recovery codes. */
  async function keep(
    request: FastifyRequest,
    reply: FastifyReply,
    factor: SecondFactor,
  ): Promise<FastifyReply> {
    if (hasSecondFactor(session.second())) {
      await session.setSecond(factor);
      return reply.redirect('./second', 303);
    }
    const { codes, digests } = newRecoveryCodes();
    await session.setSecond({ ...factor, recovery: digests });
    return sendPage(reply, 200, recoveryPage(session.frame(request, null), codes));
  }

  async function showApp(
    request: FastifyRequest,
    reply: FastifyReply,
    isWrong: boolean,
  ): Promise<FastifyReply> {
    const frame = session.frame(request, 'account/app');
    const issuer = frame.look.organisation || placeOf(start.shared.url).rpId;
    const picture = await qrCodeImage(totpUri(secret, issuer, session.start.address));
    return sendPage(reply, isWrong ? 422 : 200, appPage(frame, { secret, picture }, formToken, isWrong));
  }

  app.get('/account/second', async (request, reply) => show(request, reply, null));
  app.get('/account/app', (request, reply) => showApp(request, reply, false));

  app.post('/account/app', async (request, reply) => {
    const form = formOf(request, session);
    if (!form) return reply.code(403).send();
    const factor = session.second();
    if (factor.app) return reply.redirect('./second', 303);
    const atMs = Date.now() + start.clockLateMs;
    const usedStep = totpStepOf(secret, form.get('code') ?? '', 0, atMs);
    if (usedStep === null) return showApp(request, reply, true);
    return keep(request, reply, { ...factor, app: { secret, atMs, usedStep } });
  });

  app.post('/account/passkey', async (request, reply) => {
    const form = formOf(request, session);
    if (!form) return reply.code(403).send();
    const factor = session.second();
    const made = newPasskey(form.get('passkey') ?? '', challenge, placeOf(start.shared.url), Date.now());
    challenge = randomBytes(32).toString('base64url');
    const isNew =
      made && factor.passkeys.length < PASSKEYS_MAX && !factor.passkeys.some(({ id }) => id === made.id);
    if (!isNew) return show(request, reply, 'passkey');
    return keep(request, reply, { ...factor, passkeys: [...factor.passkeys, made] });
  });

  app.post('/account/recovery', async (request, reply) => {
    if (!formOf(request, session) || !hasSecondFactor(session.second())) return reply.code(403).send();
    const { codes, digests } = newRecoveryCodes();
    await session.setSecond({ ...session.second(), recovery: digests });
    return sendPage(reply, 200, recoveryPage(session.frame(request, null), codes));
  });

  app.post('/account/remove', async (request, reply) => {
    const form = formOf(request, session);
    if (!form || !(await session.isPassword(form.get('password') ?? '')))
      return show(request, reply, 'password');
    const what = form.get('what');
    const before = session.second();
    const left: SecondFactor = {
      ...before,
      app: what === 'app' ? null : before.app,
      passkeys: before.passkeys.filter((_, i) => String(i) !== what),
    };
    await session.setSecond(hasSecondFactor(left) ? left : NO_SECOND_FACTOR);
    return reply.redirect('./second', 303);
  });
}

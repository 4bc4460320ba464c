/** Procedures for the caller's own session: sign in and out, get the current operator, re-authenticate, change the password. */

import { z } from 'zod';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import { type PlainTextCode, refusalText } from '#node/admin/server/api/refusal-text.ts';
import { actorFromContext, mutationProcedure, queryProcedure, router } from '#node/admin/server/api/trpc.ts';
import { UnprocessableError } from '#node/admin/server/api/unprocessable-error.ts';
import { isGuessable } from '#node/platform/auth/guessable.ts';
import { resolveTimeZone } from '#node/platform/config/time-zone.ts';
import { hashPassword, PASSWORD_CHARS_MAX, PASSWORD_CHARS_MIN } from './password.ts';
import { sealTicket } from './sealed-values.ts';
import { endSession, findSession, listActiveSessions } from './sessions.ts';
import { RECENT_AUTH_MS, requireOwnSession } from './sign-in.ts';
import { passkeyResponse, twoFactorProcedures } from './two-factor-procedures.ts';

const NAME_CHARS_MAX = 64;
const GUESSES_MIN = 1e10; // zxcvbn's top score, which is enough with lockout and a slow hash.

const name = z.string().trim().min(1).max(NAME_CHARS_MAX);
const password = z.string().min(1).max(PASSWORD_CHARS_MAX);
const newPassword = z.string().min(PASSWORD_CHARS_MIN).max(PASSWORD_CHARS_MAX);
const credentialsInput = z.strictObject({
  password: password.optional(),
  code: z.string().trim().min(1).max(40).optional(),
  passkey: passkeyResponse.optional(),
});

/** A new sign-in ends the browser's previous session. */
async function replaceToken(ctx: AdminContext, token: string | null): Promise<void> {
  if (ctx.token) await ctx.signIn.signOut(ctx.token);
  ctx.setToken(token);
}

const unprocessable = (text: PlainTextCode) => new UnprocessableError(refusalText(text));

export const sessionRouter = router({
  current: queryProcedure({
    access: 'public',
    scope: 'organisation',
    supportsPastView: 'ignored',
    discloses: 'nothing',
  }).query(async ({ ctx }) => {
    if (!ctx.caller) return null;
    const session = findSession(ctx.signIn.deps, ctx.caller.session?.id ?? '');
    return {
      name: ctx.caller.name,
      roles: ctx.caller.roles,
      ownRoles: ctx.caller.ownRoles ?? [],
      organisation: ctx.caller.organisation,
      mustChange: ctx.caller.mustChangePassword,
      mustSetUpFactor: ctx.caller.mustSetUpFactor ?? false,
      method: session?.method ?? null,
      needsLocalFactor: session?.needsLocalFactor ?? false,
      isRecent: ctx.caller.session?.isRecent ?? false,
      allowed: [...ctx.caller.procedures],
      timeZone: resolveTimeZone(ctx.signIn.deps.settings),
      mailbox: ctx.caller.organisation === null && ctx.services.mailbox !== null,
    };
  }),

  /** The sign-in methods offered besides the password. */
  ways: queryProcedure({
    access: 'public',
    scope: 'organisation',
    supportsPastView: 'ignored',
    discloses: 'nothing',
  }).query(({ ctx }) => {
    const { signIn } = ctx.signIn.deps.models;
    const passkeys = signIn.findOperator((factors) => factors.passkeys.length > 0) !== null;
    return { provider: signIn.settings.provider?.name ?? null, passkeys };
  }),

  /** A challenge for a passkey to sign. */
  challenge: mutationProcedure({ access: 'public', scope: 'organisation', discloses: 'nothing' }).mutation(
    ({ ctx }) => sealTicket(ctx.signIn.deps, 'challenge', {}),
  ),

  /** The result `wrong` reveals neither whether the account exists nor what was incorrect. */
  signIn: mutationProcedure({ access: 'public', scope: 'organisation', discloses: 'nothing' })
    .input(credentialsInput.extend({ name: name.optional() }))
    .mutation(async ({ ctx, input }) => {
      const { signIn, address } = ctx;
      const result = await signIn.authenticator.authenticate(input, address);
      if (result.kind !== 'authenticated') return result;
      const start = { method: result.method, address, authenticatedAtMs: signIn.deps.nowMs() };
      await replaceToken(ctx, await signIn.open(result.account, start));
      return { kind: 'signed-in', name: result.account.id } as const;
    }),

  /**
   * Accepts the same credentials as a sign-in or, after single sign-on, only a code or passkey. The cookie is replaced
   * only on request, because a script may not read it from this response.
   */
  confirm: mutationProcedure({ access: 'signed-in', scope: 'organisation', discloses: 'nothing' })
    .input(credentialsInput.extend({ replaceCookie: z.boolean().default(false) }))
    .mutation(async ({ ctx, input: { replaceCookie, ...input } }) => {
      const session = requireOwnSession(ctx);
      const result = await ctx.signIn.reauthenticate(session, input, ctx.address);
      if (result.kind !== 'authenticated') return result;
      await ctx.signIn.confirm(
        session.id,
        session.operator,
        result.method,
        replaceCookie ? ctx.setToken : null,
      );
      return { kind: 'confirmed' } as const;
    }),

  /** `page` is the origin of the admin UI. */
  beginAtProvider: mutationProcedure({ access: 'public', scope: 'organisation', discloses: 'nothing' })
    .input(z.strictObject({ page: z.string().max(300), confirms: z.boolean().default(false) }))
    .mutation(({ ctx, input }) =>
      ctx.signIn.provider.begin(input.page, input.confirms ? requireOwnSession(ctx).id : null),
    ),

  finishAtProvider: mutationProcedure({ access: 'public', scope: 'organisation', discloses: 'nothing' })
    .input(z.strictObject({ ticket: z.string().max(2_000), query: z.string().max(8_000) }))
    .mutation(async ({ ctx, input }) => {
      const { signIn, address, caller } = ctx;
      const result = await signIn.provider.finish(input, address);
      if (result.kind !== 'found') return result;
      const { account, authenticatedAtMs, needsLocalFactor, confirms } = result;
      const isSameSession = caller?.session?.id === confirms && caller.name === account.id;
      // The new session lets the operator set up a first factor.
      if (confirms === null || (isSameSession && needsLocalFactor)) {
        const start = { method: 'provider', address, authenticatedAtMs, needsLocalFactor } as const;
        await replaceToken(ctx, await signIn.open(account, start));
        return confirms === null ? ({ kind: 'signed-in' } as const) : ({ kind: 'needs-factor' } as const);
      }
      if (!isSameSession || signIn.deps.nowMs() - authenticatedAtMs > RECENT_AUTH_MS)
        return { kind: 'not-confirmed' } as const;
      await signIn.confirm(confirms, account.id, 'provider', ctx.setToken);
      return { kind: 'confirmed' } as const;
    }),

  signOut: mutationProcedure({ access: 'public', scope: 'organisation', discloses: 'nothing' }).mutation(
    ({ ctx }) => replaceToken(ctx, null),
  ),

  /** The caller's own sessions. `isThis` marks the current one. */
  list: queryProcedure({
    access: 'signed-in',
    scope: 'organisation',
    supportsPastView: 'ignored',
    discloses: 'nothing',
  }).query(async ({ ctx }) => {
    const currentSession = requireOwnSession(ctx);
    const sessions = await listActiveSessions(ctx.signIn.deps, ctx.signIn.operators);
    return sessions
      .filter((row) => row.operator === currentSession.operator)
      .map((row) => ({ ...row, isThis: row.id === currentSession.id }));
  }),

  /** Ends one of the caller's own sessions. */
  end: mutationProcedure({
    access: 'signed-in',
    scope: 'organisation',
    discloses: 'nothing',
    dangerous: true,
  })
    .input(z.strictObject({ id: z.string().max(64) }))
    .mutation(({ ctx, input: { id } }) => {
      if (findSession(ctx.signIn.deps, id)?.operator !== requireOwnSession(ctx).operator) {
        throw new AdminRefusal('unknown', 'signIn.noOwnSession');
      }
      return endSession(ctx.signIn.deps, id, actorFromContext(ctx, ''));
    }),

  changePassword: mutationProcedure({ access: 'signed-in', scope: 'organisation', discloses: 'nothing' })
    .input(z.strictObject({ current: password, next: newPassword }))
    .mutation(async ({ ctx, input }) => {
      const { signIn, address } = ctx;
      const actor = actorFromContext(ctx, '');
      const operatorId = ctx.caller!.name;
      const session = findSession(signIn.deps, ctx.caller?.session?.id ?? '');
      // Check the actor, because another kind of caller may have the same name as an operator.
      const passwordCheck =
        actor.actor === `operator/${operatorId}`
          ? await signIn.authenticator.verifyPassword(operatorId, input.current, address)
          : null;
      if (passwordCheck?.kind !== 'authenticated') throw unprocessable('signIn.wrongCurrentPassword');
      if (passwordCheck.method === 'break-glass') throw unprocessable('signIn.generatedPassword');
      // Whoever set or saw the current password would still know it. Normalised as for hashing (password.ts).
      if (input.next.normalize('NFC') === input.current.normalize('NFC')) {
        throw unprocessable('signIn.samePassword');
      }
      if (await isGuessable(input.next, [operatorId, passwordCheck.account.name, 'sealgate'], GUESSES_MIN)) {
        throw new AdminRefusal('guessable', 'signIn.guessablePassword');
      }
      const passwordHash = await hashPassword(input.next);
      await ctx.services.operators.setPassword({ id: operatorId, passwordHash, mustChange: false }, actor);
      // The password change has ended all of the operator's sessions, so open a new one for this browser.
      if (session === null) return;
      const account = { ...passwordCheck.account, passwordHash };
      const start = { method: session.method, address, authenticatedAtMs: session.provenAt };
      await replaceToken(ctx, await signIn.open(account, start));
    }),

  ...twoFactorProcedures,
});

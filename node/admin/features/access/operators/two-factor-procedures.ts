/**
 * Procedures with which operators manage their own 2FA. Every change needs recent authentication, regardless of the
 * policy. `keeps` names the caller's session, which stays open when a change of factors ends the others.
 */

import { z } from 'zod';
import {
  type CredentialsCommand,
  credentialsDecider,
  credentialsStream,
  hasFactor,
} from '#domain/admin/operators/credentials.ts';
import { AdminRefusal, needsConfirmationError } from '#node/admin/server/api/admin-request.ts';
import type { AdminContext } from '#node/admin/server/api/context.ts';
import { singleLineString } from '#node/admin/server/api/text-input.ts';
import { actorFromContext, mutationProcedure, queryProcedure } from '#node/admin/server/api/trpc.ts';
import { toRelyingParty, verifyRegistration } from '#node/platform/auth/passkey.ts';
import { renderQrCode } from '#node/platform/auth/qr-code.ts';
import { newRecoveryCodes } from '#node/platform/auth/recovery-codes.ts';
import { findTotpStep, newTotpSecret, totpUri } from '#node/platform/auth/totp.ts';
import { openTicket, sealSecret, sealTicket } from './sealed-values.ts';
import { RECENT_AUTH_MS, requireOwnSession } from './sign-in.ts';
import { executeOrThrow } from './sign-in-deps.ts';
import { getFactors } from './sign-in-service.ts';

const ticketInput = z.string().max(1_000);
/** `told` is the browser's WebAuthn response (legacy name). */
export const passkeyResponse = z.strictObject({ challenge: ticketInput, told: z.string().max(12_000) }); // legacy name
/** `app`, `all` or a passkey ID. */
export const factorName = z.string().min(1).max(4_000);
export const pageOrigin = z
  .url({ protocol: /^https?$/ })
  .max(300)
  .transform((url) => new URL(url).origin);

function beginFactorChange(ctx: AdminContext) {
  const { id, operator, method, openedAt, needsLocalFactor } = requireOwnSession(ctx);
  if (method === 'break-glass') throw new AdminRefusal('not-allowed', 'signIn.noTwoFactor');
  // Otherwise whoever issued the initial password could register a passkey of their own.
  if (ctx.caller?.mustChangePassword) throw new AdminRefusal('not-allowed', 'signIn.setPasswordFirst');
  const { deps } = ctx.signIn;
  // If the provider cannot re-authenticate, a recent sign-in is the only evidence there can be for the first factor.
  const isFirstFactor = needsLocalFactor && !hasFactor(deps.models.signIn.getCredentials(operator));
  if (!ctx.caller?.session?.isRecent && !(isFirstFactor && deps.nowMs() - openedAt <= RECENT_AUTH_MS))
    throw needsConfirmationError();
  const perform = (command: CredentialsCommand) =>
    executeOrThrow(deps, credentialsDecider, credentialsStream(operator), command, actorFromContext(ctx, ''));
  return {
    deps,
    operator,
    keeps: id,
    at: deps.nowMs(),
    perform,
    /** New recovery codes are shown only once. None are returned if the existing ones remain valid. */
    async withRecoveryCodes(command: (digests: readonly string[]) => CredentialsCommand) {
      const { codes, digests } = newRecoveryCodes();
      const events = await perform(command(digests));
      return { recoveryCodes: events.some(({ type }) => type === 'OperatorRecoveryCodesMade') ? codes : [] };
    },
  };
}

const setupExpiredError = (): AdminRefusal => new AdminRefusal('expired', 'signIn.setupTimedOut');

const changeWithRecoveryCodes = mutationProcedure({
  access: 'signed-in',
  scope: 'organisation',
  discloses: { recordedAs: 'OperatorRecoveryCodesMade' },
});

export const twoFactorProcedures = {
  factors: queryProcedure({
    access: 'signed-in',
    scope: 'organisation',
    supportsPastView: 'ignored',
    discloses: 'nothing',
  }).query(({ ctx }) => getFactors(ctx.signIn.deps.models.signIn, requireOwnSession(ctx).operator)),

  /** Has no effect until `addApp` verifies a code. `host` is this gateway's label in the app. */
  beginApp: mutationProcedure({
    access: 'signed-in',
    scope: 'organisation',
    discloses: { recordedAs: 'OperatorAppAdded' }, // The secret is worthless until the app is added.
  })
    .input(z.strictObject({ host: singleLineString(253) }))
    .mutation(async ({ ctx, input }) => {
      const { deps, operator } = beginFactorChange(ctx);
      const secret = newTotpSecret();
      const qrCode = await renderQrCode(totpUri(secret, `Sealgate ${input.host}`, operator));
      return { secret, picture: qrCode, ticket: await sealTicket(deps, 'app', { operator, secret }) };
    }),

  addApp: changeWithRecoveryCodes
    .input(z.strictObject({ ticket: ticketInput, code: z.string().max(40) }))
    .mutation(async ({ ctx, input }) => {
      const { deps, operator, keeps, at, withRecoveryCodes } = beginFactorChange(ctx);
      const pendingApp = await openTicket(deps, 'app', input.ticket);
      if (pendingApp?.operator !== operator) throw setupExpiredError();
      const step = findTotpStep(pendingApp.secret, input.code, 0, at);
      if (step === null) {
        throw new AdminRefusal('wrong-code', 'signIn.wrongCode');
      }
      const secret = await sealSecret(deps, pendingApp.secret);
      return withRecoveryCodes((digests) => ({ type: 'AddApp', secret, step, digests, keeps, at }));
    }),

  addPasskey: changeWithRecoveryCodes
    .input(passkeyResponse.extend({ name: singleLineString(60).min(1), page: pageOrigin }))
    .mutation(async ({ ctx, input }) => {
      const { challenge, told: response, name, page: origin } = input; // legacy name
      const { deps, keeps, at, withRecoveryCodes } = beginFactorChange(ctx);
      if ((await openTicket(deps, 'challenge', challenge)) === null) throw setupExpiredError();
      const created = verifyRegistration(response, challenge, toRelyingParty(origin), at);
      if (created === null || created.id === 'app' || created.id === 'all') {
        throw new AdminRefusal('malformed', 'signIn.foreignPasskey');
      }
      // Web Authentication §7.1: reject a credential ID that is already registered.
      const { signIn } = deps.models;
      if (signIn.findOperator(({ passkeys }) => passkeys.some(({ id }) => id === created.id)) !== null) {
        throw new AdminRefusal('already-known', 'signIn.passkeyKnown');
      }
      const passkey = { id: created.id, publicKey: created.publicKey, name, origin };
      return withRecoveryCodes((digests) => ({ type: 'AddPasskey', passkey, digests, keeps, at }));
    }),

  renewRecoveryCodes: changeWithRecoveryCodes.mutation(({ ctx }) => {
    const { at, withRecoveryCodes } = beginFactorChange(ctx);
    return withRecoveryCodes((digests) => ({ type: 'ReplaceRecoveryCodes', digests, at }));
  }),

  removeFactor: mutationProcedure({ access: 'signed-in', scope: 'organisation', discloses: 'nothing' })
    .input(z.strictObject({ factor: factorName }))
    .mutation(async ({ ctx, input }) => {
      const { keeps, at, perform } = beginFactorChange(ctx);
      await perform({ type: 'RemoveFactor', factor: input.factor, keeps, at });
    }),
};

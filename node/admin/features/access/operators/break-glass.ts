/**
 * The emergency account for when the identity provider or 2FA fails: an administrator with only a long generated
 * password. Each sign-in raises an alert until another operator acknowledges it.
 */

import { credentialsDecider, credentialsStream } from '#domain/admin/operators/credentials.ts';
import { SIGN_IN_STREAM, signInDecider } from '#domain/admin/operators/sign-in-settings.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { bindIdentity } from './bind-operator.ts';
import type { OperatorsService } from './operators-service.ts';
import { generateReadablePassword, hashPassword } from './password.ts';
import { listKnownSessions, type SessionDeps, type SessionRow, toSessionRow } from './sessions.ts';
import { executeOrThrow, tryExecute } from './sign-in-deps.ts';

const BREAK_GLASS_ID = 'break-glass';

export async function createBreakGlassAccount(deps: SessionDeps, operators: OperatorsService, actor: Actor) {
  const existing = await operators.findAccount(BREAK_GLASS_ID);
  if (existing !== null && deps.models.signIn.settings.breakGlass !== BREAK_GLASS_ID && existing.enabled) {
    throw new AdminRefusal('already-known', 'operators.breakGlassNameTaken', { operator: BREAK_GLASS_ID });
  }
  // A request ID can be used only once, for one stream.
  const stepActor = (name: string): Actor => ({ ...actor, requestId: `${actor.requestId}/${name}` });
  // Record this first, so that the account never works without raising an alert.
  const command = { type: 'SetBreakGlassAccount', operator: BREAK_GLASS_ID, at: actor.atMs } as const;
  await executeOrThrow(deps, signInDecider, SIGN_IN_STREAM, command, stepActor('choose'));
  const password = generateReadablePassword();
  const account = { id: BREAK_GLASS_ID, passwordHash: await hashPassword(password), mustChange: false };
  const roles = ['administrator'] as const;
  if (existing === null) await operators.create({ ...account, name: '', roles }, stepActor('create'));
  else {
    // Otherwise a previous owner of this name could sign in as administrator by passkey or identity provider, without
    // an alert.
    const removeFactors = { type: 'RemoveFactor', factor: 'all', keeps: null, at: actor.atMs } as const;
    await tryExecute(
      deps,
      credentialsDecider,
      credentialsStream(BREAK_GLASS_ID),
      removeFactors,
      stepActor('factors'),
    );
    await bindIdentity(deps, BREAK_GLASS_ID, null, stepActor('unbind'));
    await operators.setPassword(account, stepActor('password'));
    await operators.setScope({ id: BREAK_GLASS_ID, organisation: null }, stepActor('scope'));
    await operators.setRoles({ id: BREAK_GLASS_ID, roles, ownRoles: [] }, stepActor('roles'));
    await operators.setEnabled({ id: BREAK_GLASS_ID, enabled: true }, stepActor('enable'));
  }
  return { id: BREAK_GLASS_ID, password };
}

/** Unacknowledged sign-ins, including those not yet in the event log. */
export function listBreakGlassUses(deps: SessionDeps): SessionRow[] {
  const { acknowledged } = deps.models.signIn.settings;
  return listKnownSessions(deps)
    .filter(([id, { method }]) => method === 'break-glass' && !acknowledged.includes(id))
    .map(([id, session]) => toSessionRow(id, session));
}

export async function acknowledgeBreakGlassUses(
  deps: SessionDeps,
  sessionIds: readonly string[] | undefined,
  actor: Actor,
) {
  if (actor.actor === `operator/${deps.models.signIn.settings.breakGlass}`) {
    throw new AdminRefusal('not-allowed', 'operators.acknowledgeByOther');
  }
  const uses = listBreakGlassUses(deps).filter(({ id }) => sessionIds?.includes(id) ?? true);
  const command = {
    type: 'AcknowledgeBreakGlass',
    sessions: uses.map(({ id }) => id),
    at: actor.atMs,
  } as const;
  await executeOrThrow(deps, signInDecider, SIGN_IN_STREAM, command, actor);
  return uses;
}

export const breakGlassAlerts =
  (deps: SessionDeps): AlertSource =>
  () =>
    listBreakGlassUses(deps).map(({ id, address, openedAtMs }) => {
      const time = `${new Date(openedAtMs).toISOString().replace('T', ' ').slice(0, 19)} UTC`;
      return {
        ...createAlert('red', 'break-glass-used', { name: id, time, address }),
        of: deps.models.signIn.sessions.has(id) ? 'cluster' : 'gateway',
      };
    });

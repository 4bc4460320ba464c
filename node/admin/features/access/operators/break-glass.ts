/**
 * The emergency account for when the identity provider or 2FA fails: an administrator with only a long generated
 * password. Each sign-in raises an alert until another operator acknowledges it.
 */

import { credentialsDecider, credentialsStream } from '#domain/admin/operators/credentials.ts';
import { SIGN_IN_STREAM, signInDecider } from '#domain/admin/operators/sign-in-settings.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type AlertSource, createAlert } from '#node/admin/server/api/alert-source.ts';
import { bind } from './bind-operator.ts';
import type { OperatorsService } from './operators-service.ts';
import { hashPassword, readablePassword } from './password.ts';
import { knownSessions, rowOf, type SessionDeps, type SessionRow } from './sessions.ts';
import { attempt, record } from './sign-in-deps.ts';

const BREAK_GLASS_ID = 'break-glass';

export async function makeBreakGlass(deps: SessionDeps, operators: OperatorsService, by: Actor) {
  const existing = await operators.credential(BREAK_GLASS_ID);
  if (existing !== null && deps.models.signIn.settings.breakGlass !== BREAK_GLASS_ID && existing.enabled) {
    throw new AdminRefusal('already-known', 'operators.breakGlassNameTaken', { operator: BREAK_GLASS_ID });
  }
  // A request ID can be used only once, for one stream.
  const step = (name: string): Actor => ({ ...by, requestId: `${by.requestId}/${name}` });
  // Record this first, so that the account never works without raising an alert.
  const command = { type: 'ChooseBreakGlass', operator: BREAK_GLASS_ID, at: by.atMs } as const;
  await record(deps, signInDecider, SIGN_IN_STREAM, command, step('choose'));
  const password = readablePassword();
  const account = { id: BREAK_GLASS_ID, passwordHash: await hashPassword(password), mustChange: false };
  const roles = ['administrator'] as const;
  if (existing === null) await operators.create({ ...account, name: '', roles }, step('create'));
  else {
    // Otherwise a previous owner of this name could sign in as administrator by passkey or identity provider, without
    // an alert.
    const remove = { type: 'RemoveFactor', factor: 'all', keeps: null, at: by.atMs } as const;
    await attempt(deps, credentialsDecider, credentialsStream(BREAK_GLASS_ID), remove, step('factors'));
    await bind(deps, BREAK_GLASS_ID, null, step('unbind'));
    await operators.setPassword(account, step('password'));
    await operators.setScope({ id: BREAK_GLASS_ID, organisation: null }, step('scope'));
    await operators.setRoles({ id: BREAK_GLASS_ID, roles, ownRoles: [] }, step('roles'));
    await operators.setEnabled({ id: BREAK_GLASS_ID, enabled: true }, step('enable'));
  }
  return { id: BREAK_GLASS_ID, password };
}

/** Unacknowledged sign-ins, including those not yet in the event log. */
export function breakGlassUses(deps: SessionDeps): SessionRow[] {
  const { acknowledged } = deps.models.signIn.settings;
  return knownSessions(deps)
    .filter(([id, { method }]) => method === 'break-glass' && !acknowledged.includes(id))
    .map(([id, session]) => rowOf(id, session));
}

export async function acknowledge(deps: SessionDeps, sessionIds: readonly string[] | undefined, by: Actor) {
  if (by.actor === `operator/${deps.models.signIn.settings.breakGlass}`) {
    throw new AdminRefusal('not-allowed', 'operators.acknowledgeByOther');
  }
  const uses = breakGlassUses(deps).filter(({ id }) => sessionIds?.includes(id) ?? true);
  const command = { type: 'AcknowledgeBreakGlass', sessions: uses.map(({ id }) => id), at: by.atMs } as const;
  await record(deps, signInDecider, SIGN_IN_STREAM, command, by);
  return uses;
}

export const breakGlassAlerts =
  (deps: SessionDeps): AlertSource =>
  () =>
    breakGlassUses(deps).map(({ id, address, openedAtMs }) => {
      const time = `${new Date(openedAtMs).toISOString().replace('T', ' ').slice(0, 19)} UTC`;
      return {
        ...createAlert('red', 'break-glass-used', { name: id, time, address }),
        of: deps.models.signIn.sessions.has(id) ? 'cluster' : 'gateway',
      };
    });

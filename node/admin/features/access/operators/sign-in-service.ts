/** Settings of the sign-in, and what an administrator does about the factors and sessions of others. */
import { credentialsDecider, credentialsStream } from '#domain/admin/operators/credentials.ts';
import {
  SIGN_IN_STREAM,
  type SignInCommand,
  signInDecider,
} from '#domain/admin/operators/sign-in-settings.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { bind } from './bind-operator.ts';
import { acknowledge, breakGlassUses, makeBreakGlass } from './break-glass.ts';
import { discover, problemOf } from './oidc-client.ts';
import type { OperatorsService } from './operators-types.ts';
import { sealSecret } from './sealed-values.ts';
import { endSession, openSessions, type SessionDeps, sessionOf } from './sessions.ts';
import { record } from './sign-in-deps.ts';
import { factorsOf, type SignInService, type SignInState } from './sign-in-types.ts';

export function signInService(deps: SessionDeps, operators: OperatorsService): SignInService {
  const { signIn } = deps.models;
  const perform = async (command: SignInCommand, by: Actor): Promise<void> =>
    void (await record(deps, signInDecider, SIGN_IN_STREAM, command, by));
  return {
    state: () => stateOf(deps, operators),
    async setPolicy(change, by) {
      const before = signIn.settings.policy;
      const { secondFactor = before.secondFactor, confirmDangerous = before.confirmDangerous } = change;
      await perform({ type: 'SetPolicy', policy: { secondFactor, confirmDangerous }, at: by.atMs }, by);
      return signIn.settings.policy;
    },
    async setProvider({ secret: given, ...settings }, by) {
      const before = signIn.settings.provider;
      // The secret of one provider is never sent to another.
      const kept = before?.issuer === settings.issuer ? before.secret : null;
      const secret = given === undefined ? kept : await sealSecret(deps, given);
      if (secret === null) throw new AdminRefusal('not-allowed', 'Give the client secret for this provider.');
      const provider = { ...settings, secret };
      await discover(deps, provider).catch((error: unknown) => {
        throw new AdminRefusal('not-allowed', `The provider cannot be used: ${problemOf(error)}`);
      });
      await perform({ type: 'SetProvider', provider, at: by.atMs }, by);
    },
    removeProvider: (by) => perform({ type: 'SetProvider', provider: null, at: by.atMs }, by),
    async bind({ id, subject }, by) {
      const { provider, breakGlass } = signIn.settings;
      if ((await operators.credential(id)) === null)
        throw new AdminRefusal('unknown', 'There is no such operator.');
      if (subject === null) return bind(deps, id, null, by);
      if (provider === null) throw new AdminRefusal('not-allowed', 'Set the identity provider first.');
      if (id === breakGlass)
        throw new AdminRefusal('not-allowed', 'This account must work without the provider.');
      await bind(deps, id, { issuer: provider.issuer, subject }, by);
    },
    async removeFactor({ id, factor }, by) {
      if ((await operators.credential(id)) === null)
        throw new AdminRefusal('unknown', 'There is no such operator.');
      const command = { type: 'RemoveFactor', factor, keeps: null, at: by.atMs } as const;
      await record(deps, credentialsDecider, credentialsStream(id), command, by);
    },
    sessions: () => openSessions(deps, operators),
    async endSession(id, by) {
      if (sessionOf(deps, id) === null) throw new AdminRefusal('unknown', 'There is no such session.');
      return endSession(deps, id, by);
    },
    makeBreakGlass: (by) => makeBreakGlass(deps, operators, by),
    acknowledge: (sessions, by) => acknowledge(deps, sessions, by),
  };
}

async function stateOf(deps: SessionDeps, operators: OperatorsService): Promise<SignInState> {
  const { signIn } = deps.models;
  const { policy, provider, breakGlass } = signIn.settings;
  const all = (await operators.list()).map(({ id, enabled }) => ({ id, enabled }));
  const withoutSecret = ({ secret: _, ...settings }: NonNullable<typeof provider>) => settings;
  return {
    policy,
    provider: provider && withoutSecret(provider),
    breakGlass: all.find(({ id }) => id === breakGlass) ?? null,
    breakGlassUses: breakGlassUses(deps),
    accounts: all
      .filter(({ id }) => id !== breakGlass)
      .map((item) => ({ ...item, ...factorsOf(signIn, item.id), subject: signIn.subjectOf(item.id) })),
  };
}

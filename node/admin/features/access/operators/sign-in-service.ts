/** Sign-in settings, and administration of other operators' factors and sessions. */
import { credentialsDecider, credentialsStream } from '#domain/admin/operators/credentials.ts';
import {
  type Provider,
  type ProviderRequirements,
  resolveProviderRequirements,
  SIGN_IN_STREAM,
  type SignInCommand,
  type SignInPolicy,
  signInDecider,
} from '#domain/admin/operators/sign-in-settings.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { SignInProjection } from '#projections/sign-in.ts';
import { bindIdentity } from './bind-operator.ts';
import { acknowledgeBreakGlassUses, createBreakGlassAccount, listBreakGlassUses } from './break-glass.ts';
import { discover, formatOidcError } from './oidc-client.ts';
import type { OperatorsService } from './operators-service.ts';
import { getProviderCheck, type ProviderCheck } from './provider-status.ts';
import { sealSecret } from './sealed-values.ts';
import {
  endSession,
  findSession,
  listActiveSessions,
  type SessionDeps,
  type SessionRow,
} from './sessions.ts';
import { executeOrThrow, getSignInPolicy } from './sign-in-deps.ts';

export interface Factors {
  readonly appSinceMs: number | null;
  /** `page` is the origin for which the passkey was registered. */
  readonly passkeys: readonly { id: string; name: string; page: string; sinceMs: number }[];
  /** Number of unused recovery codes. */
  readonly recoveryCodes: number;
}

export function getFactors(signIn: SignInProjection, operator: string): Factors {
  const { app, passkeys, recoveryCodeDigests } = signIn.getCredentials(operator);
  return {
    appSinceMs: app?.at ?? null,
    passkeys: passkeys.map(({ id, name, origin, at }) => ({ id, name, page: origin, sinceMs: at })),
    recoveryCodes: recoveryCodeDigests.length,
  };
}

export type ProviderSettings = Required<Omit<Provider, 'secret'>>;

type ProviderChange = Omit<ProviderSettings, keyof ProviderRequirements> &
  Parameters<typeof resolveProviderRequirements>[0] & { readonly secret?: string | undefined };

export interface SignInState {
  readonly policy: SignInPolicy;
  /** Two-factor authentication becomes mandatory when the gateway leaves demo mode. */
  readonly secondFactorAfterDemo: boolean;
  readonly provider: ProviderSettings | null;
  readonly breakGlass: { readonly id: string; readonly enabled: boolean } | null;
  /** Unacknowledged sign-ins of the break-glass account. */
  readonly breakGlassUses: readonly SessionRow[];
  /** All operators except the break-glass account. `subject` is their ID at the identity provider. */
  readonly accounts: readonly (Factors & {
    id: string;
    enabled: boolean;
    subject: string | null;
    providerCheck: ProviderCheck | null;
  })[];
}

export function createSignInService(deps: SessionDeps, operators: OperatorsService) {
  const { signIn } = deps.models;
  const perform = async (command: SignInCommand, actor: Actor): Promise<void> => {
    await executeOrThrow(deps, signInDecider, SIGN_IN_STREAM, command, actor);
  };
  return {
    state: () => buildSignInState(deps, operators),
    /** Omitted fields are unchanged. */
    async setPolicy(
      change: { [Key in keyof SignInPolicy]?: SignInPolicy[Key] | undefined },
      actor: Actor,
    ): Promise<SignInPolicy> {
      const policy = {
        ...signIn.settings.policy,
        ...Object.fromEntries(Object.entries(change).filter(([, value]) => value !== undefined)),
        ...(change.secondFactor !== undefined && { secondFactorAfterDemo: false }),
      };
      await perform({ type: 'SetPolicy', policy, at: actor.atMs }, actor);
      return getSignInPolicy(deps);
    },
    /** Runs discovery first. If `secret` is omitted and the issuer is unchanged, the existing secret is kept. So are omitted requirements. */
    async setProvider({ secret: newSecret, ...settings }: ProviderChange, actor: Actor) {
      const previous = signIn.settings.provider;
      // Never send one provider's secret to another.
      const existingSecret = previous?.issuer === settings.issuer ? previous.secret : null;
      const secret = newSecret === undefined ? existingSecret : await sealSecret(deps, newSecret);
      if (secret === null) throw new AdminRefusal('not-allowed', 'signIn.clientSecretMissing');
      // A first provider gets account checks, unless recording them would prevent a downgrade.
      const current = resolveProviderRequirements(previous ?? { checkAccounts: signIn.canRecordChecks });
      const provider = { ...settings, ...resolveProviderRequirements(settings, current), secret };
      await discover(deps, provider).catch((error: unknown) => {
        throw new AdminRefusal('not-allowed', 'signIn.providerUnusable', { detail: formatOidcError(error) });
      });
      await perform({ type: 'SetProvider', provider, at: actor.atMs }, actor);
    },
    removeProvider: (actor: Actor) => perform({ type: 'SetProvider', provider: null, at: actor.atMs }, actor),
    /** A null subject returns the operator to password sign-in. */
    async bind({ id, subject }: { id: string; subject: string | null }, actor: Actor) {
      const { provider, breakGlass } = signIn.settings;
      if ((await operators.findAccount(id)) === null) throw new AdminRefusal('unknown', 'operators.notFound');
      if (subject === null) return bindIdentity(deps, id, null, actor);
      if (provider === null) throw new AdminRefusal('not-allowed', 'signIn.noProvider');
      if (id === breakGlass) throw new AdminRefusal('not-allowed', 'signIn.mustWorkWithoutProvider');
      await bindIdentity(deps, id, { issuer: provider.issuer, subject }, actor);
    },
    async removeFactor({ id, factor }: { id: string; factor: string }, actor: Actor) {
      if ((await operators.findAccount(id)) === null) throw new AdminRefusal('unknown', 'operators.notFound');
      const command = { type: 'RemoveFactor', factor, keeps: null, at: actor.atMs } as const;
      await executeOrThrow(deps, credentialsDecider, credentialsStream(id), command, actor);
    },
    sessions: () => listActiveSessions(deps, operators),
    async endSession(id: string, actor: Actor): Promise<{ isEverywhere: boolean }> {
      if (findSession(deps, id) === null) throw new AdminRefusal('unknown', 'signIn.noSession');
      return endSession(deps, id, actor);
    },
    /** Creates the account, or resets its password. */
    createBreakGlassAccount: (actor: Actor) => createBreakGlassAccount(deps, operators, actor),
    /** Acknowledges the given sessions, or all so far if omitted, and returns them. */
    acknowledge: acknowledgeBreakGlassUses.bind(null, deps),
  };
}

async function buildSignInState(deps: SessionDeps, operators: OperatorsService): Promise<SignInState> {
  const { signIn } = deps.models;
  const { provider, breakGlass } = signIn.settings;
  const policy = getSignInPolicy(deps);
  const allOperators = (await operators.list()).map(({ id, enabled }) => ({ id, enabled }));
  const withoutSecret = ({ secret: _, ...settings }: NonNullable<typeof provider>) => settings;
  return {
    policy,
    secondFactorAfterDemo: !policy.secondFactor && signIn.settings.policy.secondFactorAfterDemo === true,
    provider: provider && { ...withoutSecret(provider), ...resolveProviderRequirements(provider) },
    breakGlass: allOperators.find(({ id }) => id === breakGlass) ?? null,
    breakGlassUses: listBreakGlassUses(deps),
    accounts: allOperators
      .filter(({ id }) => id !== breakGlass)
      .map((item) => ({
        ...item,
        ...getFactors(signIn, item.id),
        subject: signIn.getSubject(item.id),
        providerCheck: getProviderCheck(signIn, item.id),
      })),
  };
}

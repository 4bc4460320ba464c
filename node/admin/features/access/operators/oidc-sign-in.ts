/**
 * The two steps of signing in through the identity provider. Between them the browser holds a sealed ticket, so the
 * provider's response is useless in another browser and any gateway can accept it. `origin` is that of the admin
 * UI.
 */
import { randomUUID } from 'node:crypto';
import type { Provider } from '#domain/admin/operators/sign-in-settings.ts';
import { createLockout, toNetworkKey } from '#node/platform/auth/lockout.ts';
import {
  findLinkedOperator,
  type OperatorMatch,
  ROLE_PROBLEMS,
  type RoleProblem,
  resolveOperator,
} from './bind-operator.ts';
import {
  claimValues,
  completeAuthorization,
  createAuthorizationRequest,
  createCachedDiscovery,
  formatOidcError,
  type ProviderUser,
} from './oidc-client.ts';
import { reportsAuthTime } from './oidc-dialect.ts';
import type { OperatorsService } from './operators-service.ts';
import { openTicket, sealSecret, sealTicket } from './sealed-values.ts';
import type { Account, SessionDeps } from './sessions.ts';
import { systemActor } from './sign-in-deps.ts';

/** Unauthenticated callers get no details; `web` logs the reason. */
const FAILED = { kind: 'failed' } as const;

type BeginResult =
  /** Redirect the browser to `url`. */
  | { readonly kind: 'go'; readonly url: string; readonly state: string; readonly ticket: string }
  /** The provider is not configured for this origin of the admin UI. */
  | { readonly kind: 'other-page' }
  | typeof FAILED;

type FinishResult =
  | {
      readonly kind: 'found';
      readonly account: Account;
      readonly authenticatedAtMs: number;
      /** The provider cannot re-authenticate the operator. */
      readonly needsLocalFactor: boolean;
      /** The ID of the session that is re-authenticated; null for a new sign-in. */
      readonly confirms: string | null;
    }
  | Extract<OperatorMatch, { kind: 'not-bound' }>
  | { readonly kind: RoleProblem }
  /** The provider did not use a required authentication method. */
  | { readonly kind: 'weak-authentication' }
  | { readonly kind: 'wait'; readonly waitMs: number }
  | typeof FAILED;

export type OidcSignIn = ReturnType<typeof createOidcSignIn>;

export function createOidcSignIn(deps: SessionDeps, operators: OperatorsService) {
  const lockout = createLockout();
  const getConfiguration = createCachedDiscovery(deps);
  const logFailure = (error: unknown): typeof FAILED => {
    deps.log.warn({ problem: formatOidcError(error) }, 'sign-in at the identity provider failed');
    return FAILED;
  };
  return {
    /** `confirmedSessionId` is the session to re-authenticate, or null for a new sign-in. */
    async begin(origin: string, confirmedSessionId: string | null): Promise<BeginResult> {
      const { provider } = deps.models.signIn.settings;
      if (!provider?.pages.includes(origin)) return { kind: 'other-page' };
      try {
        const configuration = await getConfiguration(provider);
        const { url, checks } = await createAuthorizationRequest(configuration, provider, {
          adminOrigin: origin,
          reauthenticate: confirmedSessionId !== null,
        });
        const ticket = await sealTicket(deps, 'provider', {
          ...checks,
          issuer: provider.issuer,
          confirms: confirmedSessionId,
        });
        return { kind: 'go', url, state: checks.state, ticket };
      } catch (error) {
        return logFailure(error);
      }
    },
    async finish(
      { ticket, query }: { ticket: string; query: string },
      address: string,
    ): Promise<FinishResult> {
      const waitMs = lockout.attempt(toNetworkKey(address), address, deps.nowMs());
      if (waitMs > 0) return { kind: 'wait', waitMs };
      try {
        const { provider } = deps.models.signIn.settings;
        const pendingSignIn = await openTicket(deps, 'provider', ticket);
        if (!provider || pendingSignIn?.issuer !== provider.issuer)
          throw new Error('the sign-in was not started here, or has expired');
        const configuration = await getConfiguration(provider);
        const providerUser = await completeAuthorization(configuration, provider, query, pendingSignIn);
        lockout.recordSuccess(toNetworkKey(address), address);
        const { subject, authenticatedAtMs, claims } = providerUser;
        if (!meetsAuthRequirements(provider, providerUser)) {
          const { acr, amr } = claims;
          deps.log.warn({ address, subject, why: 'weak-authentication', acr, amr }, 'sign-in failed');
          return { kind: 'weak-authentication' };
        }
        const match = await resolveOperator(deps, operators, provider, providerUser);
        if (match.kind !== 'found') {
          const problem = 'subject' in match || match.isDisabled ? undefined : ROLE_PROBLEMS[match.kind];
          deps.log.warn({ address, subject, why: match.kind, problem }, 'sign-in failed');
          if (problem) await recordRefusal(deps, provider, subject, problem);
          return 'subject' in match ? match : { kind: match.kind };
        }
        await recordGrant(deps, provider, match.account.id, providerUser);
        const needsLocalFactor = authenticatedAtMs === 0 && !reportsAuthTime(configuration.serverMetadata());
        return { ...match, authenticatedAtMs, needsLocalFactor, confirms: pendingSignIn.confirms };
      } catch (error) {
        return logFailure(error);
      }
    },
  };
}

function meetsAuthRequirements({ acr = [], amr = [] }: Provider, { claims }: ProviderUser): boolean {
  const hasOneOf = (name: string, required: readonly string[]): boolean =>
    required.length === 0 || claimValues(claims, name).some((value) => required.includes(value));
  return hasOneOf('acr', acr) && hasOneOf('amr', amr);
}

async function recordGrant(
  deps: SessionDeps,
  { issuer, clientId, checkAccounts }: Provider,
  operator: string,
  { subject, hasRolesInIdToken, scope, refreshToken: token }: ProviderUser,
): Promise<void> {
  // A refusal stays in effect after checks are turned off, so a sign-in must still clear it.
  if (!checkAccounts && deps.models.signIn.getProviderAccount(operator).refusal === null) return;
  const refreshToken = checkAccounts && token !== null ? await sealSecret(deps, token) : null;
  const grant = { id: randomUUID(), issuer, clientId, subject, refreshToken, hasRolesInIdToken, scope };
  const at = deps.nowMs();
  const event = { type: 'ProviderGrantReceived', operator, grant, at } as const;
  await deps.outbox.add({ id: operator, event, by: systemActor(at) });
}

/** An operator who turns out to have no role loses access now, rather than at the next check. */
async function recordRefusal(
  deps: SessionDeps,
  { issuer, checkAccounts }: Provider,
  subject: string,
  problem: string,
): Promise<void> {
  const operator = checkAccounts ? findLinkedOperator(deps, { issuer, subject }) : null;
  if (operator === null) return;
  if (deps.models.signIn.getProviderAccount(operator).refusal !== null) return; // Retries must not fill the event log.
  const at = deps.nowMs();
  const event = { type: 'ProviderAccountRefused', operator, grantId: null, problem, at } as const;
  await deps.outbox.add({ id: operator, event, by: systemActor(at) });
}

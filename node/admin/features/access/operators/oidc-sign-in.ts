/**
 * The two steps of signing in through the identity provider. Between them the browser holds a sealed ticket, so the
 * provider's response is useless in another browser and any gateway can accept it. `page` is the origin of the admin
 * UI.
 */
import type { Configuration } from 'openid-client';
import type { Provider } from '#domain/admin/operators/sign-in-settings.ts';
import { createLockout, networkOf } from '#node/platform/auth/lockout.ts';
import { type OperatorMatch, operatorFor } from './bind-operator.ts';
import { authorizationUrl, completeAuthorization, discover, problemOf } from './oidc-client.ts';
import type { OperatorsService } from './operators-service.ts';
import { openTicket, sealTicket } from './sealed-values.ts';
import type { Account } from './sessions.ts';
import type { SignInDeps } from './sign-in-deps.ts';

/** Anyone can start a sign-in, so discovery is cached to stop them flooding the provider through the gateway. */
const DISCOVERY_TTL_MS = 5 * 60_000;
const FAILURE_TTL_MS = 5_000;

/** Unauthenticated callers get no details; `web` logs the reason. */
const FAILED = { kind: 'failed' } as const;

type BeginResult =
  | { readonly kind: 'go'; readonly url: string; readonly state: string; readonly ticket: string }
  /** The provider is not configured for this origin of the admin UI. */
  | { readonly kind: 'other-page' }
  | typeof FAILED;

type FinishResult =
  | {
      readonly kind: 'found';
      readonly account: Account;
      readonly provenAtMs: number;
      readonly confirms: string | null;
    }
  | Exclude<OperatorMatch, { kind: 'found' }>
  | { readonly kind: 'wait'; readonly waitMs: number }
  | typeof FAILED;

export type OidcSignIn = ReturnType<typeof oidcSignIn>;

export function oidcSignIn(deps: SignInDeps, operators: OperatorsService) {
  const lockout = createLockout();
  const configurationOf = cachedDiscovery(deps);
  const failed = (error: unknown): typeof FAILED => {
    deps.log.warn({ problem: problemOf(error) }, 'sign-in at the identity provider failed');
    return FAILED;
  };
  return {
    /** `confirms` is the session being re-authenticated, or null for a new sign-in. */
    async begin(page: string, confirms: string | null): Promise<BeginResult> {
      const { provider } = deps.models.signIn.settings;
      if (!provider?.pages.includes(page)) return { kind: 'other-page' };
      try {
        const configuration = await configurationOf(provider);
        const { url, checks } = await authorizationUrl(configuration, provider, page, confirms !== null);
        const ticket = await sealTicket(deps, 'provider', { ...checks, issuer: provider.issuer, confirms });
        return { kind: 'go', url, state: checks.state, ticket };
      } catch (error) {
        return failed(error);
      }
    },
    async finish(
      { ticket, query }: { ticket: string; query: string },
      address: string,
    ): Promise<FinishResult> {
      const waitMs = lockout.attempt(networkOf(address), address, deps.nowMs());
      if (waitMs > 0) return { kind: 'wait', waitMs };
      try {
        const { provider } = deps.models.signIn.settings;
        const pendingSignIn = await openTicket(deps, 'provider', ticket);
        if (!provider || pendingSignIn?.issuer !== provider.issuer)
          throw new Error('the sign-in was not started here, or has expired');
        const configuration = await configurationOf(provider);
        const providerUser = await completeAuthorization(configuration, provider, query, pendingSignIn);
        lockout.succeeded(networkOf(address), address);
        const found = await operatorFor(deps, operators, provider, providerUser);
        if (found.kind === 'found')
          return { ...found, provenAtMs: providerUser.provenAtMs, confirms: pendingSignIn.confirms };
        deps.log.warn({ address, subject: providerUser.subject, why: found.kind }, 'sign-in failed');
        return found;
      } catch (error) {
        return failed(error);
      }
    },
  };
}

function cachedDiscovery(deps: SignInDeps): (provider: Provider) => Promise<Configuration> {
  let cached: { provider: Provider; untilMs: number; found: Promise<Configuration> } | null = null;
  return (provider) => {
    if (cached?.provider === provider && deps.nowMs() < cached.untilMs) return cached.found;
    const next = { provider, untilMs: deps.nowMs() + DISCOVERY_TTL_MS, found: discover(deps, provider) };
    next.found.catch(() => {
      next.untilMs = deps.nowMs() + FAILURE_TTL_MS;
    });
    cached = next;
    return next.found;
  };
}

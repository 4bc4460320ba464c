/**
 * The two steps of a sign-in at the identity provider. Between them the browser keeps a sealed ticket: an answer of the provider
 * is worth nothing in another browser, and any gateway can take it.
 */
import type { Configuration } from 'openid-client';
import type { Provider } from '#domain/admin/operators/sign-in-settings.ts';
import { createLockout, networkOf } from '#node/platform/auth/lockout.ts';
import { type Found, operatorFor } from './bind-operator.ts';
import { discover, personOf, problemOf, wayTo } from './oidc-client.ts';
import type { OperatorsPort } from './operators-types.ts';
import { openTicket, ticketOf } from './sealed-values.ts';
import type { Account } from './sessions.ts';
import type { SignInParts } from './sign-in-deps.ts';

/** Strangers can begin a sign-in: they must not be able to make the gateway flood the provider. */
const DISCOVERY_KEPT_MS = 5 * 60_000;
const FAILURE_KEPT_MS = 5_000;

/** Strangers are told no more; the reason is in the log messages of `web`. */
const FAILED = { kind: 'failed' } as const;

type Begun =
  | { readonly kind: 'go'; readonly url: string; readonly state: string; readonly ticket: string }
  /** The provider is not set up for this address of the page. */
  | { readonly kind: 'other-page' }
  | typeof FAILED;

type Returned =
  | {
      readonly kind: 'found';
      readonly account: Account;
      readonly provenAtMs: number;
      readonly confirms: string | null;
    }
  | Exclude<Found, { kind: 'found' }>
  | { readonly kind: 'wait'; readonly waitMs: number }
  | typeof FAILED;

export interface ProviderSignIn {
  /** `confirms`: the session for which the operator proves again who they are. */
  begin(page: string, confirms: string | null): Promise<Begun>;
  finish(back: { readonly ticket: string; readonly query: string }, address: string): Promise<Returned>;
}

export function providerSignIn(parts: SignInParts, operators: OperatorsPort): ProviderSignIn {
  const guard = createLockout();
  const configurationOf = keptDiscovery(parts);
  const failed = (error: unknown): typeof FAILED => {
    parts.log.warn({ problem: problemOf(error) }, 'sign-in at the identity provider failed');
    return FAILED;
  };
  return {
    async begin(page, confirms) {
      const { provider } = parts.models.signIn.settings;
      if (!provider?.pages.includes(page)) return { kind: 'other-page' };
      try {
        const { url, checks } = await wayTo(
          await configurationOf(provider),
          provider,
          page,
          confirms !== null,
        );
        const ticket = await ticketOf(parts, 'provider', { ...checks, issuer: provider.issuer, confirms });
        return { kind: 'go', url, state: checks.state, ticket };
      } catch (error) {
        return failed(error);
      }
    },
    async finish({ ticket, query }, address) {
      const waitMs = guard.attempt(networkOf(address), address, parts.nowMs());
      if (waitMs > 0) return { kind: 'wait', waitMs };
      try {
        const { provider } = parts.models.signIn.settings;
        const begun = await openTicket(parts, 'provider', ticket);
        if (!provider || begun?.issuer !== provider.issuer)
          throw new Error('not begun here, or too long ago');
        const person = await personOf(await configurationOf(provider), provider, query, begun);
        guard.succeeded(networkOf(address), address);
        const found = await operatorFor(parts, operators, provider, person);
        if (found.kind === 'found')
          return { ...found, provenAtMs: person.provenAtMs, confirms: begun.confirms };
        parts.log.warn({ address, subject: person.subject, why: found.kind }, 'sign-in failed');
        return found;
      } catch (error) {
        return failed(error);
      }
    },
  };
}

function keptDiscovery(parts: SignInParts): (provider: Provider) => Promise<Configuration> {
  let kept: { provider: Provider; untilMs: number; found: Promise<Configuration> } | null = null;
  return (provider) => {
    if (kept?.provider === provider && parts.nowMs() < kept.untilMs) return kept.found;
    const next = { provider, untilMs: parts.nowMs() + DISCOVERY_KEPT_MS, found: discover(parts, provider) };
    next.found.catch(() => {
      next.untilMs = parts.nowMs() + FAILURE_KEPT_MS;
    });
    kept = next;
    return next.found;
  };
}

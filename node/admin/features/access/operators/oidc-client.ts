/**
 * Client for the identity provider: OpenID Connect Core 1.0 §3.1 authorization code flow with PKCE (RFC 7636), state
 * and nonce.
 *
 * All requests go through the `fetch` process; the ID token's signature is verified here. The library is loaded on
 * first use. Functions reject with the underlying error, which `formatOidcError` formats as one line.
 */
import type { Configuration } from 'openid-client';
import type { Grant } from '#domain/admin/operators/provider-grant.ts';
import type { Provider } from '#domain/admin/operators/sign-in-settings.ts';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { isLoopback } from '#node/platform/config/address-syntax.ts';
import {
  hasOverage,
  hasUserInfo,
  offlineAccessParams,
  reauthenticationParams,
  refreshScope,
} from './oidc-dialect.ts';
import { createOidcTransport } from './oidc-transport.ts';
import { type OidcChecks, openSecret } from './sealed-values.ts';
import type { SignInDeps } from './sign-in-deps.ts';

/** A page rather than a procedure: a browser arriving from another site sends no cookie, and the API would reject it. */
const RETURN_PATH = '/sign-in/return';
const PROBLEM_CHARS_MAX = 600;
/** Anyone can start a sign-in, so discovery is cached to stop them flooding the provider through the gateway. */
const DISCOVERY_TTL_MS = 5 * MINUTE_MS;
const FAILURE_TTL_MS = 5_000;
/** Errors that concern the user. Others, such as `invalid_client` for an expired secret, say nothing about the account. */
const ACCOUNT_ERROR_CODES = [
  'invalid_grant',
  'access_denied',
  'interaction_required',
  'login_required',
  'consent_required',
];

export type Claims = Readonly<Record<string, unknown>>;

export interface ProviderUser {
  readonly subject: string;
  /** When the user last authenticated at the provider; 0 if it does not say. */
  readonly authenticatedAtMs: number;
  readonly claims: Claims;
  readonly hasRolesInIdToken: boolean;
  readonly refreshToken: string | null;
  readonly scope: Grant['scope'];
}

/** Loopback traffic needs no TLS. */
export const isLoopbackUrl = ({ hostname }: URL): boolean => isLoopback(hostname.replace(/^\[|\]$/g, ''));

/** OpenID Connect Discovery 1.0 §4. */
export async function discover(deps: SignInDeps, provider: Provider): Promise<Configuration> {
  const oidc = await import('openid-client');
  const { authenticate, fetch } = createOidcTransport(
    deps,
    provider,
    await openSecret(deps, provider.secret),
  );
  const issuer = new URL(provider.issuer);
  const configuration = await oidc.discovery(issuer, provider.clientId, undefined, authenticate, {
    [oidc.customFetch]: fetch,
    execute: [
      oidc.enableNonRepudiationChecks,
      ...(isLoopbackUrl(issuer) ? [oidc.allowInsecureRequests] : []),
    ],
  });
  // Stricter than the library, which accepts Microsoft's shared multi-tenant URL for any tenant.
  const reportedIssuer = configuration.serverMetadata().issuer;
  if (reportedIssuer !== provider.issuer)
    throw new Error(
      `the provider identifies itself as ${reportedIssuer}: use exactly this value as the issuer`,
    );
  return configuration;
}

export function createCachedDiscovery(deps: SignInDeps): (provider: Provider) => Promise<Configuration> {
  let cached: { provider: Provider; untilMs: number; configuration: Promise<Configuration> } | null = null;
  return (provider) => {
    if (cached?.provider === provider && deps.nowMs() < cached.untilMs) return cached.configuration;
    const next = {
      provider,
      untilMs: deps.nowMs() + DISCOVERY_TTL_MS,
      configuration: discover(deps, provider),
    };
    next.configuration.catch(() => {
      next.untilMs = deps.nowMs() + FAILURE_TTL_MS;
    });
    cached = next;
    return next.configuration;
  };
}

/** Builds the URL to redirect the browser to. `reauthenticate` makes the provider prompt even if it has a session. */
export async function createAuthorizationRequest(
  configuration: Configuration,
  { scopes, checkAccounts, acr = [] }: Provider,
  { adminOrigin, reauthenticate }: { adminOrigin: string; reauthenticate: boolean },
): Promise<{ url: string; checks: OidcChecks }> {
  const oidc = await import('openid-client');
  const state = oidc.randomState();
  const nonce = oidc.randomNonce();
  const verifier = oidc.randomPKCECodeVerifier();
  const offlineParams = checkAccounts ? offlineAccessParams(configuration.serverMetadata()) : null;
  const reauthParams = reauthenticate ? reauthenticationParams(configuration.serverMetadata()) : null;
  const prompt = [...(reauthParams?.prompts ?? []), ...(offlineParams?.prompts ?? [])].join(' ');
  const url = oidc.buildAuthorizationUrl(configuration, {
    redirect_uri: adminOrigin + RETURN_PATH,
    scope: [
      ...new Set(['openid', ...scopes.split(' ').filter(Boolean), ...(offlineParams?.scopes ?? [])]),
    ].join(' '),
    code_challenge: await oidc.calculatePKCECodeChallenge(verifier),
    code_challenge_method: 'S256',
    state,
    nonce,
    ...(prompt !== '' && { prompt }),
    ...(acr.length > 0 && { acr_values: acr.join(' ') }),
    ...offlineParams?.extra,
    ...reauthParams?.extra,
  });
  return { url: url.href, checks: { page: adminOrigin, state, nonce, verifier } };
}

/** `query` is the query string that the browser returned with. */
export async function completeAuthorization(
  configuration: Configuration,
  { rolesClaim }: Provider,
  query: string,
  { page: adminOrigin, state, nonce, verifier }: OidcChecks,
): Promise<ProviderUser> {
  const oidc = await import('openid-client');
  const callbackUrl = new URL(adminOrigin + RETURN_PATH);
  callbackUrl.search = query;
  const tokens = await oidc.authorizationCodeGrant(configuration, callbackUrl, {
    pkceCodeVerifier: verifier,
    expectedState: state,
    expectedNonce: nonce,
    idTokenExpected: true,
  });
  const token = tokens.claims();
  if (!token) throw new Error('no ID token');
  const hasRolesInIdToken = hasRoleClaim(token, rolesClaim);
  // Core §5.4: in this flow, a provider may return scope claims only from the UserInfo endpoint.
  const needsUserInfo = rolesClaim !== '' && !hasRolesInIdToken;
  const userInfo = needsUserInfo ? await loadUserInfo(configuration, tokens.access_token, token.sub) : {};
  return {
    subject: token.sub,
    authenticatedAtMs: (token.auth_time ?? 0) * 1000,
    claims: { ...token, ...userInfo, acr: token.acr, amr: token.amr },
    hasRolesInIdToken,
    refreshToken: tokens.refresh_token ?? null,
    scope: hasRolesInIdToken ? refreshScope(tokens.scope) : undefined,
  };
}

/**
 * Core §12. `loadClaims` is a separate step, so that the caller has the new refresh token even if it fails. It resolves to
 * null if roles are assigned locally, or if the response does not reveal them.
 */
export async function refreshGrant(
  configuration: Configuration,
  { rolesClaim }: Provider,
  { subject, hasRolesInIdToken, scope }: Grant,
  refreshToken: string,
): Promise<{ refreshToken: string | undefined; loadClaims(): Promise<Claims | null> }> {
  const oidc = await import('openid-client');
  const tokens = await oidc.refreshTokenGrant(configuration, refreshToken, scope ? { scope } : {});
  const token = tokens.claims();
  if (token && token.sub !== subject) throw new Error('the new ID token is for another subject');
  async function loadClaims(): Promise<Claims | null> {
    if (rolesClaim === '') return null;
    if (token && hasRoleClaim(token, rolesClaim)) return token;
    const userInfo = loadUserInfo(configuration, tokens.access_token, subject);
    if (!hasRolesInIdToken) return userInfo;
    // A provider that puts roles into the ID token need not have them at the UserInfo endpoint.
    const userInfoClaims = await userInfo.catch(() => ({}));
    return token || hasRoleClaim(userInfoClaims, rolesClaim) ? userInfoClaims : null;
  }
  return { refreshToken: tokens.refresh_token, loadClaims };
}

async function loadUserInfo(
  configuration: Configuration,
  accessToken: string,
  subject: string,
): Promise<Claims> {
  if (!hasUserInfo(configuration.serverMetadata())) return {};
  return (await import('openid-client')).fetchUserInfo(configuration, accessToken, subject);
}

const hasRoleClaim = (claims: Claims, name: string): boolean =>
  claimValues(claims, name).length > 0 || hasOverage(claims, name);

/** The string values of a claim. Dotted names such as Keycloak's `realm_access.roles` select nested claims. */
export function claimValues(claims: Claims, name: string): string[] {
  const nestedClaim = (parent: unknown, key: string): unknown =>
    (parent as Record<string, unknown> | null)?.[key];
  return [claims[name] ?? name.split('.').reduce(nestedClaim, claims)]
    .flat()
    .filter((item) => typeof item === 'string');
}

/** Whether the provider rejected a refresh token, as opposed to failing. */
export const isRefusal = (error: unknown): boolean =>
  error instanceof Error && 'error' in error && ACCOUNT_ERROR_CODES.includes(String(error.error));

/** RFC 6749 §4.1.2.1 and §5.2; for the UserInfo endpoint, a challenge as in RFC 6750 §3. */
function describeError(failure: Error): string {
  const fields = Array.isArray(failure.cause) ? failure.cause[0]?.parameters : failure;
  const { error, error_description: description } = (fields ?? {}) as Record<string, unknown>;
  if (error !== undefined) return [error, description].filter(Boolean).join(': ');
  return failure.cause instanceof Response ? `${failure.message} (${failure.cause.status})` : failure.message;
}

export function formatOidcError(error: unknown): string {
  const messages: string[] = [];
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    messages.push(describeError(cause));
  }
  return messages
    .join(': ')
    .replace(/\p{Cc}+/gu, ' ')
    .slice(0, PROBLEM_CHARS_MAX);
}

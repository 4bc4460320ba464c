/**
 * Client for the identity provider: OpenID Connect Core 1.0 §3.1 authorization code flow with PKCE (RFC 7636), state
 * and nonce. `page` is the origin of the admin UI.
 *
 * All requests go through the `fetch` process; the ID token's signature is verified here. The library is loaded on
 * first use. Functions reject with the underlying error, which `problemOf` formats as one line.
 */
import type { Configuration, CustomFetch } from 'openid-client';
import type { Provider } from '#domain/admin/operators/sign-in-settings.ts';
import { isUnknownCa } from '#node/platform/fetch/trust-options.ts';
import { type OidcChecks, openSecret } from './sealed-values.ts';
import type { SignInDeps } from './sign-in-deps.ts';

/** A page rather than a procedure: a browser arriving from another site sends no cookie, and the API would reject it. */
const RETURN_PATH = '/sign-in/return';
const LIMITS = { timeoutMs: 15_000, bytesMax: 1024 * 1024 }; // A user is waiting; a key set is a few kilobytes.
const PROBLEM_CHARS_MAX = 400;

export interface ProviderUser {
  readonly subject: string;
  /** When the user last authenticated at the provider; 0 if it does not say. */
  readonly provenAtMs: number;
  readonly claims: Readonly<Record<string, unknown>>;
}

/** Loopback traffic needs no TLS. */
export const isLoopback = ({ hostname }: URL): boolean =>
  /^(localhost|127(\.\d+){3}|\[::1\])$/.test(hostname);

const fetchVia =
  ({ fetch }: SignInDeps, { trust }: Provider): CustomFetch =>
  async (url, { method, headers, body }) => {
    const result = await fetch.exchange({
      ...LIMITS,
      url,
      headers,
      method: method === 'POST' ? 'POST' : 'GET',
      redirects: method === 'POST' ? 'none' : 'no-downgrade', // A token request may carry the client secret in its body.
      body: body ? Buffer.from(String(body)) : undefined,
      trust: trust || undefined,
    });
    if (result.kind === 'refused')
      throw new Error(`${result.detail}; a private address requires fetch.allowPrivate`);
    if (result.kind === 'failed' && isUnknownCa(result.code))
      throw new Error(`${result.detail}; if your own CA issued the certificate, specify that CA (--trust)`);
    if (result.kind !== 'ok') throw new Error(`${result.kind}: ${result.detail}`);
    const fields = Object.entries(result.headers).flatMap(([name, all]) => all.map((item) => [name, item]));
    return new Response(result.bytes.length > 0 ? Buffer.from(result.bytes) : null, {
      status: result.status,
      headers: fields as [string, string][],
    });
  };

/** OpenID Connect Discovery 1.0 §4. */
export async function discover(deps: SignInDeps, provider: Provider): Promise<Configuration> {
  const oidc = await import('openid-client');
  const secret = await openSecret(deps, provider.secret);
  const issuer = new URL(provider.issuer);
  const configuration = await oidc.discovery(
    issuer,
    provider.clientId,
    undefined,
    (server, ...rest) => {
      const methods = server.token_endpoint_auth_methods_supported;
      const isBasic = methods?.includes('client_secret_basic') ?? true; // §3: the default.
      return (isBasic ? oidc.ClientSecretBasic : oidc.ClientSecretPost)(secret)(server, ...rest);
    },
    {
      [oidc.customFetch]: fetchVia(deps, provider),
      execute: [oidc.enableNonRepudiationChecks, ...(isLoopback(issuer) ? [oidc.allowInsecureRequests] : [])],
    },
  );
  // Stricter than the library, which accepts Microsoft's shared multi-tenant URL for any tenant.
  const issuerValue = configuration.serverMetadata().issuer;
  if (issuerValue !== provider.issuer)
    throw new Error(`the provider identifies itself as ${issuerValue}: use exactly this value as the issuer`);
  return configuration;
}

/** Builds the URL to redirect the browser to. `reauthenticate` makes the provider prompt even if it has a session. */
export async function authorizationUrl(
  configuration: Configuration,
  { scopes }: Provider,
  page: string,
  reauthenticate: boolean,
): Promise<{ url: string; checks: OidcChecks }> {
  const oidc = await import('openid-client');
  const [state, nonce, verifier] = [oidc.randomState(), oidc.randomNonce(), oidc.randomPKCECodeVerifier()];
  const url = oidc.buildAuthorizationUrl(configuration, {
    redirect_uri: page + RETURN_PATH,
    scope: [...new Set(['openid', ...scopes.split(' ').filter(Boolean)])].join(' '),
    code_challenge: await oidc.calculatePKCECodeChallenge(verifier),
    code_challenge_method: 'S256',
    state,
    nonce,
    ...(reauthenticate && { prompt: 'login', max_age: '0' }), // Core §3.1.2.1: with max_age, the token must contain auth_time.
  });
  return { url: url.href, checks: { page, state, nonce, verifier } };
}

/** `query` is the query string that the browser returned with. */
export async function completeAuthorization(
  configuration: Configuration,
  { rolesClaim }: Provider,
  query: string,
  { page, state, nonce, verifier }: OidcChecks,
): Promise<ProviderUser> {
  const oidc = await import('openid-client');
  const callbackUrl = new URL(page + RETURN_PATH);
  callbackUrl.search = query;
  const tokens = await oidc.authorizationCodeGrant(configuration, callbackUrl, {
    pkceCodeVerifier: verifier,
    expectedState: state,
    expectedNonce: nonce,
    idTokenExpected: true,
  });
  const token = tokens.claims();
  if (!token) throw new Error('no ID token');
  // Core §5.4: in this flow, a provider may return scope claims only from the UserInfo endpoint.
  const needsUserInfo = rolesClaim !== '' && claimValues(token, rolesClaim).length === 0;
  const userInfo =
    needsUserInfo && configuration.serverMetadata().userinfo_endpoint
      ? await oidc.fetchUserInfo(configuration, tokens.access_token, token.sub)
      : {};
  return { subject: token.sub, provenAtMs: (token.auth_time ?? 0) * 1000, claims: { ...token, ...userInfo } };
}

/** The string values of a claim. Dotted names such as Keycloak's `realm_access.roles` select nested claims. */
export function claimValues(claims: ProviderUser['claims'], name: string): string[] {
  const nestedClaim = (at: unknown, key: string): unknown => (at as Record<string, unknown> | null)?.[key];
  return [claims[name] ?? name.split('.').reduce(nestedClaim, claims)]
    .flat()
    .filter((item) => typeof item === 'string');
}

export function problemOf(error: unknown): string {
  const messages: string[] = [];
  for (let at = error; at instanceof Error; at = at.cause) {
    messages.push('error' in at ? `${at.message} (${String(at.error)})` : at.message);
  }
  return messages
    .join(': ')
    .replace(/\p{Cc}/gu, ' ')
    .slice(0, PROBLEM_CHARS_MAX);
}

/** Where identity providers depart from OpenID Connect, or leave a choice, as far as their metadata reveals it. */
import type { ServerMetadata } from 'openid-client';

type Metadata = Readonly<ServerMetadata>;

const isGoogle = ({ issuer }: Metadata): boolean => issuer === 'https://accounts.google.com';
// These fields identify the national clouds too, and AD FS under any host name.
const isEntra = (server: Metadata): boolean => 'cloud_instance_name' in server;
const isAdfs = (server: Metadata): boolean => 'microsoft_multi_refresh_token' in server;

/** The scopes and parameters that make the provider issue a refresh token. */
export function offlineAccessParams(server: Metadata): {
  scopes: string[];
  prompts: string[];
  extra: object;
} {
  const hasScope = server.scopes_supported?.includes('offline_access') === true;
  return {
    scopes: hasScope ? ['offline_access'] : [],
    // OpenID Connect Core 1.0, section 11, requires it, and Google issues a refresh token only with consent. Entra ID would instead
    // block every user who may not consent to applications.
    prompts: isEntra(server) || isAdfs(server) ? [] : ['consent'],
    extra: isGoogle(server) ? { access_type: 'offline' } : {},
  };
}

/** OpenID Connect Core 1.0, section 3.1.2.1: with max_age, the ID token must contain auth_time. Google supports neither parameter. */
export const reauthenticationParams = (server: Metadata): { prompts: string[]; extra: object } =>
  isGoogle(server) ? { prompts: [], extra: {} } : { prompts: ['login'], extra: { max_age: '0' } };

/**
 * Whether the provider says when it authenticated a user. This is not inferred from a response, because whoever sits at
 * the browser can remove max_age from the request.
 */
export const reportsAuthTime = (server: Metadata): boolean =>
  !isGoogle(server) && server.claims_supported?.includes('auth_time') === true;

/** The endpoint of AD FS returns only the subject, and rejects most access tokens. */
export const hasUserInfo = (server: Metadata): boolean =>
  server.userinfo_endpoint !== undefined && !isAdfs(server);

/**
 * Okta refreshes the ID token only if the request names `openid`. The granted scope is therefore repeated (RFC 6749 §6),
 * unless it omits `offline_access`, as Entra ID's may: that could stop the refresh token from being renewed.
 */
export const refreshScope = (granted = ''): string | undefined =>
  ['openid', 'offline_access'].every((name) => granted.split(' ').includes(name)) ? granted : undefined;

/** Entra ID returns a new refresh token with each response, but the previous one stays valid. */
export const keepsOldRefreshTokens = isEntra;

/** Entra ID replaces a list of more than 200 groups with a reference to Microsoft Graph. */
export function hasOverage(claims: Readonly<Record<string, unknown>>, name: string): boolean {
  const isReferenced = Object.hasOwn(Object(claims._claim_names), name);
  return claims[name] === undefined && (isReferenced || (name === 'groups' && Boolean(claims.hasgroups)));
}

/**
 * Stand-ins for identity providers that cannot run in a test, with the habits that their vendors document. They replace
 * the `fetch` process, so no request leaves the test.
 */
import { generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import type { FetchPort } from '#node/platform/fetch/port.ts';

export const STAND_IN_CLIENT = { clientId: '1234-abcd.apps_example', secret: 'Q8~a.b_c-d' };

interface Habits {
  readonly issuer: string;
  readonly metadata: object;
  /** The only client authentication method that works, although both are advertised. */
  readonly accepts: 'post' | 'basic';
  issuesRefreshToken(request: URLSearchParams): boolean;
  /** What a refresh does to the refresh token. */
  readonly onRefresh: 'keeps' | 'adds' | 'rotates';
  refreshesIdToken(request: URLSearchParams): boolean;
  readonly hasUserInfo: boolean;
  readonly hasAuthTime: boolean;
}

const OFFLINE = {
  scopes_supported: ['openid', 'profile', 'offline_access'],
  claims_supported: ['sub', 'auth_time'],
};
const USUAL = {
  accepts: 'post',
  issuesRefreshToken: (request: URLSearchParams) => request.get('scope')?.includes('offline_access') === true,
  refreshesIdToken: () => true,
  hasUserInfo: true,
  hasAuthTime: true,
} as const;

const HABITS = {
  entra: {
    ...USUAL,
    issuer: 'https://entra.example/tenant/v2.0',
    metadata: { ...OFFLINE, cloud_instance_name: 'entra.example' },
    onRefresh: 'adds',
  },
  google: {
    ...USUAL,
    issuer: 'https://accounts.google.com',
    metadata: { scopes_supported: ['openid', 'profile'], claims_supported: ['sub'] },
    issuesRefreshToken: (request) =>
      request.get('access_type') === 'offline' && request.get('prompt') === 'consent',
    onRefresh: 'keeps',
    hasAuthTime: false,
  },
  okta: {
    ...USUAL,
    issuer: 'https://okta.example',
    metadata: OFFLINE,
    accepts: 'basic',
    refreshesIdToken: (request) => request.get('scope')?.includes('openid') === true,
    onRefresh: 'rotates',
  },
  adfs: {
    ...USUAL,
    issuer: 'https://adfs.example/adfs',
    metadata: {
      scopes_supported: ['openid'],
      claims_supported: ['auth_time'],
      microsoft_multi_refresh_token: true,
    },
    issuesRefreshToken: () => true,
    onRefresh: 'keeps',
    refreshesIdToken: () => false,
    hasUserInfo: false,
  },
  withoutRefresh: {
    ...USUAL,
    issuer: 'https://plain.example',
    metadata: {},
    issuesRefreshToken: () => false,
    onRefresh: 'keeps',
  },
} satisfies Record<string, Habits>;

export type Vendor = keyof typeof HABITS;
export type ProviderStandIn = ReturnType<typeof providerStandIn>;

const keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });

function jwt(claims: object): string {
  const signed = [{ alg: 'ES256' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  const signature = sign('sha256', Buffer.from(signed), { key: keys.privateKey, dsaEncoding: 'ieee-p1363' });
  return `${signed}.${signature.toString('base64url')}`;
}

export function providerStandIn(vendor: Vendor, nowMs: () => number) {
  const habits: Habits = HABITS[vendor];
  const { issuer } = habits;
  const codes = new Map<string, { sub: string; request: URLSearchParams }>();
  const refreshTokens = new Map<string, string>();

  function tokensFor(sub: string, more: object | null, withRefreshToken: boolean) {
    const iat = Math.floor(Date.now() / 1000);
    const claims = { iss: issuer, aud: STAND_IN_CLIENT.clientId, sub, iat, exp: iat + 3600 };
    const refreshToken = `refresh-${randomUUID()}`;
    if (withRefreshToken) refreshTokens.set(refreshToken, sub);
    return {
      token_type: 'Bearer',
      access_token: sub,
      ...(more && { id_token: jwt({ ...claims, ...standIn.users.get(sub), ...more }) }),
      ...(withRefreshToken && { refresh_token: refreshToken }),
    };
  }

  function token(form: URLSearchParams, authorization = ''): [number, object] {
    const { clientId, secret } = STAND_IN_CLIENT;
    const isClient =
      habits.accepts === 'post'
        ? form.get('client_id') === clientId && form.get('client_secret') === secret
        : authorization === `Basic ${btoa(`${clientId}:${secret}`)}`;
    const description = 'AADSTS7000222: The provided client secret keys are expired.\r\nTrace ID: 1';
    if (standIn.isSecretExpired) return [401, { error: 'invalid_client', error_description: description }];
    if (!isClient) return [401, { error: 'invalid_client' }];
    const started = codes.get(form.get('code') ?? '');
    if (started) {
      const { sub, request } = started;
      const authTime = habits.hasAuthTime &&
        request.has('max_age') && { auth_time: Math.floor(nowMs() / 1000) };
      const tokens = tokensFor(
        sub,
        { nonce: request.get('nonce'), ...authTime },
        habits.issuesRefreshToken(request),
      );
      return [200, { ...tokens, scope: request.get('scope') }];
    }
    standIn.refreshes += 1;
    const used = form.get('refresh_token') ?? '';
    const sub = refreshTokens.get(used) ?? '';
    if (!standIn.users.has(sub))
      return [400, { error: 'invalid_grant', error_description: 'The account is disabled.' }];
    if (habits.onRefresh === 'rotates') refreshTokens.delete(used);
    return [200, tokensFor(sub, habits.refreshesIdToken(form) ? {} : null, habits.onRefresh !== 'keeps')];
  }

  const metadata = {
    issuer,
    authorization_endpoint: `${issuer}/authorize`,
    token_endpoint: `${issuer}/token`,
    userinfo_endpoint: `${issuer}/userinfo`,
    jwks_uri: `${issuer}/keys`,
    id_token_signing_alg_values_supported: ['ES256'],
    token_endpoint_auth_methods_supported: ['client_secret_basic', 'client_secret_post'],
    ...habits.metadata,
  };

  const exchange: FetchPort['exchange'] = async ({ url, headers, body }) => {
    if (standIn.isDown || !url.startsWith(issuer))
      return { kind: 'failed', detail: 'no connection' } as never;
    const routes: Record<string, () => [number, object]> = {
      '/.well-known/openid-configuration': () => [200, metadata],
      '/keys': () => [200, { keys: [keys.publicKey.export({ format: 'jwk' })] }],
      '/token': () => token(new URLSearchParams(Buffer.from(body ?? []).toString()), headers.authorization),
      '/userinfo': () =>
        habits.hasUserInfo ? [200, { sub: headers.authorization?.slice('Bearer '.length) }] : [401, {}],
    };
    const [status, json] = routes[url.slice(issuer.length)]!();
    const challenge = status === 401 && { 'www-authenticate': ['Basic realm="stand-in"'] };
    const fields = { 'content-type': ['application/json'], ...challenge };
    return { kind: 'ok', status, headers: fields, bytes: Buffer.from(JSON.stringify(json)) };
  };

  const standIn = {
    issuer,
    /** The claims of enabled users, by subject. */
    users: new Map<string, object>(),
    isDown: false,
    isSecretExpired: false,
    refreshes: 0,
    lastRequest: new URLSearchParams(),
    exchange,
    /** Returns the query string with which the browser comes back. */
    authorize(url: string, sub: string): string {
      const code = randomUUID();
      const request = new URL(url).searchParams;
      standIn.lastRequest = request;
      codes.set(code, { sub, request });
      return `?code=${code}&state=${request.get('state')}`;
    },
  };
  return standIn;
}

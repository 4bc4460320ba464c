/** A real OpenID provider (`oidc-provider`) on a free port of this machine, with a sign-in page that asks only for a name. */
import { generateKeyPairSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
// @ts-expect-error: the package has no types.
import OidcProvider from 'oidc-provider';
import type { TlsServerFiles } from '#test/support/tls-server-files.ts';
import type { WebClient } from './web-client.ts';

export const CLIENT = { clientId: 'sealgate', secret: 'a secret of the client: 100% & more' };

/** The subset that is used here. */
interface Provider {
  use(
    middleware: (context: { path: string; body: object }, next: () => Promise<void>) => Promise<void>,
  ): void;
  callback(): RequestListener;
  interactionFinished(request: IncomingMessage, response: ServerResponse, result: object): Promise<void>;
  Grant: new (of: object) => { addOIDCScope(scope: string): void; save(): Promise<string> };
}

export interface IdentityProvider {
  readonly issuer: string;
  /** Users' claims by subject. */
  readonly people: Map<string, object>;
  readonly disabled: Set<string>;
  /** If false, it ignores requests to authenticate again and does not advertise `auth_time`, like Google. */
  reauthenticates: boolean;
  stop(): Promise<void>;
}

const FORM = `<!doctype html><link rel="icon" href="data:,"><form method="post"><input name="who" aria-label="Who"></form>`;

export async function identityProvider(
  pages: readonly string[],
  tls?: TlsServerFiles,
): Promise<IdentityProvider> {
  const server = tls
    ? createTlsServer({ cert: readFileSync(tls.chain), key: readFileSync(tls.key) })
    : createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const issuer = `${tls ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const users = new Map<string, object>();
  const disabled = new Set<string>();
  const key = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' });
  const redirects = pages.map((page) => `${page}/sign-in/return`);
  const provider: Provider = new OidcProvider(issuer, {
    clients: [
      {
        client_id: CLIENT.clientId,
        client_secret: CLIENT.secret,
        redirect_uris: redirects,
        grant_types: ['authorization_code', 'refresh_token'],
      },
    ],
    jwks: { keys: [key] },
    cookies: { keys: ['of this test'] },
    rotateRefreshToken: true,
    // About 5,000 characters, like the tokens of a user with many groups.
    formats: {
      bitsOfOpaqueRandomness: (_: unknown, { kind }: { kind: string }) =>
        /^(Access|Refresh)Token$/.test(kind) ? 30_000 : 256,
    },
    pkce: { required: () => true },
    features: { devInteractions: { enabled: false } },
    claims: { openid: ['sub'], profile: ['name', 'preferred_username', 'groups'] },
    ttl: Object.fromEntries(
      ['AccessToken', 'Grant', 'IdToken', 'Interaction', 'RefreshToken', 'Session'].map((kind) => [
        kind,
        3600,
      ]),
    ),
    findAccount: (_: unknown, sub: string) =>
      disabled.has(sub)
        ? undefined
        : {
            accountId: sub,
            claims: () => ({ sub, ...users.get(sub) }),
          },
  });
  provider.use(async (context, next) => {
    await next();
    if (!result.reauthenticates && context.path.startsWith('/.well-known/'))
      context.body = { ...context.body, claims_supported: ['sub'] };
  });
  const handler = provider.callback();
  server.on('request', async (request, response) => {
    if (!result.reauthenticates)
      request.url = request.url?.replace('&max_age=0', '').replace('prompt=login+', 'prompt=');
    if (!request.url?.startsWith('/interaction/')) return handler(request, response);
    if (request.method === 'GET') return response.setHeader('content-type', 'text/html').end(FORM);
    const accountId = new URLSearchParams(await text(request)).get('who');
    const grant = new provider.Grant({ accountId, clientId: CLIENT.clientId });
    grant.addOIDCScope('openid profile offline_access');
    const consent = { grantId: await grant.save() };
    return provider.interactionFinished(request, response, { login: { accountId }, consent });
  });
  const stop = () => new Promise<void>((resolve) => server.close(() => resolve()).closeAllConnections());
  const result: IdentityProvider = { issuer, people: users, disabled, reauthenticates: true, stop };
  return result;
}

/** Performs the browser's part between the two steps, and returns what the UI sends to `session.finishAtProvider`. */
export async function visitProvider(client: WebClient, page: string, accountId: string, confirms = false) {
  const begun = (await client.mutate('session.beginAtProvider', { page, confirms })).data;
  const { ticket, url: first } = begun as { ticket: string; url: string };
  const cookies = new Map<string, string>();
  let url = new URL(first);
  while (url.origin !== page) {
    const form = url.pathname.startsWith('/interaction/') && { method: 'POST', body: `who=${accountId}` };
    const headers = { cookie: [...cookies.values()].join('; ') };
    const response = await fetch(url, { ...form, headers, redirect: 'manual' });
    for (const set of response.headers.getSetCookie()) cookies.set(set.split('=')[0]!, set.split(';')[0]!);
    const next = response.headers.get('location');
    if (next === null) throw new Error(`the provider says: ${await response.text()}`);
    url = new URL(next, url);
  }
  return { ticket, query: url.search };
}

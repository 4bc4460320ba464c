/** Sends the OpenID Connect library's requests through the `fetch` process, and authenticates the client. */
import type { ClientAuth, CustomFetch, CustomFetchOptions } from 'openid-client';
import type { Provider } from '#domain/admin/operators/sign-in-settings.ts';
import { isUnknownCa } from '#node/platform/fetch/trust-options.ts';
import type { SignInDeps } from './sign-in-deps.ts';

const LIMITS = { timeoutMs: 15_000, bytesMax: 1024 * 1024 }; // A user is waiting; a key set is a few kilobytes.

type OidcRequest = Pick<CustomFetchOptions, 'method' | 'headers' | 'body'>;

/**
 * The secret goes into the body if the provider offers that, because providers disagree on how to decode it from a Basic
 * header. Some accept only the method that the client was registered with, so a rejected request is repeated with the other.
 */
export function createOidcTransport(
  deps: SignInDeps,
  { clientId, trust }: Provider,
  secret: string,
): { authenticate: ClientAuth; fetch: CustomFetch } {
  // RFC 6749 §2.3.1. Unlike the library, this leaves `-`, `.` and `_` alone, for providers that do not decode.
  const basic = `Basic ${btoa(`${encodeURIComponent(clientId)}:${encodeURIComponent(secret)}`)}`;
  let methods: readonly string[] = [];
  let lastAccepted: string | undefined;
  const withMethod = (method: string, request: OidcRequest): OidcRequest => {
    if (method === 'client_secret_basic')
      return { ...request, headers: { ...request.headers, authorization: basic } };
    const credentials = new URLSearchParams({ client_id: clientId, client_secret: secret });
    return { ...request, body: `${request.body}&${credentials}` };
  };
  return {
    authenticate({ token_endpoint_auth_methods_supported: offered = ['client_secret_basic'] }) {
      const usable = ['client_secret_post', 'client_secret_basic'].filter((name) => offered.includes(name));
      methods = usable.length > 0 ? usable : ['client_secret_post'];
    },
    async fetch(url, request) {
      if (request.method !== 'POST') return send(deps, trust, url, request); // Only token requests are posted.
      const rejections: Response[] = [];
      const preferredFirst = new Set(lastAccepted === undefined ? methods : [lastAccepted, ...methods]);
      for (const method of preferredFirst) {
        const response = await send(deps, trust, url, withMethod(method, request));
        // With this header, the library would not read the error description from the body.
        response.headers.delete('www-authenticate');
        if (!(await rejectsClient(response))) {
          if (response.ok) lastAccepted = method;
          return response;
        }
        rejections.push(response);
      }
      return rejections[0]!;
    },
  };
}

async function rejectsClient(response: Response): Promise<boolean> {
  if (response.status !== 400) return response.status === 401;
  return /"(invalid|unauthorized)_client"/.test(await response.clone().text());
}

async function send(
  { fetch }: SignInDeps,
  trustedCas: string,
  url: string,
  { method, headers, body }: OidcRequest,
): Promise<Response> {
  const result = await fetch.exchange({
    ...LIMITS,
    url,
    headers,
    method: method === 'POST' ? 'POST' : 'GET',
    redirects: method === 'POST' ? 'none' : 'no-downgrade', // A token request may carry the client secret in its body.
    body: body ? Buffer.from(String(body)) : undefined,
    trust: trustedCas || undefined,
  });
  if (result.kind === 'refused')
    throw new Error(`${result.detail}; a private address requires fetch.allowPrivate`);
  if (result.kind === 'failed' && isUnknownCa(result.code))
    throw new Error(`${result.detail}; if your own CA issued the certificate, specify that CA (--trust)`);
  if (result.kind !== 'ok') throw new Error(`${result.kind}: ${result.detail}`);
  const fields = Object.entries(result.headers).flatMap(([name, values]) =>
    values.map((item) => [name, item]),
  );
  return new Response(result.bytes.length > 0 ? Buffer.from(result.bytes) : null, {
    status: result.status,
    headers: fields as [string, string][],
  });
}

/**
 * Signed requests to an ACME server: RFC 8555 §6 (JWS with ES256, nonces, problems) and §7.1 to §7.3 (directory,
 * account).
 *
 * Errors: any failure to get a response is thrown as an `AcmeError`, which carries the connector's result.
 */
import { createHash, createHmac, createPrivateKey, type JsonWebKey, type KeyObject, sign } from 'node:crypto';
import { z } from 'zod';
import { parseJsonOrNull } from '#domain/kernel/parse-json.ts';
import type { AcmeAccount, ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import type { ConnectorPorts, IssuerFailure } from './connector.ts';
import { type HttpResponse, readRetryAfter, toShortLine } from './connector.ts';

const TIMEOUT_MS = 30_000; // A CA may have to query a directory and an HSM.
const RESPONSE_BYTES_MAX = 1024 * 1024;
const NONCE_ATTEMPTS_MAX = 3; // §6.5: each rejection brings a new nonce. A server that rejects them all is faulty.

type AcmeServer = Pick<ExternalIssuer, 'url' | 'trust' | 'user'>;

export class AcmeError extends Error {
  readonly response: IssuerFailure;
  constructor(response: IssuerFailure) {
    super(response.reason);
    this.response = response;
  }
}

/** A response with status 300 or above. */
export interface Problem {
  readonly status: number;
  /** Without the URN prefix. Empty if the server gives none. */
  readonly type: string;
  readonly reason: string;
  /** The Retry-After time, if the server gave one. */
  readonly retryAtMs: number | null;
}

export type AcmeResult =
  { readonly ok: true; readonly response: HttpResponse } | { readonly ok: false; readonly problem: Problem };

export interface AcmeSession extends AcmeDirectory {
  /** The account key's thumbprint (RFC 7638). */
  readonly thumbprint: string;
  /** A null `payload` makes a POST-as-GET request (§6.3). */
  post(url: string, payload: object | null): Promise<AcmeResult>;
}

/** URLs from the server are requested without further checks, so they must be HTTPS. */
export const httpsUrl = z.url({ protocol: /^https$/ });
const directorySchema = z.object({
  newNonce: httpsUrl,
  newAccount: httpsUrl,
  newOrder: httpsUrl,
  revokeCert: httpsUrl.optional().catch(undefined),
  /** RFC 9773 §3 */
  renewalInfo: httpsUrl.optional().catch(undefined),
});
type AcmeDirectory = z.infer<typeof directorySchema>;
const accountSchema = z.object({ contact: z.array(z.string()) });
export const problemSchema = z.object({ type: z.string().default(''), detail: z.string().default('') });

const toBase64UrlJson = (data: string | object): string =>
  Buffer.from(typeof data === 'string' ? data : JSON.stringify(data)).toString('base64url');

export async function openSession(
  ports: ConnectorPorts,
  issuer: AcmeServer,
  account: AcmeAccount,
): Promise<AcmeSession> {
  const key = await loadAccountKey(ports, account);
  const exchange = createHttpExchange(ports, issuer);
  const directory = await readDirectory(exchange, issuer.url);
  const { newNonce, newAccount } = directory;
  let nonce = '';

  /** `identity` is the account URL, or the key while there is no account (§6.2). */
  async function post(url: string, payload: object | null, identity: object): Promise<AcmeResult> {
    for (let tries = 1; ; tries += 1) {
      if (nonce === '') nonce = readNonce(await exchange('HEAD', newNonce));
      const header = toBase64UrlJson({ alg: 'ES256', ...identity, nonce, url });
      const body = payload === null ? '' : toBase64UrlJson(payload);
      const signature = sign('sha256', Buffer.from(`${header}.${body}`), {
        key: key.privateKey,
        dsaEncoding: 'ieee-p1363',
      });
      const jws = { protected: header, payload: body, signature: signature.toString('base64url') };
      const response = await exchange('POST', url, jws);
      nonce = readNonce(response);
      if (response.status < 300) return { ok: true, response };
      const problem = parseProblem(response, ports.nowMs());
      if (problem.type !== 'badNonce' || tries === NONCE_ATTEMPTS_MAX) return { ok: false, problem };
    }
  }

  const accountPayload = await buildAccountRequest(ports, issuer, account, key.jwk, newAccount);
  const registered = await post(newAccount, accountPayload, { jwk: key.jwk }); // §7.3.1: returns the existing account.
  if (!registered.ok) throw toAcmeError(registered.problem);
  const [kid = ''] = registered.response.headers.location ?? [];
  const contact = account.contact && `mailto:${account.contact}`;
  const knownContacts = accountSchema.safeParse(parseJsonBody(registered.response)).data?.contact;
  if (contact && knownContacts && !knownContacts.includes(contact))
    await post(kid, { contact: [contact] }, { kid }); // §7.3.2
  return { ...directory, thumbprint: key.thumbprint, post: (url, payload) => post(url, payload, { kid }) };
}

export async function readDirectory(exchange: Exchange, url: string): Promise<AcmeDirectory> {
  const response = await exchange('GET', url);
  const directory = directorySchema.safeParse(parseJsonBody(response));
  if (response.status === 200 && directory.success) return directory.data;
  const reason = `no ACME directory found at this URL (HTTP status ${response.status})`;
  throw new AcmeError({ kind: 'failed', reason });
}

/** For a problem that affects all requests, not just this user's. */
export function toAcmeError({ reason, retryAtMs }: Problem): AcmeError {
  return new AcmeError({ kind: 'failed', reason, ...(retryAtMs !== null && { askAtMs: retryAtMs }) });
}

export function parseJsonBody({ bytes }: HttpResponse): unknown {
  return parseJsonOrNull(Buffer.from(bytes).toString('utf8'));
}

type Exchange = (method: 'GET' | 'HEAD' | 'POST', url: string, body?: object) => Promise<HttpResponse>;

export function createHttpExchange(
  { fetch }: ConnectorPorts,
  { trust }: Pick<AcmeServer, 'trust'>,
): Exchange {
  return async (method, url, body) => {
    const result = await fetch.exchange({
      method,
      url,
      headers: body ? { 'content-type': 'application/jose+json' } : {},
      redirects: body ? 'none' : 'no-downgrade', // §6.4: the signature covers the URL.
      body: body && Buffer.from(JSON.stringify(body)),
      trust: trust ?? undefined,
      timeoutMs: TIMEOUT_MS,
      bytesMax: RESPONSE_BYTES_MAX,
    });
    if (result.kind === 'ok') return result;
    throw new AcmeError({ kind: 'failed', reason: result.detail });
  };
}

interface AccountKey {
  readonly privateKey: KeyObject;
  readonly jwk: JsonWebKey;
  readonly thumbprint: string;
}

export async function loadAccountKey(
  { keys }: Pick<ConnectorPorts, 'keys'>,
  { key }: Pick<AcmeAccount, 'key'>,
): Promise<AccountKey> {
  const data = await keys.openToken({ purpose: 'server-password', token: key });
  const { crv, kty, x, y, d } = JSON.parse(Buffer.from(data).toString('utf8')) as JsonWebKey;
  const jwk = { crv, kty, x, y }; // In the order that RFC 7638 §3 hashes.
  const thumbprint = createHash('sha256').update(JSON.stringify(jwk)).digest('base64url');
  return { privateKey: createPrivateKey({ key: { ...jwk, d }, format: 'jwk' }), jwk, thumbprint };
}

/** §7.3, with an external account binding (§7.3.4) if the CA requires one. */
async function buildAccountRequest(
  { keys }: ConnectorPorts,
  { user }: AcmeServer,
  { contact }: AcmeAccount,
  jwk: JsonWebKey,
  url: string,
): Promise<object> {
  const request = { termsOfServiceAgreed: true, ...(contact && { contact: [`mailto:${contact}`] }) };
  if (user === null) return request;
  const macKeyText = await keys.openToken({ purpose: 'server-password', token: user.password });
  const macKey = Buffer.from(Buffer.from(macKeyText).toString('utf8').trim(), 'base64url');
  const header = toBase64UrlJson({ alg: 'HS256', kid: user.name, url });
  const payload = toBase64UrlJson(jwk);
  const signature = createHmac('sha256', macKey).update(`${header}.${payload}`).digest('base64url');
  return { ...request, externalAccountBinding: { protected: header, payload, signature } };
}

const readNonce = ({ headers }: HttpResponse): string => headers['replay-nonce']?.[0] ?? '';

/** §6.7 */
function parseProblem(response: HttpResponse, atMs: number): Problem {
  const { status } = response;
  const { type = '', detail = '' } = problemSchema.safeParse(parseJsonBody(response)).data ?? {};
  return {
    status,
    type: type.replace(/^urn:ietf:params:acme:error:/, ''),
    reason: toShortLine(detail || type) || `the server returned HTTP status ${status}`,
    retryAtMs: readRetryAfter(response, atMs),
  };
}

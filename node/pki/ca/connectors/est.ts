/**
 * Enrollment over Secure Transport: RFC 7030 §4.1 (CA certificates) and §4.2 (requests), with the encodings of RFC 8951
 * §3. `url` is the base URL of the operations, such as `https://ca.example/.well-known/est/mail`.
 */

import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { basicAuthHeader } from '#node/pki/keys/basic-auth.ts';
import type { ExchangeResult } from '#node/platform/fetch/port.ts';
import {
  type Connector,
  type ConnectorPorts,
  type HttpResponse,
  type IssuerResponse,
  readRetryAfter,
  toShortLine,
} from './connector.ts';
import { parseRequestedKeyAlgorithm } from './est-csr-attributes.ts';

const TIMEOUT_MS = 30_000; // A CA may have to query a directory and an HSM.
const RESPONSE_BYTES_MAX = 1024 * 1024; // Enough for all certificates of a long-lived CA.
const DEFAULT_RETRY_MS = HOUR_MS; // For a server that omits the mandatory Retry-After.

type Exchange = (operation: string, request?: Uint8Array) => Promise<ExchangeResult>;

const enrol: Connector['enrol'] = async (ports, issuer, { csr, previous, resume }) => {
  const exchange = await createHttpExchange(ports, issuer);
  const submit = async (operation: string) =>
    parseResponse(await exchange(operation, csr), operation, ports, exchange);
  if (resume !== '') return submit(resume);
  if (previous) {
    // Many servers re-enrol only clients that present the old certificate in TLS, so fall back to a first enrolment.
    const renewed = await submit('simplereenroll');
    if (renewed.kind === 'issued' || renewed.kind === 'pending') return renewed;
  }
  return submit('simpleenroll');
};

/** §4.5. Servers need not support this. */
const requiredKey: Connector['requiredKey'] = async (ports, issuer) => {
  const result = await (await createHttpExchange(ports, issuer))('csrattrs');
  if (result.kind !== 'ok' || result.status !== 200) return null;
  return parseRequestedKeyAlgorithm(Buffer.from(Buffer.from(result.bytes).toString('latin1'), 'base64'));
};

async function createHttpExchange(ports: ConnectorPorts, issuer: ExternalIssuer): Promise<Exchange> {
  const { url, trust, identity } = issuer;
  const headers = await basicAuthHeader(ports.keys, issuer.user);
  const key = identity && (await ports.keys.openToken({ purpose: 'server-password', token: identity.key }));
  return (operation, body) =>
    ports.fetch.exchange({
      method: body ? 'POST' : 'GET',
      url: `${url}/${operation}`,
      headers: { ...headers, ...(body && { 'content-type': 'application/pkcs10' }) },
      body: body && toBase64Lines(body),
      redirects: body ? 'same-origin' : 'no-downgrade', // §3.2.1
      trust: trust ?? undefined,
      identity: key && { certificate: identity.certificate, key: Buffer.from(key).toString('utf8') },
      timeoutMs: TIMEOUT_MS,
      bytesMax: RESPONSE_BYTES_MAX,
    });
}

/** Wrapped, because OpenSSL-based servers cannot read longer lines and others ignore the line breaks. */
function toBase64Lines(octets: Uint8Array): Buffer {
  const base64 = Buffer.from(octets).toString('base64');
  return Buffer.from(`${base64.replace(/.{64}(?=.)/g, '$&\n')}\n`, 'latin1');
}

/** §3.2.2: the well-known path, with a label if the server hosts several CAs. */
function normalizeUrl(input: string): string | null {
  const url = URL.parse(input.trim());
  if (url?.protocol !== 'https:' || url.username || url.password || url.search || url.hash) return null;
  const path = url.pathname.replace(/\/+$/, '').replace(/\/(?:simple(?:re)?enroll|cacerts)$/, '');
  return `${url.origin}${path || '/.well-known/est'}`;
}

export const est: Connector = { settings: { user: 'optional' }, normalizeUrl, requiredKey, enrol };

async function parseResponse(
  result: ExchangeResult,
  operation: string,
  { nowMs }: ConnectorPorts,
  exchange: Exchange,
): Promise<IssuerResponse> {
  if (result.kind !== 'ok') return { kind: 'failed', reason: result.detail };
  const { status } = result;
  const retryAtMs = readRetryAfter(result, nowMs());
  if (status === 202)
    return { kind: 'pending', askAtMs: retryAtMs ?? nowMs() + DEFAULT_RETRY_MS, resume: operation };
  if (status === 401) return { kind: 'failed', reason: 'the server rejected the user name or password' };
  if (status === 404) return { kind: 'failed', reason: 'no EST server found at this URL (HTTP status 404)' };
  if (status !== 200) {
    const reason = readErrorText(result) || `the server returned HTTP status ${status}`;
    if (status >= 400 && status < 500) return { kind: 'refused', reason };
    return { kind: 'failed', reason, ...(retryAtMs !== null && { askAtMs: retryAtMs }) };
  }
  const issued = readCertificateFile(result.bytes);
  if (issued.length === 0) return { kind: 'refused', reason: 'the response contains no certificate' };
  const chain = hasWholeChain(issued) ? [] : await fetchCaCertificates(exchange);
  return { kind: 'issued', certificates: [...issued, ...chain].map(({ der }) => der) };
}

/** §4.1. The certificate is usable without them, but recipients may lack the intermediate CAs. */
async function fetchCaCertificates(exchange: Exchange): Promise<X509Certificate[]> {
  const result = await exchange('cacerts');
  return result.kind === 'ok' && result.status === 200 ? readCertificateFile(result.bytes) : [];
}

function hasWholeChain(certificates: readonly X509Certificate[]): boolean {
  const names = new Set(certificates.map(({ subject }) => subject.key));
  return certificates.every(({ issuer }) => names.has(issuer.key));
}

/** §4.2.3: human-readable plain text, with or without a content type. */
function readErrorText({ headers, bytes }: HttpResponse): string {
  const [type = 'text/plain'] = headers['content-type'] ?? [];
  if (!/^text\/plain\b/i.test(type)) return '';
  return toShortLine(Buffer.from(bytes).toString('utf8'));
}

/**
 * The interface of a protocol for external CAs: one request, one response. Everything else is shared by all protocols:
 * the key and CSR, the log, validating the response, retries and renewal (node/pki/ca/external-enrolment.ts).
 *
 * Shape: a CSR (PKCS#10) → certificates, a time to retry, or a reason for the failure.
 * Errors: never rejects for server or network errors; rejects if `keys` does.
 */
import type { RevocationReason } from '#domain/pki/certificates/certificate.ts';
import type { ExternalIssuer, ProtocolSettings } from '#domain/pki/certificates/external-issuers.ts';
import type { PersonalName } from '#domain/users/personal-name.ts';
import type { DecryptionKey, UnwrapPort } from '#node/formats/crypto/cms/recipient-match.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import type { KeyAlgorithm, KeysPort } from '#node/pki/keys/port.ts';
import type { ExchangeResult, FetchPort } from '#node/platform/fetch/port.ts';
import { parseRetryAfter } from '#node/platform/fetch/retry-after.ts';

export interface ConnectorPorts {
  /** The connector's only network access. */
  readonly fetch: Pick<FetchPort, 'exchange'>;
  /** Decrypts the password for the issuer. */
  readonly keys: Pick<KeysPort, 'openToken'>;
  readonly nowMs: () => number;
}

/** SCEP also signs and decrypts with the user's keys. */
export interface EnrolmentPorts extends ConnectorPorts {
  readonly keys: Pick<KeysPort, 'openToken' | 'sign'> & UnwrapPort;
}

export interface EnrolmentRequest {
  /** The user's canonical address. */
  readonly address: string;
  /** Null unless the user is known to be a person with this name; `unknown` until the user's directory has supplied names. */
  readonly person: PersonalName | 'unknown' | null;
  /** When the request was recorded. No earlier order can be for it. */
  readonly requestedAtMs: number;
  /** PKCS#10, DER. Identical on every retry, so it also identifies the order. */
  readonly csr: Uint8Array;
  /** The key of `csr`. */
  readonly keyId: string;
  /** The user's certificate from this issuer, if it has the same names as the request. */
  readonly previous: DecryptionKey | null;
  /** From the last `pending` response. Empty on the first attempt. */
  readonly resume: string;
}

/** A failure is described in one line for operators, using the server's message if there is one. */
export type IssuerResponse =
  /** The user's certificate and its chain (DER) in any order. The caller validates them. */
  | { readonly kind: 'issued'; readonly certificates: readonly Uint8Array[] }
  /**
   * Pending, for example until someone approves it. `resume` is passed to the next attempt. `sinceMs` is when the
   * pending step began (by default, with the request); the longer it takes, the less often it is polled.
   * `status` is what the CA says about the order, for operators.
   */
  | {
      readonly kind: 'pending';
      readonly askAtMs: number;
      readonly resume: string;
      readonly sinceMs?: number;
      readonly status?: string;
    }
  /** This request was rejected; other users' requests may succeed. */
  | { readonly kind: 'refused'; readonly reason: string }
  /** No request can succeed now: no connection, a wrong password or a server error. `askAtMs` is the server's retry time. */
  | { readonly kind: 'failed'; readonly reason: string; readonly askAtMs?: number };

export type IssuerFailure = Extract<IssuerResponse, { kind: 'refused' | 'failed' }>;

export type RevocationResponse =
  /** Also if the certificate was already revoked. */
  | { readonly kind: 'revoked' }
  /** The CA has the request, but has not carried it out yet. */
  | { readonly kind: 'pending'; readonly reason: string }
  /** `refused` applies to this certificate; `failed` may apply to all certificates. */
  | IssuerFailure;

/** The settings whose possible values a connection test can list. */
export const LISTED_SETTINGS = ['product', 'organisationId', 'fingerprint'] as const;
export type ListedSetting = (typeof LISTED_SETTINGS)[number];

export interface ConnectionTestResult {
  readonly kind: 'connected';
  readonly choices: Partial<Record<ListedSetting, readonly { readonly id: string; readonly name: string }[]>>;
}

export interface Connector {
  /** The settings that apply to this protocol. */
  readonly settings: Readonly<Partial<Record<keyof ProtocolSettings | 'user', 'required' | 'optional'>>>;
  /** Checks the settings that are present. Returns a sentence for the operator, or null. */
  validateSettings?(issuer: ExternalIssuer): string | null;
  /** Contacts the CA without ordering anything. Listed settings may still be missing. */
  test?(ports: ConnectorPorts, issuer: ExternalIssuer): Promise<ConnectionTestResult | IssuerFailure>;
  /** Whether the connection's product may name a person. */
  mayCertifyPeople?(issuer: ExternalIssuer): boolean;
  /** The protocol works only with RSA keys, of any size. */
  readonly requiresRsa?: true;
  /** Normalises the server URL that an operator entered for `ExternalIssuer.url`. Returns null if it is invalid. */
  normalizeUrl(input: string): string | null;
  /** The key algorithm that the CA requires, or null if it does not say. */
  requiredKey?(ports: ConnectorPorts, issuer: ExternalIssuer): Promise<KeyAlgorithm | null>;
  enrol(ports: EnrolmentPorts, issuer: ExternalIssuer, request: EnrolmentRequest): Promise<IssuerResponse>;
  /** Absent if the protocol has no revocation. Idempotent. */
  revoke?(
    ports: ConnectorPorts,
    issuer: ExternalIssuer,
    request: { readonly certificate: X509Certificate; readonly reason: RevocationReason },
  ): Promise<RevocationResponse>;
}

// Helpers shared by the HTTP-based connectors.

export type HttpResponse = Extract<ExchangeResult, { kind: 'ok' }>;

const MESSAGE_CHARS_MAX = 200;

/** The Retry-After time (RFC 9110 §10.2.3, seconds or a date), or null if it is missing or invalid. */
export function readRetryAfter({ headers }: Pick<HttpResponse, 'headers'>, atMs: number): number | null {
  return parseRetryAfter(headers['retry-after']?.[0], atMs);
}

/** Shortens a server's message to one line that fits in a table. */
export function toShortLine(text: string): string {
  const line = text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\s]+/gu, ' ').trim();
  return line.length > MESSAGE_CHARS_MAX ? `${line.slice(0, MESSAGE_CHARS_MAX)}…` : line;
}

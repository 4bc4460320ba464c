/**
 * What a protocol for certificates of other authorities has to do: one question, one answer. Everything else is done for
 * all of them alike: key and request, the log, the check of the answer, asking again, renewal (node/pki/ca/external-enrolment.ts).
 *
 * Shape:  a request (PKCS#10) → certificates, a time to retry, or a reason for the failure.
 * Errors: never rejects for what the server does or the network; rejects as `keys` does.
 */
import type { ExternalIssuer } from '#domain/pki/certificates/external-issuers.ts';
import type { KeyAlgorithm, KeysPort } from '#node/pki/keys/port.ts';
import type { ExchangeResult, FetchPort } from '#node/platform/fetch/port.ts';
import { parseRetryAfter } from '#node/platform/fetch/retry-after.ts';

export interface ConnectorPorts {
  /** The only way to the network. */
  readonly fetch: Pick<FetchPort, 'exchange'>;
  /** Opens the password of the issuer's user. */
  readonly keys: Pick<KeysPort, 'openToken'>;
  readonly nowMs: () => number;
}

export interface EnrolmentRequest {
  /** Of the person; canonical. */
  readonly address: string;
  /** PKCS#10, DER. The same octets as before when it is asked again. */
  readonly request: Uint8Array;
  /** This person has had a certificate of an external issuer, with the same names as the request. */
  readonly renews: boolean;
  /** What the last `later` said; empty the first time. */
  readonly resume: string;
}

/** `why`: one line for operators, in the server's words where it has some. */
export type IssuerResponse =
  /** The person's certificate and those above it, DER, in any order. They are checked by the caller. */
  | { readonly kind: 'issued'; readonly certificates: readonly Uint8Array[] }
  /**
   * Somebody has to agree first, for example. `resume` comes back with the next question. `sinceMs`: when the step began that
   * it waits for; absent: with the request. The longer it takes, the less often it is asked.
   */
  | { readonly kind: 'later'; readonly askAtMs: number; readonly resume: string; readonly sinceMs?: number }
  /** This request gets no certificate; that of another person may. */
  | { readonly kind: 'refused'; readonly why: string }
  /** Nobody gets one now: no connection, a wrong password, a server in trouble. `askAtMs`: when it wants to be asked again. */
  | { readonly kind: 'failed'; readonly why: string; readonly askAtMs?: number };

export interface Connector {
  /** What an operator wrote as the address of the server, as `ExternalIssuer.url` has it; null: it is none. */
  addressOf(written: string): string | null;
  /** Which key a person's certificate is to be for; null: the authority does not say. */
  wantedKey?(ports: ConnectorPorts, issuer: ExternalIssuer): Promise<KeyAlgorithm | null>;
  ask(ports: ConnectorPorts, issuer: ExternalIssuer, request: EnrolmentRequest): Promise<IssuerResponse>;
}

// What the answers of all servers above HTTP have in common: when to come back, a line for operators.

export type HttpResponse = Extract<ExchangeResult, { kind: 'ok' }>;

const MESSAGE_CHARS_MAX = 200;

/** RFC 9110 §10.2.3: seconds, or a date; null: it does not say, or nothing that can be read. */
export function retryAfter({ headers }: Pick<HttpResponse, 'headers'>, atMs: number): number | null {
  return parseRetryAfter(headers['retry-after']?.[0], atMs);
}

/** A server's words, short enough for a list. */
export function shortLine(text: string): string {
  const line = text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\s]+/gu, ' ').trim();
  return line.length > MESSAGE_CHARS_MAX ? `${line.slice(0, MESSAGE_CHARS_MAX)}…` : line;
}

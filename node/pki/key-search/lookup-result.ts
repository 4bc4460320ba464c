/** What a key server or directory has for an address, unread: whoever takes it judges it. */
import type { FetchFailure, FetchPort } from '#node/platform/fetch/port.ts';

export interface FoundKeys {
  /** Certificates or P7B files, DER. */
  readonly certificates: readonly Uint8Array[];
  /** Files of OpenPGP keys, binary or armoured. */
  readonly openPgp: readonly Uint8Array[];
}

export type LookupResult =
  | {
      readonly kind: 'answered';
      readonly found: FoundKeys;
      /** Why the domain is taken to have no Web Key Directory. */
      readonly note?: string;
      /** No web server could be reached. That is an outage if the domain is known to have a directory. */
      readonly isUnreachable?: true;
      /** A part of the lookup failed, for this reason: there may be more keys. */
      readonly incomplete?: string;
    }
  /** `silent`: it can be tried again; `refused`: something has to be set otherwise. */
  | {
      readonly kind: 'silent' | 'refused';
      readonly why: string;
      readonly retryAtMs?: number;
      /** The server may well answer other requests. */
      readonly isIsolated?: true;
    };

/** Whom a question goes to, by what it may ask, and how long it has. */
export interface LookupRequest {
  readonly fetch: FetchPort;
  /** Canonical. */
  readonly address: string;
  /** Of a known OpenPGP key of the address: key servers are asked for it instead. */
  readonly fingerprint?: string | undefined;
  readonly timeoutMs: number;
}

/** A key with many subkeys has some 20 KB; a server may have several of one person, with signatures of others. */
export const RESPONSE_BYTES_MAX = 2 * 1024 * 1024;

export const NOT_FOUND: LookupResult = { kind: 'answered', found: { certificates: [], openPgp: [] } };

export const openPgpFile = (bytes: Uint8Array): LookupResult => {
  return bytes.length === 0 ? NOT_FOUND : { kind: 'answered', found: { certificates: [], openPgp: [bytes] } };
};

export function failed({ kind, detail }: FetchFailure): LookupResult {
  return { kind: kind === 'refused' || kind === 'too-large' ? 'refused' : 'silent', why: detail };
}

export function badStatus({ status, retryAtMs }: { status: number; retryAtMs?: number }): LookupResult {
  return {
    kind: 'silent',
    why: `HTTP status ${status}`,
    ...(retryAtMs !== undefined && { retryAtMs }),
    ...(status === 500 && retryAtMs === undefined && { isIsolated: true }),
  };
}

/** A web page, as catch-all sites and firewalls serve it with status 200. Some key servers wrap a key in one. */
export function isWebPage(bytes: Uint8Array): boolean {
  const body = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return /^\s*</.test(body.toString('utf8', 0, 1024)) && !body.includes('-----BEGIN PGP PUBLIC KEY BLOCK');
}

export function splitAddress(address: string): { readonly local: string; readonly domain: string } {
  const at = address.lastIndexOf('@');
  return { local: address.slice(0, at), domain: address.slice(at + 1) };
}

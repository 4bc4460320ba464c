/** The raw result of a key lookup. The caller parses and validates the keys. */
import { createHash } from 'node:crypto';
import { addressKey } from '#domain/formats/address/address.ts';
import type { FetchFailure, FetchPort } from '#node/platform/fetch/port.ts';

export interface FoundKeys {
  /** Certificates or P7B files, DER. */
  readonly certificates: readonly Uint8Array[];
  /** Files of OpenPGP keys, binary or armoured. */
  readonly openPgp: readonly Uint8Array[];
}

export type LookupResult =
  | {
      readonly kind: 'success';
      readonly found: FoundKeys;
      /** Why the domain is assumed to have no Web Key Directory. */
      readonly noDirectoryReason?: string;
      /** Why part of the lookup failed. There may be more keys. */
      readonly incompleteReason?: string;
    }
  /** `unavailable`: a temporary failure. `refused`: the configuration must be changed. */
  | {
      readonly kind: 'unavailable' | 'refused';
      readonly reason: string;
      readonly retryAtMs?: number;
      /** The server may well answer other requests. */
      readonly isRequestSpecific?: true;
    };

export interface LookupRequest {
  readonly fetch: FetchPort;
  /** Canonical. */
  readonly address: string;
  /** The fingerprint of a known OpenPGP key, to query key servers by instead of the address. */
  readonly fingerprint?: string | undefined;
  readonly timeoutMs: number;
}

/** A key with many subkeys is about 20 KB. A server may return several, with third-party signatures. */
export const RESPONSE_BYTES_MAX = 2 * 1024 * 1024;

export const NOT_FOUND: LookupResult = { kind: 'success', found: { certificates: [], openPgp: [] } };

/** The reason when `looksLikeOpenPgp` is false. */
export const NOT_A_KEY = 'the response is not a key';

export const openPgpResult = (bytes: Uint8Array): LookupResult => ({
  kind: 'success',
  found: { certificates: [], openPgp: [bytes] },
});

/** Tells whether two results have the same keys. Empty for a failure. */
export function digestKeys(result: LookupResult): string {
  if (result.kind !== 'success') return '';
  const hash = createHash('sha256');
  for (const file of [...result.found.certificates, ...result.found.openPgp]) hash.update(file);
  return hash.digest('base64');
}

export function toFailedLookup({ kind, detail }: FetchFailure): LookupResult {
  return { kind: kind === 'refused' || kind === 'too-large' ? 'refused' : 'unavailable', reason: detail };
}

export function httpStatusFailure({
  status,
  retryAtMs,
}: {
  status: number;
  retryAtMs?: number;
}): LookupResult {
  return {
    kind: 'unavailable',
    reason: `HTTP status ${status}`,
    ...(retryAtMs !== undefined && { retryAtMs }),
    ...(status === 500 && retryAtMs === undefined && { isRequestSpecific: true }),
  };
}

/** The first byte of a signature, public key or marker packet, in both header formats (RFC 9580 §4.2). */
const FIRST_BYTES = [0x88, 0x89, 0x8a, 0x98, 0x99, 0x9a, 0xa8, 0xc2, 0xc6, 0xca];

/** Catch-all sites, firewalls and failing servers send other things with status 200. Some key servers wrap a key in a web page. */
export function looksLikeOpenPgp(bytes: Uint8Array): boolean {
  const body = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return FIRST_BYTES.includes(body[0] ?? 0) || body.includes('-----BEGIN PGP PUBLIC KEY BLOCK');
}

/** Identifies the lookups of one address at one source. */
export const lookupKey = (source: string, address: string): string => `${source}\n${addressKey(address)}`;

export function splitAddress(address: string): { readonly local: string; readonly domain: string } {
  const at = address.lastIndexOf('@');
  return { local: address.slice(0, at), domain: address.slice(at + 1) };
}

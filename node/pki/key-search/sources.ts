/**
 * Queries one key source using its protocol. Never rejects for network errors.
 *
 * A key server takes a single HTTP request. Web Key Directories, DNS (RFC 7929, RFC 8162) and LDAP have their own modules.
 */

import type { KeySource } from '#domain/pki/partners/key-search.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { LookupRequest, LookupResult } from './lookup-result.ts';
import {
  httpStatusFailure,
  looksLikeOpenPgp,
  NOT_A_KEY,
  NOT_FOUND,
  openPgpResult,
  RESPONSE_BYTES_MAX,
  toFailedLookup,
} from './lookup-result.ts';
import { queryDane } from './query-dane.ts';
import { queryLdap } from './query-ldap.ts';
import { queryWkd } from './query-wkd.ts';

const HKP_PORT = 11_371;

interface KeyServer {
  readonly server: string;
  /** PEM, or null. */
  readonly authority: string | null;
}

/** Whether the source can look up an OpenPGP key by fingerprint. */
export const isKeyServer = ({ kind }: KeySource): boolean => kind === 'hkp' || kind === 'vks';

export async function querySource(
  source: KeySource,
  keys: Pick<KeysPort, 'openToken'>,
  lookup: LookupRequest,
): Promise<LookupResult> {
  switch (source.kind) {
    case 'wkd':
      return queryWkd(lookup);
    case 'dane':
      return queryDane(lookup);
    case 'hkp':
      return queryHkp(source, lookup);
    case 'vks':
      return queryVks(source, lookup);
    case 'ldap': {
      const token = source.user?.password ?? null;
      const password = token && (await keys.openToken({ purpose: 'server-password', token }));
      return queryLdap(source, password && Buffer.from(password).toString('utf8'), lookup);
    }
  }
}

/** The HTTP Keyserver Protocol (draft-ietf-openpgp-hkp). */
export function queryHkp(server: KeyServer, lookup: LookupRequest): Promise<LookupResult> {
  const { address, fingerprint } = lookup;
  const search = fingerprint ? `0x${fingerprint.toUpperCase()}` : encodeURIComponent(address);
  const query = `op=get&options=mr&exact=on&search=${search}`;
  return queryKeyServer(`${toHttpOrigin(server.server)}/pks/lookup?${query}`, server, lookup);
}

/** A verifying key server, such as keys.openpgp.org. */
function queryVks(server: KeyServer, lookup: LookupRequest): Promise<LookupResult> {
  const { address, fingerprint } = lookup;
  const path = fingerprint
    ? `by-fingerprint/${fingerprint.toUpperCase()}`
    : `by-email/${encodeURIComponent(address)}`;
  return queryKeyServer(`${toHttpOrigin(server.server)}/vks/v1/${path}`, server, lookup);
}

async function queryKeyServer(
  url: string,
  { authority }: KeyServer,
  lookup: LookupRequest,
): Promise<LookupResult> {
  const response = await lookup.fetch.exchange({
    method: 'GET',
    url,
    headers: {},
    trust: authority ?? undefined,
    timeoutMs: lookup.timeoutMs,
    bytesMax: RESPONSE_BYTES_MAX,
  });
  if (response.kind !== 'ok') return toFailedLookup(response);
  if (response.status === 404 || response.status === 410) return NOT_FOUND;
  // The server rejects this request, not all of them.
  if (response.status === 400) return { kind: 'refused', reason: 'HTTP status 400' };
  if (response.status !== 200) return httpStatusFailure(response);
  return looksLikeOpenPgp(response.bytes)
    ? openPgpResult(response.bytes)
    : { kind: 'unavailable', reason: NOT_A_KEY, isRequestSpecific: true };
}

/** `hkps` is HTTPS on the default port; `hkp` is HTTP on its own port. */
function toHttpOrigin(server: string): string {
  const url = new URL(server.replace(/^hkps:/, 'https:').replace(/^hkp:/, 'http:'));
  if (server.startsWith('hkp:') && !/:\d+\/?$/.test(server)) url.port = String(HKP_PORT);
  return url.origin;
}

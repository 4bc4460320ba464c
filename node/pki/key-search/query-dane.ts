/**
 * Looks up keys in the partner's DNSSEC-signed zone: OPENPGPKEY (RFC 7929) and SMIMEA (RFC 8162).
 *
 * Records that the resolver has not validated are ignored.
 */

import { hash } from 'node:crypto';
import type { DnsResult } from '#node/platform/fetch/port.ts';
import type { LookupRequest, LookupResult } from './lookup-result.ts';
import { splitAddress, toFailedLookup } from './lookup-result.ts';

// DNS record types.
const OPENPGPKEY = 61;
const SMIMEA = 53;

const NAME_OCTETS = 28; // RFC 7929 §3, RFC 8162 §3: a label has at most 63 characters.

/** The DNS name of an address's SMIMEA or OPENPGPKEY records. */
export function daneName(address: string, technology: 'smime' | 'openpgp'): string {
  const { local, domain } = splitAddress(address);
  // The RFCs preserve case, but in practice records are published for lower-case names.
  const name = hash('sha256', local.toLowerCase(), 'buffer').subarray(0, NAME_OCTETS).toString('hex');
  return `${name}.${technology === 'smime' ? '_smimecert' : '_openpgpkey'}.${domain}`;
}

export async function queryDane({ fetch, address, timeoutMs }: LookupRequest): Promise<LookupResult> {
  const lookUp = (type: number, technology: 'smime' | 'openpgp'): Promise<DnsResult> =>
    fetch.lookUpDns({ type, name: daneName(address, technology), timeoutMs });
  const [openPgp, smime] = await Promise.all([lookUp(OPENPGPKEY, 'openpgp'), lookUp(SMIMEA, 'smime')]);
  const keys = validatedRecords(openPgp);
  const certificates = validatedRecords(smime);
  const failure = [openPgp, smime].find((response) => response.kind !== 'ok');
  if (failure && keys.length === 0 && certificates.length === 0) return toFailedLookup(failure);
  return {
    kind: 'success',
    found: { openPgp: keys, certificates: certificates.flatMap((record) => parseSmimeaRecord(record) ?? []) },
    ...(failure && { incompleteReason: failure.detail }),
  };
}

const validatedRecords = (response: DnsResult): readonly Uint8Array[] =>
  response.kind === 'ok' && response.validated ? response.records : [];

/** Only a complete end-entity certificate is usable for encryption: usage 1 or 3, selector 0 and matching type 0. */
function parseSmimeaRecord(record: Uint8Array): Uint8Array | null {
  const [usage, selector, matching] = record;
  return (usage === 1 || usage === 3) && selector === 0 && matching === 0 ? record.subarray(3) : null;
}

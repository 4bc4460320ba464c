/**
 * Keys in the partner's zone of DNS, by DNSSEC: OPENPGPKEY (RFC 7929) and SMIMEA (RFC 8162).
 *
 * What the resolver has not validated does not count. Of SMIMEA only records that hold a whole certificate of a person
 * help to encrypt (usages 1 and 3, selector 0, matching type 0).
 */
import { createHash } from 'node:crypto';
import type { DnsResult } from '#node/platform/fetch/port.ts';
import { type Asking, failed, partsOf, type SourceAnswer } from './answer.ts';

const OPENPGPKEY = 61;
const SMIMEA = 53;
const NAME_OCTETS = 28; // RFC 7929 §3, RFC 8162 §3: a label has 63 letters at most.

export async function askDnsKeys({ fetch, address, timeoutMs }: Asking): Promise<SourceAnswer> {
  const { local, domain } = partsOf(address);
  // The standard leaves upper case as it is; whoever publishes names people in lower case.
  const name = createHash('sha256')
    .update(local.toLowerCase())
    .digest()
    .subarray(0, NAME_OCTETS)
    .toString('hex');
  const ask = (type: number, label: string): Promise<DnsResult> =>
    fetch.askDns({ type, name: `${name}.${label}.${domain}`, timeoutMs });
  const [openPgp, smime] = await Promise.all([ask(OPENPGPKEY, '_openpgpkey'), ask(SMIMEA, '_smimecert')]);
  const records = [openPgp, smime].map(validated);
  const failure = [openPgp, smime].find((end) => end.kind !== 'ok');
  if (failure && records.every((some) => some.length === 0)) return failed(failure);
  const [keys = [], certificates = []] = records;
  return {
    kind: 'answered',
    found: { openPgp: keys, certificates: certificates.flatMap((record) => certificateOf(record) ?? []) },
    ...(failure && { incomplete: failure.detail }),
  };
}

const validated = (end: DnsResult): readonly Uint8Array[] =>
  end.kind === 'ok' && end.validated ? end.records : [];

function certificateOf(record: Uint8Array): Uint8Array | null {
  const [usage, selector, matching] = record;
  return (usage === 1 || usage === 3) && selector === 0 && matching === 0 ? record.subarray(3) : null;
}

/** Which DNS errors mean that a domain publishes nothing, and which leave that open. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { recordName } from '#node/pki/discovery/locations.ts';
import { lookUpDomain } from '#node/pki/discovery/look-up-domain.ts';
import type { DnsResult, FetchPort, RecordsResult } from '#node/platform/fetch/port.ts';

const DOMAIN = 'partner.example';
const SERVFAIL = { kind: 'failed', detail: 'the resolver says SERVFAIL' } as const;
const EMPTY = { kind: 'ok', validated: false, records: [] } as const;

interface Zone {
  /** Successive responses; then it fails. */
  readonly record?: DnsResult[];
  readonly apex?: DnsResult;
  readonly otherName?: DnsResult;
  readonly uncached?: RecordsResult;
}

/** By default, the zone has a broken wildcard. */
async function resultFor({
  record = [],
  apex = EMPTY,
  otherName = SERVFAIL,
  uncached,
}: Zone): Promise<string> {
  const fetch = {
    askDns: async ({ name }) =>
      name === recordName(DOMAIN) ? (record.shift() ?? SERVFAIL) : name === DOMAIN ? apex : otherName,
    dnsRecords: async () => uncached ?? { kind: 'none', code: 'ENODATA' },
  } satisfies Partial<FetchPort> as unknown as FetchPort;
  return (await lookUpDomain({ fetch, nowMs: () => 0 }, DOMAIN)).dnssec.kind;
}

it('finds nothing in a working zone that fails for every name that it lacks', async () => {
  assert.equal(await resultFor({}), 'none');
});

it('fails if only the record fails, the zone is signed, or its servers do not answer', async () => {
  assert.equal(await resultFor({ otherName: EMPTY }), 'failed');
  assert.equal(await resultFor({ apex: { ...EMPTY, validated: true } }), 'failed');
  assert.equal(await resultFor({ apex: SERVFAIL }), 'failed');
  assert.equal(await resultFor({ uncached: SERVFAIL }), 'failed');
});

it('reads the record if an outage ends during the lookup', async () => {
  const published = { ...EMPTY, records: [Buffer.from('v=MDK1; status=withdrawn')] };
  assert.equal(await resultFor({ record: [SERVFAIL, published] }), 'unvalidated');
});

/** A DNS error never means that a domain publishes nothing. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { lookUpDomain } from '#node/pki/discovery/look-up-domain.ts';
import type { DnsResult, FetchPort } from '#node/platform/fetch/port.ts';

const DOMAIN = 'partner.example';
const NO_RECORDS = { kind: 'ok', validated: false, records: [] } as const;

/** The domain itself always resolves. */
async function resultFor(subdomains: DnsResult): Promise<string> {
  const fetch = {
    lookUpDns: async ({ name }) => (name === DOMAIN ? NO_RECORDS : subdomains),
    resolveRecords: async () => ({ kind: 'none', code: 'ENODATA' }),
  } satisfies Partial<FetchPort> as unknown as FetchPort;
  return (await lookUpDomain({ fetch, nowMs: () => 0 }, DOMAIN)).dnssec.kind;
}

it('finds nothing if the record does not exist', async () => {
  assert.equal(await resultFor(NO_RECORDS), 'none');
});

it('fails during a partial DNS outage', async () => {
  assert.equal(await resultFor({ kind: 'failed', detail: 'SERVFAIL', code: 'ESERVFAIL' }), 'failed');
  assert.equal(await resultFor({ kind: 'timeout', detail: 'no answer' }), 'failed');
});

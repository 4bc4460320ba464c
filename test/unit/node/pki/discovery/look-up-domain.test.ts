/** Which DNS errors mean that a domain publishes nothing, and which leave that open. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { MINUTE_MS } from '#domain/kernel/time-units.ts';
import { DISCOVERY_SOURCE } from '#domain/pki/partners/key-search.ts';
import { withDomainKeyDiscovery } from '#node/pki/discovery/discovering-search.ts';
import { recordName } from '#node/pki/discovery/locations.ts';
import { lookUpDomain } from '#node/pki/discovery/look-up-domain.ts';
import type { PartnerKeySearch } from '#node/pki/key-search/partner-key-search.ts';
import type { DnsResult, FetchPort, RecordsResult } from '#node/platform/fetch/port.ts';

const DOMAIN = 'partner.example';
const SERVFAIL = { kind: 'failed', detail: 'the resolver says SERVFAIL', code: 'ESERVFAIL' } as const;
const TIMEOUT = { kind: 'timeout', detail: 'no answer within 20000 ms' } as const;
const EMPTY = { kind: 'ok', validated: false, records: [] } as const;

interface Zone {
  /** Successive responses; then it fails. */
  readonly record?: DnsResult[];
  readonly apex?: DnsResult;
  readonly otherNames?: DnsResult[];
  readonly uncached?: RecordsResult;
}

/** By default, the zone has a broken wildcard. */
function fetchFrom({ record = [], apex = EMPTY, otherNames = [], uncached }: Zone): FetchPort {
  return {
    askDns: async ({ name }) =>
      name === DOMAIN ? apex : ((name === recordName(DOMAIN) ? record : otherNames).shift() ?? SERVFAIL),
    dnsRecords: async () => uncached ?? { kind: 'none', code: 'ENODATA' },
  } satisfies Partial<FetchPort> as unknown as FetchPort;
}

const resultFor = async (zone: Zone): Promise<string> =>
  (await lookUpDomain({ fetch: fetchFrom(zone), nowMs: () => 0 }, DOMAIN)).dnssec.kind;

it('finds nothing in a working zone that fails for every name that it lacks', async () => {
  assert.equal(await resultFor({}), 'none');
});

it('fails if only the record fails, the zone is signed, or its servers do not answer', async () => {
  assert.equal(await resultFor({ otherNames: [EMPTY] }), 'failed');
  assert.equal(await resultFor({ apex: { ...EMPTY, validated: true } }), 'failed');
  assert.equal(await resultFor({ apex: SERVFAIL }), 'failed');
  assert.equal(await resultFor({ uncached: SERVFAIL }), 'failed');
});

it('reads the record if an outage ends during the lookup', async () => {
  const published = { ...EMPTY, records: [Buffer.from('v=MDK1; status=withdrawn')] };
  assert.equal(await resultFor({ record: [SERVFAIL, published] }), 'unvalidated');
});

it('fails if the resolver is overloaded or unreachable for some of the queries', async () => {
  const reset = { kind: 'failed', detail: 'read ECONNRESET', code: 'ECONNRESET' } as const;
  for (const failure of [TIMEOUT, reset]) {
    assert.equal(await resultFor({ record: [failure] }), 'failed');
    assert.equal(await resultFor({ record: [SERVFAIL, failure] }), 'failed');
    assert.equal(await resultFor({ otherNames: [failure] }), 'failed');
    assert.equal(await resultFor({ otherNames: [SERVFAIL, failure] }), 'failed');
  }
});

it("fails if an outage has ended, but the resolver has cached the record's failure", async () => {
  assert.equal(await resultFor({ otherNames: [SERVFAIL, EMPTY] }), 'failed');
});

it('assumes for only a minute that a failing zone publishes nothing', async () => {
  const record: DnsResult[] = [SERVFAIL, SERVFAIL, EMPTY, EMPTY];
  let now = 0;
  const models = { discoveredDomains: { stateOf: () => null } };
  const ports = { models, fetch: fetchFrom({ record }), node: 'gw', nowMs: () => now };
  const search = withDomainKeyDiscovery({} as PartnerKeySearch, ports as never);
  const unusedAfter = async (ms: number): Promise<number> => {
    now += ms;
    assert.equal((await search.ask(DISCOVERY_SOURCE, `bob@${DOMAIN}`, 30_000)).kind, 'answered');
    return record.length;
  };
  assert.equal(await unusedAfter(0), 2);
  assert.equal(await unusedAfter(MINUTE_MS - 1), 2);
  assert.equal(await unusedAfter(1), 1);
  assert.equal(await unusedAfter(MINUTE_MS), 1, 'an actual answer is cached for longer');
});

/** Interpreting the response to a DNS query. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { decode, encode, type Packet, TRUNCATED_RESPONSE } from 'dns-packet';
import { readResponseCode } from '#node/platform/fetch/dns-query.ts';

const codeFor = (packet: Packet): string => readResponseCode(decode(encode({ type: 'response', ...packet })));
const ns = { type: 'NS', name: 'example', data: 'ns.example' } as const;
const soa = { type: 'SOA', name: 'example', data: { mname: 'ns.example', rname: 'admin.example' } } as const;

it('distinguishes a missing record from a referral and from a truncated response', () => {
  for (const authorities of [[], [soa], [soa, ns]]) assert.equal(codeFor({ authorities }), 'NOERROR');
  assert.equal(codeFor({ authorities: [ns] }), 'REFERRAL');
  assert.equal(codeFor({ flags: TRUNCATED_RESPONSE }), 'TRUNCATED');
});

/** How MTA-STS combines with TLSA records that SMTP cannot use. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { resolveTlsRequirement } from '#node/mail/send/tls/find-tlsa.ts';
import type { SecureDns } from '#node/platform/fetch/secure-dns.ts';

async function requirement(usage: number, mode: 'enforce' | 'testing', host = 'mx.partner.example') {
  const tlsa = { usage, selector: 1, matchingType: 1, certificate: Buffer.alloc(32) };
  const dns: SecureDns = async (owner, type) => ({
    owner,
    isSecure: true,
    records: type === 'TLSA' ? [tlsa] : [],
  });
  const policy = { mode, maxAgeS: 86_400, mx: ['mx.partner.example'] };
  return (await resolveTlsRequirement(host, ['partner.example'], { port: 25, policy, dns }))?.kind;
}

it('applies an enforced policy, with its list of hosts, if no record is usable', async () => {
  assert.equal(await requirement(1, 'enforce'), 'mta-sts');
  assert.equal(await requirement(1, 'enforce', 'other.example'), undefined);
});

it('applies DANE if a record is usable or the policy is only being tested', async () => {
  assert.equal(await requirement(3, 'enforce'), 'dane');
  assert.equal(await requirement(1, 'testing'), 'dane');
});

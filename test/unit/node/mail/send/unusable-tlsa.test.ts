/** How MTA-STS combines with TLSA records that SMTP cannot use. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { resolveTlsRequirement } from '#node/mail/send/tls/find-tlsa.ts';
import type { SecureDns } from '#node/platform/fetch/secure-dns.ts';

/** TLSA certificate usages. SMTP uses only the DANE ones (RFC 7672 §3.1.3). */
const PKIX_EE = 1;
const DANE_EE = 3;

async function resolveRequirementKind(
  usage: number,
  mode: 'enforce' | 'testing',
  host = 'mx.partner.example',
) {
  const tlsa = { usage, selector: 1, matchingType: 1, certificate: Buffer.alloc(32) };
  const dns: SecureDns = async (owner, type) => ({
    owner,
    isSecure: true,
    records: type === 'TLSA' ? [tlsa] : [],
  });
  const policy = { mode, maxAgeS: 86_400, mx: ['mx.partner.example'] };
  return (await resolveTlsRequirement(host, ['partner.example'], { port: 25, policy, dns }))?.kind;
}

it('applies an enforced MTA-STS policy, with its list of hosts, if no TLSA record is usable', async () => {
  assert.equal(await resolveRequirementKind(PKIX_EE, 'enforce'), 'mta-sts');
  assert.equal(await resolveRequirementKind(PKIX_EE, 'enforce', 'other.example'), undefined);
});

it('applies DANE if a TLSA record is usable or the MTA-STS policy is in testing mode', async () => {
  assert.equal(await resolveRequirementKind(DANE_EE, 'enforce'), 'dane');
  assert.equal(await resolveRequirementKind(PKIX_EE, 'testing'), 'dane');
});

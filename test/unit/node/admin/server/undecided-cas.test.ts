/** CAs that several gateways have seen in mail. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toBase64Url } from '#domain/kernel/canonical-json.ts';
import type { TrustDecisionDeps } from '#node/admin/features/pki/authorities/other-cas.ts';
import { createTrustDecisionMethods } from '#node/admin/features/pki/authorities/other-cas.ts';
import type { GatewayResponse } from '#node/history/traces/queries/cluster-traces.ts';
import type { SeenCa } from '#node/pki/validation/untrusted-authorities.ts';
import { ReadModels } from '#projections/read-models.ts';
import { makeCertificate, NOW } from '#test/support/node/formats/crypto/x509/build-certificate.ts';

const { certificate } = makeCertificate({ name: 'Their CA' });

const observedCa = (address: string, overrides: Partial<SeenCa>): SeenCa => ({
  sha256: certificate.sha256,
  der: toBase64Url(certificate.der),
  addresses: [address],
  mails: 1,
  firstAtMs: NOW,
  lastAtMs: NOW,
  ...overrides,
});

const gateway = (node: string, authorities: SeenCa[] | null): GatewayResponse => ({
  node,
  name: node,
  sources: authorities && [{ of: null, moments: [], next: null, mails: [], authorities }],
});

it('merges the sightings of a CA into one row, whichever gateway received the messages, even if one does not respond', async () => {
  const queryGateways = async (): Promise<GatewayResponse[]> => [
    gateway('a', [observedCa('ann@x.example', { mails: 3, lastAtMs: NOW + 5 })]),
    gateway('b', [observedCa('bob@x.example', { firstAtMs: NOW - 7 })]),
    gateway('c', null),
  ];
  const deps = { models: new ReadModels(), queryGateways } as unknown as TrustDecisionDeps;
  const [row, ...others] = await createTrustDecisionMethods(deps).undecided();
  assert.deepEqual(others, []);
  assert.deepEqual(row?.addresses, ['ann@x.example', 'bob@x.example']);
  assert.equal(row?.mails, 4);
  assert.equal(row?.firstAtMs, NOW - 7);
  assert.equal(row?.lastAtMs, NOW + 5);
});

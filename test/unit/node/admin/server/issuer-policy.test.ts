/** The defaults for a connection to an external CA, and which connection serves a user. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { encodeEvent } from '#domain/kernel/decider.ts';
import {
  type ExternalIssuer,
  externalIssuersDecider,
  findIssuerForAddress,
} from '#domain/pki/certificates/external-issuers.ts';
import { resolveOrderPolicy } from '#node/admin/features/pki/authorities/issuer-policy.ts';
import { ReadModels } from '#projections/read-models.ts';

const est = { domain: '*', protocol: 'est', url: 'https://ca.example/est', user: null, trust: null } as const;

it('an EST connection stays readable for an earlier release unless a new setting is used', () => {
  const schemaVersionWith = (change: object): number => {
    const policy = resolveOrderPolicy(new ReadModels(), { ...est, ...change });
    const decision = externalIssuersDecider.decide(
      { type: 'SetExternalIssuer', ...est, ...policy, at: 1 },
      [],
    );
    assert.ok(decision.kind === 'accepted');
    return encodeEvent(externalIssuersDecider, decision.events[0]!).schema;
  };
  const formDefaults = {
    orderFor: 'senders',
    whilePending: 'internal-ca',
    autoRevoke: false,
    ordersPerMonth: null,
  };
  assert.equal(schemaVersionWith({}), 1);
  assert.equal(schemaVersionWith(formDefaults), 1);
  assert.equal(schemaVersionWith({ autoRevoke: true }), 2);
});

it("a vendor's default monthly limit applies to a new connection, but not to an existing one without a limit", () => {
  const models = new ReadModels();
  const digicert = { ...est, protocol: 'digicert' } as const;
  assert.equal(resolveOrderPolicy(models, digicert).ordersPerMonth, 100);
  models.externalIssuing.issuers = [digicert];
  assert.equal(resolveOrderPolicy(models, digicert).ordersPerMonth, undefined);
});

it('a user is served by the connection for their group, else their domain, else the default', () => {
  const byPriority: ExternalIssuer[] = [
    { ...est, domain: 'example.org', group: 'Board' },
    { ...est, domain: 'example.org', group: 'doctors' },
    { ...est, group: 'Board' },
    { ...est, domain: 'example.org' },
    est,
  ];
  for (const [index, expected] of byPriority.entries())
    assert.equal(
      findIssuerForAddress(byPriority.slice(index).reverse(), 'a@example.org', ['Doctors', 'board']),
      expected,
    );
  assert.equal(findIssuerForAddress(byPriority, 'a@example.org', ['nurses']), byPriority[3]);
});

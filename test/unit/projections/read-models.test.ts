/** All read models together: they allow no gaps, and a snapshot is equivalent to a replay. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deserialize, serialize } from 'node:v8';
import * as fc from 'fast-check';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { ReadModels } from '#projections/read-models.ts';
import type { RecordedEvent } from '#projections/recorded-event.ts';
import { certificateImported, recordEvents, type TestEvent } from '#test/support/projections/history.ts';

const id = fc.constantFrom('a', 'b', 'c');
const at = fc.integer({ min: 1, max: 1_000 });
const addresses = fc.uniqueArray(fc.constantFrom('a@x.example', 'B@x.example', 'c@y.example'), {
  minLength: 1,
  maxLength: 3,
});
const partnerKeyEvent = (type: 'PartnerKeyImported' | 'PartnerKeyUpdated') =>
  fc.tuple(id, addresses, at).map(([openpgp, owners, when]): TestEvent => {
    const facts = {
      publicKey: 'mQ',
      addresses: owners,
      userIds: owners,
      createdAt: 1,
      expiresAt: null,
      usages: ['sign'] as const,
    };
    if (type === 'PartnerKeyUpdated') return { openpgp, event: { type, origin: 'mail', ...facts, at: when } };
    return { openpgp, event: { type, fingerprint: openpgp, origin: 'mail', ...facts, at: when } };
  });

const testEvent: fc.Arbitrary<TestEvent> = fc.oneof(
  fc
    .tuple(id, addresses, fc.boolean())
    .map(([sha256, owners, ca]) =>
      certificateImported(sha256, { addresses: owners, usages: ca ? ['ca'] : ['sign'] }),
    ),
  fc
    .tuple(id, at)
    .map(
      ([certificate, when]): TestEvent => ({ certificate, event: { type: 'CertificateTrusted', at: when } }),
    ),
  fc.tuple(id, at).map(
    ([certificate, when]): TestEvent => ({
      certificate,
      event: { type: 'CertificateRevoked', reason: 'superseded', at: when },
    }),
  ),
  partnerKeyEvent('PartnerKeyImported'),
  partnerKeyEvent('PartnerKeyUpdated'),
  fc
    .tuple(id, at)
    .map(([openpgp, when]): TestEvent => ({ openpgp, event: { type: 'PartnerKeyTrusted', at: when } })),
  fc.tuple(id, at).map(
    ([user, when]): TestEvent => ({
      person: `${user}@x.example`,
      event: {
        type: 'PersonEnrolled',
        address: `${user}@x.example`,
        name: '',
        language: 'en',
        at: when,
      },
    }),
  ),
  fc.tuple(id, id, at).map(
    ([partner, certificate, when]): TestEvent => ({
      partner: `${partner}@y.example`,
      event: {
        type: 'PartnerCapabilitiesLearnt',
        address: `${partner}@y.example`,
        capabilities: [{ oid: '1.2.3', parameters: null }],
        certificate,
        signedAt: when,
        at: when,
      },
    }),
  ),
  fc.tuple(id, at).map(
    ([user, when]): TestEvent => ({
      person: `${user}@x.example`,
      event: { type: 'PersonRemoved', at: when },
    }),
  ),
  fc.tuple(id, at).map(
    ([domain, when]): TestEvent => ({
      domain: `${domain}.example`,
      event: {
        type: 'MailDomainAdded',
        domain: `${domain}.example`,
        settings: { enrolAtFirstNeed: false, certificatesPerPerson: 'one', language: 'nl' },
        at: when,
      },
    }),
  ),
  fc.tuple(id, at).map(
    ([domain, when]): TestEvent => ({
      domain: `${domain}.example`,
      event: { type: 'MailDomainRemoved', at: when },
    }),
  ),
  fc.tuple(id, at).map(
    ([anchor, when]): TestEvent => ({
      anchor,
      event: { type: 'TrustAnchorAdded', sha256: anchor, der: 'MAA', subject: '', notAfter: 1, at: when },
    }),
  ),
  fc.tuple(id, at).map(
    ([caId, when]): TestEvent => ({
      authority: caId,
      event: {
        type: 'AuthorityCreated',
        authorityId: caId,
        keyId: 'k',
        der: 'MAA',
        sha256: 'aa',
        subject: '',
        notAfter: 1,
        crlUrl: '',
        at: when,
      },
    }),
  ),
  fc.tuple(id, id, at).map(
    ([caId, serial, when]): TestEvent => ({
      authority: caId,
      event: { type: 'SerialRevoked', serial, reason: 'unspecified', notAfter: 1, at: when },
    }),
  ),
  fc.tuple(id, at).map(
    ([operator, when]): TestEvent => ({
      operator,
      event: {
        type: 'OperatorAdded',
        operatorId: operator,
        name: '',
        passwordHash: 'h',
        mustChange: false,
        roles: ['auditor'],
        at: when,
      },
    }),
  ),
  at.map(
    (when): TestEvent => ({
      rules: true,
      event: { type: 'RuleBookDraftSaved', book: DEFAULT_RULE_SET, at: when },
    }),
  ),
  at.map(
    (when): TestEvent => ({
      rules: true,
      event: { type: 'RuleBookPublished', book: DEFAULT_RULE_SET, at: when },
    }),
  ),
);

function replay(events: readonly RecordedEvent[], onto = new ReadModels()): ReadModels {
  for (const event of events) onto.apply(event);
  return onto;
}

/** The results of every query that the models support, in the order they are returned. */
const queryAll = (models: ReadModels): unknown => ({
  saved: models.save(),
  certificates: [...models.certificates.all()],
  caCertificates: models.certificates.listCas(),
  byAddress: ['a@x.example', 'b@x.example', 'c@y.example'].map((address) => [
    models.certificates.listByAddress(address),
    models.partnerKeys.listByAddress(address),
    models.users.findEnrolled(address),
    models.users.findDomain(address),
  ]),
  users: [...models.users.listEnrolledUsers()],
  domains: [...models.users.domains()],
  cas: [...models.cas.listActive()],
  anchors: [...models.cas.anchors()],
  operators: [...models.operators.all()],
  partners: [...models.partners.all()],
});

describe('the read models', () => {
  it('reject an out-of-sequence event, because a fold with a gap would serve the wrong policy', () => {
    const [first, second, third] = recordEvents(
      certificateImported('a'),
      certificateImported('b'),
      certificateImported('c'),
    ) as [RecordedEvent, RecordedEvent, RecordedEvent];
    const models = replay([first]);
    assert.throws(() => models.apply(third), /event 3 after 1/);
    assert.throws(() => models.apply(first), /event 1 after 1/);
    models.apply(second);
    assert.equal(models.position, 2n);
  });

  it('reject an event from a newer version', () => {
    const [event] = recordEvents(certificateImported('a')) as [RecordedEvent];
    assert.throws(() => new ReadModels().apply({ ...event, schema: 99 }), { code: 'unknown-event' });
  });

  it('equal a full replay when restored from a snapshot at any point and fed the remaining events', async () => {
    await fc.assert(
      fc.property(fc.array(testEvent, { maxLength: 60 }), fc.nat(60), (history, cut) => {
        const events = recordEvents(...history);
        const written = serialize(replay(events.slice(0, cut)).save());
        const restored = new ReadModels();
        restored.restore(deserialize(written) as ReturnType<ReadModels['save']>);
        assert.deepEqual(queryAll(replay(events.slice(cut), restored)), queryAll(replay(events)));
      }),
      { seed: 20261123, numRuns: 300 },
    );
  });

  it('can be serialised with a very long CRL', () => {
    const models = new ReadModels();
    const revocationCount = 30_000;
    const revoked: TestEvent[] = Array.from({ length: revocationCount }, (_, n) => ({
      authority: 'a',
      event: { type: 'SerialRevoked', serial: n.toString(16), reason: 'unspecified', notAfter: 1, at: 1 },
    }));
    const created: TestEvent = {
      authority: 'a',
      event: {
        type: 'AuthorityCreated',
        authorityId: 'a',
        keyId: 'k',
        der: 'MAA',
        sha256: 'aa',
        subject: '',
        notAfter: 1,
        crlUrl: '',
        at: 1,
      },
    };
    replay(recordEvents(created, ...revoked), models);
    const restored = new ReadModels();
    restored.restore(deserialize(serialize(models.save())) as ReturnType<ReadModels['save']>);
    assert.equal(
      [...restored.cas.listActive()][0]?.revoked?.entry.serial,
      (revocationCount - 1).toString(16),
    );
  });
});

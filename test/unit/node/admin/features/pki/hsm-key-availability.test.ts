/** Which HSM keys are at risk, and how that affects the alerts, the drill and the preview of a gateway's removal. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { describe, it } from 'node:test';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import { DAY_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import { ACCEPTED_KEYS_MAX, type AcceptedKeyRisks } from '#domain/pki/keys/accepted-key-risks.ts';
import type { KeyDetails } from '#domain/pki/keys/key-record.ts';
import { isClusterAlert } from '#node/admin/features/monitoring/status/cluster-alerts.ts';
import { isReady, statusAlerts } from '#node/admin/features/monitoring/status/status-alerts.ts';
import { type AcceptanceRequest, planAcceptance } from '#node/admin/features/pki/hsm-keys/accept-risks.ts';
import { judgeKeys } from '#node/admin/features/pki/key-availability/key-availability.ts';
import { findKeyLoss, summarizeRisks } from '#node/admin/features/pki/key-availability/key-risks.ts';
import { buildDrillFacts } from '#node/admin/features/system/drill/drill-facts.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { ReadModels } from '#projections/read-models.ts';
import { healthy } from '#test/support/node/admin/server/sample-status.ts';
import { certificateImported, recordEvents, type TestEvent } from '#test/support/projections/history.ts';

const NOW = 100 * DAY_MS;
const ANNA = 'anna@example.org';
const SETTINGS = settingsSchema.parse({});
const SEALED = { subject: 'import/k', ciphertext: 'AA' } as KeyDetails['secret'];

const inHsmOf = (...nodes: string[]) =>
  Object.fromEntries(nodes.map((node) => [node, 'pkcs11:token=shared']));

/** By default a signing key of Anna's that only gateway `a` has. */
const keyEvent = (keyId: string, change: Partial<KeyDetails> = {}, at = 1): TestEvent => ({
  key: keyId,
  event: {
    type: 'KeyGenerated',
    keyId,
    technology: 'smime',
    usage: 'sign',
    owner: { kind: 'person', address: ANNA },
    publicKey: 'MAA',
    resident: inHsmOf('a'),
    ...change,
    at,
  },
});
const retiredEvent = (keyId: string): TestEvent => ({ key: keyId, event: { type: 'KeyRetired', at: 2 } });
const revokedEvent = (keyId: string): TestEvent => ({
  key: keyId,
  event: { type: 'KeyRevoked', reason: 'compromised', at: 2 },
});
const risksAcceptedEvent = (change: Partial<AcceptedKeyRisks>): TestEvent => ({
  keyRisks: true,
  event: { type: 'AcceptedKeyRisksSet', kinds: [], keyIds: [], lostKeyIds: [], ...change, at: 3 },
});

function caEvents(authorityId: string, notAfter: number, resident = inHsmOf('a')): TestEvent[] {
  const certificate = { der: 'MAA', sha256: authorityId, subject: '', crlUrl: '', notAfter };
  return [
    keyEvent(authorityId, { usage: 'authority', owner: { kind: 'authority', id: authorityId }, resident }),
    {
      authority: authorityId,
      event: {
        type: 'AuthorityCreated',
        authorityId,
        purpose: 'people',
        keyId: authorityId,
        ...certificate,
        at: 1,
      },
    },
    { issuing: true, event: { type: 'IssuingAuthorityChosen', purpose: 'people', authorityId, at: 1 } },
  ];
}

/** Gateways by node ID, with the time of their admission. */
function assessKeys(events: readonly TestEvent[], members: Record<string, number> = { a: 1, b: 1 }) {
  const ca = { series: 1, certificate: 'Z3c' };
  const authorities = { gateway: ca, peer: ca, client: ca };
  const details = { publicKey: '', nodeKey: '', site: '', peerAddress: '', etcdClient: '', etcdPeer: '' };
  const cluster: TestEvent[] = [
    {
      cluster: true,
      event: { type: 'ClusterFormed', clusterId: 'c', generation: 1, founder: 'a', authorities, at: 1 },
    },
    ...Object.entries(members).map(
      ([node, at]): TestEvent => ({
        cluster: true,
        event: { type: 'GatewayAdmitted', node, name: `gw-${node}`, role: 'voter', ...details, at },
      }),
    ),
  ];
  const models = new ReadModels();
  for (const event of recordEvents(...cluster)) models.applyProvisional(event);
  for (const event of events) models.applyProvisional(recordEvents(event)[0]!);
  const assessment = judgeKeys(models, models.gateways.members, NOW);
  const status = { ...healthy, hsmKeys: summarizeRisks(assessment) };
  const { obstacles } = buildDrillFacts(SETTINGS, status, { rows: [] } as never, { worksOffline: true });
  return {
    assessment,
    status,
    states: Object.fromEntries(assessment.keys.map((item) => [item.key.facts.keyId, item.availability])),
    alerts: statusAlerts(status, NOW),
    // The sample status has no cluster.
    obstacles: obstacles
      .filter(({ code }) => code !== 'unhealthy')
      .map(({ code, params }) => params.alert ?? code),
    plan: (decision: AcceptanceRequest['decision'], ...select: string[]) =>
      planAcceptance(models, assessment, { decision, select }),
  };
}

describe('the availability of an HSM key', () => {
  it('raises no alert if two gateways share the token, or if there is only one gateway', () => {
    for (const { alerts, obstacles } of [
      assessKeys([keyEvent('k', { resident: inHsmOf('a', 'b') })]),
      assessKeys([keyEvent('k')], { a: 1 }),
    ]) {
      assert.deepEqual(alerts, []);
      assert.deepEqual(obstacles, []);
    }
  });

  it('counts only current members', () => {
    const events = [
      keyEvent('single', { resident: inHsmOf('a', 'removed') }),
      keyEvent('lost', { resident: inHsmOf('removed') }),
    ];
    assert.deepEqual(assessKeys(events).states, { single: 'single', lost: 'lost' });
    assert.deepEqual(assessKeys(events, { a: 1 }).states, { single: 'available', lost: 'lost' });
  });

  it('is tracked for a retired or revoked key only if it is needed for decryption', () => {
    const { states } = assessKeys(
      [
        [
          keyEvent('retired'),
          retiredEvent('retired'),
          keyEvent('revoked', { resident: {} }),
          revokedEvent('revoked'),
        ],
        [keyEvent('decrypts', { usage: 'encrypt' }), retiredEvent('decrypts')],
        [keyEvent('both', { usage: 'both', resident: {} }), revokedEvent('both')],
        [keyEvent('superseded', { usage: 'both', technology: 'openpgp' }), retiredEvent('superseded')],
      ].flat(),
    );
    assert.deepEqual(states, { retired: 'unused', revoked: 'unused', decrypts: 'single', both: 'lost' });
  });

  it('is tracked for an active signing key until its certificates have expired', () => {
    const publicKeySha256 = hash('sha256', fromBase64Url('MAA'));
    const assessWithExpiry = (notAfter: number) =>
      assessKeys([
        keyEvent('k'),
        certificateImported('c', { addresses: [ANNA], publicKeySha256, notAfter }, 'operator'),
      ]);
    assert.equal(assessWithExpiry(NOW + 1).states.k, 'single');
    assert.equal(assessWithExpiry(NOW - 1).states.k, 'unused');
  });

  it('is tracked for a replaced CA until it expires', () => {
    const { states, status } = assessKeys([
      ...caEvents('expired', NOW - 1),
      ...caEvents('old', NOW + 1),
      ...caEvents('new', NOW + 1),
    ]);
    assert.deepEqual(states, { expired: 'unused', old: 'single', new: 'single' });
    assert.deepEqual(
      status.hsmKeys.risks.map(({ kind, owners }) => `${kind} ${owners}`),
      ['old old', 'current new'],
    );
  });

  it('is tracked for a DKIM key until its successor begins to sign', () => {
    const dkim = (name: string, signs: boolean): TestEvent[] => {
      const keys = [{ algorithm: 'rsa-sha256', selector: name, keyId: name, publicKey: 'MAA' }] as const;
      const begun: TestEvent = { dkimOf: 'example.org', event: { type: 'DkimSigningBegun', name, at: 1 } };
      return [
        keyEvent(name, { owner: { kind: 'authority', id: 'dkim-example.org' } }),
        { dkimOf: 'example.org', event: { type: 'DkimKeysMade', name, keys, at: 1 } },
        ...(signs ? [begun] : []),
      ];
    };
    const { states } = assessKeys([
      ...dkim('former', true),
      ...dkim('signing', true),
      ...dkim('next', false),
    ]);
    assert.deepEqual(states, { former: 'unused', signing: 'single', next: 'single' });
  });
});

describe('the alerts about HSM keys', () => {
  it('name the remedy, count as cluster alerts and block the failover drill, while mail is still accepted', () => {
    const cases: [events: TestEvent[], severity: string, remedy: RegExp][] = [
      [[keyEvent('k', { wrappable: true })], 'amber', /sealgate hsm trust on gw-a/],
      [[keyEvent('k')], 'amber', /token of gw-a.*--replicate, then sealgate hsm replace-keys.*hsm accept/],
      [[keyEvent('k', { secret: SEALED })], 'amber', /sealed copy/],
      [
        [keyEvent('k', { secret: SEALED }), { key: 'k', event: { type: 'KeySecretErased', at: 2 } }],
        'amber',
        /replace-keys/,
      ],
      [[keyEvent('k', { usage: 'encrypt' }), retiredEvent('k')], 'amber', /Back up that token.*hsm accept/],
      [[keyEvent('k', { resident: {}, wrappable: true })], 'red', /Restore the token.*hsm replace-keys/],
      [[keyEvent('k', { resident: {}, secret: SEALED })], 'red', /sealed copy.*hsm find-keys/],
      [
        [keyEvent('k', { resident: {}, usage: 'encrypt' }), retiredEvent('k')],
        'amber',
        /hsm accept with --lost/,
      ],
    ];
    for (const [events, severity, remedy] of cases) {
      const { alerts, obstacles, status } = assessKeys(events);
      const alert = alerts[0] ?? assert.fail(String(remedy));
      assert.match(alert.sentence, remedy);
      assert.match(alert.sentence, /Affected: anna@example\.org\./);
      assert.equal(alert.severity, severity);
      assert.equal(alert.isEcho, undefined);
      assert.equal(isClusterAlert(alert), true);
      assert.deepEqual(obstacles, [alert.code]);
      assert.equal(isReady(status), true);
    }
  });

  it('name three owners and count the others', () => {
    const keys = ['a', 'a', 'b', 'c', 'd', 'e'].map((name, index) =>
      keyEvent(`k${index}`, { owner: { kind: 'person', address: `${name}@x.example` } }),
    );
    assert.match(
      assessKeys(keys).alerts[0]!.sentence,
      /6 HSM keys\. Affected: a@x.example, b@x.example, c@x.example\. 2 other owners/,
    );
  });

  it('are not raised for a key that was just generated or moved, although the drill waits for it', () => {
    const movedEvents = (at: number): TestEvent[] => [
      { key: 'k', event: { ...keyEvent('k', { secret: SEALED }).event, resident: undefined } as never },
      { key: 'k', event: { type: 'KeyMovedToHsm', gateway: 'a', uri: 'u', at } },
    ];
    for (const events of [[keyEvent('k', {}, NOW - 5_000)], movedEvents(NOW - 5_000)]) {
      const { alerts, obstacles } = assessKeys(events);
      assert.deepEqual(alerts, []);
      assert.deepEqual(obstacles, ['keys-pending']);
    }
    for (const events of [
      [keyEvent('k', {}, NOW - MINUTE_MS)],
      [keyEvent('k', {}, NOW + DAY_MS)],
      movedEvents(NOW - MINUTE_MS),
    ])
      assert.equal(assessKeys(events).states.k, 'single');
  });

  it('are shown but not sent while the only gateway that lacks the keys has just joined', () => {
    const events = [keyEvent('k', { wrappable: true })];
    const { alerts, obstacles } = assessKeys(events, { a: 1, b: NOW - MINUTE_MS });
    assert.equal(alerts[0]?.isEcho, true);
    assert.deepEqual(obstacles, ['hsm-key-single']);
    assert.match(alerts[0]!.sentence, /on their way to gw-b/);
    for (const members of [
      { a: 1, b: NOW - 20 * MINUTE_MS },
      { a: 1, b: 1, c: NOW },
    ] as Record<string, number>[])
      assert.deepEqual(
        assessKeys(events, members).alerts.map(({ isEcho }) => isEcho),
        [undefined],
      );
  });

  it('do not promise that mail for a lost key resumes by itself', () => {
    const getSentence = (reason: string) =>
      statusAlerts({ ...healthy, line: { ...healthy.line, waits: [{ reason, mails: 1 }] } }, NOW)[0]!
        .sentence;
    const prefix = 'the key is in the HSM of another gateway';
    assert.match(getSentence(`${prefix}: no gateway has a token with it`), /Restore its token.*replace-keys/);
    assert.match(getSentence(`${prefix}: gw-b: timeout`), /resumes automatically/);
  });
});

describe('a token that does not trust another, while key replication is enabled', () => {
  it('raises an alert and blocks the failover drill, even before any key exists', () => {
    const status = {
      ...healthy,
      hsmKeys: { risks: [], pending: 0, missingTrust: [{ gateway: 'gw-b', peer: 'gw-a' }] },
    };
    const [alert, ...others] = statusAlerts(status, NOW);
    assert.equal(alert.code, 'hsm-key-single');
    assert.equal(alert.facts.context, 'trust');
    assert.deepEqual(others, []);
    const { obstacles } = buildDrillFacts(SETTINGS, status, { rows: [] }, { worksOffline: true });
    assert.ok(obstacles.some(({ params }) => params.alert === 'hsm-key-single'));
  });
});

describe('the acceptance of a risk', () => {
  it('covers named keys, and the keys of a kind that cannot be wrapped, but never their loss', () => {
    const { states } = assessKeys([
      risksAcceptedEvent({ kinds: ['signing'], keyIds: ['named', 'named-lost'] }),
      keyEvent('of-kind'),
      keyEvent('wrappable', { wrappable: true }),
      keyEvent('openpgp', { technology: 'openpgp', usage: 'both' }),
      keyEvent('named', { usage: 'encrypt', wrappable: true }),
      keyEvent('named-lost', { resident: {} }),
    ]);
    assert.deepEqual(states, {
      'of-kind': 'accepted',
      wrappable: 'single',
      openpgp: 'single',
      named: 'accepted',
      'named-lost': 'lost',
    });
    const { alerts, obstacles } = assessKeys([
      risksAcceptedEvent({ kinds: ['signing'] }),
      keyEvent('k', {}, NOW),
    ]);
    assert.deepEqual(alerts, []);
    assert.deepEqual(obstacles, []);
  });

  it('for replaced keys covers neither a key in use nor the key of a requested CA', () => {
    const { plan } = assessKeys([
      keyEvent('old', { usage: 'encrypt' }),
      retiredEvent('old'),
      keyEvent('current', { usage: 'encrypt' }),
      keyEvent('requested', { usage: 'authority', owner: { kind: 'authority', id: 'people-2' } }),
      {
        issuing: true,
        event: {
          type: 'AuthorityRequested',
          authorityId: 'people-2',
          keyId: 'requested',
          request: '',
          at: 1,
        },
      },
    ]);
    assert.deepEqual(plan('single', 'replaced'), { kinds: [], keyIds: ['old'], lostKeyIds: [] });
  });

  it("for a kind of key does not cover the root CA's key", () => {
    const caKey = (id) => keyEvent(id, { owner: { kind: 'authority', id }, usage: 'sign' });
    const { states } = assessKeys([
      risksAcceptedEvent({ kinds: ['dkim'] }),
      caKey('internal'),
      caKey('other'),
    ]);
    assert.deepEqual(states, { internal: 'single', other: 'accepted' });
  });

  it('records kinds and key IDs instead of addresses, and can be withdrawn', () => {
    const before = { kinds: ['dkim', 'signing'], keyIds: ['erased', 'k'], lostKeyIds: [] } as const;
    assert.deepEqual(assessKeys([keyEvent('k')]).plan('single', ANNA, 'DKIM'), {
      ...before,
      kinds: ['dkim'],
      keyIds: ['k'],
    });
    const { plan } = assessKeys([keyEvent('k'), risksAcceptedEvent(before)]);
    assert.deepEqual(plan('withdraw', 'dkim'), { ...before, kinds: ['signing'], keyIds: ['k'] });
    assert.deepEqual(plan('withdraw', 'all'), { kinds: [], keyIds: [], lostKeyIds: [] });
    assert.throws(() => plan('single', 'nobody@example.org'), /is not a key or an owner/);
    assert.throws(() => plan('single', 'imported'), /None of these keys is in the HSM/);
  });

  it('applies to a loss only once the key has been replaced', () => {
    const lost = keyEvent('k', { usage: 'encrypt', resident: {} });
    assert.throws(() => assessKeys([lost]).plan('lost', 'all'), /anna@example.org is still in use/);
    assert.throws(() => assessKeys([keyEvent('k')]).plan('lost', 'all'), /None of these keys is lost/);
    const value = assessKeys([lost, retiredEvent('k')]).plan('lost', 'all');
    assert.deepEqual(assessKeys([lost, retiredEvent('k'), risksAcceptedEvent(value)]).alerts, []);
  });

  it('is refused if it would not fit into an event', () => {
    const keys = Array.from({ length: ACCEPTED_KEYS_MAX + 1 }, (_, index) =>
      keyEvent(`k${index}`, { owner: { kind: 'authority', id: 'many' } }),
    );
    assert.throws(() => assessKeys(keys).plan('single', 'many'), /At most 20000/);
  });
});

it('names the keys that only the leaving gateways have, even accepted and new ones', () => {
  const { assessment } = assessKeys(
    [
      risksAcceptedEvent({ keyIds: ['accepted'] }),
      keyEvent('accepted'),
      keyEvent('new', {}, NOW),
      keyEvent('sealed', { secret: SEALED }),
      keyEvent('twice', { resident: inHsmOf('a', 'b') }),
      keyEvent('already-lost', { resident: {} }),
      keyEvent('unused'),
      retiredEvent('unused'),
    ],
    { a: 1, b: 1, c: 1 },
  );
  const countLoss = (...leaving: string[]) => {
    const { hasKeys, lost, sealed } = findKeyLoss(assessment, leaving);
    return { hasKeys, lost: lost.count, sealed: sealed.count };
  };
  assert.deepEqual(countLoss('gw-a'), { hasKeys: true, lost: 2, sealed: 1 });
  assert.deepEqual(countLoss('a', 'b'), { hasKeys: true, lost: 3, sealed: 1 });
  assert.deepEqual(countLoss('b'), { hasKeys: true, lost: 0, sealed: 0 });
  assert.deepEqual(countLoss('c'), { hasKeys: false, lost: 0, sealed: 0 });
});

/** A plan that is weakened after the decision ends in the quarantine, for the affected recipient only. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { FloorSource } from '#domain/policy/planning/floor.ts';
import { type Copy, type RecipientPlan, UNPROTECTED } from '#domain/policy/planning/plan.ts';
import { formatFailure } from '#domain/policy/reasons.ts';
import { describeOutcome, type Outcome } from '#node/mail/pipeline/handover/outcome.ts';
import { createResumePorts, resumeRun } from '#node/mail/pipeline/handover/resume.ts';
import {
  ALICE,
  CheckedPipeline,
  type Decided,
  type Scenario,
  SECRET,
} from '#test/support/node/mail/pipeline/checked-pipeline.ts';

const BOB = 'bob@partner.example';
const OTHER_BOB = 'bob@elsewhere.example';
const NOBODY = 'nobody@partner.example';
const ARCHIVE = 'archive@example.org';

const encrypt = (options: object = {}) => ({
  do: 'encrypt',
  methods: ['smime'],
  otherwise: 'clear',
  ...options,
});
const ENCRYPTS = [{ actions: [encrypt()] }];

/** Changes the plan of the first recipient. */
function withPlan(decided: Decided, change: (plan: RecipientPlan) => Partial<RecipientPlan>): Decided {
  const plans = decided.mail.plans.map((plan, i) => (i === 0 ? { ...plan, ...change(plan) } : plan));
  return { ...decided, mail: { ...decided.mail, plans } };
}

const withCopies = (decided: Decided, change: (copy: Copy) => Partial<Copy>): Decided =>
  withPlan(decided, ({ copies }) => ({ copies: copies.map((copy) => ({ ...copy, ...change(copy) })) }));

const removeEncryption = (decided: Decided): Decided =>
  withCopies(decided, () => ({ protection: UNPROTECTED }));

async function run(scenario: Scenario, weaken: (decided: Decided) => Decided = (decided) => decided) {
  using pipeline = new CheckedPipeline();
  return await pipeline.enqueue(await pipeline.protect(weaken(await pipeline.decide(scenario))));
}

const SOURCES: Readonly<Record<FloorSource, Partial<Scenario>>> = {
  rule: {},
  button: {
    facts: { encryptionDemand: { isCommand: false, exceptions: new Set(), addedByServer: new Set() } },
  },
  conversation: { facts: { conversation: 'portal' } },
  'hidden-subject': { facts: { repeatsHiddenSubject: true } },
  decrypted: {
    to: [ALICE],
    passes: [{ actions: [{ do: 'decrypt' }, { do: 'forward', to: [BOB], instead: true }, encrypt()] }],
    facts: { isEncrypted: true },
    recipient: { closed: { asItCame: true, opened: false } },
  },
  'tls-binding': { recipient: { tlsFailure: 'the certificate has expired' } },
  'first-decision': {
    recipient: {
      firstDecision: { rule: 'earlier', passes: [], encrypted: [{ encrypt: 'smime', headers: 'copied' }] },
    },
  },
  'failed-lookup': {
    recipient: { failedLookups: [{ failure: 'key-lookup-failed', methods: ['openpgp'], why: 'timeout' }] },
  },
};

describe('an unencrypted plan', () => {
  for (const [source, facts] of Object.entries(SOURCES))
    it(`is quarantined if '${source}' demands encryption`, async () => {
      const scenario = { to: [BOB], passes: ENCRYPTS, ...facts };
      const intact = await run(scenario);
      assert.deepEqual(
        intact.queued.map(({ to }) => to),
        [[BOB]],
      );
      assert.deepEqual(intact.quarantine, []);

      const { queued, quarantine, result } = await run(scenario, removeEncryption);
      const reason = `below-floor-${source}`;
      assert.deepEqual(queued, []);
      assert.deepEqual(
        quarantine.map(({ reason, waitsFor, rule }) => ({ reason, waitsFor, rule })),
        [{ reason, waitsFor: undefined, rule: undefined }],
      );
      assert.deepEqual(
        result.recipients.map(({ end, why, copies }) => ({ end, why, copies })),
        [{ end: 'hold', why: reason, copies: [] }],
      );
      assert.match(result.recipients[0]!.reasons.at(-1)!, /^the last check failed/);
      assert.match(formatFailure(reason), /^less protection than/);
    });
});

describe('a plan', () => {
  const listQuarantineReasons = async (...args: Parameters<typeof run>): Promise<string[]> => {
    const { queued, quarantine } = await run(...args);
    assert.deepEqual(queued, []);
    return quarantine.map(({ reason }) => reason);
  };

  it('is quarantined if it no longer hides the subject', async () => {
    const scenario = { to: [BOB], passes: [{ actions: [encrypt({ headers: 'hidden' })] }] };
    const showSubject = (decided: Decided): Decided =>
      withCopies(decided, ({ protection }) => ({ protection: { ...protection, headers: 'copied' } }));
    assert.deepEqual(await listQuarantineReasons(scenario, showSubject), ['below-floor-rule']);
  });

  it('is quarantined if it has gained a destination', async () => {
    const addDestination = (decided: Decided): Decided =>
      withPlan(decided, ({ copies }) => ({ copies: [...copies, { ...copies[0]!, deliverTo: NOBODY }] }));
    assert.deepEqual(await listQuarantineReasons({ to: [BOB], passes: ENCRYPTS }, addDestination), [
      'below-floor-rule',
    ]);
  });

  it('is quarantined if its minimum protection is unknown', async () => {
    const removeFloors = (decided: Decided): Decided => ({
      ...decided,
      mail: { ...decided.mail, floors: new Map() },
    });
    assert.deepEqual(await listQuarantineReasons({ to: [BOB], passes: ENCRYPTS }, removeFloors), [
      'below-floor-unknown',
    ]);
  });

  it('is not also bounced once it is quarantined', async () => {
    const end = { kind: 'back-to-sender', failure: 'no-rule-matches', text: '' } as const;
    const bounce = (decided: Decided): Decided => withPlan(removeEncryption(decided), () => ({ end }));
    assert.deepEqual(await listQuarantineReasons({ to: [BOB], passes: ENCRYPTS }, bounce), [
      'below-floor-rule',
    ]);
  });

  it('sends no keys once it is quarantined', async () => {
    const addKeys = (decided: Decided): Decided =>
      withPlan(removeEncryption(decided), () => ({ keysApart: ['smime'] }));
    assert.deepEqual(await listQuarantineReasons({ to: [BOB], passes: ENCRYPTS }, addKeys), [
      'below-floor-rule',
    ]);
  });
});

describe('the other recipients', () => {
  const passes = [
    { deliverTo: ARCHIVE, actions: [{ do: 'nothing' }] },
    { actions: [encrypt(), { do: 'acknowledge' }] },
  ];

  it('get the copies that they shared with the quarantined one, and the sender is notified of the quarantine', async () => {
    const { queued, quarantine, result } = await run(
      { to: [BOB, NOBODY, OTHER_BOB], passes },
      removeEncryption,
    );
    assert.deepEqual(
      queued.map(({ to, text }) => ({ to, isReadable: text.includes(SECRET) })),
      [
        { to: [ARCHIVE], isReadable: true },
        { to: [NOBODY], isReadable: true },
        { to: [OTHER_BOB], isReadable: false },
        { to: [ALICE], isReadable: false },
      ],
    );
    assert.deepEqual(
      quarantine.map(({ recipients }) => recipients),
      [[BOB]],
    );
    assert.deepEqual(
      result.recipients.map(({ end, copies }) => ({ end, copyCount: copies.length })),
      [
        { end: 'hold', copyCount: 0 },
        { end: 'delivered', copyCount: 2 },
        { end: 'delivered', copyCount: 2 },
      ],
    );
    assert.match(queued.at(-1)!.text, /bob@partner\.example\s[^@]*quarantine/);
  });
});

describe('a handover', () => {
  async function firstRun(pipeline: CheckedPipeline, decided: Decided): Promise<Outcome> {
    const rewritten = await pipeline.rewrite(decided);
    const message = await pipeline.protect(decided, rewritten);
    const { result } = await pipeline.enqueue(message);
    const positions = { position: '1', ruleBookPosition: '1' };
    const ruleSetRef = () => decided.context.facts.ruleSetRef;
    return describeOutcome(
      { rewritten, mail: message, decisions: new Map(), ruleSetRef, record: null, positions },
      result,
    );
  }

  async function resume({ mail, context }: Decided, outcome: Outcome) {
    using pipeline = new CheckedPipeline();
    const resumed = await resumeRun(mail, outcome, context, createResumePorts(pipeline.ports, outcome));
    const { queued, quarantine } = await pipeline.enqueue(resumed.mail);
    return {
      queued: queued.flatMap(({ to }) => to),
      quarantine: quarantine.map(({ recipients, reason }) => ({ recipients, reason })),
    };
  }

  it('keeps the recipient in the quarantine, and does not carry out the weakened plan', async () => {
    using pipeline = new CheckedPipeline();
    const decided = await pipeline.decide({ to: [BOB, OTHER_BOB], passes: ENCRYPTS });
    const outcome = await firstRun(pipeline, removeEncryption(decided));
    assert.deepEqual(await resume(decided, outcome), {
      queued: [OTHER_BOB],
      quarantine: [{ recipients: [BOB], reason: 'below-floor-rule' }],
    });
  });

  it('checks the copies that it makes again', async () => {
    using pipeline = new CheckedPipeline();
    const passes = [{ actions: [encrypt({ methods: ['tls'] })] }];
    const decided = await pipeline.decide({
      to: [BOB],
      passes,
      recipient: { tls: { level: 'dane', cause: '' } },
    });
    const outcome = await firstRun(pipeline, decided);
    assert.deepEqual(await resume(decided, outcome), { queued: [BOB], quarantine: [] });

    const [plan] = withCopies(decided, ({ protection }) => ({
      protection: { ...protection, tlsLevel: undefined },
    })).mail.plans;
    const unbound = { ...outcome, recipients: [{ ...outcome.recipients[0]!, plan: plan! }] };
    assert.deepEqual(await resume(decided, unbound), {
      queued: [],
      quarantine: [{ recipients: [BOB], reason: 'below-floor-rule' }],
    });
  });
});

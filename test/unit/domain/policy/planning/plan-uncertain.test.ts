/** Missing directory data never removes protection. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { explainRules } from '#domain/policy/analysis/explain.ts';
import type { PendingDirectoryLookup, RecipientFacts, UserFacts } from '#domain/policy/facts.ts';
import { decide } from '#domain/policy/planning/decide.ts';
import {
  type DecisionRecord,
  decideAndRecord,
  parseDecision,
  serialiseDecision,
} from '#domain/policy/planning/decision-record.ts';
import { requiredDirectoryLookups } from '#domain/policy/planning/directory-lookups.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { findCandidateRules } from '#domain/policy/rules/candidate-rules.ts';
import { referencedAddresses } from '#domain/policy/steps/referenced-addresses.ts';
import { compileRules, mail, partner } from '../facts.ts';

const ENCRYPT = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' };
const PLAIN = { do: 'nothing' };
const BOARD = { group: { of: 'sender', is: 'Board' } };
const rule = (name: string, when: object, ...actions: object[]): object => ({
  name,
  when,
  passes: [{ actions }],
});

const unansweredLookup: PendingDirectoryLookup = {
  addresses: ['alice@example.org'],
  because: 'silent',
  directory: 'office',
  otherwise: 'hold',
  waitMs: 600_000,
};
const unknownUser = (change: Partial<PendingDirectoryLookup> = {}, groups: string[] = []): UserFacts => ({
  attributes: {},
  groups,
  unknown: { ...unansweredLookup, ...change },
});

const buildView = (user: UserFacts, recipient: RecipientFacts = partner) => ({
  mail: { ...mail, senderPerson: user },
  recipients: [recipient],
  past: [],
  isPortalCopy: false,
  wordsGiven: [],
});

const planFor = (rules: object[], user: UserFacts, recipient?: RecipientFacts): RecipientPlan =>
  decide(() => compileRules(rules), buildView(user, recipient))[0]!;

const ENCRYPTS_BOARD = [rule('board', BOARD, ENCRYPT), rule('rest', { always: true }, PLAIN)];
/** Non-members must encrypt, so here group membership means less protection. */
const EXEMPTS_BOARD = [rule('board is exempt', BOARD, PLAIN), rule('rest', { always: true }, ENCRYPT)];

describe('a user whose directory does not respond', () => {
  it('causes a message to wait and then be quarantined, whichever way round the rule is written', () => {
    for (const rules of [ENCRYPTS_BOARD, EXEMPTS_BOARD]) {
      const plan = planFor(rules, unknownUser());
      assert.ok(plan.end.kind === 'hold');
      assert.match(plan.end.reason, /^person-unknown: the directory office /);
      assert.equal(plan.inDoubt?.waitMs, 600_000);
      assert.equal(plan.copies.length, 0);
    }
  });

  it('gets the strictest of the candidate rules, if so configured', () => {
    for (const rules of [ENCRYPTS_BOARD, EXEMPTS_BOARD]) {
      const plan = planFor(rules, unknownUser({ otherwise: 'strictest' }));
      assert.equal(
        plan.copies[0]?.protection.encrypt,
        'smime',
        rules === ENCRYPTS_BOARD ? 'encrypts' : 'exempts',
      );
      assert.match(formatReason(plan.reasons.at(-1) ?? ''), /the strictest of these rules applies/);
    }
    const keyless = { ...partner, possible: { smime: false, openpgp: false, pdf: false } };
    assert.equal(
      planFor(ENCRYPTS_BOARD, unknownUser({ otherwise: 'strictest' }), keyless).end.kind,
      'back-to-sender',
    );
  });

  it('prefers encryption to the recipient’s mail client over a key that the gateway holds', () => {
    const client = {
      possible: { smime: true, openpgp: false },
      impossibleBecause: { smime: '', openpgp: '' },
    };
    const colleague: RecipientFacts = { ...partner, isOurs: true, client };
    const rules = [
      rule('board', BOARD, ENCRYPT),
      rule('rest', { always: true }, { ...ENCRYPT, to: 'client' }),
    ];
    const plan = planFor(rules, unknownUser({ otherwise: 'strictest' }), colleague);
    assert.equal(plan.copies[0]?.protection.toClient, true, plan.reasons.map(formatReason).join('\n'));
  });

  it('causes a quarantine if no rule is strictest in every respect', () => {
    const archive = { do: 'forward', to: ['archive@example.org'] };
    const rules = [rule('board', BOARD, ENCRYPT), rule('rest', { always: true }, { do: 'sign' }, archive)];
    assert.equal(planFor(rules, unknownUser({ otherwise: 'strictest' })).end.kind, 'hold');
  });

  it('does not delay a message that all candidate rules treat alike, or one from a known group member', () => {
    const equivalentRules = [rule('board', BOARD, ENCRYPT), rule('rest', { always: true }, ENCRYPT)];
    assert.equal(planFor(equivalentRules, unknownUser()).end.kind, 'delivered');
    const internalBoardMail = { all: [{ direction: 'internal' }, BOARD] };
    const outgoingPlan = planFor(
      [rule('inside', internalBoardMail, ENCRYPT), rule('rest', { always: true }, PLAIN)],
      unknownUser(),
    );
    assert.equal(outgoingPlan.rule, 'rest');
    assert.equal(planFor(ENCRYPTS_BOARD, unknownUser({}, ['Board'])).rule, 'board');
    assert.equal(planFor(ENCRYPTS_BOARD, unknownUser({ isOld: true }, ['Board'])).end.kind, 'hold');
  });

  it('stays unknown under `not`', () => {
    const rules = [rule('others', { not: BOARD }, PLAIN), rule('rest', { always: true }, ENCRYPT)];
    assert.equal(planFor(rules, unknownUser()).end.kind, 'hold');
    assert.equal(
      planFor(rules, unknownUser({ otherwise: 'strictest' })).copies[0]?.protection.encrypt,
      'smime',
    );
  });

  it('is looked up only if the result matters', () => {
    const listUnknownParties = (rules: object[]): string[] => [
      ...findCandidateRules(compileRules(rules), { ...mail, senderPerson: unknownUser() }, partner, [])
        .unknownParties,
    ];
    assert.deepEqual(listUnknownParties(ENCRYPTS_BOARD), ['sender']);
    assert.deepEqual(listUnknownParties([rule('all', { always: true }, ENCRYPT), ...ENCRYPTS_BOARD]), []);
    const alwaysTrue = { any: [BOARD, { direction: 'outgoing' }] };
    assert.deepEqual(listUnknownParties([rule('any', alwaysTrue, ENCRYPT)]), []);
    assert.deepEqual(
      listUnknownParties([rule('other', { all: [BOARD, { direction: 'incoming' }] }, PLAIN)]),
      [],
    );
  });

  it('causes the forwarding targets of all candidate rules to be looked up', () => {
    const forwardActions = (address: string): object[] => [PLAIN, { do: 'forward', to: [address] }];
    const rules = [
      rule('a', BOARD, ...forwardActions('a@example.org')),
      rule('b', { always: true }, ...forwardActions('b@example.org')),
    ];
    const addresses = referencedAddresses(
      compileRules(rules),
      { ...mail, senderPerson: unknownUser() },
      partner,
      [],
    );
    assert.deepEqual(addresses, ['a@example.org', 'b@example.org']);
  });

  it('is shown as unknown in the explanation, and gives the same decision in a replay', () => {
    const user = unknownUser();
    const [explained] = explainRules(
      compileRules(ENCRYPTS_BOARD).source,
      { ...mail, senderPerson: user },
      partner,
    );
    assert.match(JSON.stringify(explained?.when), /no response from the directory office/);
    const { view, plans } = decideAndRecord(() => compileRules(ENCRYPTS_BOARD), buildView(user), []);
    const record = parseDecision(serialiseDecision({ view, plans } as unknown as DecisionRecord));
    assert.deepEqual(
      decide(() => compileRules(ENCRYPTS_BOARD), record.view),
      plans,
    );
  });
});

describe('a rule that combines a directory condition with an authentication check', () => {
  for (const check of ['spf', 'dkim', 'dmarc']) {
    it(`requests the directory lookup before the ${check} result is known`, () => {
      const rules = compileRules([
        rule('Board', { all: [{ [check]: 'pass' }, BOARD] }, ENCRYPT),
        rule('Rest', { always: true }, PLAIN),
      ]);
      const facts = { ...mail, senderPerson: unknownUser({ because: 'not-asked' }) };
      assert.deepEqual(requiredDirectoryLookups(rules, facts, partner, []), ['alice@example.org']);
    });
  }
});

/** The `tls` method in a decision. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { RecipientFacts } from '#domain/policy/facts.ts';
import { decide } from '#domain/policy/planning/decide.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { ruleSetSchemaVersion } from '#domain/policy/rules/rule-set-record.ts';
import { compileRules, mail, partner } from '../facts.ts';

const DANE = { level: 'dane', cause: '', routes: ['approved'] } as const;
const keyless: RecipientFacts = {
  ...partner,
  possible: { smime: false, openpgp: false, pdf: true },
  tls: DANE,
};
const encrypt = (otherwise: string, ...methods: string[]): object => ({ do: 'encrypt', methods, otherwise });
const rules = (...passes: object[]) => compileRules([{ name: 'x', when: { always: true }, passes }]);

function planFor(facts: Partial<RecipientFacts>, ...passes: object[]): RecipientPlan {
  const view = {
    mail,
    recipients: [{ ...keyless, ...facts }],
    past: [],
    isPortalCopy: false,
    wordsGiven: [],
  };
  return decide(() => rules(...passes), view)[0]!;
}

const outcome = ({ copies, end }: RecipientPlan): string =>
  'failure' in end
    ? end.failure
    : copies.map(({ protection: { encrypt, tlsLevel } }) => tlsLevel ?? encrypt ?? 'clear').join() ||
      end.kind;

describe('the tls method', () => {
  const tlsThenPdf = { actions: [{ do: 'sign' }, encrypt('hold', 'smime', 'tls', 'pdf')] };

  it('is chosen by its position in the list of methods, and keeps the signature', () => {
    const plan = planFor({}, tlsThenPdf);
    assert.equal(outcome(plan), 'dane');
    assert.equal(plan.copies[0]?.protection.sign, 'smime');
    assert.equal(outcome(planFor({ possible: partner.possible }, tlsThenPdf)), 'smime');
    assert.equal(outcome(planFor({ tls: { level: null, cause: 'no' } }, tlsThenPdf)), 'pdf');
    assert.equal(outcome(planFor({ tls: undefined }, tlsThenPdf)), 'pdf');
  });

  it('needs rule set schema 7', () => {
    assert.equal(ruleSetSchemaVersion(rules(tlsThenPdf).source), 7);
  });

  it('does not apply the TLS verification of one domain to another address, route or profile', () => {
    const tlsOnly = encrypt('hold', 'tls');
    assert.equal(outcome(planFor({}, { deliverTo: 'eve@other.example', actions: [tlsOnly] })), 'hold');
    const forward = { do: 'forward', to: ['eve@other.example'], instead: true };
    assert.equal(outcome(planFor({}, { actions: [tlsOnly, forward] })), 'hold');
    assert.equal(outcome(planFor({ exactProfile: 'strict' }, { actions: [tlsOnly] })), 'hold');
    const planVia = (name: string, facts = {}) =>
      planFor(facts, { actions: [tlsOnly, { do: 'route', via: name }] });
    assert.match(planVia('relay').reasons.map(formatReason).join(), /the route relay is not approved/);
    assert.equal(outcome(planVia('relay')), 'hold');
    assert.equal(outcome(planVia('approved')), 'listed');
    assert.equal(outcome(planVia('approved', { tls: { level: null, cause: 'excluded' } })), 'hold');
  });

  it('takes the next method after a failure, without repeating other copies', () => {
    const archive = { deliverTo: 'archive@example.org', actions: [{ do: 'nothing' }] };
    assert.equal(outcome(planFor({}, archive, tlsThenPdf)), 'clear,dane');
    assert.equal(outcome(planFor({ tlsFailure: 'expired' }, archive, tlsThenPdf)), 'pdf');
    assert.equal(outcome(planFor({ tlsFailure: 'expired' }, { actions: [encrypt('hold', 'tls')] })), 'hold');
  });

  it('never falls back to unencrypted delivery after a failure or a takeover, even if the rule has changed', () => {
    for (const facts of [{ tlsFailure: 'expired' }, { wasBoundToTls: true, tls: undefined }] as const)
      for (const action of [encrypt('clear', 'tls'), { do: 'nothing' }]) {
        const plan = planFor(facts, { actions: [action] });
        assert.equal(outcome(plan), 'tls-failed');
        assert.deepEqual(plan.copies, []);
      }
  });

  it('makes a message wait after a failed lookup, unless the next method protects equally well', () => {
    const failed = { failure: 'tls-lookup-failed', methods: [], why: 'SERVFAIL', isKeyKnown: true } as const;
    const facts = {
      tls: { level: null, cause: '' },
      failedLookups: [{ ...failed, allowsUnencrypted: true }],
    } as const;
    const withoutFallback = planFor(facts, { actions: [encrypt('clear', 'tls')] });
    assert.equal(outcome(withoutFallback), 'tls-lookup-failed');
    assert.deepEqual(withoutFallback.copies, []);
    assert.match(formatReason(withoutFallback.awaitsLookup ?? ''), /SERVFAIL/);
    const withFallback = planFor(facts, tlsThenPdf);
    assert.equal(outcome(withFallback), 'pdf');
    assert.equal(withFallback.awaitsLookup, undefined);
  });
});

describe('a rule with content, scan, tls and route', () => {
  const scan = { do: 'scan', infected: 'hold', unscannable: 'hold' };
  const actions = [scan, encrypt('hold', 'tls', 'pdf'), { do: 'route', via: 'approved' }];
  const ruleSet = compileRules([
    {
      name: 'health',
      when: { content: { words: ['diagnosis'], unreadable: 'hold' } },
      passes: [{ actions }],
    },
    { name: 'rest', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
  ]);
  const facts: RecipientFacts = {
    ...keyless,
    content: { [ruleSet.rules[0]!.searches[0]!.key]: { counts: {}, unreadable: ['encrypted'] } },
    scan: { scanners: ['clamd'], unscannable: 'encrypted' },
  };

  it('is released from one finding at a time, and keeps its protection and route, also after TLS fails', () => {
    const past: string[] = [];
    const plan = (more = {}): RecipientPlan => {
      const view = { mail, recipients: [{ ...facts, ...more }], past, isPortalCopy: false, wordsGiven: [] };
      return decide(() => ruleSet, view)[0]!;
    };
    for (const override of ['(unreadable content)', '(not scanned)']) {
      assert.equal(Object(plan().end).override, override);
      past.push(override);
    }
    const plans = [plan(), plan({ tlsFailure: 'expired' }), plan({ retriesTls: true })];
    assert.deepEqual(
      plans.map((result) => `${outcome(result)} ${result.copies[0]?.route}`),
      ['listed approved', 'pdf approved', 'listed approved'],
    );
    assert.equal(outcome(plan({ scan: { scanners: ['clamd'], virus: 'Test' } })), 'hold');
  });
});

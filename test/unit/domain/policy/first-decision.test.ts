/** A message that is decided again never gets less protection than at first. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OVERRIDES } from '#domain/policy/overrides.ts';
import { decide } from '#domain/policy/planning/decide.ts';
import { encryptedCopies } from '#domain/policy/planning/first-decision-copies.ts';
import { missingKeyNotes } from '#domain/policy/planning/plan-first-decision.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { toFirstDecision } from '#node/mail/pipeline/plan/first-decisions.ts';
import { compileRules, mail, partner } from './facts.ts';

const encrypt = (methods, otherwise = 'clear', more = {}) => ({
  actions: [{ do: 'encrypt', methods, otherwise, ...more }],
});
const PLAIN = { actions: [{ do: 'nothing' }] };
const ARCHIVE = { ...PLAIN, deliverTo: 'archive@example.org' };
const SMIME = { encrypt: 'smime', headers: 'copied' };
const rules = (passes) => compileRules([{ name: 'now', when: { always: true }, passes }]);
const decidedEarlier = (passes, encrypted = [SMIME], more = {}) => ({
  rule: 'first',
  passes: rules(passes).source.rules[0].passes,
  encrypted,
  ...more,
});

/** The recipient has no key any more. */
function plan(firstDecision, passes, overrides = [], facts = {}) {
  const possible = { smime: false, openpgp: false, pdf: true, webmail: true };
  const recipients = [{ ...partner, possible, tls: { level: 'dane', cause: '' }, firstDecision, ...facts }];
  return decide(() => rules(passes), {
    mail,
    recipients,
    past: overrides,
    isPortalCopy: false,
    wordsGiven: [],
  })[0];
}

/** Why the message is stopped, or else its rule and the encryption of each copy. */
function outcome(...input) {
  const { rule, copies, end } = plan(...input);
  return (
    end.reason ?? end.failure ?? `${rule}: ${copies.map(({ protection }) => protection.encrypt ?? 'plain')}`
  );
}

describe('a message that was queued encrypted', () => {
  it('follows the current rules if they protect it equally well', () => {
    assert.equal(outcome(decidedEarlier([encrypt(['smime'])]), [encrypt(['webmail'])]), 'now: webmail');
    assert.equal(
      outcome(decidedEarlier([encrypt(['smime'])]), [{ actions: [{ do: 'hold' }] }]),
      'held by rule',
    );
  });

  it('falls back to another method of the rule that first applied, skipping verified TLS', () => {
    const passes = [encrypt(['smime', 'tls', 'pdf'])];
    assert.equal(outcome(decidedEarlier(passes), [PLAIN]), 'first: pdf');
    assert.equal(outcome(decidedEarlier(passes), passes), 'first: pdf');
  });

  it('is quarantined until a key arrives, instead of being bounced, redirected or sent unencrypted', () => {
    for (const pass of [encrypt(['smime']), encrypt(['smime'], 'back-to-sender'), ARCHIVE]) {
      const { end } = plan(decidedEarlier([encrypt(['smime'])]), [pass]);
      assert.equal(end.reason, 'protection-unavailable');
      assert.deepEqual(end.waitsFor, ['smime']);
    }
  });

  it('gets notes on the missing key and the automatic release, which are not part of the recorded plan', () => {
    const facts = { impossibleBecause: { ...partner.impossibleBecause, smime: 'revoked' } };
    const quarantined = plan(decidedEarlier([encrypt(['smime'])]), [PLAIN], [], facts);
    assert.equal(quarantined.reasons.length, 1);
    assert.deepEqual(missingKeyNotes(quarantined, facts).map(formatReason), [
      'S/MIME not possible: revoked',
      'the message is released automatically once the recipient has a usable key',
    ]);
    assert.deepEqual(missingKeyNotes(plan(undefined, [encrypt(['smime'], 'hold')]), facts), []);
  });

  it('keeps a hidden subject and its sign-in methods', () => {
    const hidden = decidedEarlier([encrypt(['pdf'])], [{ ...SMIME, headers: 'hidden' }]);
    assert.equal(plan(hidden, [encrypt(['pdf'])]).copies[0].protection.headers, 'hidden');
    const password = decidedEarlier(
      [encrypt(['webmail'])],
      [{ ...SMIME, encrypt: 'webmail', signIn: ['password'] }],
    );
    assert.equal(outcome(password, [encrypt(['webmail'], 'hold', { signIn: ['email'] })]), 'first: webmail');
  });

  it('is still scanned if the current rule says so', () => {
    const scanning = { actions: [{ do: 'scan', infected: 'hold', unscannable: 'hold' }, { do: 'sign' }] };
    assert.ok(plan(decidedEarlier([encrypt(['pdf'])]), [scanning]).asks.scan);
  });

  it('is not archived twice', () => {
    const passes = [ARCHIVE, encrypt(['smime', 'pdf'])];
    assert.equal(
      outcome(decidedEarlier(passes, [SMIME], { served: [ARCHIVE.deliverTo] }), passes),
      'now: pdf',
    );
  });

  it('follows the current rules after an override', () => {
    assert.equal(
      outcome(decidedEarlier([encrypt(['smime'])]), [PLAIN], [OVERRIDES.firstDecision]),
      'now: plain',
    );
  });
});

describe('a message that was waiting', () => {
  for (const method of ['webmail', 'pdf']) {
    it(`bounces when its ${method} invitation expires, even if its decision was reconstructed`, () => {
      const passes = [encrypt([method], 'back-to-sender')];
      const reconstructed = decidedEarlier(passes, encryptedCopies(plan(undefined, passes)));
      const impossible = (code) => ({
        possible: { smime: false, openpgp: false, pdf: false, webmail: false },
        impossibleBecause: { ...partner.impossibleBecause, [method]: { code } },
      });
      for (const current of [passes, [PLAIN]]) {
        const endWith = (code) => outcome(reconstructed, current, [], impossible(code));
        assert.equal(endWith('cause.notRegistered'), 'recipient-key-missing');
        assert.equal(endWith('cause.senderNotInternal'), 'protection-unavailable');
      }
    });
  }

  it('follows the fallback of the rule that first applied, unless the current rule can encrypt it', () => {
    const waitingDecision = (otherwise) => decidedEarlier([encrypt(['smime'], otherwise)], []);
    assert.equal(outcome(waitingDecision('clear'), [PLAIN]), 'now: plain');
    assert.equal(outcome(waitingDecision('back-to-sender'), [PLAIN]), 'recipient-key-missing');
    assert.equal(outcome(waitingDecision('hold'), [PLAIN]), 'protection-unavailable');
    assert.equal(outcome(waitingDecision('hold'), [encrypt(['pdf'])]), 'now: pdf');
    assert.equal(outcome(decidedEarlier([encrypt(['pdf'])], []), [PLAIN]), 'first: pdf');
  });
});

it('a message whose first decision is unknown is quarantined', () => {
  assert.equal(
    outcome(decidedEarlier([PLAIN], [], { obstacle: 'unknown' }), [PLAIN]),
    'first-decision-unknown',
  );
});

describe('the first decision that is recorded from a plan', () => {
  const facts = { ...mail, subject: 'lab', sensitivity: 'private' };
  function decideFor(ruleSet, hasKey) {
    const recipient = { ...partner, possible: { smime: hasKey, openpgp: false, pdf: true, webmail: true } };
    const [result] = decide(() => ruleSet, {
      mail: facts,
      recipients: [recipient],
      past: [],
      isPortalCopy: false,
      wordsGiven: [],
    });
    return toFirstDecision(
      { facts, recipientFacts: new Map([[partner.address, recipient]]) },
      result,
      ruleSet,
    );
  }

  it('keeps the stricter fallback of two combined rules', () => {
    const later = { actions: [{ do: 'sign' }, ...encrypt(['smime']).actions] };
    const combined = compileRules([
      { name: 'private', when: { sensitivity: 'private' }, passes: [encrypt(['smime'], 'hold')] },
      { name: 'lab', when: { subjectContains: 'lab' }, passes: [later] },
    ]);
    assert.equal(outcome(decideFor(combined, false), [later]), 'protection-unavailable');
  });

  it('quarantines a redirected message instead of sending it unencrypted to the original recipient', () => {
    const diverting = rules([{ ...encrypt(['smime'], 'hold'), deliverTo: 'other@else.example' }]);
    for (const hasKey of [true, false])
      assert.equal(outcome(decideFor(diverting, hasKey), [PLAIN]), 'protection-unavailable');
  });

  it('keeps linked files out of an unencrypted message', () => {
    const copies = [{ deliverTo: partner.address, protection: { encrypt: null }, linksFiles: true }];
    const linked = decidedEarlier(
      [PLAIN],
      encryptedCopies({ recipient: partner.address, copies, end: { kind: 'delivered' } }),
    );
    assert.equal(outcome(linked, [PLAIN]), 'protection-unavailable');
    assert.equal(outcome(linked, [encrypt(['pdf'])]), 'now: pdf');
  });

  it('changes nothing while rules and keys are the same', () => {
    const finalPasses = [
      encrypt(['smime'], 'back-to-sender'),
      encrypt(['smime'], 'hold'),
      encrypt(['pdf']),
      encrypt(['tls']),
      PLAIN,
    ];
    for (const passes of finalPasses.flatMap((end) => [[end], [ARCHIVE, end]]))
      assert.deepEqual(
        plan(decideFor(rules(passes), false), passes),
        plan(undefined, passes),
        JSON.stringify(passes),
      );
  });

  it('quarantines a message if the current rule has only an archive copy that was already sent', () => {
    const archived = decidedEarlier([ARCHIVE, encrypt(['smime'])], [SMIME], { served: [ARCHIVE.deliverTo] });
    assert.equal(outcome(archived, [ARCHIVE]), 'protection-unavailable');
  });
});

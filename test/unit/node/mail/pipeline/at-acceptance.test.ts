/** The reconstruction of a decision of which there is no record. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { reconstructDecisions } from '#node/mail/pipeline/handover/at-acceptance.ts';
import { planMessage } from '#node/mail/pipeline/plan/decide.ts';
import { withFirstDecisions } from '#node/mail/pipeline/plan/first-decisions.ts';
import { CheckedPipeline } from '#test/support/node/mail/pipeline/checked-pipeline.ts';
import { factsAbout } from '#test/support/node/mail/pipeline/known-users.ts';

const BOB = 'bob@partner.example';

it('encrypts a message from another gateway that repeats a hidden subject, even if the facts at acceptance omit that', async () => {
  using pipeline = new CheckedPipeline();
  const { mail, context } = await pipeline.decide({
    to: [BOB],
    passes: [{ actions: [{ do: 'encrypt', methods: ['tls'], otherwise: 'clear' }] }],
    facts: { repeatsHiddenSubject: true },
  });
  const { ruleSet } = context.policy;
  async function callMain(method, params) {
    if (method === 'tlsMethod') return { level: null, cause: '' };
    const facts = factsAbout(params.request);
    const ruleSetRef = { ...facts.ruleSetRef, position: '1' };
    return {
      ...facts,
      ruleSetRef,
      recipients: facts.recipients.map((recipient) => ({ ...recipient, ruleSet: ruleSetRef })),
      newRuleSets: [{ owner: '', position: '1', ruleSet: ruleSet.source }],
    };
  }
  const parsed = { header: mail.header, octets: mail.octets, entity: mail.entity };

  const decisions = await reconstructDecisions(parsed, mail, true, { ...pipeline.ports, callMain });

  const [plan] = planMessage(withFirstDecisions(mail, decisions), () => ruleSet);
  assert.equal(decisions.get(BOB)?.obstacle, undefined);
  assert.deepEqual(
    plan.copies.map(({ protection }) => protection.encrypt),
    ['smime'],
  );
});

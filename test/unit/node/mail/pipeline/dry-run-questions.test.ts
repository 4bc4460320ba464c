/** What a dry run reports about a doubtful recipient. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { formatResult } from '#domain/policy/reasons.ts';
import { ruleChoicesSchema, ruleSetFromChoices } from '#domain/policy/templates/rule-set-choices.ts';
import type { FactsRequest } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { dryRunMessage } from '#node/mail/pipeline/dry-run/dry-run-message.ts';
import { factsAbout } from '#test/support/node/mail/pipeline/known-users.ts';

const SUGGESTION = 'anna.berg@gmail.com';
const LOOK_ALIKE = { recipients: [{ isKnown: false, lookAlike: { suggestion: SUGGESTION } }] };
const ruleSet = ruleSetFromChoices(
  ruleChoicesSchema.parse({ withoutKey: 'pdf', checkRecipients: 'look-alike' }),
);

async function dryRun(
  correspondents: object | null,
  { hasWebmail = true, subject = '[secure] Results' } = {},
) {
  const answerUrl = hasWebmail ? 'https://mail.example.org/' : undefined;
  const callMain = (async (method: string, params: FactsRequest) => {
    if (method === 'facts') return { ...factsAbout(params), answerUrl };
    if (method === 'correspondents') return correspondents;
    return method === 'answers' ? new Map() : { sources: [], waitMs: 0 };
  }) as CallMain;
  const mail = {
    zone: 'inside',
    listener: 'inside',
    tls: false,
    sender: 'alice@example.org',
    recipients: ['anna.berg@gmial.com'],
    subject,
    sizeBytes: 1000,
    encrypted: false,
    signed: false,
    calendar: false,
    headers: [],
    attachments: [],
  } as const;
  const candidate = { owner: null, ruleSet };
  const result = await dryRunMessage({ mail, candidate, hostname: 'gateway', atMs: 0 }, callMain);
  assert.ok(result.kind === 'decided');
  return result.recipients[0]!.decision;
}

it('names the protection that follows the answer, but not the address that the sender has used', async () => {
  const decision = await dryRun(LOOK_ALIKE);
  assert.match(formatResult(decision), /^asks the sender; once confirmed: encrypted PDF/);
  assert.ok(!JSON.stringify(decision).includes(SUGGESTION));
});

it('reports the bounce of a gateway without webmail', async () => {
  assert.equal(
    (await dryRun(LOOK_ALIKE, { hasWebmail: false })).result,
    'back to the sender: confirmation-needed',
  );
});

it('lets only a protected message wait while the history is unavailable', async () => {
  assert.match(formatResult(await dryRun(null)), /^waits until the recipient can be checked/);
  assert.equal(formatResult(await dryRun(null, { subject: 'Lunch' })), 'delivered unchanged');
});

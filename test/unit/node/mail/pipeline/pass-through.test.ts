/** Which messages without a sender bypass the rules when they come from a cloud mail server. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { toOctets } from '#domain/formats/mime/octets.ts';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { CONVERSATION_MARK } from '#domain/policy/planning/conversation-marks.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { classify } from '#node/mail/pipeline/classify/gather-facts.ts';
import type { FactsRequest } from '#node/mail/pipeline/contracts/facts.ts';
import { passUnchanged } from '#node/mail/pipeline/enqueue/pass-through.ts';
import { parseMail } from '#node/mail/pipeline/parse/parse.ts';
import { AWAY, BODY, OUTSIDER, sieveReply } from '#test/support/node/mail/pipeline/automatic-messages.ts';
import { factsAbout } from '#test/support/node/mail/pipeline/known-users.ts';

type Arguments = Parameters<typeof passUnchanged>;

const WITHOUT_OPTION = DEFAULT_RULE_SET;
const STRIPPING: RuleSet = { ...DEFAULT_RULE_SET, stripAutomaticMessages: true };

const JOURNAL_REPORT = `From: alice@example.org\nSubject: Results\nX-MS-Journal-Report:\n\n${BODY}\n`;
const AUTOMATIC_REPLY = sieveReply(AWAY).text;
const DELIVERY_REPORT = [
  'From: postmaster@example.org',
  'Content-Type: multipart/report; report-type=delivery-status; boundary=b',
  '',
  '--b',
  'Content-Type: message/delivery-status',
  '',
  'Final-Recipient: rfc822; alice@example.org',
  'Action: failed',
  '--b--',
  '',
].join('\n');

/** Why the message is relayed unchanged, or null if the rules decide. */
async function bypassReason(
  ruleSet: RuleSet,
  text: string,
  conversationMarks = 0,
  earlierRuns: Partial<SpoolHeader> = {},
): Promise<string | null> {
  const cloud = { server: 'm365', by: 'tenant' };
  const header = {
    spoolId: 'mail',
    envelope: { sender: null, recipients: [{ address: OUTSIDER }], dsn: {} },
    session: { zone: 'inside', listener: 'cloud', receivedAtMs: 0, tls: null, cloud },
    ...earlierRuns,
  } as unknown as SpoolHeader;
  const parsed = parseMail({ header, octets: toOctets(Buffer.from(text.replaceAll('\n', '\r\n'))) });
  assert.ok(parsed.kind === 'continue');
  const policy = { ruleSet: compileRuleSet(ruleSet) };
  const requestFacts = async (request: object) => ({
    facts: { ...factsAbout(request as FactsRequest), conversationMarks },
    policy,
    getPolicy: () => policy,
  });
  const context = await classify(parsed.value, requestFacts, () => assert.fail('no directory'));
  const queued: unknown[] = [];
  const ports = {
    progressEntries: new Map(),
    queue: { write: async (copies: unknown[]) => queued.push(...copies) },
  };
  const report = await passUnchanged(
    context.mail,
    context as unknown as Arguments[1],
    ports as unknown as Arguments[2],
  );
  assert.equal(queued.length, report ? 1 : 0);
  return report?.recipients[0]?.reasons[0] ?? null;
}

it('relays journal reports, automatic replies and delivery reports unchanged by default', async () => {
  assert.equal(await bypassReason(WITHOUT_OPTION, JOURNAL_REPORT), 'a journal report');
  assert.equal(await bypassReason(WITHOUT_OPTION, AUTOMATIC_REPLY), 'an automatic reply');
  assert.equal(await bypassReason(WITHOUT_OPTION, DELIVERY_REPORT), 'a delivery report');
});

it('applies the rules to reports and automatic replies if the rule set strips automatic messages', async () => {
  for (const text of [JOURNAL_REPORT, AUTOMATIC_REPLY, DELIVERY_REPORT])
    assert.equal(await bypassReason(STRIPPING, text), null, text);
});

it('leaves an automatic message in a protected conversation to the rules of any rule set', async () => {
  for (const ruleSet of [WITHOUT_OPTION, STRIPPING])
    for (const marks of [CONVERSATION_MARK.encrypted, CONVERSATION_MARK.portal, CONVERSATION_MARK.visitor])
      for (const text of [AUTOMATIC_REPLY, DELIVERY_REPORT])
        assert.equal(await bypassReason(ruleSet, text, marks), null, `marks ${marks}: ${text}`);
});

it('leaves a message to the rules once they have decided to protect it', async () => {
  const decision = { rule: 'strict', passes: [], encrypted: [{ encrypt: 'smime', headers: 'copied' }] };
  const released = { firstDecisions: [{ recipients: [OUTSIDER], decision }] };
  for (const earlierRuns of [released, { tlsFailure: 'the certificate has expired' }, { tlsRetries: 1 }])
    for (const text of [JOURNAL_REPORT, AUTOMATIC_REPLY, DELIVERY_REPORT])
      assert.equal(await bypassReason(WITHOUT_OPTION, text, 0, earlierRuns), null, text);
});

it('still relays the journal report of a protected conversation by default', async () => {
  assert.equal(
    await bypassReason(WITHOUT_OPTION, JOURNAL_REPORT, CONVERSATION_MARK.encrypted),
    'a journal report',
  );
});

/** Reconstructs a decision of which there is no record, from the rules and keys at the time of acceptance. */

import { hash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import type { DecryptedMail, ParsedMail } from '#domain/mail/stages.ts';
import type { FirstDecision } from '#domain/policy/first-decision.ts';
import { encryptActions } from '#domain/policy/planning/first-decision-copies.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { asIfConfirmed } from '#domain/policy/planning/plan-questions.ts';
import { isStopped, PROTECTION_LEVEL, planLevel } from '#domain/policy/planning/protection-order.ts';
import { parseQuarantineReason } from '#domain/policy/planning/quarantine-reason.ts';
import type { CompiledRuleSet } from '#domain/policy/rules/compile.ts';
import { classify } from '#node/mail/pipeline/classify/gather-facts.ts';
import { createRuleSetCache } from '#node/mail/pipeline/classify/rule-set-cache.ts';
import type { FactsRequest } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { withCorrespondentsForRules } from '#node/mail/pipeline/plan/correspondent-facts.ts';
import { planMessage } from '#node/mail/pipeline/plan/decide.ts';
import { type FirstDecisions, toFirstDecision } from '#node/mail/pipeline/plan/first-decisions.ts';
import { requireCorrespondents } from '#node/mail/pipeline/plan/pending-lookups.ts';
import { withRequiredContent } from '#node/mail/pipeline/plan/search-content.ts';
import { withSizeFacts } from '#node/mail/pipeline/plan/size-facts.ts';
import { withTlsFacts } from '#node/mail/pipeline/plan/tls-facts.ts';

const UNKNOWN_DECISION: FirstDecision = { rule: null, passes: [], encrypted: [], obstacle: 'unknown' };

class NoRulesAtAcceptanceError extends Error {}

/** A deferred message is retried often, and each reconstruction may replay the event log. */
const reconstructed = new LRUCache<string, FirstDecisions>({
  maxSize: 20_000,
  sizeCalculation: ({ size }) => size + 1,
  ttl: HOUR_MS,
});

/** `isAdopted`: another gateway accepted the message, and may have seen other responses from external servers. */
export async function reconstructDecisions(
  parsed: ParsedMail,
  message: DecryptedMail,
  isAdopted: boolean,
  ports: PipelinePorts,
): Promise<FirstDecisions> {
  const { spoolId, pastRules, envelope } = message.header;
  const key = hash('sha256', JSON.stringify([spoolId, pastRules, envelope.recipients, isAdopted]));
  const cached = reconstructed.get(key);
  if (cached) return cached;
  const decisions = new Map<string, FirstDecision>();
  if (message.header.portalCopy) return decisions;
  const context = await classifyAtAcceptance(parsed, isAdopted, ports.callMain);
  if (context === null) {
    if (isAdopted)
      for (const { address } of message.header.envelope.recipients) decisions.set(address, UNKNOWN_DECISION);
    return decisions;
  }
  const getRuleSet = (recipient: string): CompiledRuleSet => context.getPolicy(recipient).ruleSet;
  // A fact that is absent at acceptance, such as one about the conversation, keeps its present value.
  const accepted = { ...message, ...context.mail, facts: { ...message.facts, ...context.mail.facts } };
  const checked = await withCorrespondentsForRules(accepted, context, ports);
  requireCorrespondents(checked, getRuleSet);
  const searched = await withRequiredContent(checked, getRuleSet, ports.callMain);
  const withSizes = await withSizeFacts(searched, context, ports.callMain);
  // Questions are left to the new decision, because there is no telling whether they were asked.
  const plans = planMessage(await withTlsFacts(withSizes, context, ports), getRuleSet).map(asIfConfirmed);
  // A domain's TLS policy has no history. An owner that has reported any progress has also reported its bindings.
  const isTlsUseUnknown = isAdopted && ports.progressEntries.size === 0 && !message.facts.isEncrypted;
  for (const plan of plans) {
    if (!isAdopted && awaitsLookupResult(plan)) continue; // No decision was made at acceptance: the message was waiting for the lookup.
    const decision = toFirstDecision(searched, plan, getRuleSet(plan.recipient));
    const methods = encryptActions(decision.passes).flatMap((action) => action.methods);
    const mayHaveUsedTls =
      isTlsUseUnknown && methods.includes('tls') && planLevel(plan) === PROTECTION_LEVEL.unencrypted;
    if (isStopped(plan) && isStoppedByRule(plan))
      decisions.set(plan.recipient, { ...decision, obstacle: 'stopped' });
    else if (mayHaveUsedTls) decisions.set(plan.recipient, { ...decision, obstacle: 'unknown' });
    else if (methods.length + decision.encrypted.length > 0) decisions.set(plan.recipient, decision);
  }
  if (!plans.some(awaitsLookupResult)) reconstructed.set(key, decisions);
  return decisions;
}

const awaitsLookupResult = ({ inDoubt, awaitsLookup }: RecipientPlan): boolean =>
  Boolean(inDoubt ?? awaitsLookup);

/** Null if no rule set had been published by then, or if it is unknown which. */
async function classifyAtAcceptance(parsed: ParsedMail, isAdopted: boolean, callMain: CallMain) {
  const { logHead } = parsed.header;
  const users: string[] = [];
  const requestFacts = createRuleSetCache(async (_, request: FactsRequest) => {
    const facts = await callMain('factsAtAcceptance', { request, users, isAdopted, logHead });
    if (facts === null) throw new NoRulesAtAcceptanceError();
    return facts;
  });
  try {
    return await classify(
      parsed,
      requestFacts,
      async (addresses) => users.push(...addresses),
      (request) => callMain('readDocuments', request),
    );
  } catch (error) {
    if (error instanceof NoRulesAtAcceptanceError) return null;
    throw error;
  }
}

/** Whether the rules stop the message, whatever keys the recipient has. */
function isStoppedByRule({ end }: RecipientPlan): boolean {
  if (end.kind === 'hold')
    return end.byRule === true || parseQuarantineReason(end.reason) === 'directory-pending';
  if (end.kind === 'back-to-sender')
    return end.failure === 'no-rule-matches' || end.failure === 'mistyped-command';
  return end.kind === 'deleted';
}

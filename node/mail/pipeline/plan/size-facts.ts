/** Adds the size limit of the next hop, for the external recipients whose plan it could change. */

import { BASE64_GROWTH } from '#domain/formats/mime/base64.ts';
import type { SizeLimit } from '#domain/policy/facts.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { asIfConfirmed } from '#domain/policy/planning/plan-questions.ts';
import { estimateSize, findOwnCopy } from '#domain/policy/planning/plan-size.ts';
import { isEncrypted } from '#domain/policy/planning/protection-order.ts';
import type { CompiledRuleSet } from '#domain/policy/rules/compile.ts';
import type { PolicyContext } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { type MaybeDecrypted, planMessage } from './decide.ts';

/** Every server accepts this much (RFC 5321 §4.5.3.1.7). */
const ALWAYS_ACCEPTED_BYTES = 64 * 1024;

type Context = Pick<PolicyContext<{ readonly ruleSet: CompiledRuleSet }>, 'facts' | 'getPolicy'>;

export async function withSizeFacts<Mail extends MaybeDecrypted>(
  message: Mail,
  { facts: { cloud, pdfPolicy }, getPolicy }: Context,
  callMain: CallMain,
): Promise<Mail> {
  const { facts } = message;
  const isOutgoing = facts.zone === 'inside' || message.header.portalCopy !== undefined;
  if (!isOutgoing || facts.sizeBytes * BASE64_GROWTH <= ALWAYS_ACCEPTED_BYTES) return message;
  const getRuleSet = (address: string): CompiledRuleSet => getPolicy(address).ruleSet;
  const recipientFacts = new Map(message.recipientFacts);

  async function addLimit(plan: RecipientPlan): Promise<void> {
    const address = plan.recipient;
    const recipient = recipientFacts.get(address);
    const copy = findOwnCopy(plan);
    if (!recipient || !copy || recipient.isOurs || recipient.comesBack) return;
    if (!isEncrypted(copy.protection) && !mayLinkFiles(plan, getRuleSet(address))) return;
    const sizeBytes = estimateSize(facts, copy, pdfPolicy.attachOriginal);
    if (sizeBytes <= ALWAYS_ACCEPTED_BYTES) return;
    const { route } = copy;
    const bytesMax = await callMain('sizeLimit', {
      address,
      route,
      cloudRelay: cloud?.out ?? undefined,
      sizeBytes,
    });
    if (bytesMax === null) return;
    const sizeLimit: SizeLimit = { bytesMax, route, pdfAttachesOriginal: pdfPolicy.attachOriginal };
    recipientFacts.set(address, { ...recipient, sizeLimit });
  }

  await Promise.all(planMessage(message, getRuleSet).map(asIfConfirmed).map(addLimit));
  return { ...message, recipientFacts };
}

function mayLinkFiles({ rule, passes }: RecipientPlan, { source }: CompiledRuleSet): boolean {
  const planned = passes ?? source.rules.find(({ name }) => name === rule)?.passes ?? [];
  return planned.some(({ actions }) => actions.some((action) => action.do === 'linkFiles'));
}

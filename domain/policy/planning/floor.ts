/**
 * The floor: the least protection that a recipient's copies may have, whatever the rules say
 * (docs/development/adr/0003-mail-pipeline.md). Pure.
 *
 * The planner works towards it, and the pipeline checks the finished copies against it. It depends only on what a decision
 * records, including every override, so it is never stored.
 */

import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import type { RecipientFacts } from '../facts.ts';
import { OVERRIDES } from '../overrides.ts';
import type { PlanContext } from './context.ts';
import { dependsOnKey, listFailedLookups } from './failed-lookups.ts';
import { requiredCopies } from './first-decision-copies.ts';
import { type Copy, contentEncryption, type RecipientPlan } from './plan.ts';
import {
  isStopped,
  type Minimum,
  meetsMinimum,
  minimumsOf,
  PROTECTION_LEVEL,
  planLevel,
  protectionLevel,
} from './protection-order.ts';

export type FloorSource =
  | 'rule'
  | 'button'
  | 'conversation'
  | 'hidden-subject'
  | 'decrypted'
  | 'tls-binding'
  | 'first-decision'
  | 'failed-lookup';

/** The copies for one recipient, as planned or as they are about to be queued. */
export type Delivery = Pick<RecipientPlan, 'recipient' | 'copies' | 'end'>;

export interface Requirement {
  readonly source: FloorSource;
  readonly minimum: Minimum;
  readonly appliesTo: (copy: Copy, delivery: Delivery) => boolean;
}

export type Floor = readonly Requirement[];

/** The plans of other variants of the decision, for the requirements that are measured by them. */
export interface ReferencePlans {
  /** By the rules alone, if the message belongs to a protected conversation. */
  readonly inConversation?: RecipientPlan;
  /** By the rule of the first decision, if the message is decided again. */
  readonly firstRule?: RecipientPlan;
  /** As if every failed lookup had succeeded. */
  readonly withKeys?: RecipientPlan;
}

/** Verified TLS counts, and so does an automatic message that is stripped of all its text. */
const UNREADABLE: Minimum = { level: PROTECTION_LEVEL.verifiedTls };
const SUBJECT_HIDDEN: Minimum = { level: PROTECTION_LEVEL.subjectHidden };
const SUBJECT_REPLACED: Minimum = { level: PROTECTION_LEVEL.unencrypted, replacesSubject: true };
const NOT_DELIVERED: Minimum = { level: PROTECTION_LEVEL.notDelivered };

export const requiredProtection = (context: PlanContext, references: ReferencePlans = {}): Floor => [
  ...requiredByButton(context),
  ...requiredByPortalReply(context),
  ...requiredByConversation(context, references),
  ...requiredByHiddenSubject(context),
  ...requiredByDecryption(context),
  ...requiredByTlsBinding(context),
  ...requiredByFirstDecision(context, references),
  ...requiredByFailedLookup(context, references),
];

/** The floor that a finished plan sets: its copies go to no other address, and none is weaker than planned. */
export function decidedFloor({ copies }: Pick<RecipientPlan, 'copies'>): Floor {
  const byAddress = Map.groupBy(copies, ({ deliverTo }) => deliverTo);
  const floor: Requirement[] = [
    { source: 'rule', minimum: NOT_DELIVERED, appliesTo: ({ deliverTo }) => !byAddress.has(deliverTo) },
  ];
  for (const [address, planned] of byAddress)
    for (const minimum of planned.flatMap(minimumsOf))
      if (planned.every((copy) => meetsMinimum(copy, minimum)))
        floor.push({ source: 'rule', minimum, appliesTo: ({ deliverTo }) => deliverTo === address });
  return floor;
}

/** The first requirement that one of the copies does not meet. */
export const findShortfall = (floor: Floor, delivery: Delivery): Requirement | undefined =>
  floor.find(({ minimum, appliesTo }) =>
    delivery.copies.some((copy) => appliesTo(copy, delivery) && !meetsMinimum(copy, minimum)),
  );

export const requirementsOf = (floor: Floor, source: FloorSource): Floor =>
  floor.filter((requirement) => requirement.source === source);

/** The Encrypt button, or a lock shown in the preview (domain/mail/encrypt-header.ts), requires encryption for every external recipient. */
export function requiredByButton(context: PlanContext): Floor {
  const { encryptionDemand: demand, isEncrypted } = context.mail;
  const { address, isOurs } = context.recipient;
  if (!demand || isEncrypted || isOurs || demand.exceptions.has(addressKey(address))) return [];
  const mayBeArchive = demand.addedByServer.has(addressKey(address));
  const appliesTo = (copy: Copy, delivery: Delivery): boolean =>
    leavesForRecipient(copy, delivery, context) && !(copy.isJournal && mayBeArchive);
  return [{ source: 'button', minimum: UNREADABLE, appliesTo }];
}

/** A reply to a message that was written on one of our pages usually quotes it. */
function requiredByPortalReply(context: PlanContext): Floor {
  const { isVisitorReply, conversation } = context.mail;
  return isVisitorReply || conversation === 'portal' ? requireUnreadable('conversation', context) : [];
}

/** The rules decide whether any other reply is encrypted. If it is, its subject stays hidden as before. */
function requiredByConversation(context: PlanContext, { inConversation }: ReferencePlans): Floor {
  const { mail } = context;
  if (!isInConversation(context) || (mail.conversation === 'encrypted' && hasConversationOverride(context)))
    return [];
  const floor = mail.wasSubjectHidden ? [requireHiddenSubject('conversation')] : [];
  if (!inConversation || planLevel(inConversation) === PROTECTION_LEVEL.unencrypted) return floor;
  const appliesTo = ({ deliverTo }: Copy): boolean => deliverTo === inConversation.recipient;
  return [...floor, { source: 'conversation', minimum: UNREADABLE, appliesTo }];
}

function requiredByHiddenSubject(context: PlanContext): Floor {
  const { mail, recipient } = context;
  if (!mail.repeatsHiddenSubject || recipient.isOurs || hasConversationOverride(context)) return [];
  const source = 'hidden-subject';
  if (!mail.isEncrypted) return [...requireUnreadable(source, context), requireHiddenSubject(source)];
  // Most mail clients leave the subject outside their own encryption.
  const appliesTo = (copy: Copy, delivery: Delivery): boolean =>
    protectionLevel(copy.protection) === PROTECTION_LEVEL.unencrypted &&
    isForExternalRecipient(copy, delivery, context);
  return [{ source, minimum: SUBJECT_REPLACED, appliesTo }, requireHiddenSubject(source)];
}

/** Content that the gateway decrypted is never forwarded to an external address unencrypted. */
function requiredByDecryption({ mail, recipient, factsByAddress }: PlanContext): Floor {
  if (!mail.isEncrypted) return [];
  const appliesTo = ({ decrypt, protectFor }: Copy): boolean => {
    if (!decrypt || protectFor === undefined) return false;
    const target = factsByAddress?.get(protectFor);
    return !target?.isOurs || target.organisation !== recipient.organisation;
  };
  return [{ source: 'decrypted', minimum: UNREADABLE, appliesTo }];
}

/** A message that was bound to verified TLS stays protected after a failure or a takeover. */
function requiredByTlsBinding({ recipient }: PlanContext): Floor {
  const { address, tlsFailure, retriesTls, wasBoundToTls } = recipient;
  if (tlsFailure === undefined && !retriesTls && !wasBoundToTls) return [];
  return [
    {
      source: 'tls-binding',
      minimum: UNREADABLE,
      appliesTo: isCopyFor([address], { includesReplacements: !isServed(recipient) }),
    },
  ];
}

/** A message that is decided again gets at least what its first decision gave it, unless an operator has overridden that. */
function requiredByFirstDecision(
  { recipient, overrides }: PlanContext,
  { firstRule }: ReferencePlans,
): Floor {
  const { address, firstDecision } = recipient;
  if (!firstDecision || overrides.includes(OVERRIDES.firstDecision)) return [];
  const source = 'first-decision';
  const { encrypted, obstacle, served = [] } = firstDecision;
  // A message that was still waiting may also be stopped by a later rule, which then decides on the archive's copy.
  const isBinding = (delivery: Delivery): boolean => encrypted.length > 0 || !isStopped(delivery);
  const floor = requiredCopies(firstDecision, firstRule).map(
    ({ deliverTo = address, isMain, minimum }): Requirement => {
      const addresses = isMain ? [deliverTo, address] : [deliverTo];
      const matches = isCopyFor(addresses, { includesReplacements: isMain && !served.includes(deliverTo) });
      return {
        source,
        minimum,
        appliesTo: (copy, delivery) => isBinding(delivery) && matches(copy, delivery),
      };
    },
  );
  if (obstacle)
    floor.push({ source, minimum: NOT_DELIVERED, appliesTo: (_, delivery) => !isStopped(delivery) });
  if (firstRule?.copies.some(({ protection }) => protection.stripping)) {
    const appliesTo = (copy: Copy): boolean => copy.deliverTo === address && !copy.protection.stripping;
    floor.push({ source, minimum: UNREADABLE, appliesTo });
  }
  return floor;
}

/** A key may exist although its lookup failed. A copy is sent unencrypted only if it would also be with that key. */
function requiredByFailedLookup(context: PlanContext, { withKeys }: ReferencePlans): Floor {
  if (!withKeys) return [];
  const failed = listFailedLookups(context, withKeys);
  const [first] = failed;
  if (!first || (first.allowsUnencrypted && !failed.some(({ isKeyKnown }) => isKeyKnown))) return [];
  return [
    { source: 'failed-lookup', minimum: UNREADABLE, appliesTo: (copy) => dependsOnKey(copy, withKeys) },
  ];
}

/** Whether the message belongs to a protected conversation that can change its plan. */
export const isInConversation = ({ ruleSet, mail }: PlanContext): boolean =>
  mail.conversation === 'portal' || (mail.conversation === 'encrypted' && ruleSet.testsConversation);

export const hasConversationOverride = ({ ruleSet, mail }: PlanContext): boolean =>
  ruleSet.source.conversationOverride !== undefined && mail.commands.has(ruleSet.source.conversationOverride);

function requireUnreadable(source: FloorSource, context: PlanContext): Floor {
  if (context.mail.isEncrypted || context.recipient.isOurs) return [];
  return [
    {
      source,
      minimum: UNREADABLE,
      appliesTo: (copy, delivery) => isForExternalRecipient(copy, delivery, context),
    },
  ];
}

/** Excludes an archive's copy: one besides the recipient's, or one for a recipient that the rule treats as an archive. */
function isForExternalRecipient(copy: Copy, delivery: Delivery, context: PlanContext): boolean {
  const isOwn = isSameAddress(copy.deliverTo, delivery.recipient);
  const isRedirected =
    delivery.end.kind === 'delivered' && !context.factsByAddress?.get(copy.deliverTo)?.comesBack;
  return (isOwn ? !copy.isJournal : isRedirected) && leavesForRecipient(copy, delivery, context);
}

const requireHiddenSubject = (source: FloorSource): Requirement => ({
  source,
  minimum: SUBJECT_HIDDEN,
  appliesTo: ({ protection, deputyFor }) => contentEncryption(protection.encrypt) !== null && !deputyFor,
});

/** The copies for these addresses or, if a message is delivered without any, all those that take their place. */
const isCopyFor =
  (
    addresses: readonly string[],
    { includesReplacements }: { includesReplacements: boolean },
  ): Requirement['appliesTo'] =>
  (copy, { copies, end }) =>
    addresses.includes(copy.deliverTo) ||
    (includesReplacements &&
      end.kind === 'delivered' &&
      !copies.some(({ deliverTo }) => addresses.includes(deliverTo)));

/** Whether the copy leaves the gateway for the recipient or, if a rule redirects the message, in the recipient's place. */
function leavesForRecipient(
  { deliverTo }: Copy,
  { copies }: Delivery,
  { mail: { author }, recipient, factsByAddress }: PlanContext,
): boolean {
  if (isSameAddress(deliverTo, recipient.address)) return !recipient.comesBack;
  if (isServed(recipient) || copies.some((copy) => isSameAddress(copy.deliverTo, recipient.address)))
    return false;
  const isInternal =
    factsByAddress?.get(deliverTo)?.isOurs ??
    (author !== null && getDomain(addressKey(deliverTo)) === getDomain(addressKey(author)));
  return !isInternal;
}

/** An earlier run has queued the recipient's copy, so the remaining copies do not take its place. */
const isServed = ({ address, firstDecision }: RecipientFacts): boolean =>
  firstDecision?.served?.includes(address) === true;

const isSameAddress = (a: string, b: string): boolean => addressKey(a) === addressKey(b);

/** Describes and ranks how another rule set would change a past decision for one recipient. Pure. */

import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import type { Copy, RecipientPlan } from '#domain/policy/planning/plan.ts';
import { needsScan } from '#domain/policy/planning/plan-scan.ts';
import { isEncrypted, PROTECTION_LEVEL, protectionLevel } from '#domain/policy/planning/protection-order.ts';
import { describePlan, type PlanResult } from '#domain/policy/planning/result-text.ts';
import { serialiseFacts } from '#domain/policy/recorded-facts.ts';

/**
 * Most important first. `in-clear`: sent unencrypted. `back-to-sender`: bounced. `held`: quarantined.
 * `details`: the copies differ in a way that the result text does not show.
 */
export const EFFECTS = [
  'in-clear',
  'back-to-sender',
  'held',
  'deleted',
  'protected',
  'delivered',
  'protection',
  'details',
  'rule',
] as const;

export type Effect = (typeof EFFECTS)[number];

/** Facts about other addresses that the rules mention. */
type OtherRecipients = readonly RecipientFacts[];

interface DecisionSummary extends PlanResult {
  /** Null if no rule matches. */
  readonly rule: string | null;
}

export type Loss = 'encryption' | 'signature' | 'scan';

export interface Change {
  readonly effect: Effect;
  /** The protection that the message had and would be delivered without. Gateways of earlier versions omit it. */
  readonly loses?: readonly Loss[];
  readonly from: DecisionSummary;
  readonly to: DecisionSummary;
}

/** Returns null if nothing changes. */
export function compareDecisions(
  before: RecipientPlan,
  after: RecipientPlan,
  mail: MailFacts,
  recipient: RecipientFacts,
  otherRecipients: OtherRecipients = [],
): Change | null {
  const from = summarisePlan(before);
  const to = summarisePlan(after);
  const isSame =
    !losesScan(before, after) &&
    serialiseFacts([before.copies, before.end, before.keysApart]) ===
      serialiseFacts([after.copies, after.end, after.keysApart]);
  if (isSame && from.rule === to.rule) return null;
  const isInternal = (address: string): boolean =>
    isInternalAddress(address, mail, recipient, otherRecipients);
  const leavesUnencrypted = (plan: RecipientPlan): boolean =>
    !mail.isEncrypted && plan.copies.some((copy) => isReadable(copy) && !isInternal(copy.deliverTo));
  const minorEffect = from.result === to.result ? 'details' : 'protection';
  const effect = isSame ? 'rule' : (findMajorEffect(before, after, leavesUnencrypted) ?? minorEffect);
  return { effect, loses: findLosses(before, after, mail, effect), from, to };
}

/** Checks whether the rule requested a scan, because a plan that ended on a virus has no copies to inspect. */
const losesScan = (before: RecipientPlan, after: RecipientPlan): boolean =>
  before.asks?.scan !== undefined && after.copies.length > 0 && !needsScan(after);

const isReadable = ({ protection }: Copy): boolean =>
  protectionLevel(protection) === PROTECTION_LEVEL.unencrypted;

function findLosses(before: RecipientPlan, after: RecipientPlan, mail: MailFacts, effect: Effect): Loss[] {
  /** Compares the copies for each address. A new copy, such as one for an archive, loses nothing. */
  const dropsProtection = (has: (copy: Copy) => boolean, lacks: (copy: Copy) => boolean): boolean =>
    after.copies.some(
      (copy) =>
        lacks(copy) &&
        before.copies.some((previous) => previous.deliverTo === copy.deliverTo && has(previous)),
    );
  const hasEncryption = ({ protection }: Copy): boolean => isEncrypted(protection);
  const isSigned = ({ protection }: Copy): boolean => protection.sign !== null;
  const losesEncryption =
    (effect === 'in-clear' && before.copies.some(hasEncryption)) ||
    dropsProtection(hasEncryption, (copy) => isReadable(copy) && (!mail.isEncrypted || copy.decrypt)) ||
    dropsProtection(
      ({ protection }) => protectionLevel(protection) > PROTECTION_LEVEL.verifiedTls,
      ({ protection }) => protectionLevel(protection) === PROTECTION_LEVEL.verifiedTls,
    );
  // A webmail message never leaves the gateway, and is never signed.
  const losesSignature = dropsProtection(
    isSigned,
    (copy) => !isSigned(copy) && copy.protection.encrypt !== 'webmail',
  );
  return [
    ...(losesEncryption ? ['encryption' as const] : []),
    ...(losesSignature ? ['signature' as const] : []),
    ...(losesScan(before, after) ? ['scan' as const] : []),
  ];
}

// A gateway of an earlier version reports no losses, so they are read from the fixed wording of its results.
const SIGNED_RESULT = /(?:^|; )(?:signed by|encrypted [^;]*signed)/;
const ENCRYPTED_RESULT = /(?:^|; )(?:encrypted|into the mailbox)/;
const UNSENT_RESULT = /^(?:held|back to the sender|deleted|into the mailbox)/;

export function getLosses({ loses, effect, from, to }: Change): readonly Loss[] {
  if (loses) return loses;
  const losses: Loss[] = [];
  if (effect === 'in-clear' && ENCRYPTED_RESULT.test(from.result)) losses.push('encryption');
  const isSent = !UNSENT_RESULT.test(to.result);
  if (isSent && SIGNED_RESULT.test(from.result) && !SIGNED_RESULT.test(to.result)) losses.push('signature');
  return losses;
}

const summarisePlan = (plan: RecipientPlan): DecisionSummary => ({ rule: plan.rule, ...describePlan(plan) });

/** Null if the message ends as before, and neither starts nor stops leaving unencrypted. */
function findMajorEffect(
  before: RecipientPlan,
  after: RecipientPlan,
  leavesUnencrypted: (plan: RecipientPlan) => boolean,
): Effect | null {
  const newlyEndsWith = (kind: RecipientPlan['end']['kind']): boolean =>
    after.end.kind === kind && before.end.kind !== kind;
  if (leavesUnencrypted(after) && !leavesUnencrypted(before)) return 'in-clear';
  if (newlyEndsWith('back-to-sender')) return 'back-to-sender';
  if (newlyEndsWith('hold')) return 'held';
  if (newlyEndsWith('deleted')) return 'deleted';
  if (leavesUnencrypted(before) && !leavesUnencrypted(after)) return 'protected';
  if (newlyEndsWith('delivered')) return 'delivered';
  return null;
}

/** An unencrypted copy to an internal address, such as an archive, is not a leak. */
function isInternalAddress(
  address: string,
  mail: MailFacts,
  recipient: RecipientFacts,
  otherRecipients: OtherRecipients,
): boolean {
  const facts = [recipient, ...otherRecipients].find((other) => other.address === address);
  if (facts) return facts.isOurs;
  const internal = [mail.author, recipient.isOurs ? recipient.address : null];
  return internal.some(
    (internalAddress) => internalAddress !== null && getDomain(internalAddress) === getDomain(address),
  );
}

const getDomain = (address: string): string => address.slice(address.lastIndexOf('@') + 1).toLowerCase();

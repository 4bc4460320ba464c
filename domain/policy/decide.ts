/**
 * The decision about a mail, from all that it depends on and a rule book. Pure: the mail line decides by it, and so do the
 * dry run, the replay of an old decision, and a draft that is tried on the mail of the last days.
 */
import type { CompiledRuleSet } from './compile.ts';
import type { MailFacts, RecipientFacts } from './facts.ts';
import type { RecipientPlan } from './plan.ts';
import { type Copy, UNPROTECTED } from './plan.ts';
import { effectiveFacts, planWithCommands } from './plan-commands.ts';
import { planDelegates } from './plan-delegates.ts';
import { failedLookupsOf, planFailedLookup, withKeysAssumed } from './plan-failed-lookup.ts';
import { planKeys } from './plan-keys.ts';
import { reason } from './reasons.ts';

/** What a decision sees. Whatever a rule could ask stands in here, so that it can be recorded (decision-record.ts). */
export interface DecisionView {
  readonly mail: MailFacts;
  /** Those of the envelope, in its order. */
  readonly recipients: readonly RecipientFacts[];
  /** Whom rules may name beside a recipient (referenced-addresses.ts); absent: nobody. */
  readonly others?: readonly RecipientFacts[];
  /** Rules that said `hold` and that an operator let the mail pass. */
  readonly past: readonly string[];
  /** The partner's own copy of an answer given in the portal: no rule is asked. */
  readonly isPortalCopy: boolean;
  /** Of `mail.commands`: what was written, for a book with other commands (subject-commands.ts). */
  readonly wordsGiven: readonly string[];
}

/** What the decision about one of the recipients sees: a rule may name the others of the envelope, too. */
export const viewOfOne = (view: DecisionView, recipient: RecipientFacts): DecisionView => ({
  ...view,
  recipients: [recipient],
  others: [...view.recipients, ...(view.others ?? [])],
});

/** The rule book that decides about a recipient. */
export type RuleSetFor = (recipient: string) => CompiledRuleSet;

/** One plan for each recipient. */
export function decide(ruleSetFor: RuleSetFor, view: DecisionView): RecipientPlan[] {
  const { mail, recipients, past, isPortalCopy } = view;
  const others = new Map([...recipients, ...(view.others ?? [])].map((one) => [one.address, one]));
  const planOf = (recipient: RecipientFacts, others: ReadonlyMap<string, RecipientFacts>): RecipientPlan => {
    const book = ruleSetFor(recipient.address);
    const planned = planWithCommands(book, mail, recipient, past, others);
    const view = { book, mail: effectiveFacts(mail, planned), recipient, past, others };
    return planDelegates(planKeys(planned, mail, recipient), view);
  };
  const hasFailures = [...others.values()].some((one) => failedLookupsOf(one).length > 0);
  const assumed = hasFailures
    ? new Map([...others].map(([address, one]) => [address, withKeysAssumed(one)]))
    : null;
  return recipients.map((recipient) => {
    if (isPortalCopy) return planPortalCopy(recipient.address);
    const plan = planOf(recipient, others);
    if (!assumed) return plan;
    const withKeys = planOf(withKeysAssumed(recipient), assumed);
    const forwarded = withKeys.copies.flatMap(({ protectFor = '' }) => others.get(protectFor) ?? []);
    const failed = [recipient, ...forwarded].flatMap(failedLookupsOf);
    return planFailedLookup(plan, withKeys, failed, mail);
  });
}

/** The partner's own copy of an answer given in the portal: a PDF, whatever the rules are (SpoolHeader.portalCopy). */
function planPortalCopy(recipient: string): RecipientPlan {
  const copy: Copy = {
    deliverTo: recipient,
    untouched: false,
    decrypt: false,
    verify: null,
    // Unsigned: what came from outside never gets a signature of ours.
    protection: { ...UNPROTECTED, encrypt: 'pdf' },
    headerEdits: [],
  };
  const reasons = [reason('step.portalCopy')];
  return { recipient, rule: null, copies: [copy], end: { kind: 'delivered' }, reasons };
}

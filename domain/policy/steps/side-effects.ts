/** The side effects of a rule, which happen regardless of what becomes of the copies: notifications and key generation. Pure. */

import type { MailFacts, RecipientFacts, SignMethod } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import type { Rule } from '../rules/rule.ts';
import { type ActionByName, findActions } from '../rules/rule-actions.ts';
import { findScanPolicy, type ScanPolicy } from '../scan.ts';
import { canonicalAddresses } from './referenced-addresses.ts';

export interface SideEffects {
  /** The sender is notified of the outcome. */
  readonly acknowledge: boolean;
  readonly alertTo: readonly string[];
  /** The keys to generate, for internal users only. */
  readonly makeKeys: readonly { readonly address: string; readonly kinds: readonly SignMethod[] }[];
  /** The subject is hidden by the encryption, so notifications must not include it. */
  readonly hidesSubject: boolean;
  /** The message is scanned for viruses before any copy is made (plan-scan.ts). */
  readonly scan?: ScanPolicy;
}

/** Adds its steps to `reasons`. Undefined if the rule has no side effects. */
export function collectSideEffects(
  { passes }: Rule,
  mail: MailFacts,
  recipient: RecipientFacts,
  reasons: Reason[],
): SideEffects | undefined {
  const actions = passes.flatMap((pass) => pass.actions);
  const acknowledge = actions.some((action) => action.do === 'acknowledge');
  const alertTo = canonicalAddresses(actions.flatMap((action) => (action.do === 'alert' ? action.to : [])));
  const makeKeys = findActions(passes, 'makeKeys').flatMap((action) =>
    planKeyGeneration(action, mail, recipient, reasons),
  );
  const hidesSubject = isSubjectHidden(findActions(passes, 'encrypt'), mail, recipient);
  if (acknowledge) reasons.push(reason('step.acknowledged'));
  if (alertTo.length > 0) reasons.push(reason('step.alerted', { addresses: alertTo }));
  const scan = findScanPolicy(passes) ?? undefined;
  const hasEffects = acknowledge || hidesSubject || alertTo.length > 0 || makeKeys.length > 0;
  if (!scan && !hasEffects) return undefined;
  return { acknowledge, alertTo, makeKeys, hidesSubject, scan };
}

/** Empty if the action is for someone who is not an internal user. */
function planKeyGeneration(
  action: ActionByName<'makeKeys'>,
  mail: MailFacts,
  recipient: RecipientFacts,
  reasons: Reason[],
): SideEffects['makeKeys'] {
  const internalRecipient = recipient.isOurs ? recipient.address : null;
  const address = action.for === 'sender' ? mail.author : internalRecipient;
  if (address !== null) {
    reasons.push(reason('step.generateKeys', { address }));
    return [{ address, kinds: action.kinds }];
  }
  if (action.for === 'sender') reasons.push(reason('step.noKeysForSender'));
  else reasons.push(reason('step.noKeysForRecipient', { address: recipient.address }));
  return [];
}

const isSubjectHidden = (
  encryptActions: readonly ActionByName<'encrypt'>[],
  mail: MailFacts,
  recipient: RecipientFacts,
): boolean =>
  mail.repeatsHiddenSubject === true ||
  encryptActions.some(({ headers }) => headers === 'hidden') ||
  (encryptActions.length > 0 && recipient.form?.headers === 'hidden');

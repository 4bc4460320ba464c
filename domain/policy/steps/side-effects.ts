/** The side effects of a rule, which happen regardless of what becomes of the copies: notifications and key generation. Pure. */

import type { MailFacts, RecipientFacts, SignMethod } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import type { Rule } from '../rules/rule.ts';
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

/** Undefined if the rule has no side effects. */
export function collectSideEffects(
  { passes }: Rule,
  mail: MailFacts,
  recipient: RecipientFacts,
  reasons: Reason[],
): SideEffects | undefined {
  const actions = passes.flatMap((pass) => pass.actions);
  const acknowledge = actions.some((action) => action.do === 'acknowledge');
  const alertTo = canonicalAddresses(actions.flatMap((action) => (action.do === 'alert' ? action.to : [])));
  const makeKeys = actions.flatMap((action) => {
    if (action.do !== 'makeKeys') return [];
    const internalRecipient = recipient.isOurs ? recipient.address : null;
    const address = action.for === 'sender' ? mail.author : internalRecipient;
    if (address !== null) reasons.push(reason('step.generateKeys', { address }));
    else if (action.for === 'sender') reasons.push(reason('step.noKeysForSender'));
    else reasons.push(reason('step.noKeysForRecipient', { address: recipient.address }));
    return address === null ? [] : [{ address, kinds: action.kinds }];
  });
  const encryptActions = actions.filter((action) => action.do === 'encrypt');
  const hidesSubject =
    mail.repeatsHiddenSubject === true ||
    encryptActions.some(({ headers }) => headers === 'hidden') ||
    (encryptActions.length > 0 && recipient.form?.headers === 'hidden');
  if (acknowledge) reasons.push(reason('step.acknowledged'));
  if (alertTo.length > 0) reasons.push(reason('step.alerted', { addresses: alertTo }));
  const scan = findScanPolicy(passes) ?? undefined;
  const hasEffects = acknowledge || hidesSubject || alertTo.length > 0 || makeKeys.length > 0;
  if (!scan && !hasEffects) return undefined;
  return { acknowledge, alertTo, makeKeys, hidesSubject, scan };
}

/** Decides whether a copy's attachments are moved to webmail and replaced with a link. Pure. */

import type { Action } from '../actions.ts';
import type { MailFacts, Method, RecipientFacts, SmsUnavailableReason } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import type { SignInMethod } from '../sign-in-methods.ts';
import { chooseSignIn, smsCause } from './sign-in.ts';

/** Decimal, as mail clients display sizes. */
const MEGABYTE = 1_000_000;

export type AttachmentChoice =
  | { readonly isLinked: boolean; readonly signIn?: readonly SignInMethod[] }
  /** The rule's fallback if linking is not possible. */
  | { readonly failureAction: 'back-to-sender' | 'hold'; readonly smsObstacle?: SmsUnavailableReason };

const KEEP_ATTACHED: AttachmentChoice = { isLinked: false };

/** `deliverTo` is the address that receives the copy. */
export function chooseAttachmentHandling(
  action: Extract<Action, { do: 'linkFiles' }> | undefined,
  encryption: Method | null,
  mail: MailFacts,
  recipient: RecipientFacts,
  deliverTo: string,
  reasons: Reason[],
): AttachmentChoice {
  if (!action || encryption === 'webmail') return KEEP_ATTACHED;
  const { filesBytes = 0, sizeBytes, isSealed } = mail;
  const isLarge = (isSealed ? sizeBytes : filesBytes) > action.above * MEGABYTE;
  if (!isLarge) return KEEP_ATTACHED;
  const keepReason = reasonToKeepAttached(mail, recipient, deliverTo);
  if (keepReason !== '') {
    reasons.push(reason('step.filesKept', { cause: keepReason }));
    return KEEP_ATTACHED;
  }
  if (recipient.possible.webmail) {
    const steps = [reason('step.filesLinked', { megabytes: action.above })];
    const choice = chooseSignIn(action.signIn, recipient, steps);
    if (!('smsObstacle' in choice)) {
      reasons.push(...steps);
      return { isLinked: true, signIn: choice.signIn };
    }
    reasons.push(reason('step.filesNotLinked', { cause: smsCause(choice.smsObstacle) }));
    if (choice.smsObstacle === 'directory-pending') return { failureAction: 'hold', ...choice };
    return action.otherwise === 'in-the-mail'
      ? KEEP_ATTACHED
      : { failureAction: action.otherwise, ...choice };
  }
  const cause = recipient.impossibleBecause.webmail ?? reason('cause.noWebmailServer');
  reasons.push(reason('step.filesNotLinked', { cause }));
  return action.otherwise === 'in-the-mail' ? KEEP_ATTACHED : { failureAction: action.otherwise };
}

function reasonToKeepAttached({ isSealed }: MailFacts, recipient: RecipientFacts, deliverTo: string): Reason {
  if (isSealed) return reason('cause.protectedBySender');
  if (recipient.isOurs || recipient.comesBack) return reason('cause.internalRecipient');
  return deliverTo === recipient.address ? '' : reason('cause.redirectedCopy');
}

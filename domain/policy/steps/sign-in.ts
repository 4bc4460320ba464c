/** Reduces the sign-in methods of a rule to those that are possible for one recipient. Pure. */

import type { RecipientFacts, SmsUnavailableReason } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import { DEFAULT_SIGN_IN, SIGN_IN_METHODS, type SignInMethod } from '../sign-in-methods.ts';

export type SignInChoice =
  /** Absent if only the password is allowed. */
  | { readonly signIn?: readonly SignInMethod[] }
  /** The rule allows nothing but SMS, which cannot be used. */
  | { readonly smsObstacle: SmsUnavailableReason };

/** Adds its steps to `reasons`, unless no method is left. */
export function chooseSignIn(
  allowed: readonly SignInMethod[] | undefined,
  { sms = 'no-provider' }: RecipientFacts,
  reasons: Reason[],
): SignInChoice {
  if (!allowed) return {};
  const signIn = SIGN_IN_METHODS.filter(
    (method) => allowed.includes(method) && (method !== 'sms' || sms === 'possible'),
  );
  if (sms !== 'possible' && allowed.includes('sms')) {
    if (signIn.length === 0) return { smsObstacle: sms };
    reasons.push(reason('step.noSms', { cause: smsCause(sms) }));
  }
  reasons.push(reason('step.signIn', { methods: signIn.map((method) => reason(`signIn.${method}`)) }));
  return { signIn: signIn.join() === DEFAULT_SIGN_IN.join() ? undefined : signIn };
}

export const smsCause = (obstacle: SmsUnavailableReason): Reason => reason(`cause.sms.${obstacle}`);

interface PlannedCopy {
  readonly linksFiles?: true;
  readonly filesSignIn?: readonly SignInMethod[];
  readonly protection: { readonly signIn?: readonly SignInMethod[] };
}

/** The sign-in methods for a copy's webmail content: its linked files if it has any, otherwise the message. */
export const getMailboxSignInMethods = (copy: PlannedCopy): readonly SignInMethod[] =>
  (copy.linksFiles ? copy.filesSignIn : copy.protection.signIn) ?? DEFAULT_SIGN_IN;

/** The linked files of a PDF open with its password, unless their rule allows only codes. */
export const filesUsePdfPassword = (
  copy: PlannedCopy & { readonly protection: { readonly encrypt: string | null } },
): boolean =>
  copy.linksFiles === true &&
  copy.protection.encrypt === 'pdf' &&
  getMailboxSignInMethods(copy).includes('password');

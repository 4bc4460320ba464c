/** Compares two plans for a recipient by the protection they provide. `asks` holds their side effects. Pure. */

import { METHOD_STRENGTH } from '../facts.ts';
import { serialiseFacts } from '../recorded-facts.ts';
import { SIGN_IN_METHODS, type SignInMethod, weakestSignIn } from '../sign-in-methods.ts';
import type { SideEffects } from '../steps/side-effects.ts';
import type { Copy, Protection, RecipientPlan } from './plan.ts';

/**
 * True if `plan` delivers the same copies as `other` with at least the same protection, or if it delivers nothing and
 * loses nothing (bounce or quarantine).
 */
export function isAtLeastAsProtective(plan: RecipientPlan, other: RecipientPlan): boolean {
  if (!coversSideEffects(plan.asks, other.asks) || other.end.kind === 'deleted') return false;
  if (plan.end.kind === 'back-to-sender' || plan.end.kind === 'hold') return plan.copies.length === 0;
  return (
    plan.end.kind === 'delivered' &&
    other.end.kind === 'delivered' &&
    plan.copies.length === other.copies.length &&
    other.copies.every((copy) => plan.copies.some((candidate) => isCopyAsProtected(candidate, copy)))
  );
}

function isCopyAsProtected(copy: Copy, other: Copy): boolean {
  const serialiseOtherFields = ({ protection: _, untouched: __, ...fields }: Copy): string =>
    serialiseFacts(fields);
  return (
    serialiseOtherFields(copy) === serialiseOtherFields(other) &&
    isAtLeastAsStrong(copy.protection, other.protection)
  );
}

const signInWeakness = (methods: readonly SignInMethod[] = []): number =>
  SIGN_IN_METHODS.indexOf(weakestSignIn(methods));

function isAtLeastAsStrong(protection: Protection, other: Protection): boolean {
  if (protection.stripping === 'all') return true;
  if (other.stripping === 'all')
    return protection.encrypt !== null && protection.encrypt !== 'tls' && protection.headers === 'hidden';
  if (other.stripping) return protection.stripping !== undefined || protection.encrypt !== null;
  const strength = ({ encrypt }: Protection): number => (encrypt === null ? 0 : METHOD_STRENGTH[encrypt]);
  return (
    strength(protection) >= strength(other) &&
    (other.encrypt === null || signInWeakness(protection.signIn) <= signInWeakness(other.signIn)) &&
    (protection.sign !== null || other.sign === null || protection.encrypt === 'webmail') &&
    (other.timeStamp === undefined || protection.timeStamp === other.timeStamp) &&
    (!other.toClient || protection.toClient === true) &&
    (other.headers === 'copied' || protection.headers === 'hidden') &&
    (other.signAs === undefined || protection.signAs === other.signAs)
  );
}

function coversSideEffects(effects: SideEffects | undefined, other: SideEffects | undefined): boolean {
  if (!other) return true;
  if (!effects) return false;
  return (
    (effects.acknowledge || !other.acknowledge) &&
    (effects.scan !== undefined || other.scan === undefined) &&
    (effects.hidesSubject || !other.hidesSubject) &&
    other.alertTo.every((address) => effects.alertTo.includes(address)) &&
    other.makeKeys.every((required) =>
      effects.makeKeys.some((generated) => serialiseFacts(generated) === serialiseFacts(required)),
    )
  );
}

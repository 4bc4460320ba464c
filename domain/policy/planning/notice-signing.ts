/** How the emails about a protected message are signed: its notification, and invitations, reminders and codes. */
import type { Action } from '../actions.ts';
import type { SignMethod } from '../facts.ts';
import { isEnforced } from '../rules/rule.ts';
import type { RuleSet } from '../rules/rule-set.ts';
import type { Copy, DomainSigningMode } from './plan.ts';

export interface NoticeSigning {
  readonly method: SignMethod;
  /** Default: the author's own keys. */
  readonly signAs?: DomainSigningMode | undefined;
  /** Signs only with a publicly trusted certificate. */
  readonly onlyIfTrusted?: true;
}

/**
 * For an email whose message, and therefore whose rule, is not available. It is signed only if every rule that delivers
 * by this method signs, since a signature from a CA that the recipient does not trust causes a warning.
 */
export function findNoticeSigning(
  ruleSet: RuleSet | undefined,
  delivery: 'webmail' | 'pdf',
): NoticeSigning | undefined {
  const signatures = (ruleSet?.rules ?? [])
    .filter(isEnforced)
    .flatMap(({ passes }) => passes)
    .filter(({ actions }) => actions.some((action) => deliversBy(action, delivery)))
    .map(({ actions }) => actions.find((action) => action.do === 'sign'));
  const [first] = signatures;
  if (!first || signatures.includes(undefined)) return undefined;
  const onlyIfTrusted = signatures.some((signature) => signature?.onlyIfTrusted);
  return { method: first.method ?? 'smime', signAs: first.as, onlyIfTrusted: onlyIfTrusted || undefined };
}

function deliversBy(action: Action, delivery: 'webmail' | 'pdf'): boolean {
  if (action.do === 'encrypt') return action.methods.includes(delivery);
  return action.do === 'linkFiles' && delivery === 'webmail';
}

/** The recipient of such a copy may get a notification or an invitation. */
export const causesNotices = ({ protection: { encrypt }, linksFiles }: Copy): boolean =>
  encrypt === 'pdf' || encrypt === 'webmail' || linksFiles === true;

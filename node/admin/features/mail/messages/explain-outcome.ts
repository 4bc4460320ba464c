/**
 * Why a recipient got the mail as it left, or did not get it: the one thing that decided, from the reasons that the line
 * recorded. Pure. The page and the command line make a sentence of it.
 */

import type { Message } from '#domain/kernel/text/message.ts';
import { methodName, reason } from '#domain/policy/reasons.ts';
import { causeOf, type RecipientTrace } from './trace-model.ts';
import { leftAs } from './trace-terms.ts';

/** `method`: smime, openpgp or pdf. `rule` empty: none. */
export type PlainAnswer =
  | { readonly kind: 'encrypted'; readonly method: string; readonly rule: string }
  /** Into the recipient's mailbox in webmail. */
  | { readonly kind: 'mailbox'; readonly rule: string }
  /** By its sender. */
  | { readonly kind: 'encrypted-before'; readonly rule: string }
  /** Nothing of what the rule wants was possible, and it says: send it all the same. */
  | { readonly kind: 'not-possible'; readonly missing: readonly string[]; readonly rule: string }
  | { readonly kind: 'not-asked'; readonly rule: string }
  /** The setting for meeting requests says so. */
  | { readonly kind: 'meeting'; readonly rule: string }
  /** To one of ours: it stays inside. */
  | { readonly kind: 'inside'; readonly rule: string }
  /** `why`: the code or text of the trace. */
  | { readonly kind: 'held' | 'returned'; readonly why: string; readonly rule: string }
  | { readonly kind: 'deleted'; readonly rule: string };

type Decided = Pick<RecipientTrace, 'rule' | 'reasons' | 'reasonCodes' | 'end' | 'why' | 'copies'>;

/** The codes of the fixed texts with which versions before reason codes recorded these steps. */
const LEGACY_STEPS: readonly (readonly [prefix: string, step: Message])[] = [
  ['already encrypted by the sender', reason('step.alreadyEncrypted')],
  ['no encryption possible', reason('step.noEncryption.clear')],
  ['a meeting request, by the setting', reason('step.meeting.signed')],
  ['direction: incoming', reason('step.direction.incoming')],
  ['direction: internal', reason('step.direction.internal')],
  ...(['smime', 'openpgp', 'pdf', 'webmail'] as const).map(
    (method) =>
      [`${method} not possible: `, reason('step.methodUnavailable', { method: methodName(method) })] as const,
  ),
];

const stepsOf = ({ reasons, reasonCodes }: Decided): Message[] =>
  reasonCodes?.filter((one) => typeof one !== 'string') ??
  reasons.flatMap((text) => LEGACY_STEPS.find(([prefix]) => text.startsWith(prefix))?.[1] ?? []);

export function explainOutcome(decided: Decided): PlainAnswer {
  const { rule: name, end, why, copies } = decided;
  const rule = name ?? '';
  // It is the lookup, not the rule, that makes the message wait.
  if (end === 'hold') return { kind: 'held', why, rule: why === 'lookup-pending' ? '' : rule };
  if (end === 'back-to-sender') return { kind: 'returned', why: causeOf({ rule: name, why }), rule };
  if (end === 'deleted') return { kind: 'deleted', rule };
  const ways = copies.map(({ protection }) => leftAs(protection));
  const steps = stepsOf(decided);
  const has = (prefix: string): boolean => steps.some(({ code }) => code.startsWith(prefix));
  // Of several copies the one that says least for the mail: nobody is to read of a green copy beside an open one.
  const method = ways.find((way) => way === 'smime' || way === 'openpgp' || way === 'pdf');
  const isOpen = ways.some((way) => way === 'signed' || way === 'clear' || way === 'untouched');
  if (method && !isOpen) return { kind: 'encrypted', method, rule };
  if (ways.includes('webmail') && !isOpen) return { kind: 'mailbox', rule };
  if (has('step.alreadyEncrypted')) return { kind: 'encrypted-before', rule };
  if (has('step.noEncryption.')) {
    const missing = steps
      .filter(({ code }) => code === 'step.methodUnavailable')
      .map(({ params }) => (params!.method as Message).code.replace('method.', ''));
    return { kind: 'not-possible', missing: [...new Set(missing)], rule };
  }
  if (has('step.meeting.')) return { kind: 'meeting', rule };
  if (has('step.direction.incoming') || has('step.direction.internal')) return { kind: 'inside', rule };
  return { kind: 'not-asked', rule };
}

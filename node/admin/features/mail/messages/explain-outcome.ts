/**
 * Why a recipient got the mail as it left, or did not get it: the one thing that decided, from the reasons that the line
 * recorded. Pure. The page and the command line make a sentence of it.
 */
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

type Decided = Pick<RecipientTrace, 'rule' | 'reasons' | 'end' | 'why' | 'copies'>;

export function plainAnswer({ rule: name, reasons, end, why, copies }: Decided): PlainAnswer {
  const rule = name ?? '';
  // It is the lookup, not the rule, that makes the message wait.
  if (end === 'hold') return { kind: 'held', why, rule: why === 'lookup-pending' ? '' : rule };
  if (end === 'back-to-sender') return { kind: 'returned', why: causeOf({ rule: name, why }), rule };
  if (end === 'deleted') return { kind: 'deleted', rule };
  const ways = copies.map(({ protection }) => leftAs(protection));
  const said = (beginning: string): boolean => reasons.some((reason) => reason.startsWith(beginning));
  // Of several copies the one that says least for the mail: nobody is to read of a green copy beside an open one.
  const method = ways.find((way) => way === 'smime' || way === 'openpgp' || way === 'pdf');
  const isOpen = ways.some((way) => way === 'signed' || way === 'clear' || way === 'untouched');
  if (method && !isOpen) return { kind: 'encrypted', method, rule };
  if (ways.includes('webmail') && !isOpen) return { kind: 'mailbox', rule };
  if (said('already encrypted by the sender')) return { kind: 'encrypted-before', rule };
  if (said('no encryption possible')) {
    const missing = reasons.flatMap((reason) => /^(\w+) not possible: /.exec(reason)?.[1] ?? []);
    return { kind: 'not-possible', missing: [...new Set(missing)], rule };
  }
  if (said('a meeting request, by the setting')) return { kind: 'meeting', rule };
  if (said('direction: incoming') || said('direction: internal')) return { kind: 'inside', rule };
  return { kind: 'not-asked', rule };
}

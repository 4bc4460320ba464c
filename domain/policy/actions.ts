/**
 * The actions of rules, and the passes they stand in. With `rule-set.ts` this is the storage format of a published rule book
 * and the reference of the rule language (docs/guides/rules.md). `plan.ts` says what each comes to.
 */
import { z } from 'zod';
import { FIELD_NAME } from './message-conditions.ts';

const headerName = z.string().regex(FIELD_NAME, 'expected a header field name');
/** A line break would begin a header field of its own. */
const headerValue = z
  .string()
  .max(2000)
  .regex(/^[^\r\n\0]*$/, 'line breaks are not allowed');
const signMethod = z.enum(['smime', 'openpgp']);
const method = z.enum(['smime', 'openpgp', 'pdf', 'webmail']);
const mailbox = z
  .string()
  .max(320)
  .regex(/^[^\s@<>"]+@[^\s@<>"]+$/, 'expected an email address');

/** Of one action; a list of people is the mail server's matter. */
const ADDRESSES_MAX = 20;
const mailboxes = z.array(mailbox).min(1).max(ADDRESSES_MAX);

const actionSchema = z.discriminatedUnion('do', [
  /** The mail leaves exactly as it came. Must stand alone in its pass. */
  z.strictObject({ do: z.literal('nothing') }),
  /** Signed with the method that `encrypt` chose; `method` says which where that cannot sign (none, PDF; default S/MIME); what goes to webmail is not signed. */
  z.strictObject({
    do: z.literal('sign'),
    method: signMethod.optional(),
    form: z.enum(['clear', 'opaque']).default('clear'),
    /** Of S/MIME signatures, when no authority gives one: the mail leaves without, or it waits and then goes back. */
    timeStamp: z.enum(['if-possible', 'required']).optional(),
    /** With the keys of the author's mail domain: always, or where the author has none. Absent: with the author's own. */
    as: z.enum(['domain', 'domain-if-needed']).optional(),
  }),
  z.strictObject({
    do: z.literal('encrypt'),
    /** In order of preference. */
    methods: z.array(method).min(1),
    /** When none of them is possible for the recipient. There is no default: never silently in clear. */
    otherwise: z.enum(['back-to-sender', 'hold', 'clear']),
    /** RFC 9788: what outsiders see of the subject. */
    headers: z.enum(['copied', 'hidden']).default('copied'),
    /** Only what the recipient's own mail program opens. Absent: so for incoming mail alone. */
    to: z.literal('client').optional(),
  }),
  z.strictObject({ do: z.literal('decrypt') }),
  /** `problems`: the subject says it only where something is wrong, or was left closed. */
  z.strictObject({
    do: z.literal('verify'),
    tagSubject: z.union([z.boolean(), z.literal('problems')]).default(false),
    /** The report for people also stands in the text. Absent: only in the header. */
    inBody: z.enum(['top', 'bottom']).optional(),
  }),
  /** The author's keys and certificates, as `{send_keys}` attaches them. */
  z.strictObject({
    do: z.literal('attachKeys'),
    kinds: z.array(signMethod).min(1).default(['smime', 'openpgp']),
  }),
  /** Files that are together larger than `above` megabytes travel by webmail, and a link stands in their place. */
  z.strictObject({
    do: z.literal('linkFiles'),
    above: z.number().positive().max(1000),
    /** When the recipient can have no mailbox there. */
    otherwise: z.enum(['in-the-mail', 'back-to-sender', 'hold']).default('in-the-mail'),
  }),
  z.strictObject({ do: z.literal('addHeader'), name: headerName, value: headerValue }),
  z.strictObject({ do: z.literal('deleteHeader'), name: headerName }),
  z.strictObject({ do: z.literal('backToSender'), text: headerValue.optional() }),
  z.strictObject({ do: z.literal('hold'), reason: headerValue.optional() }),
  z.strictObject({ do: z.literal('delete') }),
  /** The same mail to others, protected for each of them as the pass says; `instead`: its recipient gets none. */
  z.strictObject({ do: z.literal('forward'), to: mailboxes, instead: z.boolean().default(false) }),
  /** Missing keys and certificates are made, whether they are needed for this mail or not. */
  z.strictObject({
    do: z.literal('makeKeys'),
    for: z.enum(['sender', 'recipient']),
    kinds: z.array(signMethod).min(1).default(['smime', 'openpgp']),
  }),
  /** Notifies the sender of the outcome for each recipient. */
  z.strictObject({ do: z.literal('acknowledge') }),
  /** A notice to others: rule, people, time, trace id; nothing of what the mail says. */
  z.strictObject({ do: z.literal('alert'), to: mailboxes }),
]);

export const passSchema = z.strictObject({
  /** Where this copy goes; absent = the recipient of the envelope. */
  deliverTo: mailbox.optional(),
  actions: z.array(actionSchema).min(1),
});

export type Action = z.infer<typeof actionSchema>;
export type Pass = z.infer<typeof passSchema>;

/** How often an action may stand in a pass. `beside`: once, also with one that stands alone, and never as the only one. */
const STANDS: Readonly<Record<Action['do'], 'alone' | 'once' | 'often' | 'beside'>> = {
  nothing: 'alone',
  sign: 'once',
  encrypt: 'once',
  decrypt: 'once',
  verify: 'once',
  attachKeys: 'once',
  linkFiles: 'once',
  addHeader: 'often',
  deleteHeader: 'often',
  backToSender: 'alone',
  hold: 'alone',
  delete: 'alone',
  forward: 'beside',
  makeKeys: 'often',
  acknowledge: 'beside',
  alert: 'beside',
};
const SENDS_NOTHING: readonly Action['do'][] = ['backToSender', 'hold', 'delete'];

/** Its recipient gets no copy of this pass. */
export const isMoved = ({ actions }: Pass): boolean =>
  actions.some((action) => action.do === 'forward' && action.instead);

export const ACTION_NAMES: readonly string[] = Object.keys(STANDS);

/** Passes of one rule that contradict each other, by the index of the pass. */
export function passOrderProblems(passes: readonly Pass[]): [number, string][] {
  const endOf = ({ actions }: Pass): string | null =>
    actions.find((action) => SENDS_NOTHING.includes(action.do))?.do ?? null;
  const isClear = ({ actions }: Pass): boolean => !actions.some((action) => action.do === 'encrypt');
  return passes.flatMap((pass, index): [number, string][] => {
    const ended = passes
      .slice(0, index)
      .map(endOf)
      .find((end) => end !== null);
    if (ended) return [[index, `this pass is never reached: an earlier '${ended}' ends processing`]];
    if (endOf(pass) === 'hold' && index > 0)
      return [
        [index, "'hold' keeps all copies back, those of the passes before it, too: make a rule of its own"],
      ];
    const twice = passes
      .slice(0, index)
      .filter((other) => other.deliverTo === pass.deliverTo && !isMoved(other) && !isMoved(pass))
      .some((other) => endOf(pass) === null && isClear(other) !== isClear(pass));
    return twice ? [[index, 'the same address would receive both an encrypted and an unencrypted copy']] : [];
  });
}

/** What a schema cannot refuse: actions that exclude each other. */
export function passProblems(pass: Pass): string[] {
  const { actions, deliverTo } = pass;
  const words = actions.map((action) => action.do);
  const main = words.filter((word) => STANDS[word] !== 'beside' && word !== 'makeKeys');
  const alone = main.find((word) => STANDS[word] === 'alone');
  const twice = words.filter(
    (word, i) => (STANDS[word] === 'once' || STANDS[word] === 'beside') && words.indexOf(word) !== i,
  );
  const ends = words.find((word) => SENDS_NOTHING.includes(word));
  return [
    ...(alone && main.length > 1 ? [`'${alone}' must be the only action in its pass`] : []),
    ...[...new Set(twice)].map((word) => `'${word}' appears twice`),
    // Else it would leave in clear, or not at all, by a rule that only wanted to tell of it.
    ...(main.length === 0
      ? [`'${words[0]}' must be combined with an action for the message, for example 'nothing'`]
      : []),
    ...(ends && words.includes('forward') ? [`'forward' has no effect together with '${ends}'`] : []),
    ...(isMoved(pass) && deliverTo !== undefined
      ? ["'deliverTo' and 'forward' with 'instead' exclude each other"]
      : []),
  ];
}

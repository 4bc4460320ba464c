/**
 * Rule actions and the passes that contain them. A pass is a list of actions that produces one copy of the message. Together
 * with `rule-set.ts`, this defines the storage format of a published rule set and the rule language (docs/reference/rule-actions.md).
 * `planning/plan-pass.ts` determines the effect of each action.
 */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { type Reason, reason } from './reasons.ts';
import { routeNameSchema } from './route-name.ts';
import { EMAIL_EXPECTED } from './schema-problems.ts';
import { SIGN_IN_METHODS } from './sign-in-methods.ts';

/** Printable ASCII without a colon (RFC 5322 §3.6.8). */
export const FIELD_NAME = /^[!-9;-~]{1,76}$/;

const headerName = z.string().regex(FIELD_NAME, FIELD_MESSAGES.headerFieldName);
/** A line break would inject another header field. */
const headerValue = z
  .string()
  .max(2000)
  .regex(/^[^\r\n\0]*$/, FIELD_MESSAGES.noLineBreaks);
const signMethod = z.enum(['smime', 'openpgp']);
const method = z.enum(['smime', 'openpgp', 'tls', 'pdf', 'webmail']);
const timeStampRequirement = z.enum(['if-possible', 'required']);
const signInMethodsSchema = z.array(z.enum(SIGN_IN_METHODS)).min(1).max(SIGN_IN_METHODS.length);
const mailbox = z
  .string()
  .max(320)
  .regex(/^[^\s@<>"]+@[^\s@<>"]+$/, EMAIL_EXPECTED);

/** Per action. Distribution lists belong on the mail server. */
const ADDRESSES_MAX = 20;
const mailboxes = z.array(mailbox).min(1).max(ADDRESSES_MAX);

const actionSchema = z.discriminatedUnion('do', [
  /** Delivers the message unchanged. Must be the only action in its pass. */
  z.strictObject({ do: z.literal('nothing') }),
  /**
   * Signs with the method that `encrypt` chose. If that method cannot sign (no encryption, or PDF), `method` applies,
   * by default S/MIME. For webmail, it signs the notification.
   */
  z.strictObject({
    do: z.literal('sign'),
    method: signMethod.optional(),
    form: z.enum(['clear', 'opaque']).default('clear'),
    /**
     * Timestamps S/MIME signatures. If no timestamp authority responds, `if-possible` sends the message without a
     * timestamp; `required` defers and eventually bounces it.
     */
    timeStamp: timeStampRequirement.optional(),
    /** Signs with the keys of the author's domain, always or only if the author has none. Default: the author's own keys. */
    as: z.enum(['domain', 'domain-if-needed']).optional(),
    /**
     * Unless the message is encrypted to the recipient's key, signs only with a publicly trusted certificate, or for a
     * recipient who uses the same method. Mail clients warn about any other signature. Default: false.
     */
    onlyIfTrusted: z.boolean().optional(),
  }),
  z.strictObject({
    do: z.literal('encrypt'),
    /** In order of preference. */
    methods: z.array(method).min(1),
    /** What to do if no method is possible for the recipient. There is no default, so mail is never sent unencrypted implicitly. */
    otherwise: z.enum(['back-to-sender', 'hold', 'clear']),
    /** Whether the subject is visible outside the encryption (RFC 9788). */
    headers: z.enum(['copied', 'hidden']).default('copied'),
    /** Encrypts only to keys held by the recipient's mail client. If absent, this applies to incoming mail only. */
    to: z.literal('client').optional(),
    /** How the recipient may sign in to read a webmail message, or to reply to a PDF. Default: with a password. */
    signIn: signInMethodsSchema.optional(),
    /** For a webmail message, if it is shorter than the retention period. The sender can choose another expiry. */
    expiresAfterDays: z.number().int().min(1).max(3650).optional(),
  }),
  z.strictObject({ do: z.literal('decrypt') }),
  /** Has the virus scanners check the message after decryption and before encryption. The result applies to all passes. */
  z.strictObject({
    do: z.literal('scan'),
    infected: z.enum(['hold', 'back-to-sender', 'delete']),
    /** What to do if a part is still encrypted, or exceeds a scanner's limits. */
    unscannable: z.enum(['hold', 'back-to-sender', 'deliver']),
    /** What to do if rspamd classifies the message as spam. Default: deliver it. */
    spam: z.enum(['hold', 'delete', 'deliver']).optional(),
  }),
  /** `problems` tags the subject only if a check failed or something could not be decrypted. */
  z.strictObject({
    do: z.literal('verify'),
    tagSubject: z.union([z.boolean(), z.literal('problems')]).default(false),
    /** Also inserts the readable report into the body. By default it appears only in the header. */
    inBody: z.enum(['top', 'bottom']).optional(),
    /** Delivers clear-signed mail without its signature, for systems that cannot read it. Requires `decrypt`. Default: false. */
    removeSignature: z.boolean().optional(),
  }),
  /** Attaches the author's keys and certificates, like `{send_keys}`. */
  z.strictObject({
    do: z.literal('attachKeys'),
    kinds: z.array(signMethod).min(1).default(['smime', 'openpgp']),
  }),
  /** Moves attachments to webmail and replaces them with a link if their total size exceeds `above` megabytes. */
  z.strictObject({
    do: z.literal('linkFiles'),
    above: z.number().positive().max(1000),
    /** What to do if the recipient cannot have a webmail mailbox. */
    otherwise: z.enum(['in-the-mail', 'back-to-sender', 'hold']).default('in-the-mail'),
    /** How the recipient may sign in to download the files. Default: with a password. */
    signIn: signInMethodsSchema.optional(),
  }),
  z.strictObject({ do: z.literal('addHeader'), name: headerName, value: headerValue }),
  z.strictObject({ do: z.literal('deleteHeader'), name: headerName }),
  z.strictObject({ do: z.literal('backToSender'), text: headerValue.optional() }),
  z.strictObject({ do: z.literal('hold'), reason: headerValue.optional() }),
  z.strictObject({ do: z.literal('delete') }),
  /** Forwards the message, protected for each target as the pass specifies. With `instead`, the original recipient gets no copy. */
  z.strictObject({ do: z.literal('forward'), to: mailboxes, instead: z.boolean().default(false) }),
  /** Sends the copy by the row of `send.routes` with this name, unless the recipient is in one of the gateway's domains. */
  z.strictObject({ do: z.literal('route'), via: routeNameSchema }),
  /** Generates missing keys and certificates, whether or not this message needs them. */
  z.strictObject({
    do: z.literal('makeKeys'),
    for: z.enum(['sender', 'recipient']),
    kinds: z.array(signMethod).min(1).default(['smime', 'openpgp']),
  }),
  /** Notifies the sender of the outcome for each recipient. */
  z.strictObject({ do: z.literal('acknowledge') }),
  /** Sends the sender a signed proof of delivery for each recipient, like `{proof}`. */
  z.strictObject({
    do: z.literal('proof'),
    /** With `required`, the proof waits for a timestamp authority. The message never does. */
    timeStamp: timeStampRequirement.optional(),
  }),
  /** Sends a notification with the rule, sender, recipients, time and trace ID, but none of the message's content. */
  z.strictObject({ do: z.literal('alert'), to: mailboxes }),
]);

export const passSchema = z.strictObject({
  /** The address that receives this copy. Default: the envelope recipient. */
  deliverTo: mailbox.optional(),
  actions: z.array(actionSchema).min(1),
});

export type Action = z.infer<typeof actionSchema>;
export type Pass = z.infer<typeof passSchema>;

/**
 * How often an action may appear in a pass. `auxiliary`: once, even next to an `exclusive` action, but
 * never as the only action.
 */
const CARDINALITY: Readonly<Record<Action['do'], 'exclusive' | 'once' | 'repeatable' | 'auxiliary'>> = {
  nothing: 'exclusive',
  sign: 'once',
  encrypt: 'once',
  decrypt: 'once',
  scan: 'auxiliary',
  verify: 'once',
  attachKeys: 'once',
  linkFiles: 'once',
  addHeader: 'repeatable',
  deleteHeader: 'repeatable',
  backToSender: 'exclusive',
  hold: 'exclusive',
  delete: 'exclusive',
  forward: 'auxiliary',
  route: 'auxiliary',
  makeKeys: 'repeatable',
  acknowledge: 'auxiliary',
  proof: 'auxiliary',
  alert: 'auxiliary',
};
export const TERMINAL_ACTIONS: readonly Action['do'][] = ['backToSender', 'hold', 'delete'];

/** Whether the pass forwards the message instead of delivering it to the original recipient. */
export const isRedirected = ({ actions }: Pass): boolean =>
  actions.some((action) => action.do === 'forward' && action.instead);

/** The sign-in methods that an action names. */
export const getSignInMethods = (action: Action): z.infer<typeof signInMethodsSchema> | undefined =>
  'signIn' in action ? action.signIn : undefined;

export const ACTION_NAMES: readonly string[] = Object.keys(CARDINALITY);

/** Finds passes of a rule that contradict each other. Each problem is returned with the index of its pass. */
export function findPassOrderProblems(passes: readonly Pass[]): [number, Reason][] {
  const findTerminalAction = ({ actions }: Pass): string | null =>
    actions.find((action) => TERMINAL_ACTIONS.includes(action.do))?.do ?? null;
  const isUnencrypted = ({ actions }: Pass): boolean => !actions.some((action) => action.do === 'encrypt');
  return passes.flatMap((pass, index): [number, Reason][] => {
    const earlierTerminal = passes
      .slice(0, index)
      .map(findTerminalAction)
      .find((terminalAction) => terminalAction !== null);
    if (earlierTerminal) return [[index, reason('problem.passUnreached', { action: earlierTerminal })]];
    if (findTerminalAction(pass) === 'hold' && index > 0)
      return [
        [index, "'hold' keeps all copies back, those of the passes before it, too: make a rule of its own"],
      ];
    const hasScan = ({ actions }: Pass): boolean => actions.some((action) => action.do === 'scan');
    if (hasScan(pass) && passes.slice(0, index).some(hasScan))
      return [[index, reason('problem.actionTwice', { action: 'scan' })]];
    const hasConflictingCopy = passes
      .slice(0, index)
      .filter((other) => other.deliverTo === pass.deliverTo && !isRedirected(other) && !isRedirected(pass))
      .some((other) => findTerminalAction(pass) === null && isUnencrypted(other) !== isUnencrypted(pass));
    return hasConflictingCopy ? [[index, reason('problem.bothCopies')]] : [];
  });
}

/** Finds mutually exclusive actions, which the schema cannot detect. */
export function findPassProblems(pass: Pass): Reason[] {
  const { actions, deliverTo } = pass;
  const names = actions.map((action) => action.do);
  const mainActions = names.filter((name) => CARDINALITY[name] !== 'auxiliary' && name !== 'makeKeys');
  const exclusiveAction = mainActions.find((name) => CARDINALITY[name] === 'exclusive');
  const duplicates = names.filter(
    (name, i) =>
      (CARDINALITY[name] === 'once' || CARDINALITY[name] === 'auxiliary') && names.indexOf(name) !== i,
  );
  const terminal = names.find((name) => TERMINAL_ACTIONS.includes(name));
  return [
    ...(exclusiveAction && mainActions.length > 1
      ? [reason('problem.actionAlone', { action: exclusiveAction })]
      : []),
    ...[...new Set(duplicates)].map((name) => reason('problem.actionTwice', { action: name })),
    // Otherwise a rule that was only meant to notify someone would send the message unencrypted, or not at all.
    ...(mainActions.length === 0 ? [reason('problem.mainActionMissing', { action: String(names[0]) })] : []),
    // Without `decrypt`, opaque and inline signatures would stay.
    ...(actions.some((action) => action.do === 'verify' && action.removeSignature) &&
    !names.includes('decrypt')
      ? [reason('problem.removalNeedsDecrypt')]
      : []),
    ...(terminal && names.includes('forward') ? [`'forward' has no effect together with '${terminal}'`] : []),
    ...(terminal && names.includes('scan') ? [`'scan' has no effect together with '${terminal}'`] : []),
    ...(terminal && names.includes('route') ? [reason('problem.routeUnused', { action: terminal })] : []),
    ...(isRedirected(pass) && deliverTo !== undefined
      ? ["'deliverTo' and 'forward' with 'instead' exclude each other"]
      : []),
  ];
}

/** A header change that an action makes to a copy. */
export type HeaderEdit =
  | { readonly kind: 'add'; readonly name: string; readonly value: string }
  | { readonly kind: 'delete'; readonly name: string };

/** Lists every action, so that a new one does not compile until it is handled here. */
export function toHeaderEdits(action: Action): HeaderEdit[] {
  switch (action.do) {
    case 'addHeader':
      return [{ kind: 'add', name: action.name, value: action.value }];
    case 'deleteHeader':
      return [{ kind: 'delete', name: action.name }];
    case 'sign':
    case 'encrypt':
    case 'decrypt':
    case 'verify':
    case 'attachKeys':
    case 'linkFiles':
    case 'nothing':
    case 'hold':
    case 'delete':
    case 'backToSender':
    case 'forward':
    case 'route':
      return []; // See plan-pass.ts.
    case 'scan':
      return []; // See plan-scan.ts.
    case 'proof':
      return []; // See plan-proof.ts.
    case 'acknowledge':
    case 'alert':
    case 'makeKeys':
      return []; // See side-effects.ts.
  }
}

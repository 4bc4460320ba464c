/**
 * Rule actions and the passes that contain them. A pass is a list of actions that produces one copy of the message. Together
 * with `rule-set.ts`, this defines the storage format of a published rule set and the rule language (docs/reference/rule-actions.md).
 * `planning/plan-pass.ts` determines the effect of each action.
 */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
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
  /**
   * Withholds the message until its sender confirms the recipient, by default only if it is protected. The only action of
   * its rule, which never ends evaluation (planning/plan-questions.ts).
   */
  z.strictObject({ do: z.literal('askSender'), about: z.enum(['protected', 'all']).optional() }),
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

type Cardinality = 'exclusive' | 'once' | 'repeatable' | 'auxiliary';

/**
 * How often an action may appear in a pass. `auxiliary`: once, even next to an `exclusive` action, but
 * never as the only action.
 */
export const CARDINALITY: Readonly<Record<Action['do'], Cardinality>> = {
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
  askSender: 'exclusive',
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
    case 'askSender':
      return []; // See plan-questions.ts.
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

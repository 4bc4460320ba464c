/** Builds a rule set from an administrator's choices: when and how to encrypt, and how to treat other mail. Pure. */

import { z } from 'zod';
import type { Action } from '../actions.ts';
import { SECURE_WORDS } from '../commands/foreign-keywords.ts';
import { SMS_WORD } from '../commands/subject-commands.ts';
import type { Rule } from '../rules/rule.ts';
import type { ActionByName } from '../rules/rule-actions.ts';
import type { RuleSet } from '../rules/rule-set.ts';
import { EMAIL_EXPECTED } from '../schema-problems.ts';
import { UNNOTICED_ENCRYPTION, withContentTemplate } from './content-templates.ts';
import { DEFAULT_RULE_SET } from './default-rule-set.ts';
import { RECIPIENT_CHECKS, recipientCheckRule } from './recipient-check.ts';
import { CONTENT_TEMPLATES } from './template-names.ts';

/** The webmail choices differ in how the recipient signs in: with a code by email or by SMS, or with a password. */
export const WITHOUT_KEY_CHOICES = [
  'webmail-email',
  'webmail-sms',
  'webmail-password',
  'pdf',
  'bounce',
] as const;
export const OTHER_MAIL_CHOICES = ['unchanged', 'encrypt-if-possible'] as const;

const SENDERS_MAX = 1000;
const ARCHIVES_MAX = 20;

const senderPattern = z.string().trim().min(1).max(320);
/** A pattern could exempt a whole domain from encryption. It must also fit into a rule's name. */
const archiveAddress = z
  .string()
  .trim()
  .max(160)
  .regex(/^[^\s@<>"*?/,;:]+@[^\s@<>"*?/,;:]+$/, EMAIL_EXPECTED);

export const ruleChoicesSchema = z.strictObject({
  /** Encrypts all outgoing mail, so that `senders` and `otherMail` have no effect. */
  always: z.boolean().default(false),
  /** Encrypts if the subject contains `[secure]` or `{secure}`. */
  keyword: z.boolean().default(true),
  content: z.array(z.enum(CONTENT_TEMPLATES)).max(CONTENT_TEMPLATES.length).default([]),
  /** Whether the content rules also encrypt what they cannot read, which includes every photo and scan. */
  encryptUnreadable: z.boolean().default(true),
  /**
   * What happens to a message with only weak evidence of such content, if neither a key nor verified TLS is possible.
   * Default: `unencrypted`.
   */
  weakEvidence: z.enum(['unencrypted', 'webmail']).optional(),
  /** Address patterns of the senders whose mail is always encrypted. */
  senders: z.array(senderPattern).max(SENDERS_MAX).default([]),
  /** What a recipient without an S/MIME certificate or OpenPGP key gets. */
  withoutKey: z.enum(WITHOUT_KEY_CHOICES).default('webmail-email'),
  /** What happens to outgoing mail that need not be encrypted. */
  otherMail: z.enum(OTHER_MAIL_CHOICES).default('unchanged'),
  /**
   * When the sender of a protected message is asked to confirm a recipient. Default: `look-alike` for a new installation;
   * otherwise the published rules that ask the sender stay as they are.
   */
  checkRecipients: z.enum(RECIPIENT_CHECKS).optional(),
  /** The addresses of external archives that receive the mail server's journal reports. */
  journalArchives: z.array(archiveAddress).max(ARCHIVES_MAX).default([]),
  /** Sends journal reports even without verified TLS, for an archive in your own network. By default they are quarantined. */
  journalWithoutTls: z.boolean().optional(),
});

export type RuleChoices = z.infer<typeof ruleChoicesSchema>;

type Encrypt = ActionByName<'encrypt'>;

/** The names of the sender list and of its rule. */
interface SenderNames {
  readonly list: string;
  readonly rule: string;
}

const LISTED_SENDERS: SenderNames = { list: 'always-encrypted', rule: 'Listed senders, always encrypted' };

const OUTGOING = { direction: 'outgoing' } as const;
const SIGN: Action = { do: 'sign', form: 'clear', onlyIfTrusted: true };
const ENCRYPT_IF_POSSIBLE: Action = {
  do: 'encrypt',
  methods: ['smime', 'openpgp'],
  otherwise: 'clear',
  headers: 'copied',
};

const METHODS: Readonly<
  Record<RuleChoices['withoutKey'], Pick<Encrypt, 'methods' | 'signIn' | 'otherwise'>>
> = {
  // This works for any recipient, so a failure needs an administrator. An example is a message without an
  // internal author, whose bounce would go outside.
  'webmail-email': { methods: ['smime', 'openpgp', 'webmail'], signIn: ['email'], otherwise: 'hold' },
  'webmail-sms': { methods: ['smime', 'openpgp', 'webmail'], signIn: ['sms'], otherwise: 'back-to-sender' },
  'webmail-password': { methods: ['smime', 'openpgp', 'webmail'], otherwise: 'back-to-sender' },
  pdf: { methods: ['smime', 'openpgp', 'pdf'], otherwise: 'back-to-sender' },
  bounce: { methods: ['smime', 'openpgp'], otherwise: 'back-to-sender' },
};

function outgoingRule(name: string, condition: Rule['when'] | null, actions: Action[]): Rule {
  return { name, when: condition ? { all: [OUTGOING, condition] } : OUTGOING, passes: [{ actions }] };
}

export function ruleSetFromChoices(choices: RuleChoices, senderNames: SenderNames = LISTED_SENDERS): RuleSet {
  const { always, keyword, senders, withoutKey, checkRecipients = 'off' } = choices;
  const encrypt: Action[] = [SIGN, { do: 'encrypt', ...METHODS[withoutKey], headers: 'copied' }];
  const hasSenders = senders.length > 0 && !always;
  const outgoing = outgoingRules(choices, encrypt, hasSenders ? senderNames : null);
  let ruleSet = toPlainCopy({
    version: 1,
    lists: hasSenders ? { [senderNames.list]: senders } : undefined,
    commands: keyword ? keywordCommands(choices) : {},
    stripAutomaticMessages: true,
    ignoreRedirectedPictures: (choices.content.length > 0 && choices.encryptUnreadable) || undefined,
    rules: [
      ...journalRules(choices),
      ...DEFAULT_RULE_SET.rules.flatMap((rule) => (rule.name === 'Outgoing' ? outgoing : [rule])),
      ...(checkRecipients === 'off' ? [] : [recipientCheckRule(checkRecipients)]),
    ],
  });
  const { encryptUnreadable } = choices;
  const options = { precaution: precautionFor(choices), monitor: false, encryptUnreadable };
  for (const template of choices.content)
    ruleSet = withContentTemplate(ruleSet, template, options) ?? ruleSet;
  return toPlainCopy(ruleSet);
}

/** If the other choices use no webmail, the sign-in is a code by email, which asks nothing of the sender. */
function precautionFor({ weakEvidence, withoutKey }: RuleChoices): Encrypt {
  if (weakEvidence !== 'webmail') return UNNOTICED_ENCRYPTION;
  const webmail = METHODS[withoutKey.startsWith('webmail') ? withoutKey : 'webmail-email'];
  return { ...UNNOTICED_ENCRYPTION, ...webmail, methods: [...UNNOTICED_ENCRYPTION.methods, 'webmail'] };
}

/** The choice that comes closest to an `encrypt` action. Of several ways to sign in, it takes the strongest. */
export function findWithoutKeyChoice({ methods, signIn = ['password'] }: Encrypt): RuleChoices['withoutKey'] {
  const method = methods.find((name) => name === 'webmail' || name === 'pdf');
  if (method !== 'webmail') return method ?? 'bounce';
  if (signIn.includes('password')) return 'webmail-password';
  return signIn.includes('sms') ? 'webmail-sms' : 'webmail-email';
}

/** Whether the rules for these choices need a webmail server. */
export const usesWebmail = ({ withoutKey, weakEvidence, always, content }: RuleChoices): boolean =>
  withoutKey.startsWith('webmail') || (weakEvidence === 'webmail' && !always && content.length > 0);

/** `senderNames` is null if there is no rule for listed senders. */
function outgoingRules(choices: RuleChoices, encrypt: Action[], senderNames: SenderNames | null): Rule[] {
  const { always, keyword } = choices;
  const rules: Rule[] = [];
  if (keyword)
    rules.push(outgoingRule('Bounce a mistyped [secure]', { command: 'mistyped' }, [{ do: 'backToSender' }]));
  if (senderNames)
    rules.push(outgoingRule(senderNames.rule, { sender: `list:${senderNames.list}` }, encrypt));
  if (keyword && !always)
    rules.push(outgoingRule('Marked with [secure] or {secure}', { command: 'secure' }, encrypt));
  rules.push(outgoingRule('Protected conversation', { protectedConversation: true }, encrypt));
  if (always) rules.push(outgoingRule('Outgoing, always encrypted', null, encrypt));
  else rules.push(...otherMailRules(choices));
  return rules;
}

/** Without shared objects, which YAML would print as aliases, and without undefined keys, which would fix the order of keys set later. */
const toPlainCopy = (ruleSet: RuleSet): RuleSet => JSON.parse(JSON.stringify(ruleSet));

function keywordCommands({ withoutKey }: RuleChoices): RuleSet['commands'] {
  const secure = [...SECURE_WORDS, ...SECURE_WORDS.map((word) => `[${word}]`)];
  // A sender who gives a mobile number expects the message to be encrypted.
  if (withoutKey === 'webmail-sms') secure.push(SMS_WORD, '[sms:]');
  return { secure, mistyped: '~secure' };
}

function otherMailRules({ otherMail }: RuleChoices): Rule[] {
  if (otherMail === 'unchanged') return [outgoingRule('Other outgoing mail', null, [{ do: 'nothing' }])];
  return [
    outgoingRule('Outgoing, encrypted where possible', { senderIsOurs: true }, [SIGN, ENCRYPT_IF_POSSIBLE]),
    // For example, mail that a mailbox forwards. The gateway cannot sign it, and it must not bounce for that reason.
    outgoingRule('Outgoing from other senders', null, [ENCRYPT_IF_POSSIBLE]),
  ];
}

/**
 * Matches by recipient, because anyone can forge the header field of a journal report. `deliverTo` makes the message an
 * archive copy, which is exempt from the encryption of protected conversations.
 */
function journalRules({ journalArchives, journalWithoutTls }: RuleChoices): Rule[] {
  const action: Action = journalWithoutTls
    ? { do: 'nothing' }
    : { do: 'encrypt', methods: ['tls'], otherwise: 'hold', headers: 'copied' };
  return [...new Set(journalArchives)].map((address) => ({
    name: `Journal reports to ${address}`,
    when: { all: [OUTGOING, { recipient: address }] },
    passes: [{ deliverTo: address, actions: [action] }],
  }));
}

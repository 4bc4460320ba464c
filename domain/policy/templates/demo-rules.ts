/**
 * The rules that a new gateway has in demo mode, so that the demo mailbox can show every method. They are ordinary rules,
 * limited to the sample domains, and never send a message unencrypted. Pure.
 */

import type { Action } from '../actions.ts';
import { SECURE_WORDS } from '../commands/foreign-keywords.ts';
import { type Condition, referencedCommands } from '../conditions/condition.ts';
import { conjuncts } from '../conditions/rule-overlap.ts';
import type { Rule } from '../rules/rule.ts';
import type { RuleSet } from '../rules/rule-set.ts';
import { matchesAllOutgoing } from './outgoing-rules.ts';
import { RECIPIENT_CHECK_FORMAT } from './recipient-check.ts';

/** The domain of the sample users. */
const SENDER_DOMAIN = 'example.org';
/** The domain of the sample recipients who have no key. */
export const DEMO_PATIENT_DOMAIN = 'patient.example';
export const DEMO_PDF_RECIPIENT = `paula@${DEMO_PATIENT_DOMAIN}`;
export const DEMO_WEBMAIL_RECIPIENT = `walter@${DEMO_PATIENT_DOMAIN}`;
/** The log format that has everything the encrypting rules use. */
export const DEMO_RULES_FORMAT = 5;

const NAME_PREFIX = 'Demo: ';
const SECURE_COMMAND = [...SECURE_WORDS, ...SECURE_WORDS.map((word) => `[${word}]`)];

type Encryption = Pick<Extract<Action, { do: 'encrypt' }>, 'methods' | 'signIn'>;

function demoRule(name: string, conditions: readonly Condition[], encryption: Encryption): Rule {
  const actions: Action[] = [
    { do: 'sign', form: 'clear', onlyIfTrusted: true },
    { do: 'encrypt', ...encryption, otherwise: 'back-to-sender', headers: 'copied' },
  ];
  return {
    name: NAME_PREFIX + name,
    when: { all: [{ direction: 'outgoing' }, ...conditions] },
    passes: [{ actions }],
  };
}

const KEY_OR_WEBMAIL: Encryption = { methods: ['smime', 'openpgp', 'webmail', 'pdf'], signIn: ['email'] };
const HEALTH_WORDS = ['discharge letter*', 'lab result*', 'diagnosis', 'medication*'];

const DEMO_RULES: readonly Rule[] = [
  demoRule('PDF for Paula', [{ recipient: DEMO_PDF_RECIPIENT }], { methods: ['pdf'] }),
  demoRule('webmail for Walter', [{ recipient: DEMO_WEBMAIL_RECIPIENT }], {
    methods: ['webmail'],
    signIn: ['email'],
  }),
  demoRule(
    'health data',
    [{ recipient: DEMO_PATIENT_DOMAIN }, { content: { words: HEALTH_WORDS, unreadable: 'match' } }],
    KEY_OR_WEBMAIL,
  ),
  demoRule('marked [secure]', [{ sender: SENDER_DOMAIN }, { command: 'secure' }], KEY_OR_WEBMAIL),
];

const DEMO_RECIPIENT_CHECK: Rule = {
  name: `${NAME_PREFIX}check recipients`,
  when: {
    all: [{ direction: 'outgoing' }, { sender: SENDER_DOMAIN }, { command: 'secure' }, { lookAlike: true }],
  },
  passes: [{ actions: [{ do: 'askSender' }] }],
};

/** Inserts the demo rules that the log format allows. Those that encrypt go above the general rule for outgoing mail. */
export function withDemoRules(ruleSet: RuleSet, format = RECIPIENT_CHECK_FORMAT): RuleSet {
  const rules = ruleSet.rules.toSpliced(ruleSet.rules.findIndex(matchesAllOutgoing), 0, ...DEMO_RULES);
  return {
    ...ruleSet,
    commands: { secure: SECURE_COMMAND, ...ruleSet.commands },
    rules: format >= RECIPIENT_CHECK_FORMAT ? [...rules, DEMO_RECIPIENT_CHECK] : rules,
  };
}

const SAMPLE_RECIPIENTS = [DEMO_PDF_RECIPIENT, DEMO_WEBMAIL_RECIPIENT, DEMO_PATIENT_DOMAIN];

const isSampleCondition = (condition: Condition): boolean =>
  ('recipient' in condition && SAMPLE_RECIPIENTS.some((address) => address === condition.recipient)) ||
  ('sender' in condition && condition.sender === SENDER_DOMAIN);

/** A demo rule that an operator has renamed, or extended to real addresses, is the operator's own. */
export const isDemoRule = ({ name, when }: Rule): boolean =>
  name.startsWith(NAME_PREFIX) && conjuncts(when).some(isSampleCondition);

/** Also removes the demo's subject command, unless an operator has changed or used it. Null if there are no demo rules. */
export function withoutDemoRules(ruleSet: RuleSet): RuleSet | null {
  const rules = ruleSet.rules.filter((rule) => !isDemoRule(rule));
  if (rules.length === ruleSet.rules.length) return null;
  const { secure, ...otherCommands } = ruleSet.commands;
  const isUsed =
    ruleSet.conversationOverride === 'secure' ||
    Object.values(otherCommands).flat().includes('~secure') ||
    rules.some(({ when }) => referencedCommands(when).includes('secure'));
  const isUnchanged = JSON.stringify(secure) === JSON.stringify(SECURE_COMMAND);
  return { ...ruleSet, commands: isUnchanged && !isUsed ? otherCommands : ruleSet.commands, rules };
}

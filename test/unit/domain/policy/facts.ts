/** Facts for rule tests: a message from alice@example.org to a partner who has every kind of key. */
import assert from 'node:assert/strict';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { decide } from '#domain/policy/planning/decide.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { type CompiledRuleSet, compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';

export const mail: MailFacts = {
  zone: 'inside',
  listener: 'inside',
  peerTls: false,
  receivedAtMs: 0,
  sender: 'alice@example.org',
  author: 'alice@example.org',
  whyNotOurs: '',
  isBounce: false,
  senderIsOurs: true,
  senderEnrolled: false,
  subject: 'Hello',
  sizeBytes: 1000,
  attachments: [],
  priority: 'normal',
  sensitivity: null,
  labels: [],
  isEncrypted: false,
  isSigned: false,
  isCalendar: false,
  isSealed: false,
  commands: new Set(),
  header: () => [],
};

export const partner: RecipientFacts = {
  address: 'bob@partner.example',
  isOurs: false,
  enrolled: false,
  possible: { smime: true, openpgp: true, pdf: true },
  impossibleBecause: { smime: '', openpgp: '', pdf: '' },
  hasPdfPassword: false,
};

/** `otherKeys` holds the rule set's other keys. */
export function compileRules(rules: readonly unknown[], otherKeys: object = {}): CompiledRuleSet {
  const parsed = parseRuleSet({ version: 1, ...otherKeys, rules });
  assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
  return compileRuleSet(parsed.ruleSet);
}

/** The plan as it is recorded, without the fields that are undefined. */
export function planRecipient(
  ruleSet: CompiledRuleSet,
  message: MailFacts,
  recipient: RecipientFacts,
  past: readonly string[] = [],
  others: ReadonlyMap<string, RecipientFacts> = new Map(),
): RecipientPlan {
  const view = { mail: message, recipients: [recipient], others: [...others.values()], past };
  const [plan] = decide(() => ruleSet, { ...view, isPortalCopy: false, wordsGiven: [] });
  return JSON.parse(JSON.stringify(plan));
}

const ruleFor = (when: unknown) => ({ name: 'x', when, passes: [{ actions: [{ do: 'delete' }] }] });

export const conditionHolds = (
  when: unknown,
  otherKeys: object = {},
  mailOverrides: Partial<MailFacts> = {},
): boolean =>
  planRecipient(compileRules([ruleFor(when)], otherKeys), { ...mail, ...mailOverrides }, partner).rule ===
  'x';

const formatProblems = (problems: readonly { path: string; message: string }[]): string =>
  problems.map(({ path, message }) => `${path}: ${message}`).join('; ');

export function ruleProblems(rules: readonly unknown[], otherKeys: object = {}): string {
  const parsed = parseRuleSet({ version: 1, ...otherKeys, rules });
  return 'problems' in parsed ? formatProblems(parsed.problems) : '';
}

export function ruleWarnings(rules: readonly unknown[], otherKeys: object = {}): string {
  const parsed = parseRuleSet({ version: 1, ...otherKeys, rules });
  assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
  return formatProblems(parsed.warnings);
}

export const refusal = (when: unknown, otherKeys: object = {}): string =>
  ruleProblems([ruleFor(when)], otherKeys);
export const conditionWarnings = (when: unknown, otherKeys: object = {}): string =>
  ruleWarnings([ruleFor(when)], otherKeys);

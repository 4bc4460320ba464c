/** Facts for rule tests: a message from alice@example.org to a partner who has every kind of key. */
import assert from 'node:assert/strict';
import { type CompiledRuleSet, compileRuleSet } from '#domain/policy/compile.ts';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { planRecipient } from '#domain/policy/plan.ts';
import { parseRuleSet } from '#domain/policy/rule-set.ts';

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

/** `beside` holds the rule set's other keys. */
export function book(rules: readonly unknown[], beside: object = {}): CompiledRuleSet {
  const read = parseRuleSet({ version: 1, ...beside, rules });
  assert.ok('book' in read, JSON.stringify(read));
  return compileRuleSet(read.book);
}

const ruleFor = (when: unknown) => ({ name: 'x', when, passes: [{ actions: [{ do: 'delete' }] }] });

export const holds = (when: unknown, beside: object = {}, m: Partial<MailFacts> = {}): boolean =>
  planRecipient(book([ruleFor(when)], beside), { ...mail, ...m }, partner).rule === 'x';

const linesOf = (told: readonly { path: string; message: string }[]): string =>
  told.map(({ path, message }) => `${path}: ${message}`).join('; ');

export function problemsOf(rules: readonly unknown[], beside: object = {}): string {
  const read = parseRuleSet({ version: 1, ...beside, rules });
  return 'problems' in read ? linesOf(read.problems) : '';
}

export function doubtsOf(rules: readonly unknown[], beside: object = {}): string {
  const read = parseRuleSet({ version: 1, ...beside, rules });
  assert.ok('book' in read, JSON.stringify(read));
  return linesOf(read.doubts);
}

export const refusal = (when: unknown, beside: object = {}): string => problemsOf([ruleFor(when)], beside);
export const doubt = (when: unknown, beside: object = {}): string => doubtsOf([ruleFor(when)], beside);

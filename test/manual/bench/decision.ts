/**
 * The decision benchmark: the decision for 20 recipients under a rule set of 1,000 rules, of which only the last
 * matches.
 */

import type { Condition } from '#domain/policy/conditions/condition.ts';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { decide } from '#domain/policy/planning/decide.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { type BenchRow, figureRow, quantile } from './bench-row.ts';
import { ROUNDS } from './scale.ts';

const RULES = 1000;
const RECIPIENTS = 20;
const DECISIONS = 1000;

/** The most common kinds of condition. None matches the message below. */
export function buildCondition(n: number): Condition {
  const kinds: Condition[] = [
    { recipient: `person-${n}@partner-${n}.example` },
    { recipient: `*@*.branch-${n}.example` },
    { all: [{ direction: 'outgoing' }, { subjectContains: `project ${n}` }] },
    {
      any: [{ sender: `boss-${n}@example.org` }, { header: { name: 'X-Class', matches: `/^class ${n}$/` } }],
    },
    { all: [{ attachment: { name: `*.type${n}` } }, { not: { sizeOver: 1000 } }] },
  ];
  return kinds[n % kinds.length] as Condition;
}

function ruleSet() {
  const passes = [
    {
      actions: [
        { do: 'sign' },
        { do: 'encrypt', methods: ['smime', 'openpgp'], otherwise: 'back-to-sender' },
      ],
    },
  ];
  const rules = Array.from({ length: RULES }, (_, n) => ({
    name: `rule ${n}`,
    when: n === RULES - 1 ? { always: true } : buildCondition(n),
    passes,
  }));
  const read = parseRuleSet({ version: 1, rules });
  if ('problems' in read) throw new Error(JSON.stringify(read.problems[0]));
  return compileRuleSet(read.ruleSet);
}

const MAIL: MailFacts = {
  zone: 'inside',
  listener: 'inside',
  peerTls: true,
  receivedAtMs: 0,
  sender: 'alice@example.org',
  author: 'alice@example.org',
  whyNotOurs: '',
  isBounce: false,
  senderIsOurs: true,
  senderEnrolled: true,
  subject: 'Minutes of the meeting on Monday',
  sizeBytes: 10_240,
  attachments: [
    { name: 'minutes.pdf', type: 'application/pdf' },
    { name: 'picture.jpeg', type: 'image/jpeg' },
  ],
  priority: 'normal',
  sensitivity: null,
  labels: [],
  isEncrypted: false,
  isSigned: false,
  isCalendar: false,
  isSealed: false,
  commands: new Set(),
  header: (name) => (name.toLowerCase() === 'x-class' ? ['class none'] : []),
};

export async function bench(): Promise<BenchRow[]> {
  const benchRules = ruleSet();
  const recipients: RecipientFacts[] = Array.from({ length: RECIPIENTS }, (_, n) => ({
    address: `someone-${n}@partner.example`,
    isOurs: false,
    enrolled: false,
    possible: { smime: n % 2 === 0, openpgp: true, pdf: true },
    impossibleBecause: { smime: 'no certificate', openpgp: '', pdf: '' },
    hasPdfPassword: false,
  }));
  const measure = (): number => {
    const started = performance.now();
    const mail = { ...MAIL }; // A new one each time, so that nothing is cached.
    decide(() => benchRules, { mail, recipients, past: [], isPortalCopy: false, wordsGiven: [] });
    return performance.now() - started;
  };
  for (let i = 0; i < 50; i++) measure(); // Warms up the JIT compiler.
  const p99 = Array.from({ length: ROUNDS }, () =>
    quantile(Array.from({ length: DECISIONS }, measure), 0.99),
  );
  return [figureRow('P22', `decision, ${RULES} rules × ${RECIPIENTS} recipients, p99`, 'ms', p99)];
}

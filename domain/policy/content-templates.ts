/** Ready-made content rules for health, finance and legal mail, which can be added to any rule set. Pure. */
import type { Detector } from './content/content-query.ts';
import {
  FINANCE_DOCUMENTS,
  FINANCE_TERMS,
  HEALTH_DOCUMENTS,
  HEALTH_TERMS,
  LEGAL_DOCUMENTS,
  LEGAL_TERMS,
} from './content-template-terms.ts';
import { partialMatch } from './partial-match.ts';
import { isProtective } from './protection-downgrades.ts';
import { appliesOnlyOnRequest } from './protection-requests.ts';
import { decides, type Rule } from './rule.ts';
import type { RuleSet } from './rule-set.ts';
import { encryptsBounces, protectionLosses } from './weakened-rules.ts';

export const CONTENT_TEMPLATES = ['health', 'finance', 'legal'] as const;
export type ContentTemplate = (typeof CONTENT_TEMPLATES)[number];

interface Signs {
  readonly words: readonly string[];
  readonly detectors: readonly Detector[];
  readonly atLeast: number;
}

const TEMPLATES: Readonly<Record<ContentTemplate, { name: string; documents: Signs; terms: Signs }>> = {
  health: {
    name: 'Health data',
    documents: {
      words: HEALTH_DOCUMENTS,
      detectors: ['us-ssn', 'uk-nhs', 'de-kvnr', 'nl-bsn', 'ch-ahv'],
      atLeast: 1,
    },
    terms: { words: HEALTH_TERMS, detectors: [], atLeast: 3 },
  },
  finance: {
    name: 'Financial data',
    documents: {
      words: FINANCE_DOCUMENTS,
      detectors: ['payment-card', 'us-ssn', 'uk-nino', 'de-svnr', 'nl-bsn', 'ch-ahv'],
      atLeast: 1,
    },
    // Many signatures and invoices give up to three of the sender's own IBANs.
    terms: { words: FINANCE_TERMS, detectors: ['iban'], atLeast: 4 },
  },
  legal: {
    name: 'Legal matters',
    documents: { words: LEGAL_DOCUMENTS, detectors: [], atLeast: 1 },
    terms: { words: LEGAL_TERMS, detectors: [], atLeast: 3 },
  },
};

/**
 * Adds the template's rule, in monitor mode, and its two word lists. Lists that exist are kept as they are. Returns null
 * if a rule of that name exists.
 */
export function withContentTemplate(
  ruleSet: RuleSet,
  template: ContentTemplate,
  name: string = TEMPLATES[template].name,
): RuleSet | null {
  const { rules, ...rest } = ruleSet;
  if (rules.some((rule) => rule.name === name)) return null;
  const lists = { ...ruleSet.lists };
  const any = (['documents', 'terms'] as const).map((kind): Rule['when'] => {
    const { words, detectors, atLeast } = TEMPLATES[template][kind];
    lists[`${template}-${kind}`] ??= [...words];
    return {
      content: {
        words: [`list:${template}-${kind}`],
        ...(detectors.length > 0 && { detectors: [...detectors] }),
        ...(atLeast > 1 && { atLeast }),
        unreadable: 'match', // A scanned letter is encrypted too.
      },
    };
  });
  const outgoing = rulesForOutgoing(rules);
  // The rule takes over mail from those below it, which must still be scanned for viruses.
  const scan = outgoing
    .flatMap(({ passes }) => passes.flatMap(({ actions }) => actions))
    .findLast((action) => action.do === 'scan');
  const rule: Rule = {
    name,
    monitor: true,
    when: { all: [{ direction: 'outgoing' }, { any }] },
    passes: [
      {
        actions: [
          ...(scan ? [scan] : []),
          { do: 'sign', form: 'clear' },
          {
            do: 'encrypt',
            methods: ['smime', 'openpgp', 'pdf'],
            otherwise: 'back-to-sender',
            headers: 'hidden', // The subject may be where the data is.
          },
        ],
      },
    ],
  };
  const weakensIt = (other: Rule): boolean =>
    !encryptsBounces(other) &&
    !appliesOnlyOnRequest(other, ruleSet) &&
    other.passes.length === 1 &&
    protectionLosses(other, rule).length > 0 &&
    protectionLosses(rule, other).length === 0;
  const next =
    outgoing.find((other) => !isProtective(other) || weakensIt(other)) ?? outgoing.find(takesAllOutgoing);
  return { ...rest, lists, rules: rules.toSpliced(next ? rules.indexOf(next) : rules.length, 0, rule) };
}

export const takesAllOutgoing = ({ when }: Rule): boolean =>
  partialMatch(when, { direction: 'outgoing' }) === 'always';

/** The rules that can decide an outgoing message. */
export function rulesForOutgoing(rules: readonly Rule[]): Rule[] {
  const possible = rules.filter(
    (rule) => decides(rule) && partialMatch(rule.when, { direction: 'outgoing' }) !== 'never',
  );
  return possible.slice(0, possible.findIndex(takesAllOutgoing) + 1 || undefined);
}

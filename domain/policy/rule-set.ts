/**
 * The rule book: an ordered list of rules; for each recipient the first rule whose condition holds decides.
 *
 * A rule is a concatenation of passes; each pass ends in one copy of the mail. This schema is the
 * storage format of a published rule book (`version`) and the reference of the rule language (docs/guides/rules.md).
 */
import { Buffer } from 'node:buffer';
import { z } from 'zod';
import { passOrderProblems, passProblems } from './actions.ts';
import { conditionProblems, conditionWarnings } from './condition.ts';
import type { DirectoryNames } from './facts.ts';
import { forwardLoops } from './forward-loops.ts';
import { MEETING_FORMS, unencryptedMeetingWarnings } from './meeting-requests.ts';
import { protectionDowngrades } from './protection-downgrades.ts';
import { type Rule, ruleSchema } from './rule.ts';
import {
  type Definitions,
  definitionProblems,
  definitionSchemas,
  definitionsOf,
  nameWarnings,
} from './rule-set-definitions.ts';
import { type RuleSetProblem, schemaProblems } from './schema-problems.ts';
import { shadowedRules } from './shadowed-rules.ts';

const RULE_SET_BYTES_MAX = 900_000; // An event of the log has at most 1 MiB.
const RULES_MAX = 5000; // 1,000 rules are decided in a millisecond; five times that is room, not use.

/** Ciphers that protect nobody any more; old mail in them is opened only by this explicit switch. */
export const WEAK_CIPHERS = ['3des', 'rc2', 'rc4', 'des'] as const;
export type WeakCipher = (typeof WEAK_CIPHERS)[number];

/** Absent: wherever no signature is broken by it that somebody still checks. */
const UNPACK_WINMAIL = ['always', 'never'] as const;
export type UnpackWinmail = (typeof UNPACK_WINMAIL)[number];

export const ruleSetSchema = z.strictObject({
  version: z.literal(1),
  ...definitionSchemas,
  /** A command in the subject may let a mail leave unencrypted that a rule would encrypt. Absent = no. */
  commandsMayUnprotect: z.boolean().optional(),
  /** S/MIME mail in these is opened, and the status names them. Absent = none. Nothing is ever sent in them. */
  weakCiphers: z.array(z.enum(WEAK_CIPHERS)).optional(),
  /** The author's OpenPGP key goes into the header of mail that leaves (Autocrypt), where there is one. Absent = yes. */
  autocrypt: z.boolean().optional(),
  /** Key files that came with a mail are taken out of it once they are in the store. Absent = no. */
  detachKeys: z.boolean().optional(),
  /** What is left of a rule's protection for meeting requests, which few calendars accept encrypted. Absent = all of it. */
  meetingRequests: z.enum(MEETING_FORMS).optional(),
  /** Outlook's `winmail.dat` becomes ordinary parts. */
  unpackWinmail: z.enum(UNPACK_WINMAIL).optional(),
  rules: z.array(ruleSchema).max(RULES_MAX),
});

export type RuleSet = z.infer<typeof ruleSetSchema>;

/**
 * Reads a rule book and checks what a schema cannot: names, patterns, actions that exclude each other. `doubts`: what will hardly do
 * what was meant, as a condition that can never hold, or not as long as the directory of people has nobody for it (`people`; null: it
 * is not asked). They are no reason to refuse a book, since older versions took it.
 */
export function parseRuleSet(
  input: unknown,
  people: DirectoryNames | null = null,
): { book: RuleSet; doubts: RuleSetProblem[] } | { problems: RuleSetProblem[] } {
  const parsed = ruleSetSchema.safeParse(input);
  if (!parsed.success) {
    return { problems: parsed.error.issues.flatMap((issue) => schemaProblems(issue, input)) };
  }
  const firstOf = new Map<string, number>();
  for (const [i, { name }] of parsed.data.rules.entries()) if (!firstOf.has(name)) firstOf.set(name, i);
  const names = definitionsOf(parsed.data);
  const problems = [
    ...definitionProblems(parsed.data),
    ...parsed.data.rules.flatMap((rule, i) => ruleProblems(rule, i, names, firstOf.get(rule.name) !== i)),
  ];
  problems.push(...sizeProblems(parsed.data));
  if (problems.length === 0) problems.push(...forwardLoops(parsed.data.rules, names.lists));
  if (problems.length > 0) return { problems };
  const doubts = parsed.data.rules.flatMap(({ when }, i) =>
    conditionWarnings(when, names, people).map(({ path, message }) => ({
      path: `rules.${i}.when${path}`,
      message,
    })),
  );
  doubts.push(
    ...shadowedRules(parsed.data.rules),
    ...unencryptedMeetingWarnings(parsed.data.rules, parsed.data.meetingRequests),
    ...(parsed.data.commandsMayUnprotect ? [] : protectionDowngrades(parsed.data.rules)),
  );
  return { book: parsed.data, doubts: [...nameWarnings(parsed.data), ...doubts] };
}

function sizeProblems(book: RuleSet): RuleSetProblem[] {
  const bytes = Buffer.byteLength(JSON.stringify(book));
  if (bytes <= RULE_SET_BYTES_MAX) return [];
  const kilobytes = Math.ceil(bytes / 1000);
  return [
    {
      path: 'lists',
      message: `the rules and lists total ${kilobytes} KB; the limit is ${RULE_SET_BYTES_MAX / 1000} KB`,
    },
  ];
}

/** In a sentence that names the rule; null when the book is right. */
export function firstProblem(book: RuleSet): string | null {
  const read = parseRuleSet(book);
  const first = 'problems' in read ? read.problems[0] : undefined;
  if (!first) return null;
  const rule = book.rules[Number(/^rules\.(\d+)/.exec(first.path)?.[1])];
  return `${rule ? `Rule '${rule.name}', ` : ''}${first.path}: ${first.message}`;
}

function ruleProblems(
  rule: Rule,
  index: number,
  names: Definitions,
  isNamedTwice: boolean,
): RuleSetProblem[] {
  const problems: RuleSetProblem[] = [];
  const at = (path: string, message: string): void =>
    void problems.push({ path: `rules.${index}.${path}`, message });
  if (isNamedTwice) at('name', `the name '${rule.name}' is used twice`);
  for (const { path, message } of conditionProblems(rule.when, names)) at(`when${path}`, message);
  rule.passes.forEach((pass, p) => {
    for (const message of passProblems(pass)) at(`passes.${p}.actions`, message);
  });
  for (const [p, message] of passOrderProblems(rule.passes)) at(`passes.${p}`, message);
  return problems;
}

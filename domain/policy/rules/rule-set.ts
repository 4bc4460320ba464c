/**
 * The rule set: an ordered list of rules. For each recipient, the first rule whose condition matches applies.
 *
 * A rule is a sequence of passes, each of which produces one copy of the message. This schema defines the storage
 * format of a published rule set (`version`) and the rule language (docs/reference/rule-options.md).
 */

import { Buffer } from 'node:buffer';
import { z } from 'zod';
import { commandWarnings } from '../commands/key-commands.ts';
import { conditionProblems, conditionWarnings } from '../conditions/condition.ts';
import { textSchema } from '../conditions/condition-kind.ts';
import { operandProblems } from '../conditions/named-lists.ts';
import {
  compileDefinitions,
  type Definitions,
  definitionProblems,
  definitionSchemas,
} from '../conditions/rule-set-definitions.ts';
import type { DirectoryNames } from '../facts.ts';
import { findPassOrderProblems, findPassProblems } from '../pass-problems.ts';
import { type Reason, reason } from '../reasons.ts';
import { problemAt, type RuleSetProblem, schemaProblems } from '../schema-problems.ts';
import { findForwardLoops } from './forward-loops.ts';
import { MEETING_FORMS, unencryptedMeetingWarnings } from './meeting-requests.ts';
import { findProtectionDowngrades } from './protection-downgrades.ts';
import { isDeciding, isEnabled, isEnforced, isQuestionRule, type Rule, ruleSchema } from './rule.ts';
import { scanWarnings } from './scan-coverage.ts';
import { findShadowedRules } from './shadowed-rules.ts';

const RULE_SET_BYTES_MAX = 900_000; // An event is limited to 1 MiB.
const RULES_MAX = 5000; // 1,000 rules take a millisecond to evaluate; the rest is headroom.

/** Broken ciphers. Old mail that uses them is decrypted only if they are explicitly enabled. */
export const WEAK_CIPHERS = ['3des', 'rc2', 'rc4', 'des'] as const;
export type WeakCipher = (typeof WEAK_CIPHERS)[number];

/** By default, `winmail.dat` is unpacked unless that would break a signature that has yet to be verified. */
const UNPACK_WINMAIL = ['always', 'never'] as const;
export type UnpackWinmail = (typeof UNPACK_WINMAIL)[number];

export const ruleSetSchema = z.strictObject({
  version: z.literal(1),
  ...definitionSchemas,
  /** Allows a subject command to send a message unencrypted that a rule would otherwise encrypt. Default: false. */
  commandsMayUnprotect: z.boolean().optional(),
  /**
   * Weak ciphers accepted for decrypting S/MIME mail; the status names the cipher. They are never used for sending.
   * Default: none.
   */
  weakCiphers: z.array(z.enum(WEAK_CIPHERS)).optional(),
  /** Adds the author's OpenPGP key, if there is one, to the header of outgoing mail (Autocrypt). Default: true. */
  autocrypt: z.boolean().optional(),
  /** Removes attached key files from a message once they have been imported. Default: false. */
  detachKeys: z.boolean().optional(),
  /** How much of a rule's protection applies to meeting requests, which few calendars accept encrypted. Default: all. */
  meetingRequests: z.enum(MEETING_FORMS).optional(),
  /**
   * Sends bounces, read receipts and out-of-office replies without the quoted message, where a rule would encrypt them.
   * Default: false.
   */
  stripAutomaticMessages: z.boolean().optional(),
  /** Converts Outlook's `winmail.dat` to ordinary MIME parts. */
  unpackWinmail: z.enum(UNPACK_WINMAIL).optional(),
  /** Tells internal senders when the content of their message caused its encryption or stopped it. Default: true. */
  contentNotices: z.boolean().optional(),
  /** Address patterns of partners who encrypt everything. Their encrypted messages start no protected conversation. */
  conversationExceptions: z.array(textSchema).optional(),
  /** The subject command with which a sender exempts one message from `protectedConversation`. Default: none. */
  conversationOverride: textSchema.optional(),
  rules: z.array(ruleSchema).max(RULES_MAX),
});

export type RuleSet = z.infer<typeof ruleSetSchema>;

/**
 * Parses a rule set and checks what the schema cannot: names, patterns and mutually exclusive actions.
 *
 * `warnings` are about probable mistakes, such as a condition that can never match, or that matches no one in
 * the user directory (`directoryNames`; null skips that check). They do not make the rule set invalid, because older versions
 * accepted it.
 */
export function parseRuleSet(
  input: unknown,
  directoryNames: DirectoryNames | null = null,
): { ruleSet: RuleSet; warnings: RuleSetProblem[] } | { problems: RuleSetProblem[] } {
  const parsed = ruleSetSchema.safeParse(input);
  if (!parsed.success) {
    return { problems: parsed.error.issues.flatMap((issue) => schemaProblems(issue, input)) };
  }
  const ruleSet = parsed.data;
  const definitions = compileDefinitions(ruleSet);
  const problems = findProblems(ruleSet, definitions);
  if (problems.length > 0) return { problems };
  return { ruleSet, warnings: findWarnings(ruleSet, definitions, directoryNames) };
}

/** Forwarding loops are looked for only in a rule set that is otherwise valid. */
function findProblems(ruleSet: RuleSet, definitions: Definitions): RuleSetProblem[] {
  const firstIndexByName = new Map<string, number>();
  for (const [i, { name }] of ruleSet.rules.entries())
    if (!firstIndexByName.has(name)) firstIndexByName.set(name, i);
  const problems = [
    ...definitionProblems(ruleSet),
    ...conversationProblems(ruleSet, definitions),
    ...ruleSet.rules.flatMap((rule, i) => ruleProblems(rule, i, definitions, firstIndexByName)),
    ...sizeProblems(ruleSet),
  ];
  if (problems.length > 0) return problems;
  return checkRules(ruleSet.rules, isEnforced, (rules) => findForwardLoops(rules, definitions.lists));
}

function findWarnings(
  ruleSet: RuleSet,
  definitions: Definitions,
  directoryNames: DirectoryNames | null,
): RuleSetProblem[] {
  const ofEnabledRules = checkRules(ruleSet.rules, isEnabled, (rules) => [
    ...rules.flatMap(({ when }, i) =>
      conditionWarnings(when, definitions, directoryNames).map((problem) => ({
        ...problem,
        path: `rules.${i}.when${problem.path}`,
      })),
    ),
    ...findShadowedRules(rules),
    ...scanWarnings(rules),
  ]);
  const ofDecidingRules = checkRules(ruleSet.rules, isDeciding, (rules) => [
    ...unencryptedMeetingWarnings(rules, ruleSet.meetingRequests),
    ...(ruleSet.commandsMayUnprotect ? [] : findProtectionDowngrades(rules)),
  ]);
  return [...commandWarnings(ruleSet.commands), ...ofEnabledRules, ...ofDecidingRules];
}

/** Runs a check on some of the rules, and translates the paths that it reports back to positions in `all`. */
function checkRules(
  all: readonly Rule[],
  isChecked: (rule: Rule) => boolean,
  check: (rules: readonly Rule[]) => RuleSetProblem[],
): RuleSetProblem[] {
  const positions = all.flatMap((rule, index) => (isChecked(rule) ? [index] : []));
  return check(all.filter(isChecked)).map((problem) => ({
    ...problem,
    path: problem.path.replace(/(?<=^rules\.)\d+/, (index) => String(positions[Number(index)])),
  }));
}

function conversationProblems(
  { conversationExceptions = [], conversationOverride: name }: RuleSet,
  { lists, commands }: Definitions,
): RuleSetProblem[] {
  const problems = operandProblems(conversationExceptions, 'address', lists).map((problem) =>
    problemAt('conversationExceptions', problem),
  );
  if (name !== undefined && !Object.hasOwn(commands, name))
    problems.push(problemAt('conversationOverride', reason('problem.unknownCommand', { name })));
  return problems;
}

function sizeProblems(ruleSet: RuleSet): RuleSetProblem[] {
  const bytes = Buffer.byteLength(JSON.stringify(ruleSet));
  if (bytes <= RULE_SET_BYTES_MAX) return [];
  const kilobytes = Math.ceil(bytes / 1000);
  return [problemAt('lists', reason('problem.tooLarge', { kilobytes, max: RULE_SET_BYTES_MAX / 1000 }))];
}

function ruleProblems(
  rule: Rule,
  index: number,
  definitions: Definitions,
  firstIndexByName: ReadonlyMap<string, number>,
): RuleSetProblem[] {
  const problems: RuleSetProblem[] = [];
  const report = (path: string, problem: Reason): void =>
    void problems.push(problemAt(`rules.${index}.${path}`, problem));
  if (firstIndexByName.get(rule.name) !== index)
    report('name', reason('problem.nameTwice', { name: rule.name }));
  for (const { path, message, messageCode } of conditionProblems(rule.when, definitions))
    report(`when${path}`, messageCode ?? message);
  rule.passes.forEach((pass, passIndex) => {
    for (const message of findPassProblems(pass)) report(`passes.${passIndex}.actions`, message);
  });
  for (const [passIndex, message] of findPassOrderProblems(rule.passes))
    report(`passes.${passIndex}`, message);
  if (rule.precautionary && !onlyEncrypts(rule)) report('passes', reason('problem.precautionaryActions'));
  const hasOtherPass = rule.passes.length > 1 || rule.passes[0]?.deliverTo !== undefined;
  if (isQuestionRule(rule) && (hasOtherPass || rule.passes[0]?.actions.length !== 1))
    report('passes', reason('problem.questionActions'));
  return problems;
}

const onlyEncrypts = ({ passes }: Rule): boolean =>
  passes.length === 1 &&
  passes.every(
    ({ deliverTo, actions }) => deliverTo === undefined && actions.every((action) => action.do === 'encrypt'),
  );

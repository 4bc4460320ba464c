/** Describes a change of the rule set for its approver, in the format of change-text.ts. New recipients of mail are listed first. Pure. */

import { diffArrays } from 'diff';
import { stringify } from 'yaml';
import { canonicalJson } from '#domain/kernel/canonical-json.ts';
import type { Action } from '#domain/policy/actions.ts';
import { findWeakenedRules } from '#domain/policy/analysis/weakened-rules.ts';
import { excludes } from '#domain/policy/conditions/rule-overlap.ts';
import { isDeciding, isEnforced, type Rule } from '#domain/policy/rules/rule.ts';
import { findActions } from '#domain/policy/rules/rule-actions.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { lacksConversationRule } from '#domain/policy/templates/conversation-rule.ts';
import { findRecipientCheck } from '#domain/policy/templates/recipient-check.ts';
import { CHANGE_CHARS_MAX, formatMarkedField } from '#node/admin/server/api/change-text.ts';

const DEFINITION_LABELS = { lists: 'List', commands: 'Command', days: 'Days' } as const;

export function describeRuleChange(before: RuleSet, after: RuleSet): string {
  const existingWarnings = new Set(findWarnings(before));
  const warnings = findWarnings(after).filter((warning) => !existingWarnings.has(warning));
  const definitions = changedDefinitions(before, after);
  const lines = [
    ...recipientLines(before.rules, after.rules, definitions),
    ...warnings.flatMap((warning, index) => formatMarkedField(' ', `Warning ${index + 1}`, warning)),
    ...optionLines(before, after),
    ...knownPictureLines(before, after),
    ...ruleLines(before.rules, after.rules),
    ...definitions.flatMap(({ label, removed, added }) => [
      ...(removed.length > 0 ? formatMarkedField('-', label, removed.join(', ')) : []),
      ...(added.length > 0 ? formatMarkedField('+', label, added.join(', ')) : []),
    ]),
  ];
  const text = (lines.length > 0 ? lines : formatMarkedField(' ', 'Rules', 'unchanged')).join('\n');
  if (text.length <= CHANGE_CHARS_MAX) return text;
  const notice = 'This change is too large to show in full. Review the rest on the Policy page.';
  return [
    ...formatMarkedField(' ', 'Incomplete', notice),
    `${text.slice(0, CHANGE_CHARS_MAX).toWellFormed()}…`,
  ].join('\n');
}

function findWarnings(ruleSet: RuleSet): string[] {
  const warnings = findWeakenedRules(ruleSet).map(({ message }) => message);
  if (lacksConversationRule({ ...ruleSet, rules: ruleSet.rules.filter(isEnforced) }))
    warnings.push('Replies to protected messages can leave unencrypted');
  if (findRecipientCheck(ruleSet.rules) === 'off')
    warnings.push('Senders are no longer asked about doubtful recipients');
  if (ruleSet.conversationExceptions?.length)
    warnings.push(
      `Replies to encrypted messages from these senders can leave unencrypted: ${ruleSet.conversationExceptions.join(', ')}`,
    );
  if (ruleSet.conversationOverride !== undefined)
    warnings.push(
      `Senders can lift the protection of a conversation with the command '${ruleSet.conversationOverride}'`,
    );
  return warnings;
}

const canonicalText = (value: object): string => Buffer.from(canonicalJson(value)).toString();

/** As in a rule file, on one line. */
const toInlineYaml = (value: unknown): string =>
  stringify(value, {
    collectionStyle: 'flow',
    flowCollectionPadding: false,
    lineWidth: 0,
    aliasDuplicateObjects: false,
  }).trim();

const formatCondition = ({ when }: Rule): string => toInlineYaml(when).slice(1, -1);

/** Where the rule sends messages or alerts, other than to the recipient. */
const listDestinations = ({ passes }: Rule): string[] => [
  ...findActions(passes, 'forward').flatMap(({ to }) =>
    to.map((address) => `${address} (forwarded messages)`),
  ),
  ...passes.flatMap(({ deliverTo }) => (deliverTo === undefined ? [] : [`${deliverTo} (copies)`])),
  ...findActions(passes, 'route').map(({ via }) => `the server of the route '${via}'`),
  ...findActions(passes, 'alert').flatMap(({ to }) => to.map((address) => `${address} (alerts)`)),
];

/** An unchanged rule also gets more mail if a list changes, or if an earlier rule no longer takes that mail. */
function recipientLines(
  before: readonly Rule[],
  after: readonly Rule[],
  definitions: readonly ChangedDefinition[],
): string[] {
  const oldRules = before.filter(isDeciding);
  const newRules = after.filter(isDeciding);
  const positions = new Map(newRules.map((rule, index) => [canonicalText(rule), index]));
  const usesChangedDefinition = ({ when }: Rule): boolean =>
    definitions.some(({ name }) => JSON.stringify(when).toLowerCase().includes(name.toLowerCase()));
  /** For each old rule, its new position, or Infinity if it has changed in any way. */
  const newPositions = oldRules.map((rule) =>
    usesChangedDefinition(rule) ? Infinity : (positions.get(canonicalText(rule)) ?? Infinity),
  );
  const added: string[] = [];
  const widened: string[] = [];
  for (const [position, rule] of newRules.entries())
    for (const destination of new Set(listDestinations(rule))) {
      const text = `${destination}, by the rule '${rule.name}', if ${formatCondition(rule)}`;
      const oldPosition = oldRules.findIndex(({ name }) => name === rule.name);
      const previous = oldRules[oldPosition];
      const noLongerIntercepts = (other: Rule, index: number): boolean =>
        newPositions[index]! > position && (other === previous || !excludes(other.when, rule.when));
      if (!previous || !listDestinations(previous).includes(destination))
        added.push(...formatMarkedField('+', 'New recipient of mail', text));
      else if (oldRules.slice(0, oldPosition + 1).some(noLongerIntercepts))
        widened.push(...formatMarkedField(' ', 'May receive more mail', text));
    }
  return [...added, ...widened];
}

/** Each rule that is added, removed, changed or moved, in full. */
function ruleLines(before: readonly Rule[], after: readonly Rule[]): string[] {
  const names = (rules: readonly Rule[]): string[] => rules.map(({ name }) => name);
  const order = diffArrays(names(before), names(after));
  const unmoved = new Set(order.flatMap(({ added, removed, value }) => (added || removed ? [] : value)));
  const oldFields = ruleFields(before);
  const newFields = ruleFields(after);
  return [...new Set([...names(after), ...names(before)])].flatMap((name) => {
    const previous = oldFields.get(name);
    const current = newFields.get(name);
    const hasSameFields =
      canonicalText({ ...previous, position: 0 }) === canonicalText({ ...current, position: 0 });
    if (unmoved.has(name) && hasSameFields) return [];
    const existingKind = current ? 'Rule' : 'Deleted rule';
    const kind = previous ? existingKind : 'New rule';
    const label = `${kind} '${name.replaceAll(':', ' –')}'`; // A label cannot contain a colon.
    return [...formatMarkedField('-', label, previous), ...formatMarkedField('+', label, current)];
  });
}

function formatAction({ do: name, ...options }: Action): string {
  if (name === 'nothing') return 'deliver unchanged';
  return Object.keys(options).length > 0 ? `${name} ${toInlineYaml(options)}` : name;
}

function describeState({ disabled, monitor, precautionary }: Rule): string {
  const mode = monitor ? 'monitor mode' : 'enabled';
  return `${disabled ? 'disabled' : mode}${precautionary ? ', precautionary' : ''}`;
}

function ruleFields(rules: readonly Rule[]): Map<string, object> {
  return new Map(
    rules.map((rule, index) => [
      rule.name,
      {
        condition: formatCondition(rule),
        pass: rule.passes.map(({ deliverTo, actions }) => {
          const steps = actions.map(formatAction);
          return `${deliverTo === undefined ? '' : `to ${deliverTo}: `}${steps.join('; ')}`;
        }),
        position: index + 1,
        state: describeState(rule),
      },
    ]),
  );
}

function optionLines(before: RuleSet, after: RuleSet): string[] {
  const keys = Object.keys({ ...before, ...after }) as (keyof RuleSet)[];
  return keys
    .filter((key) => key !== 'rules' && key !== 'knownPictures' && !(key in DEFINITION_LABELS))
    .flatMap((key) => {
      const [previous, current] = [before[key], after[key]].map((value) =>
        value === undefined ? '(default)' : toInlineYaml(value),
      );
      return previous === current
        ? []
        : [
            ...formatMarkedField('-', `Option ${key}`, previous),
            ...formatMarkedField('+', `Option ${key}`, current),
          ];
    });
}

function knownPictureLines(before: RuleSet, after: RuleSet): string[] {
  const describe = ({ knownPictures = [] }: RuleSet): Set<string> =>
    new Set(knownPictures.map(({ sha256, description }) => `SHA-256 ${sha256}, ${description}`));
  const format = (mark: '+' | '-', pictures: ReadonlySet<string>): string[] =>
    [...pictures].flatMap((picture) => formatMarkedField(mark, 'Known picture', picture));
  return [
    ...format('-', describe(before).difference(describe(after))),
    ...format('+', describe(after).difference(describe(before))),
  ];
}

interface ChangedDefinition {
  readonly name: string;
  readonly label: string;
  readonly removed: readonly string[];
  readonly added: readonly string[];
}

function changedDefinitions(before: RuleSet, after: RuleSet): ChangedDefinition[] {
  return (['commands', 'days', 'lists'] as const).flatMap((kind) =>
    Object.keys({ ...before[kind], ...after[kind] }).flatMap((name) => {
      const entries = (ruleSet: RuleSet): Set<string> => {
        const defined = ruleSet[kind] ?? {};
        return new Set(Object.hasOwn(defined, name) ? [defined[name] ?? []].flat() : []);
      };
      const removed = [...entries(before).difference(entries(after))];
      const added = [...entries(after).difference(entries(before))];
      return removed.length + added.length > 0
        ? [{ name, label: `${DEFINITION_LABELS[kind]} '${name}'`, removed, added }]
        : [];
    }),
  );
}

/** The templates for a new rule, and the position at which a new rule takes effect. */
import type { Action, Condition, Rule } from '#ui/api/types.ts';
import { NEW_CONTENT } from './content-condition.ts';

const OUTGOING: Condition = { direction: 'outgoing' };
const SIGN: Action = { do: 'sign', form: 'clear' };
const SIGN_AND_ENCRYPT: Action[] = [
  SIGN,
  { do: 'encrypt', methods: ['smime', 'openpgp', 'pdf'], otherwise: 'back-to-sender', headers: 'copied' },
];
const EXECUTABLE_NAMES = '/\\.(exe|com|scr|bat|cmd|msi|js|vbs|ps1|lnk)$/';

const defineTemplate = (actions: Action[], ...all: Condition[]): Omit<Rule, 'name'> => ({
  when: { all },
  passes: [{ actions }],
});

/** A value that the operator must supply is empty, so that the rule cannot be saved without it. */
export const RULE_TEMPLATES = {
  department: defineTemplate(SIGN_AND_ENCRYPT, OUTGOING, {
    attribute: { of: 'sender', name: 'department', matches: [] },
  }),
  group: defineTemplate(SIGN_AND_ENCRYPT, OUTGOING, { group: { of: 'sender', is: [] } }),
  senders: defineTemplate(SIGN_AND_ENCRYPT, OUTGOING, { sender: [] }),
  partner: defineTemplate(SIGN_AND_ENCRYPT, OUTGOING, { recipient: [] }),
  keyword: defineTemplate(SIGN_AND_ENCRYPT, OUTGOING, { subjectContains: '' }),
  content: { monitor: true, ...defineTemplate(SIGN_AND_ENCRYPT, OUTGOING, { content: NEW_CONTENT }) },
  exempt: defineTemplate([SIGN], OUTGOING, { recipient: [] }),
  meetings: defineTemplate([{ do: 'nothing' }], OUTGOING, { isCalendar: true }),
  attachment: defineTemplate(
    [{ do: 'hold' }],
    { direction: 'incoming' },
    { attachment: { name: EXECUTABLE_NAMES } },
  ),
  blank: defineTemplate(SIGN_AND_ENCRYPT, OUTGOING),
};
export type RuleTemplate = keyof typeof RULE_TEMPLATES;

/** A new rule inherits `onlyIfTrusted` if any other rule signs with that option. */
export function ruleFromTemplate(template: RuleTemplate, otherRules: readonly Rule[]): Omit<Rule, 'name'> {
  const rule = RULE_TEMPLATES[template];
  if (!otherRules.flatMap(ruleActions).some((action) => action.do === 'sign' && action.onlyIfTrusted))
    return rule;
  const restrict = (action: Action): Action =>
    action.do === 'sign' ? { ...action, onlyIfTrusted: true } : action;
  return { ...rule, passes: rule.passes.map(({ actions }) => ({ actions: actions.map(restrict) })) };
}

function getOperand(condition: Condition): unknown {
  if ('attribute' in condition) return condition.attribute.matches;
  if ('group' in condition) return condition.group.is;
  return Object.values(condition)[0];
}

/** The values that the operator has entered for a template, from which the rule's name is made. */
export function enteredValues({ when }: Rule): string[] {
  const last = 'all' in when ? when.all.at(-1) : undefined;
  if (!last) return [];
  return [getOperand(last)].flat().filter((item): item is string => typeof item === 'string' && item !== '');
}

export function uniqueName(rules: readonly Rule[], baseName: string): string {
  const names = new Set(rules.map((rule) => rule.name));
  let name = baseName;
  for (let n = 2; names.has(name); n++) name = `${baseName} ${n}`;
  return name;
}

function groupMembers(condition: Condition): Condition[] | null {
  if ('all' in condition) return condition.all;
  if ('any' in condition) return condition.any;
  return 'not' in condition ? [condition.not] : null;
}

/** Null if the condition does not require one direction. */
function requiredDirection(condition: Condition): string | null {
  if ('direction' in condition) return condition.direction;
  if ('all' in condition) return condition.all.map(requiredDirection).find(Boolean) ?? null;
  return null;
}

const GENERAL_KINDS = ['always', 'direction', 'senderIsOurs', 'enrolled', 'possible'];

/** Whether the condition describes mail in general, not particular senders, recipients or content. */
const isGeneral = (condition: Condition): boolean =>
  groupMembers(condition)?.every(isGeneral) ?? GENERAL_KINDS.some((kind) => kind in condition);

const ruleActions = ({ passes }: Rule): Action[] => passes.flatMap(({ actions }) => actions);

const blocksDelivery = (rule: Rule): boolean =>
  ruleActions(rule).some((action) => ['hold', 'backToSender', 'delete'].includes(action.do));

const alwaysEncrypts = (rule: Rule): boolean =>
  ruleActions(rule).some((action) => action.do === 'encrypt' && action.otherwise !== 'clear');

const isStrict = (rule: Rule): boolean => blocksDelivery(rule) || alwaysEncrypts(rule);

/** Whether the condition holds for all mail in its direction. */
const isCatchAll = (condition: Condition): boolean =>
  'all' in condition ? condition.all.every(isCatchAll) : 'always' in condition || 'direction' in condition;

/**
 * Where to insert a rule so that it applies. One that stops mail goes above every rule, and one that always encrypts above
 * the exceptions and the general rules for its direction. Any other goes above the first general rule that follows the
 * stricter ones, so that it never overrides those.
 */
export function findRulePosition(rules: readonly Rule[], rule: Rule): number {
  if (blocksDelivery(rule)) return 0;
  const direction = requiredDirection(rule.when);
  const competing = rules.filter(
    ({ when }) => !direction || (requiredDirection(when) ?? direction) === direction,
  );
  const catchAllIndex = competing.findIndex(
    ({ when, disabled, monitor }) =>
      !disabled && !monitor && isCatchAll(when) && (requiredDirection(when) ?? direction) === direction,
  );
  const reachable = catchAllIndex === -1 ? competing : competing.slice(0, catchAllIndex + 1);
  // A disabled rule counts, because it may be enabled again.
  const lastStricterIndex = reachable.findLastIndex((other) => isStrict(other) && !isGeneral(other.when));
  const next = alwaysEncrypts(rule)
    ? reachable.find((other) => isGeneral(other.when) || !isStrict(other))
    : reachable.slice(lastStricterIndex + 1).find((other) => isGeneral(other.when));
  return next ? rules.indexOf(next) : rules.length;
}

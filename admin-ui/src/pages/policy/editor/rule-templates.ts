/** The templates for a new rule. */
import type { Action, Condition, Rule } from '#ui/api/types.ts';
import { NEW_CONTENT } from './content-condition.ts';
import { ruleActions } from './rule-position.ts';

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

/** The templates for a new rule. They sign and encrypt as the rule set's defaults specify. */
import type { Action, Condition, Rule, RuleDefaults, RuleSet } from '#ui/api/types.ts';
import { NEW_CONTENT } from './content-condition.ts';

const OUTGOING: Condition = { direction: 'outgoing' };
const DOUBTFUL_RECIPIENT: Condition = { any: [{ lookAlike: true }, { visibleRecipientsOver: 25 }] };
const EXECUTABLE_NAMES = '/\\.(exe|com|scr|bat|cmd|msi|js|vbs|ps1|lnk)$/';

export const RULE_TEMPLATES = [
  'department',
  'group',
  'senders',
  'partner',
  'keyword',
  'content',
  'recipients',
  'meetings',
  'attachment',
  'blank',
] as const;
export type RuleTemplate = (typeof RULE_TEMPLATES)[number];

const defineRule = (actions: Action[], ...all: Condition[]): Omit<Rule, 'name'> => ({
  when: { all },
  passes: [{ actions }],
});

/** A value that the operator must supply is empty, so that the rule cannot be saved without it. */
export function ruleFromTemplate(
  template: RuleTemplate,
  { sign, encrypt }: RuleDefaults,
  { commands }: Pick<RuleSet, 'commands'>,
): Omit<Rule, 'name'> {
  const encryptIf = (...conditions: Condition[]) => defineRule([sign, encrypt], OUTGOING, ...conditions);
  switch (template) {
    case 'department':
      return encryptIf({ attribute: { of: 'sender', name: 'department', matches: [] } });
    case 'group':
      return encryptIf({ group: { of: 'sender', is: [] } });
    case 'senders':
      return encryptIf({ sender: [] });
    case 'partner':
      return encryptIf({ recipient: [] });
    case 'keyword':
      return encryptIf({ subjectContains: '' });
    case 'content':
      return { monitor: true, ...encryptIf({ content: NEW_CONTENT }) };
    case 'recipients':
      return { monitor: true, ...defineRule([{ do: 'askSender' }], OUTGOING, DOUBTFUL_RECIPIENT) };
    case 'meetings': {
      // Rules that encrypt all mail have no rule for the keyword above this one.
      const unlessMarked: Condition[] = Object.hasOwn(commands, 'secure')
        ? [{ not: { command: 'secure' } }]
        : [];
      return defineRule([{ do: 'nothing' }], OUTGOING, ...unlessMarked, { isCalendar: true });
    }
    case 'attachment':
      return defineRule(
        [{ do: 'hold' }],
        { direction: 'incoming' },
        { attachment: { name: EXECUTABLE_NAMES } },
      );
    case 'blank':
      return encryptIf();
  }
}

/** Whether the template would only repeat what the rules do to all other mail. */
export function isRedundant(template: RuleTemplate, { otherMail }: RuleDefaults): boolean {
  if (template === 'meetings') return otherMail === 'unchanged';
  return otherMail === 'encrypted' && ['department', 'group', 'senders', 'partner'].includes(template);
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

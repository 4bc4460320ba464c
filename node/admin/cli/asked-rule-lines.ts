/** A rule that was asked about a mail, with each of its conditions and what it saw, for the terminal. */
import type { AskedRule } from '#domain/policy/explain.ts';
import { printable } from './command.ts';

export function askedRuleLines({ rule, holds, when }: Pick<AskedRule, 'rule' | 'holds' | 'when'>): string[] {
  return [`  ${mark(holds)} ${rule}: ${holds ? 'fits' : 'does not fit'}`, ...conditionLines(when, '      ')];
}

const mark = (holds: boolean): string => (holds ? '✓' : '·');

/** As the rule book writes the condition, and what the mail has. */
function conditionLines(asked: AskedRule['when'], indent: string): string[] {
  if ('members' in asked) {
    const members = asked.members.flatMap((member) => conditionLines(member, `${indent}  `));
    return [`${indent}${mark(asked.holds)} ${asked.group}`, ...members];
  }
  const { condition, holds, saw } = asked;
  const [kind, wanted] = Object.entries(condition)[0] ?? [];
  const text = typeof wanted === 'object' ? JSON.stringify(wanted) : String(wanted);
  const seen = 'always' in condition ? '' : ` (found: ${saw === '' ? 'nothing' : saw})`;
  return [printable(`${indent}${mark(holds)} ${kind}: ${text}${seen}`)];
}

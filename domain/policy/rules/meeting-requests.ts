/**
 * Meeting requests have their own setting, separate from the rules, because few calendars accept them encrypted and
 * some do not accept them signed. The setting only removes protection that a rule would add, never protection that the
 * sender requests with a command or that a conversation already has.
 */

import type { Pass } from '../actions.ts';
import { BUILT_IN_COMMANDS } from '../commands/key-commands.ts';
import type { MailFacts } from '../facts.ts';
import { type Reason, reason } from '../reasons.ts';
import { problemAt, type RuleSetProblem } from '../schema-problems.ts';
import type { Rule } from './rule.ts';

/** The maximum number of rules named in the warning that meeting requests bypass mandatory encryption. */
const NAMED_RULES_MAX = 3;

export function unencryptedMeetingWarnings(
  rules: readonly Rule[],
  meetingRequests: MeetingForm = 'encrypted',
): RuleSetProblem[] {
  if (meetingRequests === 'encrypted') return [];
  const encryptingRules = rules.filter(({ passes }) =>
    passes.some(({ actions }) =>
      actions.some((action) => action.do === 'encrypt' && action.otherwise !== 'clear'),
    ),
  );
  if (encryptingRules.length === 0) return [];
  const ruleNames = encryptingRules.slice(0, NAMED_RULES_MAX).map(({ name }) => `'${name}'`);
  const more = encryptingRules.length - NAMED_RULES_MAX;
  const problem = reason(more > 0 ? 'problem.meetingsMore' : 'problem.meetings', { rules: ruleNames, more });
  return [problemAt('meetingRequests', problem)];
}

export const MEETING_FORMS = ['encrypted', 'signed', 'untouched'] as const;
export type MeetingForm = (typeof MEETING_FORMS)[number];

/** Applies the meeting request setting to a pass. */
export function applyMeetingSetting(
  pass: Pass,
  { isCalendar, commands, conversation }: MailFacts,
  form: MeetingForm | undefined,
  protectsConversations: boolean,
  reasons: Reason[],
): Pass {
  if (!isCalendar || form === undefined || form === 'encrypted') return pass;
  const removed = form === 'signed' ? ['encrypt'] : ['encrypt', 'sign'];
  const actions = pass.actions.filter((action) => !removed.includes(action.do));
  if (actions.length === pass.actions.length) return pass;
  if ([...commands].some((word) => !BUILT_IN_COMMANDS.includes(word))) {
    reasons.push(reason('step.meetingCommand'));
    return pass;
  }
  if (conversation && protectsConversations) {
    reasons.push(reason('step.meetingConversation'));
    return pass;
  }
  reasons.push(reason(`step.meeting.${form}`));
  return { ...pass, actions: actions.length > 0 ? actions : [{ do: 'nothing' }] };
}

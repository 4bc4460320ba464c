/** Rules that demand encryption, and whose meeting requests leave without it all the same, because the whole book says so. Pure. */
import type { MeetingForm } from './meeting-requests.ts';
import type { Rule } from './rule.ts';
import type { RuleBookProblem } from './schema-problems.ts';

const NAMED_MAX = 3;

export function openMeetings(
  rules: readonly Rule[],
  meetingRequests: MeetingForm = 'encrypted',
): RuleBookProblem[] {
  if (meetingRequests === 'encrypted') return [];
  const demanding = rules.filter(({ passes }) =>
    passes.some(({ actions }) =>
      actions.some((action) => action.do === 'encrypt' && action.otherwise !== 'clear'),
    ),
  );
  if (demanding.length === 0) return [];
  const named = demanding.slice(0, NAMED_MAX).map(({ name }) => `'${name}'`);
  const more = demanding.length > NAMED_MAX ? ` and ${demanding.length - NAMED_MAX} more` : '';
  const message = `meeting requests are sent unencrypted, even under ${named.join(', ')}${more}`;
  return [{ path: 'meetingRequests', message }];
}

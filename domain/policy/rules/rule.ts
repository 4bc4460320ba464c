/** The schema of a single rule. */
import { z } from 'zod';
import { passSchema } from '../actions.ts';
import { conditionSchema } from '../conditions/condition.ts';

export const ruleSchema = z.strictObject({
  name: z.string().min(1).max(200),
  /** A disabled rule keeps its place and must be valid, but is never evaluated. Default: false. */
  disabled: z.boolean().optional(),
  /** The rule only counts its matches, and evaluation continues with the next rule. Default: false. */
  monitor: z.boolean().optional(),
  /** The rule only adds encryption to what a later rule would send unencrypted (planning/plan-precaution.ts). Default: false. */
  precautionary: z.boolean().optional(),
  when: conditionSchema,
  passes: z.array(passSchema).min(1).max(10),
});

export type Rule = z.infer<typeof ruleSchema>;

export const isEnabled = ({ disabled }: Rule): boolean => disabled !== true;

/** Whether the rule can apply to a message. */
export const isEnforced = (rule: Rule): boolean => isEnabled(rule) && rule.monitor !== true;

/** Such a rule applies to the result of the others, wherever it stands (planning/plan-questions.ts). */
export const isQuestionRule = ({ passes }: Rule): boolean =>
  passes.some(({ actions }) => actions.some((action) => action.do === 'askSender'));

/** Whether evaluation ends at the rule if it matches. */
export const isDeciding = (rule: Rule): boolean =>
  isEnforced(rule) && rule.precautionary !== true && !isQuestionRule(rule);
